import type { Finding } from "../../consistency/index.ts";
import type { Target } from "../../core/index.ts";
import type { Cause } from "../facts/slo.ts";
import { faultBar } from "../fault-times.ts";
import type { FaultHistory } from "../run-history.ts";
import { isOf } from "../waterfall/steps.ts";
import type { FindCause } from "./trouble.ts";

/**
 * The members behind an inconsistency. A divergence comes first if it is known when it began, since the other
 * violations follow from it.
 */
export const memberAtFault: FindCause = ({ slo, consistency, history: { faults } }) => {
  if (slo.form !== "consistent") return undefined;
  const findings = consistency.find(({ probe }) => probe === slo.probe)?.findings ?? [];
  const [timed] = [
    ...findings.flatMap((finding) => diverged(finding, faults) ?? []),
    ...findings.flatMap((finding) => wentBack(finding, faults) ?? []),
  ];
  if (timed) return timed;
  const blamed = findings.find(({ verdict, counterexample }) => verdict === "broken" && counterexample?.blamed)
    ?.counterexample?.blamed;
  if (blamed) return { code: "wrong-member", ...blamed };
  const differ = findings.map(({ basis }) => basis).find((basis) => basis.code === "members-differ");
  return differ?.isOutvoted && { code: "member-diverged", member: differ.second, revision: differ.revision };
};

function diverged({ diverged: all = [], firstFaultMs }: Finding, faults: readonly FaultHistory[]): Cause | undefined {
  if (firstFaultMs === undefined || all.every(({ agreedMs }) => agreedMs === undefined)) return undefined;
  const divergences = all.map(({ members, revision, ...times }) => {
    const agreedMs = (times.agreedMs ?? -Infinity) - firstFaultMs;
    const differedMs = times.differedMs - firstFaultMs;
    const after = faultBetween(faults, members, agreedMs, differedMs);
    return { members, revision, ...(agreedMs > -Infinity && { agreedMs }), differedMs, ...(after && { after }) };
  });
  return { code: "members-diverged", divergences };
}

function wentBack(finding: Finding, faults: readonly FaultHistory[]): Cause | undefined {
  const { firstFaultMs, otherCounterexamples = [] } = finding;
  const counterexample = [finding.counterexample, ...otherCounterexamples].find(
    (one) => one?.violation.code === "revision-lost",
  );
  if (firstFaultMs === undefined || counterexample?.violation.code !== "revision-lost") return undefined;
  const { member, from, to } = counterexample.violation;
  const answered = counterexample.operations.filter(({ returnMs }) => returnMs !== null);
  const [earlier, later] = [answered.at(-2)!, answered.at(-1)!];
  const after = faultBetween(faults, [member], earlier.callMs - firstFaultMs, later.returnMs! - firstFaultMs);
  return after && { code: "member-went-back", member, from, to, after };
}

/** The last fault that began in this time. One that hit one of these members takes precedence. */
function faultBetween(
  faults: readonly FaultHistory[],
  members: readonly string[],
  fromMs: number,
  toMs: number,
): { fault: string; hit: string[] } | undefined {
  const within = faults
    .filter((fault) => fault.injectedMs !== null && faultBar(fault).max >= fromMs && faultBar(fault).min <= toMs)
    .sort((a, b) => a.intentMs - b.intentMs);
  const isOwn = ({ targets }: FaultHistory): boolean =>
    targets.some((target) => members.some((member) => runsMember(target, member)));
  const fault = within.findLast(isOwn) ?? within.at(-1);
  return fault && { fault: fault.id, hit: fault.targets.map(({ name }) => name) };
}

/** A history calls a member by its host or its address, and a process is called after its machine. */
function runsMember(target: Target, member: string): boolean {
  return isOf(member, target) || target.name.endsWith(` on ${member}`) || member.startsWith(`${target.address}:`);
}
