/**
 * Requests that fail while old pods hand over to new ones. A rollout stops an old pod at the very moment that a new one
 * is ready, so either side is blamed alone only with a clear majority of the evidence.
 */
import { probePortOf } from "../../../kubernetes-model/index.ts";
import { containersOf, type V1Probe } from "../../../platform/index.ts";
import type { Cause } from "./cause.ts";
import type { Configuration, Server } from "./configuration.ts";
import { containerFix, noFix, type ContainerChange } from "./fix.ts";
import { eventsDuring, startChange } from "./health-checks.ts";
import { earlyExitCauses } from "./helper-containers.ts";
import {
  canDrain,
  diedOfSignal,
  exitsOf,
  preStopChange,
  shutdownOf,
  sleepSecondsOf,
  wasKilled,
  wrapperCauses,
} from "./shutdown.ts";
import { failuresFrom, isGraceful, propagationMs, type FailedWindow, type Stop, type Timeline } from "./timeline.ts";

/** A request may have been on its way for this long when its pod stopped. */
const inFlightMs = 500;
/** A kubelet reports a process that exits at once within this time. */
const promptExitMs = 3000;
/** How long kube-proxy takes to drop a pod if nothing holds it up. */
const proxySyncMs = 1250;
/** If more failures than this share are far from any stop or start, the others may be near one by chance. */
const maxUnexplained = 0.25;
/** The share of the failures that only one side may explain, for it to be more than a suspect. */
const minExclusive = 0.25;

/** A pod's stop or start, and the failures that it could explain. */
interface Suspect {
  readonly atMs: number;
  readonly failures: readonly FailedWindow[];
}

/** A cause before its fix, which depends on the others. */
interface Charge {
  readonly cause: Cause;
  readonly change: ContainerChange | undefined;
}

const suspect = ({ cause, change }: Charge): Charge => ({ cause: { ...cause, suspected: true }, change });

interface Handover {
  readonly configuration: Configuration;
  readonly timeline: Timeline;
  readonly server: Server;
  readonly hookFailed: boolean;
  /** Its hook keeps it running until it has left its Service. */
  readonly isProtected: boolean;
}

/** @param hasOthers the cell has more causes, without whose fixes no command would cure it */
export function handoverCauses(
  failure: string,
  configuration: Configuration,
  timeline: Timeline,
  hasOthers: boolean,
): Cause[] {
  const { server } = configuration;
  const { failures, stops } = timeline;
  if (!server || failures.length === 0) return [];
  const handover = handoverOf(configuration, timeline, server);
  const leaving = stops.map((stop) => ({ atMs: stop.atMs, failures: failuresOfLeaving(stop, handover) }));
  const exiting = stops.map((stop) => ({ atMs: stop.atMs, failures: failuresOfExit(stop, handover) }));
  const starting = timeline.readyMs.map((atMs) => ({ atMs, failures: failuresOfStart(atMs, handover) }));
  const [ofOld, ofNew] = [failuresOf([...leaving, ...exiting]), failuresOf(starting)];
  const context = { hasOthers, isProtected: handover.isProtected, ofNew };
  const early = isGraceful(failure) ? earlyExitCauses(configuration, server, timeline, context) : [];
  if (early.length > 0) {
    const young = early[0]!.suspected && ofNew.size > 0 ? [suspect(startCharge(starting, handover, false))] : [];
    return [...early, ...fixed(young, handover, hasOthers)];
  }

  const explained = new Set([...ofOld, ...ofNew]).size;
  if (explained < (1 - maxUnexplained) * failures.length) return [];

  const [onlyOld, onlyNew] = [explained - ofNew.size, explained - ofOld.size];
  const isClear = (own: number): boolean => own === explained || own >= Math.max(2, minExclusive * explained);
  // A pod that exits before the proxies have dropped it loses requests, whatever else does.
  const leavesAtOnce = !handover.isProtected && stops.some((stop) => exitsPromptly(stop, server));
  const isOldNamed = ofOld.size > 0 && (!isClear(onlyNew) || onlyOld > 1 || leavesAtOnce);
  const isNewNamed = ofNew.size > 0 && (!isClear(onlyOld) || onlyNew > 1);
  // No hook or handler softens a kill, so the failures that it explains are no evidence against the new pod.
  if (!isGraceful(failure))
    return isClear(onlyNew) ? fixed([startCharge(starting, handover, true)], handover, false) : [];

  const old = isOldNamed ? stopCharges(leaving, exiting, handover) : [];
  const young = isNewNamed ? [startCharge(starting, handover, isClear(onlyNew))] : [];
  const charges = [...(isClear(onlyOld) ? old : old.map(suspect)), ...(isClear(onlyNew) ? young : young.map(suspect))];
  return fixed(charges, handover, hasOthers);
}

