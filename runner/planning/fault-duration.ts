import { formatDuration } from "../../scenarios/duration.ts";
import { runsOnce } from "../../scenarios/once.ts";
import type { FaultSpec, Scenario } from "../../scenarios/schema.ts";
import {
  hasNoDuration,
  isKill,
  needsFailover,
  outageLimitMs,
  shortfallOf,
  type Plan,
  type PlannedFault,
} from "../core/index.ts";
import { maxFaultDurationMs, type Environment } from "../environment/index.ts";
import type { Kinds } from "../kinds/index.ts";

type Planned = Pick<Plan, "faults" | "targetProbes">;

interface FailoverLimit {
  readonly slo: string;
  readonly probe: string;
  readonly limitMs: number;
}

/** The time limits within which the platform has to fail over from a fault, longest first. */
export function failoverLimits(faultId: string, scenario: Scenario, plan: Planned): FailoverLimit[] {
  return scenario.slos
    .flatMap((slo) => {
      const limitMs = outageLimitMs(slo);
      return limitMs !== undefined && needsFailover(slo, { id: faultId }, scenario, plan)
        ? [{ slo: slo.name, probe: slo.probe, limitMs: Math.round(limitMs) }]
        : [];
    })
    .sort((a, b) => b.limitMs - a.limitMs);
}

/** The longest time that an alert gets to fire while this fault is in force; undefined if none has to. */
function alertLimit(faultId: string, { slos }: Scenario): Pick<FailoverLimit, "slo" | "limitMs"> | undefined {
  return slos
    .flatMap(({ name, firesWithin, from = faultId }) =>
      firesWithin !== undefined && from === faultId ? [{ slo: name, limitMs: firesWithin }] : [],
    )
    .sort((a, b) => b.limitMs - a.limitMs)[0];
}

/** Gives a `hold` to each fault that has an undo and no `for`, if `minDuration` or an SLO needs it to last. */
export function withHolds(plan: Planned, scenario: Scenario, environment: Environment): PlannedFault[] {
  return plan.faults.map((fault) => {
    const spec = specOf(fault, scenario);
    const [longest] = failoverLimits(fault.id, scenario, plan);
    const isHeld = fault.surge ?? spec.minDuration ?? longest ?? alertLimit(fault.id, scenario);
    if (fault.undo === null || spec.for !== undefined || fault.moment || !isHeld) return fault;
    const maxMs = maxFaultDurationMs(spec, scenario, environment);
    const peakMs = fault.surge ? fault.surge.rampMs + scenario.recovery.stableFor : 0;
    const minMs = Math.max(spec.minDuration ?? 0, peakMs, fault.movesTargets ? 0 : (longest?.limitMs ?? 0));
    return { ...fault, hold: { minMs: Math.min(minMs, maxMs), maxMs } };
  });
}

/** Warns of faults that are too short to test an SLO, and says how long those without `for` last. */
export function durationWarnings(scenario: Scenario, plan: Planned, kinds: Kinds): string[] {
  return plan.faults.flatMap((fault) => [
    ...(shortfallWarning(fault, scenario, plan, kinds) ?? failoverWarning(fault, scenario, plan, kinds)),
    ...alertWarning(fault, scenario),
  ]);
}

function shortfallWarning(fault: PlannedFault, scenario: Scenario, plan: Planned, kinds: Kinds): string[] | undefined {
  if (kinds.faults[fault.kind]?.traits?.isChore) return undefined;
  // Other faults or a failing probe may keep one without `for` for longer, but only its minimum is certain.
  const heldMs =
    fault.hold && Math.max(fault.hold.minMs, scenario.recovery.stableFor, alertLimit(fault.id, scenario)?.limitMs ?? 0);
  const lastsMs = specOf(fault, scenario).for ?? heldMs ?? Infinity;
  const shortfall = shortfallOf(fault, lastsMs, { scenario, plan }, ({ probe }) => {
    const spec = scenario.probes[probe];
    return !spec || runsOnce(spec) ? {} : { missedIntervalMs: spec.every ?? kinds.probes[spec.kind]?.defaults.everyMs };
  });
  if (!shortfall) return undefined;
  const { slo, reason, neededMs = 0 } = shortfall;
  if (reason === "no-duration")
    return [
      `fault ${fault.id} has no "for", so it is undone as soon as it has taken effect, too soon to test SLO "${slo}", which makes the run inconclusive; add "for" to keep it in force`,
    ];
  const undone = `fault ${fault.id} ${fault.hold ? "may be" : "is"} undone after ${formatDuration(lastsMs)}`;
  const longer = `make the fault last longer than ${formatDuration(neededMs)}`;
  return [
    reason === "no-check"
      ? `${undone}, so it may fall between two checks for SLO "${slo}", which proves nothing; ${longer}, or lower the probe's "every"`
      : `${undone}, too soon to exceed the limit of SLO "${slo}", which makes the run inconclusive${reason === "within-rpo" ? "" : " unless a failover is seen"}; ${longer}`,
  ];
}

function alertWarning(fault: PlannedFault, scenario: Scenario): string[] {
  const alert = alertLimit(fault.id, scenario);
  const lastsMs = specOf(fault, scenario).for ?? fault.hold?.maxMs ?? Infinity;
  if (!alert || fault.undoOnlyCleansUp || lastsMs >= alert.limitMs) return [];
  return [
    `fault ${fault.id} will be undone after ${formatDuration(lastsMs)}, but SLO "${alert.slo}" gives its alert ${formatDuration(alert.limitMs)}, so a correct alert may never fire; ${fault.hold ? "raise maxFaultMinutes" : 'make the fault last longer, or remove its "for"'}`,
  ];
}

function failoverWarning(fault: PlannedFault, scenario: Scenario, plan: Planned, kinds: Kinds): string[] {
  const { id, undo, hold, movesTargets } = fault;
  if (undo === null || fault.undoOnlyCleansUp) return [];
  const lastsMs = specOf(fault, scenario).for ?? hold?.maxMs;
  if (lastsMs === undefined)
    return hasNoDuration(fault, scenario)
      ? [`fault ${id} has no "for", so it is undone as soon as it has taken effect; add "for" to keep it in force`]
      : [];
  // A ledger's limit is the time to read it back, so no fault is expected to outlast it.
  const isLedger = ({ probe }: FailoverLimit): boolean =>
    kinds.probes[scenario.probes[probe]?.kind ?? ""]?.traits?.provesDurability === true;
  const limits = failoverLimits(id, scenario, plan);
  const longest = hold ? limits[0] : limits.find((one) => !isLedger(one));
  if (!longest) return [];
  const limit = `the ${formatDuration(longest.limitMs)} that SLO "${longest.slo}" allows`;
  if (lastsMs < longest.limitMs)
    return [
      `fault ${id} will be undone after ${formatDuration(lastsMs)}, sooner than ${limit}. If that undo is what ends an outage, the run is inconclusive, because the platform did not recover by itself. Make the fault last longer, or add "outageUntilUndo: expected" to the SLO`,
    ];
  return hold &&
    !isKill(fault) &&
    !movesTargets &&
    !fault.surge &&
    (specOf(fault, scenario).minDuration ?? 0) < longest.limitMs
    ? [`fault ${id} has no "for", so it stays in force for ${limit}, and at most ${formatDuration(hold.maxMs)}`]
    : [];
}

function specOf({ id }: PlannedFault, { faults }: Scenario): FaultSpec {
  return faults.find((spec) => spec.id === id)!;
}
