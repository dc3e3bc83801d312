/** Containers that the serving one needs, such as PHP-FPM behind a web server. Each gets its own SIGTERM. */
import type { Cause } from "./cause.ts";
import type { Configuration, Server } from "./configuration.ts";
import { containerFix } from "./fix.ts";
import { preStopChange, sleepSecondsOf } from "./shutdown.ts";
import { propagationMs, type FailedWindow, type Stop, type Timeline } from "./timeline.ts";

/** Exits are only known to within a second. */
const minLeadMs = 2000;
/** The share of the failures that have to fall between the two exits. */
const minExplained = 0.75;
/** For the serving container to finish its requests, which may take longer than it did in this run. */
const spareSeconds = 5;

interface Context {
  /** The cell has more causes, without whose fixes no command would cure it. */
  readonly hasOthers: boolean;
  /** The serving container gets no signal until its pod has left the Service. */
  readonly isProtected: boolean;
  /** The failures that a new pod could explain. */
  readonly ofNew: ReadonlySet<FailedWindow>;
}

/** A container that exited as soon as its pod was told to stop, while another went on. */
export function firstToExit({ stops }: Timeline): string | undefined {
  return stops.flatMap(({ atMs, exits = [] }) =>
    exits.filter((one) => one.atMs - atMs < propagationMs && exits.some((other) => other.atMs - one.atMs >= minLeadMs)),
  )[0]?.container;
}

/** The containers that exited while the serving one went on, if that then answered with errors. */
export function earlyExitCauses(
  configuration: Configuration,
  { container: server }: Server,
  { stops, failures }: Timeline,
  { hasOthers, isProtected, ofNew }: Context,
): Cause[] {
  const exitMs = ({ exits = [] }: Stop, name: string): number =>
    exits.find(({ container }) => container === name)?.atMs ?? NaN;
  const guilty = configuration.template.containers.flatMap((container) => {
    const gaps = stops
      .map((stop) => ({ stop, fromMs: exitMs(stop, container.name), toMs: exitMs(stop, server.name) }))
      .filter(({ fromMs, toMs }) => toMs - fromMs >= minLeadMs);
    const within = failures.filter((one) =>
      gaps.some(({ fromMs, toMs }) => one.toMs > fromMs - propagationMs && one.fromMs < toMs),
    );
    // A log shipper exits early too. Only errors from that very pod show that something in it is missing.
    const errors = within.filter(({ how }) => how === "error");
    const isSeen = errors.some(({ pod }) => gaps.some(({ stop }) => stop.pod === pod));
    // If the server keeps no connections, those are the ones that end as the pod leaves its Service.
    const onNew = errors.filter(({ via }) => via === undefined);
    const whileLeaving = ({ fromMs, toMs }: FailedWindow): boolean =>
      gaps.some(({ stop }) => toMs > stop.atMs && fromMs < stop.atMs + propagationMs);
    const fits = isProtected && onNew.length > 0 && onNew.filter(whileLeaving).length >= minExplained * onNew.length;
    const isClear = isSeen || onNew.some((one) => !ofNew.has(one));
    return (isSeen || fits) && within.length >= minExplained * failures.length ? [{ container, gaps, isClear }] : [];
  });
  return guilty.map(({ container, gaps, isClear }) => {
    const withinMs = Math.round(Math.max(...gaps.map(({ stop, toMs }) => toMs - stop.atMs)));
    const change = preStopChange(container, configuration, false, Math.ceil(withinMs / 1000) + spareSeconds);
    const fix = containerFix(configuration, container, change);
    const sleepSeconds = sleepSecondsOf(container);
    return {
      code: "no-prestop",
      container: container.name,
      neededBy: server.name,
      ...(sleepSeconds !== undefined && { sleepSeconds }),
      pods: gaps.length,
      withinMs,
      ...((guilty.length > 1 || !isClear) && { suspected: true }),
      fix: hasOthers ? { ...fix, commands: [], isJoint: true } : fix,
    };
  });
}