function handoverOf(configuration: Configuration, timeline: Timeline, server: Server): Handover {
  const { container } = server;
  const stopped = timeline.stops.map(({ pod }) => pod);
  // A hook that waits for its container's end is reported as failed too.
  const hookFailed =
    eventsDuring(configuration, timeline, stopped, container).some(({ reason }) => reason === "FailedPreStopHook") &&
    (sleepSecondsOf(container) !== undefined || timeline.stops.some((stop) => exitsPromptly(stop, server)));
  const lastsMs = container.lifecycle?.preStop && !hookFailed ? (sleepSecondsOf(container) ?? Infinity) * 1000 : 0;
  return { configuration, timeline, server, hookFailed, isProtected: lastsMs > propagationMs };
}

/** Gives all causes one command, or none if that can't cure the cell. */
function fixed(charges: readonly Charge[], { configuration, server }: Handover, hasOthers: boolean): Cause[] {
  const fixOf = (...some: Charge[]) =>
    containerFix(configuration, server.container, ...some.map(({ change }) => change));
  // A mere doubt about the new pods is no reason to leave the old ones as they are.
  const isCurable = !hasOthers && charges.every(({ cause, change }) => change ?? (cause.suspected && "forMs" in cause));
  const isJoint = isCurable ? charges.filter(({ change }) => change).length > 1 : true;
  return charges.map((charge) => {
    if (!charge.change) return charge.cause;
    const fix = isCurable ? fixOf(...charges) : { ...fixOf(charge), commands: [] };
    return { ...charge.cause, fix: { ...fix, ...(isJoint && { isJoint }) } };
  });
}

function failuresOf(suspects: readonly Suspect[]): Set<FailedWindow> {
  return new Set(suspects.flatMap(({ failures }) => failures));
}

function figuresOf(suspects: readonly Suspect[]): { pods: number; forMs: number } {
  const lengthsMs = suspects.flatMap(({ atMs, failures }) =>
    failures.slice(-1).map(({ toMs }) => Math.abs(toMs - atMs)),
  );
  return { pods: lengthsMs.length, forMs: Math.round(Math.max(0, ...lengthsMs)) };
}

function exitMsOf({ exits = [], downMs }: Stop, { container }: Server): number {
  return exits.find((exit) => exit.container === container.name)?.atMs ?? downMs;
}

function exitsPromptly(stop: Stop, server: Server): boolean {
  return exitMsOf(stop, server) - stop.atMs <= promptExitMs;
}

function between(failures: readonly FailedWindow[], firstMs: number, lastMs: number): FailedWindow[] {
  return failures.filter(({ fromMs, toMs }) => toMs > firstMs && fromMs < lastMs);
}

/** Those of requests that the Service still sent to a pod which no longer took them. */
function failuresOfLeaving(stop: Stop, { timeline: { failures }, server, isProtected }: Handover): FailedWindow[] {
  const { atMs } = stop;
  // With a hook, only a pod that was killed is gone that soon.
  const isGone = isProtected ? stop.downMs - atMs <= propagationMs : exitsPromptly(stop, server);
  if (isGone) return between(failures, atMs - inFlightMs, atMs + propagationMs);
  if (isProtected) return [];
  // A process that lives on may still turn requests away as soon as it gets SIGTERM. Timeouts alone don't show that.
  const near = between(failures, atMs, atMs + proxySyncMs);
  const refused = near.filter(({ how }) => how !== "silent");
  return refused.length > near.length / 2 ? near : refused;
}

/** Those of requests that were under way when a pod got its signal or exited. Each counts from when it was sent. */
function failuresOfExit(stop: Stop, { timeline: { failures }, server, isProtected }: Handover): FailedWindow[] {
  const signalMs = stop.atMs + (sleepSecondsOf(server.container) ?? 0) * 1000;
  const exitMs = exitMsOf(stop, server);
  const isNear = ({ fromMs, toMs }: FailedWindow, atMs: number) =>
    toMs > atMs - propagationMs && fromMs < atMs + propagationMs;
  // By the time of a late exit, the pod gets no new connections. Their timeouts are another pod's, as are all beside them.
  const timeouts = failures.filter(({ how }) => how === "silent");
  const isOwn = (one: FailedWindow): boolean =>
    one.via
      ? (one.wasCut ?? !isBesideNewConnections(one, timeouts))
      : one.how !== "silent" && isProtected && exitMs - stop.atMs > propagationMs && one.fromMs > stop.atMs;
  return failures.filter((one) => isOwn(one) && (isNear(one, exitMs) || (signalMs <= exitMs && isNear(one, signalMs))));
}

