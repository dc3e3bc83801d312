/** How a container stops: its preStop hook, where the signal goes, and whether it has to be killed. */
import { containersOf, type V1Container } from "../../../platform/index.ts";
import type { Cause, Shutdown } from "./cause.ts";
import type { Configuration } from "./configuration.ts";
import { mergePatch, noFix, replaceHandler, workloadFix, type ContainerChange, type Handler } from "./fix.ts";
import { signalPathOf } from "./processes.ts";
import type { Exit, Timeline } from "./timeline.ts";

const preStopSeconds = 5;
const defaultGraceSeconds = 30;
/** What a kubelet grants after SIGTERM, however long the hook took. */
const minExitSeconds = 2;

/** Undefined unless its hook does nothing but sleep. */
export function sleepSecondsOf({ lifecycle }: V1Container): number | undefined {
  const { sleep, exec } = lifecycle?.preStop ?? {};
  const seconds = /^(?:\S*sh -c )?(?:\S*\/)?sleep (\d+)s?$/.exec(exec?.command?.join(" ").trim() ?? "")?.[1];
  return sleep?.seconds ?? (seconds === undefined ? undefined : Number(seconds));
}

export function exitsOf({ name }: V1Container, { stops }: Timeline): Exit[] {
  return stops.flatMap(({ exits = [] }) => exits.filter(({ container }) => container === name));
}

export const wasKilled = ({ killedAfterSeconds }: Exit): boolean => killedAfterSeconds !== undefined;

/** A container that a signal ends exits with this plus the signal's number. */
const signalExitBase = 128;
/** No signal of its own ends PID 1, so Go's runtime exits with this if the program has no handler. */
const goExitCode = 2;
/** Their servers shut down in good order, and then end as if by the signal. As PID 1, Ruby exits with 1 instead. */
const reraisers = /^(java|ruby[\d.]*|bundle|rails|puma|python[\d.]*|uvicorn|fastapi)$/;

/** Whether its exit codes show an application that had no say in its end. Any other code may follow a clean shutdown. */
export function diedOfSignal(container: V1Container, configuration: Configuration, timeline: Timeline): boolean {
  const { program = "", isHandled, swallowedBy } = signalPathOf(container, configuration);
  const codes = exitsOf(container, timeline).map(({ exitCode }) => exitCode);
  if (swallowedBy !== undefined || isHandled === false) return codes.some((code) => code !== 0);
  // A handler alone proves nothing: Node and Go always install one.
  return !reraisers.test(program) && codes.some((code) => code > signalExitBase || code === goExitCode);
}

/** Whether a hook can tell the application to stop gracefully: nginx takes SIGTERM as the order to drop everything. */
export function canDrain(container: V1Container, configuration: Configuration): boolean {
  const { program, isFirst = false } = signalPathOf(container, configuration);
  const isReplaceable = !container.lifecycle?.preStop || sleepSecondsOf(container) !== undefined;
  return program === "nginx" && isFirst && isReplaceable && !!configuration.processes?.get(container.name)?.hasSleep;
}

/** A hook that waits until the pod has left its Service, and then drains the application if it can. */
export function preStopChange(
  container: V1Container,
  configuration: Configuration,
  hookFailed: boolean,
  minSeconds = preStopSeconds,
): ContainerChange | undefined {
  const { minorVersion, template, processes } = configuration;
  const oldSeconds = sleepSecondsOf(container);
  const seconds = Math.max(minSeconds, oldSeconds ?? 0);
  // The sleep counts against the grace period, and the process should keep the time that it has now.
  const { terminationGracePeriodSeconds: graceSeconds = defaultGraceSeconds } = template;
  const addedSeconds = seconds - (hookFailed ? 0 : (oldSeconds ?? 0));
  const change = (handler: Handler): ContainerChange => ({
    container: { lifecycle: { preStop: replaceHandler(container.lifecycle?.preStop, handler) } },
    ...(addedSeconds > 0 && { pod: { terminationGracePeriodSeconds: graceSeconds + addedSeconds } }),
  });
  if (canDrain(container, configuration)) {
    // SIGTERM follows as soon as the hook returns, so it waits for the container's end.
    const script = `sleep ${seconds}; kill -QUIT 1; while kill -0 1; do sleep 1; done`;
    return change({ exec: { command: ["sh", "-c", script] } });
  }
  // A hook that does more than sleep has to be repaired, not replaced.
  if (container.lifecycle?.preStop && oldSeconds === undefined) return undefined;
  if (minorVersion >= 30) return change({ sleep: { seconds } });
  if (hookFailed || processes?.get(container.name)?.hasSleep === false) return undefined;
  return { ...change({ exec: { command: ["sleep", String(seconds)] } }), needs: ["sleep-program"] };
}

