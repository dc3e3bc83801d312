import type { EtcdHistory } from "../etcd-history.ts";
import type { Counterexample, Finding } from "../facts.ts";
import type { HashRecord } from "../records.ts";
import { textOf } from "./shown.ts";

/** Hashes from different compactions aren't comparable. */
export function comparable({ hashes }: EtcdHistory): HashRecord[][] {
  return [...Map.groupBy(hashes, ({ at, compact }) => `${at} ${compact}`).values()];
}

const membersOf = (hashes: readonly HashRecord[]): Set<string> => new Set(hashes.map(({ m }) => m));

/** One of the hashes that more than half of the members reported. */
function majorityOf(group: readonly HashRecord[]): HashRecord | undefined {
  const needed = Math.max(1, membersOf(group).size / 2);
  return [...Map.groupBy(group, ({ hash }) => hash).values()].find((same) => membersOf(same).size > needed)?.[0];
}

/** Do all members report the same HashKV for a revision? */
export function judgeMembers(history: EtcdHistory): Finding {
  let compared = 0;
  for (const group of comparable(history)) {
    if (membersOf(group).size > 1) compared += 1;
    const majority = majorityOf(group);
    const first = majority ?? group[0]!;
    const other = group.find(({ hash }) => hash !== first.hash);
    if (!other) continue;
    const differ = {
      code: "members-differ",
      first: first.m,
      second: other.m,
      revision: other.at,
      ...(majority && { isOutvoted: true as const }),
    } as const;
    const operations = [first, other].map((one) => ({
      client: one.m,
      callMs: one.t,
      returnMs: one.t,
      // Not about a run: a line of a history.
      text: `HashKV at revision ${one.at} is ${one.hash}`,
      impossible: one === other,
      line: 0,
    }));
    return {
      check: "members agree",
      verdict: "broken",
      basis: differ,
      counterexample: { violation: differ, operations, stuckAtMs: other.t },
    };
  }
  if (compared === 0) return { check: "members agree", verdict: "unknown", basis: { code: "no-hashes" } };
  return { check: "members agree", verdict: "held", basis: { code: "members-agree", revisions: compared } };
}

/**
 * The member to blame for a read with a lower revision than an earlier answer. That answer may be the wrong one, if it
 * came from another member whose data has diverged, so the hashes have to rule that out, with one taken after it.
 */
export function staleAnswer(history: EtcdHistory, earlier: number, later: number): Pick<Counterexample, "blamed"> {
  const [witness, member] = [earlier, later].map((item) => history.memberOf(item));
  if (member === undefined) return {};
  const groups = comparable(history);
  const isSound = (name: string | undefined): boolean =>
    groups.some(
      (group) => majorityOf(group) && group.some(({ m, t }) => (name ?? m) === m && t >= history.ret.data[earlier]!),
    ) &&
    groups.every((group) => {
      const { hash } = majorityOf(group) ?? {};
      const isAlone = membersOf(group).size === 1;
      return isAlone || group.every((one) => one.hash === hash || (name !== undefined && one.m !== name));
    });
  return witness === member || isSound(witness) ? { blamed: { member, answer: textOf(history, later) } } : {};
}