function stopCharges(leaving: readonly Suspect[], exiting: readonly Suspect[], handover: Handover): Charge[] {
  const { configuration, timeline, server, hookFailed, isProtected } = handover;
  const { container } = server;
  const early = isProtected ? new Set<FailedWindow>() : failuresOf(leaving);
  const change = preStopChange(container, configuration, hookFailed);
  const charges: Charge[] = [];
  // A sleep only helps while new connections fail, and never a request that was under way on a kept one.
  const isCut = (one: FailedWindow): boolean =>
    one.wasCut ?? !(early.has(one) || isBesideNewConnections(one, timeline.failures));
  if ([...early].some((one) => !isCut(one))) {
    const { pods, forMs: withinMs } = figuresOf(leaving);
    const sleepSeconds = sleepSecondsOf(container);
    const hook = hookFailed ? { hookFailed } : sleepSeconds === undefined ? {} : { sleepSeconds };
    charges.push({
      cause: { code: "no-prestop", container: container.name, ...hook, pods, withinMs, fix: noFix },
      change,
    });
  }

  const exits = exitsOf(container, timeline);
  const cut = exiting.filter(({ failures }) => failures.some(isCut));
  const seen = cut.length > 0 ? "failures" : charges.length > 0 ? signOfAbruptExit(handover) : undefined;
  // A kill has causes of its own.
  if (seen === undefined || exits.some(wasKilled)) return charges;
  const shutdown = shutdownOf(container, configuration, exits, cut.length || timeline.stops.length);
  const cause: Cause = {
    code: "exits-with-requests",
    ...shutdown,
    seen,
    ...(seen !== "failures" && { suspected: true }),
    fix: noFix,
  };
  return [
    ...charges,
    ...wrapperCauses(container, configuration, shutdown).map((one) => ({ cause: one, change: undefined })),
    { cause, change: canDrain(container, configuration) ? change : undefined },
  ];
}

/** Whether requests on new connections failed at the same time as these others. */
function isBesideNewConnections({ via, fromMs, toMs }: FailedWindow, failures: readonly FailedWindow[]): boolean {
  return via !== undefined && between(failures, fromMs - inFlightMs, toMs + inFlightMs).some((one) => !one.via);
}

/** Why a sleep alone may not be enough, though no request was seen to be cut off: quick ones rarely are. */
function signOfAbruptExit({ configuration, timeline, server }: Handover): "exit-code" | "no-wait" | undefined {
  if (diedOfSignal(server.container, configuration, timeline)) return "exit-code";
  // The clients of a database or a pooler keep their connections for hours.
  return server.isPlainTcp && timeline.stops.some((stop) => exitsPromptly(stop, server)) ? "no-wait" : undefined;
}

/** The probes that a pod has to pass on the Service's port before it is ready. */
function startProbesOf({ configuration, server }: Handover): V1Probe[] {
  return containersOf(configuration.template).flatMap((container) =>
    [container.readinessProbe, container.startupProbe].flatMap((probe) =>
      probe && probePortOf(probe, container) === server.port ? [probe] : [],
    ),
  );
}

function failuresOfStart(readyMs: number, handover: Handover): FailedWindow[] {
  const { timeline, server } = handover;
  const probes = startProbesOf(handover);
  // Not those that a probe would have had too. The kernel accepts connections for a process that is still loading.
  const isRuledOut = ({ how }: FailedWindow): boolean =>
    probes.some(
      ({ httpGet, grpc }) =>
        how === "closed" ||
        server.isPlainTcp ||
        grpc ||
        (httpGet && (how === "silent" || httpGet.path === server.path)),
    );
  // While a TCP server's own connections fail for another reason, so do its callers.
  const ofOthers = server.isPlainTcp ? timeline.failures.filter(isRuledOut) : [];
  const possible = timeline.failures
    .filter((one) => !timeline.stops.some(({ pod }) => pod === one.pod))
    .filter((one) => (one.via === "entry" ? !isBesideNewConnections(one, ofOthers) : !(one.wasCut ?? isRuledOut(one))));
  const found = failuresFrom(readyMs, possible);
  // A web server that isn't up fails its own requests too. Of other servers, only the entry URLs tell.
  return server.isPlainTcp || found.some(({ via }) => via === undefined) ? found : [];
}

function startCharge(starting: readonly Suspect[], handover: Handover, isClear: boolean): Charge {
  const { server } = handover;
  const { name: container, readinessProbe } = server.container;
  const all = [...failuresOf(starting)];
  const direct = all.filter(({ via }) => via !== "entry");
  const saw = (how: FailedWindow["how"]) => (direct.length > 0 ? direct : all).some((one) => one.how === how);
  // An open port proves too little to act on a suspicion.
  const change = startChange(server, saw("error") ? "serves" : saw("silent") || !isClear ? "answers" : "listens");
  const probes = startProbesOf(handover);
  const facts = { container, ...figuresOf(starting), fix: noFix };
  return probes.length > 0 && probes.every(({ tcpSocket }) => tcpSocket)
    ? { cause: { code: "slow-start-tcp-probe", ...facts }, change }
    : { cause: { code: "ready-before-listening", probe: readinessProbe ? "other" : "none", ...facts }, change };
}
