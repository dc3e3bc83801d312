import { kindOf, outcomes, type EtcdHistory } from "../etcd-history.ts";
import type { Counterexample } from "../facts.ts";
import { named, shown, textOf } from "./shown.ts";

/** A member was at a lower revision for `later` than in its answer to `earlier`, which had returned before. */
export interface Rollback {
  readonly member: string;
  readonly earlier: number;
  readonly later: number;
}

/** Each time that a member's revision went down between two linearizable operations, in the order of time. */
export function findRollbacks(history: EtcdHistory): Rollback[] {
  const [call, ret, revision] = [history.call.data, history.ret.data, history.revision.data];
  const answered = Array.from({ length: history.length }, (_, item) => item).filter(
    (item) =>
      history.outcome.data[item] === outcomes.ok &&
      history.serializable.data[item] === 0 &&
      history.kind.data[item] !== kindOf.keepalive &&
      !history.parts.has(item),
  );
  const found: Rollback[] = [];
  for (const [member, items] of Map.groupBy(answered, (item) => history.memberOf(item))) {
    if (member === undefined) continue;
    const byReturn = items.toSorted((a, b) => ret[a]! - ret[b]!);
    let returned = 0;
    let highest: number | undefined;
    for (const item of items.sort((a, b) => call[a]! - call[b]!)) {
      for (; ret[byReturn[returned]!]! < call[item]!; returned += 1) {
        const other = byReturn[returned]!;
        if (highest === undefined || revision[other]! >= revision[highest]!) highest = other;
      }
      if (highest === undefined || revisionBefore(history, item) >= revision[highest]!) continue;
      found.push({ member, earlier: highest, later: item });
      highest = undefined;
    }
  }
  return found.sort((a, b) => call[a.later]! - call[b.later]!);
}

/** The revision that the member was at when it began an operation. */
function revisionBefore(history: EtcdHistory, item: number): number {
  return history.revision.data[item]! - history.raises.data[item]!;
}

/** Of the operations without an answer, only writes have steps. */
function isUnansweredWrite({ outcome, stepFrom }: EtcdHistory, item: number): boolean {
  return outcome.data[item] !== outcomes.ok && stepFrom.data[item]! < stepFrom.data[item + 1]!;
}

/** The two answers, the last write that was acknowledged with a lost revision, and a sign of an outage between them. */
export function explainRollback(history: EtcdHistory, { member, earlier, later }: Rollback): Counterexample {
  const [call, ret, revision] = [history.call.data, history.ret.data, history.revision.data];
  const [from, to] = [revision[earlier]!, revisionBefore(history, later)];
  let write: number | undefined;
  let unanswered: number | undefined;
  for (let item = 0; item < history.length; item += 1) {
    if (history.memberOf(item) !== member) continue;
    if (history.raises.data[item] === 1 && ret[item]! < call[later]! && revision[item]! > to) {
      if (write === undefined || revision[item]! > revision[write]!) write = item;
    } else if (isUnansweredWrite(history, item) && call[item]! > ret[earlier]! && call[item]! < call[later]!)
      unanswered ??= item;
  }
  const before = [...new Set([write, earlier, unanswered])].filter((item) => item !== undefined);
  return {
    violation: {
      code: "revision-lost",
      member,
      from,
      to,
      earlier: named(history, earlier),
      later: named(history, later),
      ...(write !== undefined && { write: named(history, write) }),
    },
    ...(history.raises.data[later] === 0 && { blamed: { member, answer: textOf(history, later) } }),
    operations: [...before.map((item) => shown(history, item)), shown(history, later, true)],
    stuckAtMs: call[later]!,
  };
}
