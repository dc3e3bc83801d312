// The lines of a plan that say what is measured, how the faults end, and how long the run takes.
import { expectationText } from "../../reports/words/expectations.ts";
import { objectiveOf } from "../../reports/words/slos.ts";
import { isKill, listed, roughTime, time, type Expectation, type Plan } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { earlyUndoSlos, longestDrillMs, shortestDrillMs, withLag, type Prepared } from "../../runner/planning/index.ts";
import { runsOnce } from "../../scenarios/once.ts";
import { actsOf, uptimeSlos, type Scenario } from "../../scenarios/schema.ts";
import { formOf } from "../../scenarios/slo-forms.ts";

export function sloLines({ slos, probes }: Scenario): string[] {
  return slos.map((slo) => {
    const form = formOf(slo);
    const limit = objectiveOf({ form, slo, counts: "answers", noun: "record" }, runsOnce(probes[slo.probe]));
    const isTimedFromFault = form === "recoversWithin" && !slo.from && !runsOnce(probes[slo.probe]);
    return `"${slo.name}": ${limit}${isTimedFromFault ? " of a fault's start" : ""} (probe ${slo.probe})`;
  });
}

/** Every run checks the environment's walls, whatever its drill says. */
export function wallLines({ walls = {} }: Environment): string[] {
  return Object.keys(walls).map((name) => `no connection gets through the environment's wall "${name}"`);
}

export function failoverLines(failovers: Prepared["failovers"] = []): string[] {
  return failovers.map(
    ({ fault, role, holder }) =>
      `the drill only holds if another server takes over from ${holder} as the ${role} during fault ${fault}`,
  );
}

/** Leaves out predictions without a verdict, which only repeat what is hit. */
export function expectationLines(expects: readonly Expectation[]): string[] {
  const telling = expects.filter(({ verdict, runs }) => verdict !== undefined || runs > 0);
  return [...Map.groupBy(telling, expectationText)].map(
    ([says, some]) => `${listed(some.map(({ slo }) => `"${slo}"`))}: ${says}`,
  );
}

export function undoLines(scenario: Scenario, { faults, responses = [] }: Plan, environment: Environment): string[] {
  const endsEarly = earlyUndoSlos(scenario, environment).length > 0;
  const byEnd = Map.groupBy([...faults, ...responses], (fault) => {
    const isResponse = responses.includes(fault);
    if (isKill(fault)) return isResponse ? "none" : "none; the platform has to recover by itself";
    const spec = actsOf(scenario).find(({ id }) => id === fault.id);
    if (spec?.for !== undefined) return `${fault.repeat ? "each repeat " : ""}after ${time(spec.for)}`;
    if (isResponse) return "once the faults are undone";
    if (!fault.hold) return "when the last fault ends";
    const { minMs, maxMs } = fault.hold;
    if (minMs === 0) return `once every probe is good, or after ${time(maxMs)} at the latest`;
    return `after ${time(minMs)}${maxMs > minMs ? `, or up to ${time(maxMs)} while a probe is failing${endsEarly ? " and no early undo applies" : ""}` : ""}`;
  });
  return [...byEnd].map(([end, some]) => `${some.map(({ id }) => id).join(", ")}: ${end}`);
}

export function abortLines({ abort }: Scenario, { faults }: Plan): string[] {
  const then = faults.every(isKill) ? "the run then stops" : "all faults are then undone at once";
  return abort.map(({ probe, badFor }) => `if probe "${probe}" fails for ${time(badFor)}; ${then}`);
}

export function earlyUndoLines(scenario: Scenario, environment: Environment): string[] {
  const names = earlyUndoSlos(scenario, environment).map(({ name }) => `"${name}"`);
  if (names.length > 0)
    return [
      `the faults end as soon as ${names.join(" or ")} is broken${environment.protected ? ", because the environment is protected" : "; --no-undo-early keeps them"}`,
    ];
  return scenario.undoEarly === false && uptimeSlos(scenario).length > 0
    ? ["off: the faults stay for their full time, even once an SLO is broken"]
    : [];
}

export function durationLine(scenario: Scenario, { faults, responses = [] }: Plan, lagMs: number | undefined): string {
  const acts = [...faults, ...responses];
  const longestMs = longestDrillMs(withLag(scenario, { lagMs }), acts);
  return `about ${roughTime(shortestDrillMs(scenario, acts))}, plus the time to recover; up to ${roughTime(longestMs, "up")} if every wait times out`;
}
