import type { World } from "../../../platform/index.ts";
import type { Cause, FailedCell } from "./cause.ts";
import { readConfiguration, type Configuration } from "./configuration.ts";
import { noFix } from "./fix.ts";
import { handoverCauses } from "./handover.ts";
import { livenessCauses, readinessCauses } from "./health-checks.ts";
import { overloadOf } from "./overload.ts";
import { readProcesses } from "./processes.ts";
import { redundancyCauses } from "./redundancy.ts";
import { killCauses, wasKilled } from "./shutdown.ts";
import { isGraceful, timelineOf, type Timeline } from "./timeline.ts";

/**
 * Why a cell isn't green; empty unless its workload's configuration and its run agree on a cause. Call it right after
 * the run, as it reads the workload and its events.
 *
 * @throws KubernetesFailure if the API doesn't answer
 */
export async function findCauses(world: World, cell: FailedCell): Promise<Cause[]> {
  if (cell.failure === "surge") return scalingCauses(cell);
  const configuration = await readConfiguration(world, cell);
  if (!configuration) return [];
  const timeline = cell.run && timelineOf(cell.run, Object.keys(world.environment.survey?.entryUrls ?? {}));
  if (!timeline || !isGraceful(cell.failure)) return causesOf(cell, configuration, timeline);
  const killed = timeline.stops.flatMap(({ exits = [] }) => exits.filter(wasKilled));
  const serving = timeline.failures.length > 0 ? configuration.server?.container.name : undefined;
  const containers = [serving ?? [], killed.map(({ container }) => container)].flat();
  return causesOf(
    cell,
    { ...configuration, processes: await readProcesses(world, configuration, containers) },
    timeline,
  );
}

/** How much capacity to pay for is the user's decision, so there is no command. */
function scalingCauses({ run }: FailedCell): Cause[] {
  return (run?.scaling ?? []).flatMap(({ stoppedBy: obstacle, autoscaler, max, peakReady }): Cause[] =>
    obstacle ? [{ code: "scaling-stopped", obstacle, autoscaler, max, peakReady, fix: noFix }] : [],
  );
}

export function causesOf(
  { failure, dependency }: Pick<FailedCell, "failure" | "dependency">,
  configuration: Configuration,
  timeline: Timeline | undefined,
): Cause[] {
  if (dependency !== undefined) return timeline ? livenessCauses(dependency, configuration, timeline) : [];
  // While no pod is left, failed requests say nothing about hooks and probes.
  const causes = redundancyCauses(failure, configuration, timeline);
  if (!timeline) return causes;
  const kills = isGraceful(failure) ? killCauses(configuration, timeline) : [];
  if (causes.length > 0) return [...causes, ...kills];
  const overload = overloadOf(failure, configuration, timeline);
  // What it clearly explains is no evidence against a hook or a probe.
  const failures = overload && !overload.cause.suspected ? overload.rest : timeline.failures;
  const others = podCauses(failure, configuration, { ...timeline, failures }, kills);
  if (!overload) return others;
  // More replicas don't cure a cell whose application has to change too.
  const isCurable = others.every(({ fix, suspected }) => suspected || fix.commands.length > 0);
  return [...others, isCurable ? overload.cause : withoutCommands(overload.cause)];
}

function podCauses(failure: string, configuration: Configuration, timeline: Timeline, kills: Cause[]): Cause[] {
  if (failure === "pod-frozen") return readinessCauses(configuration, timeline);
  const losses = handoverCauses(failure, configuration, timeline, kills.length > 0);
  return [...losses, ...(losses.length > 0 ? kills.map(withoutCommands) : kills)];
}

function withoutCommands(cause: Cause): Cause {
  return cause.fix.commands.length > 0 ? { ...cause, fix: { ...cause.fix, commands: [], isJoint: true } } : cause;
}
