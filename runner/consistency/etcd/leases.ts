import { firstWhere } from "../../core/index.ts";
import { kindOf, outcomes, steps, type EtcdHistory } from "../etcd-history.ts";
import type { Finding, Violation } from "../facts.ts";
import { named, shown } from "./shown.ts";

/**
 * Did any lease expire early? A leased key must exist for the lease's TTL, counted from the call of the last answered
 * grant or keepalive, unless something may have deleted it, put it again, or revoked the lease.
 */
export function judgeLeases(history: EtcdHistory): Finding {
  const refreshed = new Map<number, { item: number; callMs: number; untilMs: number; returnMs: number }[]>();
  const revokedMs = new Map<number, number>();
  for (let item = 0; item < history.length; item += 1) {
    const kind = history.kind.data[item]!;
    if (kind < kindOf.grant || history.outcome.data[item] === outcomes.failed) continue;
    const lease = history.lease.data[item]!;
    if (kind === kindOf.revoke)
      revokedMs.set(lease, Math.min(revokedMs.get(lease) ?? Infinity, history.call.data[item]!));
    else if (history.outcome.data[item] === outcomes.ok && history.ttl.data[item]! > 0) {
      const callMs = history.call.data[item]!;
      refreshed.set(lease, [
        ...(refreshed.get(lease) ?? []),
        { item, callMs, untilMs: callMs + history.ttl.data[item]! * 1000, returnMs: history.ret.data[item]! },
      ]);
    }
  }
  if (refreshed.size === 0) return { check: "leases", verdict: "held", basis: { code: "nothing-to-check" } };
  const puts = attachments(history, refreshed);
  const others = changes(history);
  let looks = 0;
  for (let item = 0; item < history.length; item += 1) {
    if (
      history.outcome.data[item] !== outcomes.ok ||
      history.at.data[item]! > 0 ||
      history.serializable.data[item] === 1
    )
      continue;
    for (const key of keysReadAsAbsent(history, item)) {
      const own = puts.get(key) ?? [];
      const returned = firstWhere(
        own.length,
        (index) => history.ret.data[own[index]!.item]! >= history.call.data[item]!,
      );
      const put = own[returned - 1];
      if (!put) continue;
      looks += 1;
      // It was gone by the time the read returned, which is too early if the lease ran longer.
      const goneMs = history.ret.data[item]!;
      const alive = refreshed
        .get(put.lease)!
        .findLast((one) => one.returnMs < history.call.data[item]! && goneMs < one.untilMs);
      if (!alive || (revokedMs.get(put.lease) ?? Infinity) <= goneMs) continue;
      if (mayHaveChanged(history, others.get(key)!, put.item, item)) continue;
      const name = history.leases.texts[put.lease]!;
      const violation: Violation = {
        code: "lease-expired",
        lease: name,
        renewal: named(history, alive.item),
        untilMs: alive.untilMs,
        key: history.keyText(key),
        read: named(history, item),
        goneMs,
      };
      const operations = [...new Set([alive.item, put.item])].map((one) => shown(history, one));
      return {
        check: "leases",
        verdict: "broken",
        basis: { code: "lease-expired", lease: name },
        counterexample: { violation, operations: [...operations, shown(history, item, true)], stuckAtMs: goneMs },
      };
    }
  }
  return { check: "leases", verdict: "held", basis: { code: "leases-kept", leases: refreshed.size, reads: looks } };
}

/** Whether one of a key's changes, other than the put and the read themselves, may have come between the two. */
function mayHaveChanged(history: EtcdHistory, byCall: readonly number[], put: number, read: number): boolean {
  const called = firstWhere(byCall.length, (index) => history.call.data[byCall[index]!]! > history.ret.data[read]!);
  for (let index = called - 1; index >= 0; index -= 1) {
    const other = byCall[index]!;
    if (other !== put && other !== read && history.ret.data[other]! >= history.call.data[put]!) return true;
  }
  return false;
}

/** By key: the answered puts that attached it to one of these leases, in the order of their returns. */
function attachments(
  history: EtcdHistory,
  leases: ReadonlyMap<number, unknown>,
): Map<number, { item: number; lease: number }[]> {
  const found = new Map<number, { item: number; lease: number }[]>();
  for (let item = 0; item < history.length; item += 1) {
    if (history.outcome.data[item] !== outcomes.ok) continue;
    for (let step = history.stepFrom.data[item]!; step < history.stepFrom.data[item + 1]!; step += 1) {
      const lease = history.stepLease.data[step]!;
      if (!leases.has(lease)) continue;
      const key = history.stepLo.data[step]!;
      const own = found.get(key);
      if (own) own.push({ item, lease });
      else found.set(key, [{ item, lease }]);
    }
  }
  for (const own of found.values()) own.sort((a, b) => history.ret.data[a.item]! - history.ret.data[b.item]!);
  return found;
}

/** By key: what may have put or deleted it, in the order of the calls. */
function changes(history: EtcdHistory): Map<number, number[]> {
  const found = new Map<number, number[]>();
  for (let item = 0; item < history.length; item += 1) {
    if (history.outcome.data[item] === outcomes.failed) continue;
    for (let step = history.stepFrom.data[item]!; step < history.stepFrom.data[item + 1]!; step += 1) {
      if (history.stepKind.data[step] === steps.read) continue;
      for (let key = history.stepLo.data[step]!; key < history.stepHi.data[step]!; key += 1) {
        const own = found.get(key);
        if (own) own.push(item);
        else found.set(key, [item]);
      }
    }
  }
  for (const own of found.values()) own.sort((a, b) => history.call.data[a]! - history.call.data[b]!);
  return found;
}

/** Leaves out truncated ranges, and keys that an earlier step of the same transaction deleted. */
function* keysReadAsAbsent(history: EtcdHistory, item: number): Generator<number> {
  const deleted: (readonly [lo: number, hi: number])[] = [];
  for (let step = history.stepFrom.data[item]!; step < history.stepFrom.data[item + 1]!; step += 1) {
    const [lo, hi] = [history.stepLo.data[step]!, history.stepHi.data[step]!];
    if (history.stepKind.data[step] === steps.delete) deleted.push([lo, hi]);
    if (history.stepKind.data[step] !== steps.read || history.stepMore.data[step] === 1) continue;
    let row = history.rowFrom.data[step]!;
    const rowTo = history.rowFrom.data[step + 1]!;
    for (let key = lo; key < hi; key += 1) {
      while (row < rowTo && history.rowKey.data[row]! < key) row += 1;
      const isFound = row < rowTo && history.rowKey.data[row] === key;
      if (!isFound && !deleted.some(([from, to]) => from <= key && key < to)) yield key;
    }
  }
}
