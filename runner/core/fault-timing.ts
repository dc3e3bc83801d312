// What a drill says about the times of its faults. The plan warns by it, the engine keeps to it, and the judge checks it.
import type { FaultSpec, Scenario, Slo } from "../../scenarios/schema.ts";
import { limitsOutages, needsFailover, outageLimitMs } from "./failover.ts";
import { hasSteps } from "./fault-step.ts";
import type { FaultPlan, Plan, PlannedFault } from "./plan.ts";

type Drill = Pick<Scenario, "faults" | "respond" | "recovery">;
type Planned = Pick<Plan, "faults" | "targetProbes">;

/** When a fault would be in force if injections took no time. */
export interface Slot {
  readonly spec: FaultSpec;
  readonly fault: PlannedFault;
  /** The rolling fault from whose end its times count, if not from the baseline's. */
  readonly origin: string | undefined;
  readonly startMs: number;
  /** Infinite for a kill. */
  readonly endMs: number;
}

/** How long an injection may take, besides the `waitsMs` of its plan. */
export const injectDeadlineMs = 30_000;

/** How long a fault may stay beyond its `for`, to make up for others that were late. */
const extensionMs = 60_000;

/** The platform ends it, not an undo. */
export function isKill({
  undo,
  undoOnlyCleansUp,
  maySurvive,
}: Pick<FaultPlan, "undo" | "undoOnlyCleansUp" | "maySurvive">): boolean {
  return undo === null || undoOnlyCleansUp === true || maySurvive === true;
}

/** The key with which a drill says how long a fault lasts; undefined if it has none. */
export function durationKeyOf(spec: FaultSpec): "for" | "minDuration" | "until" | undefined {
  return (["for", "minDuration", "until"] as const).find((key) => spec[key] !== undefined);
}

/** Whether it only counts as in force once its effect is seen. The evidence of the others comes late by nature. */
export function startsWithEffect({ undo, effectWithinMs, hitsZone, unobservable }: FaultPlan): boolean {
  return undo !== null && effectWithinMs === undefined && !hitsZone && unobservable === undefined;
}

/** Without the faults that are injected in steps. */
export function slotsOf(drill: Drill, plan: Planned): Slot[] {
  return drill.faults.flatMap((spec) => {
    const fault = plan.faults.find(({ id }) => id === spec.id);
    if (!fault || spec.rolling || fault.repeat) return [];
    const start = startOf(spec, drill);
    const lastsMs = isKill(fault) ? Infinity : (spec.for ?? Math.max(spec.minDuration ?? 0, drill.recovery.timeout));
    return [{ spec, fault, ...start, endMs: start.startMs + lastsMs }];
  });
}

function startOf({ after, at = 0 }: FaultSpec, drill: Drill): Pick<Slot, "origin" | "startMs"> {
  const before = drill.faults.find(({ id }) => id === after);
  if (!before || before.rolling) return { origin: before?.id, startMs: at };
  const { origin, startMs } = startOf(before, drill);
  return { origin, startMs: startMs + at };
}

/** Whether a fault is in force when one that the drill lists later begins. One with steps may go on for any time. */
export function isInForceFor({ spec, origin, startMs, endMs }: Slot, later: FaultSpec, drill: Drill): boolean {
  const start = startOf(later, drill);
  if (hasSteps(later) && spec.for !== undefined) return false;
  return start.origin === origin && startMs <= start.startMs && start.startMs < endMs;
}

/** The faults that are to be in force together with this one, and for how long: zero if neither has a `for`. */
export function overlapsOf(slot: Slot, slots: readonly Slot[]): { readonly other: Slot; readonly forMs: number }[] {
  return slots.flatMap((other) => {
    const forMs = Math.min(slot.endMs, other.endMs) - Math.max(slot.startMs, other.startMs);
    if (other === slot || other.origin !== slot.origin || forMs <= 0) return [];
    return [{ other, forMs: isTimed(slot) || isTimed(other) ? forMs : 0 }];
  });
}

function isTimed({ spec, fault }: Slot): boolean {
  return spec.for !== undefined && !isKill(fault);
}

/** How long this fault may stay beyond its `for`, unless the environment allows less. */
export function maxExtensionMs(id: string, slots: readonly Slot[]): number {
  const slot = slots.find(({ spec }) => spec.id === id);
  return slot && isTimed(slot) && !slot.fault.hasFixedEnd && overlapsOf(slot, slots).length > 0 ? extensionMs : 0;
}

/** Nothing keeps it in force: no key of its own, no SLO, and no other fault or response that it waits for. */
export function hasNoDuration(fault: PlannedFault, drill: Drill): boolean {
  const spec = drill.faults.find(({ id }) => id === fault.id);
  if (!spec || spec.for !== undefined || fault.hold || fault.moment || fault.movesTargets || isKill(fault))
    return false;
  const all: readonly FaultSpec[] = [...drill.faults, ...(drill.respond ?? [])];
  const { startMs } = startOf(spec, drill);
  return all.every(
    (other) => !hasSteps(other) && startOf(other, drill).startMs + (other.for ?? other.minDuration ?? 0) <= startMs,
  );
}

/** What an SLO's probe sees of a fault. */
export interface Probed {
  /** Its interval, if none of its checks falls into the fault. */
  readonly missedIntervalMs?: number | undefined;
  /** An outage ended while the fault was in force. */
  readonly sawFailover?: boolean;
}

/** Why a fault can't test an SLO, and how long it would have to last. */
interface Shortfall {
  readonly slo: string;
  readonly reason: "no-duration" | "within-rpo" | "within-outage-limit" | "no-check";
  readonly neededMs?: number;
}

/**
 * The SLO that a fault of this length can't test; of several, the one that needs it longest. Kills and SLOs about the
 * return need no duration.
 */
export function shortfallOf(
  fault: PlannedFault,
  lastsMs: number,
  { scenario, plan }: { readonly scenario: Scenario; readonly plan: Planned },
  probedFor: (slo: Slo) => Probed,
): Shortfall | undefined {
  if (isKill(fault) || fault.movesTargets) return undefined;
  const slos = scenario.slos.filter((slo) =>
    limitsOutages(slo)
      ? needsFailover(slo, fault, scenario, plan)
      : slo.during !== "recovery" && slo.firesWithin === undefined,
  );
  if (hasNoDuration(fault, scenario)) return slos[0] && { slo: slos[0].name, reason: "no-duration" };
  return slos
    .flatMap((slo) => {
      const { missedIntervalMs, sawFailover } = probedFor(slo);
      const needs = [
        ["within-rpo", slo.rpo],
        // A service that works under the fault for as long as a recovery has to last has coped, whatever the limit.
        [
          "within-outage-limit",
          sawFailover ? undefined : Math.min(outageLimitMs(slo) ?? 0, scenario.recovery.stableFor),
        ],
        // A history has its own operations.
        ["no-check", slo.consistent ? undefined : missedIntervalMs],
      ] as const;
      return needs.flatMap(([reason, neededMs = 0]) =>
        lastsMs < neededMs ? [{ slo: slo.name, reason, neededMs: Math.ceil(neededMs) }] : [],
      );
    })
    .sort((a, b) => b.neededMs - a.neededMs)[0];
}