export function shutdownOf(
  container: V1Container,
  configuration: Configuration,
  exits: readonly Exit[],
  pods: number,
): Shutdown {
  const { program } = signalPathOf(container, configuration);
  const { exitCode, killedAfterSeconds } = exits.find((exit) => exit.exitCode !== 0) ?? exits[0] ?? {};
  const lacksPreStop = configuration.server?.container.name === container.name && !container.lifecycle?.preStop;
  return {
    container: container.name,
    pods,
    ...(exitCode !== undefined && { exitCode }),
    ...(killedAfterSeconds !== undefined && { killedAfterSeconds }),
    ...(program !== undefined && { program }),
    ...(lacksPreStop && { lacksPreStop }),
  };
}

/** There is no command: nobody knows yet what the application does with the signal once it gets it. */
export function wrapperCauses(container: V1Container, configuration: Configuration, shutdown: Shutdown): Cause[] {
  const { swallowedBy: stopsAt, isGuess } = signalPathOf(container, configuration);
  if (stopsAt === undefined) return [];
  return [
    { code: "no-sigterm", ...shutdown, stopsAt, isWrapper: true, ...(isGuess && { suspected: true }), fix: noFix },
  ];
}

/** For each container that was killed at the end of its grace period, whether or not requests failed. */
export function killCauses(configuration: Configuration, timeline: Timeline): Cause[] {
  // Its pods also have the containers that were injected.
  const all = [configuration.template, configuration.pods[0]?.spec].flatMap(containersOf);
  return [...Map.groupBy(all, ({ name }) => name).values()].flatMap(([container]): Cause[] => {
    const kills = exitsOf(container!, timeline).filter(wasKilled);
    return kills.length > 0
      ? whyKilled(container!, configuration, shutdownOf(container!, configuration, kills, kills.length))
      : [];
  });
}

function whyKilled(container: V1Container, configuration: Configuration, shutdown: Shutdown): Cause[] {
  const { program, isFirst, isHandled, isGuess } = signalPathOf(container, configuration);
  // The kernel gives PID 1 only the signals that it has a handler for.
  if (program !== undefined && isFirst && isHandled === false)
    return [{ code: "no-sigterm", ...shutdown, stopsAt: program, isWrapper: false, fix: noFix }];
  const wrappers = wrapperCauses(container, configuration, shutdown);
  const sleepSeconds = sleepSecondsOf(container) ?? 0;
  const hadNoTime = sleepSeconds > 0 && sleepSeconds >= shutdown.killedAfterSeconds! - minExitSeconds;
  if (wrappers.length > 0 && !isGuess && !hadNoTime) return wrappers;
  // More time only helps a process that would use it to exit, and most that are killed never would.
  const isCurable = hadNoTime && wrappers.length === 0 && containersOf(configuration.template).includes(container);
  const longer = { terminationGracePeriodSeconds: sleepSeconds + defaultGraceSeconds };
  return [
    ...wrappers,
    {
      code: "killed-after-grace",
      ...shutdown,
      ...(hadNoTime ? { sleepSeconds } : isGuess && { suspected: true }),
      fix: isCurable
        ? workloadFix(configuration, mergePatch(configuration.ref, { template: { spec: longer } }))
        : noFix,
    },
  ];
}
