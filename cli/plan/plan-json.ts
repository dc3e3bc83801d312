/** The output of `firedrill plan --json`. */
import { objectionText, refusalText, type PlannedFault } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import type { ProbeTrial } from "../../runner/execution/index.ts";
import { earlyUndoSlos, type Prepared } from "../../runner/planning/index.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import type { ResolvedName } from "./addresses.ts";
import { withRemedies } from "./probe-trials.ts";

export function planJson(
  scenario: Scenario,
  environment: Environment,
  prepared: Prepared & {
    readonly powers: readonly string[];
    readonly addresses?: readonly ResolvedName[];
    readonly probes?: readonly ProbeTrial[];
  },
  seed: number,
): string {
  const { planHash: hash, expects, untried, refusals, powers, lagMs, addresses, routes } = prepared;
  const drill = scenario.name;
  const undoEarly = earlyUndoSlos(scenario, environment).length > 0 || scenario.undoEarly;
  const warnings = warningsOf(prepared);
  const probes = withRemedies(prepared.probes ?? []);
  const inWords = (fault: PlannedFault) => ({ ...fault, objections: fault.objections.map(objectionText) });
  const plan = { ...prepared.plan, faults: prepared.plan.faults.map(inWords) };
  return `${JSON.stringify({ drill, environment: environment.name, seed, hash, plan, undoEarly, expects, untried, refusals: refusals.map(refusalText), warnings, powers, lagMs, addresses, routes, writes: prepared.writes, logins: prepared.logins, damage: prepared.damage, probes }, null, 2)}\n`;
}

export function warningsOf({ warnings = [], unverified = [] }: Pick<Prepared, "warnings" | "unverified">): string[] {
  return [...warnings, ...unverified.map(({ says, fix }) => `TLS is not verified: ${says}; ${fix}`)];
}
