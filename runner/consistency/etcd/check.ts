import { kindOf, outcomes, steps, type EtcdHistory } from "../etcd-history.ts";
import type { Budget, Counterexample, Finding, Violation } from "../facts.ts";
import { explain } from "./explain.ts";
import { judgeMembers } from "./hashes.ts";
import { judgeEtcd, type Judged } from "./linearizability.ts";
import { findRefusedWrite } from "./refused-writes.ts";
import { judgeSerializable } from "./serializable.ts";
import { named, shown } from "./shown.ts";
import { judgeWatches } from "./watch.ts";

/**
 * Runs every check, each with its own verdict. Linearizability only covers linearizable operations: watches and
 * serializable reads help to find a solution, but never rule one out.
 */
export function checkEtcd(history: EtcdHistory, budget: Budget): readonly Finding[] {
  const all = judgeEtcd(history, { serializable: true, watches: true }, budget);
  const alone = all.verdict === "held" ? all : judgeEtcd(history, { serializable: false, watches: false }, budget);
  const together =
    all.verdict === "held" || alone.verdict !== "held"
      ? all
      : judgeEtcd(history, { serializable: true, watches: false }, budget);
  return [
    linearizability(history, alone),
    judgeWatches(history, alone.verdict === "held" ? alone.problem.placed : undefined),
    judgeDurability(history),
    judgeSerializable(together, alone),
    judgeMembers(history),
    judgeLeases(history),
  ];
}

function linearizability(history: EtcdHistory, judged: Judged): Finding {
  const check = "linearizability";
  if (judged.verdict === "held") {
    const { open, order } = judged.problem;
    return {
      check,
      verdict: "held",
      basis: {
        code: "linearizable",
        operations: history.length - history.parts.size,
        keys: history.keyCount,
        ordered: order.length - history.parts.size,
        open: open.length,
      },
    };
  }
  if (judged.verdict === "unknown") return { check, verdict: "unknown", basis: judged.why! };
  return {
    check,
    verdict: "broken",
    basis: { code: "not-linearizable" },
    counterexample: findRefusedWrite(history) ?? explain(judged),
  };
}

/**
 * Is every acknowledged write in the final state, or was it overwritten? The final state of a key is what the
 * linearizable operation with the highest revision reported, among those called after all its acknowledged writes had
 * returned.
 */
function judgeDurability(history: EtcdHistory): Finding {
  const count = history.keyCount;
  const written = new Int32Array(count).fill(-1);
  const returned = new Float64Array(count).fill(-Infinity);
  const mayHaveGone = new Uint8Array(count);
  for (let item = 0; item < history.length; item += 1) {
    const outcome = history.outcome.data[item];
    if (outcome === outcomes.failed) continue;
    for (let step = history.stepFrom.data[item]!; step < history.stepFrom.data[item + 1]!; step += 1) {
      const kind = history.stepKind.data[step];
      if (kind === steps.read) continue;
      for (let key = history.stepLo.data[step]!; key < history.stepHi.data[step]!; key += 1) {
        if (kind === steps.put && history.stepLease.data[step]! >= 0) mayHaveGone[key] = 1;
        if (outcome === outcomes.ambiguous) {
          if (kind === steps.delete) mayHaveGone[key] = 1;
        } else if (history.raises.data[item] === 1) {
          if (written[key]! < 0 || history.revision.data[item]! > history.revision.data[written[key]!]!)
            written[key] = item;
          returned[key] = Math.max(returned[key]!, history.ret.data[item]!);
        }
      }
    }
  }
  const seen = new Int32Array(count).fill(-1);
  const row = new Int32Array(count).fill(-1);
  for (let item = 0; item < history.length; item += 1) {
    if (
      history.outcome.data[item] !== outcomes.ok ||
      history.serializable.data[item] === 1 ||
      history.at.data[item]! > 0 ||
      history.raises.data[item] === 1
    )
      continue;
    if (history.kind.data[item] !== kindOf.get && history.kind.data[item] !== kindOf.range) continue;
    const step = history.stepFrom.data[item]!;
    let next = history.rowFrom.data[step]!;
    const rowTo = history.rowFrom.data[step + 1]!;
    const end =
      history.stepMore.data[step] === 0
        ? history.stepHi.data[step]!
        : next === rowTo
          ? 0
          : history.rowKey.data[rowTo - 1]! + 1;
    for (let key = history.stepLo.data[step]!; key < end; key += 1) {
      while (next < rowTo && history.rowKey.data[next]! < key) next += 1;
      if (
        history.call.data[item]! <= returned[key]! ||
        (seen[key]! >= 0 && history.revision.data[item]! < history.revision.data[seen[key]!]!)
      )
        continue;
      seen[key] = item;
      row[key] = next < rowTo && history.rowKey.data[next] === key ? next : -1;
    }
  }
  const unseen: string[] = [];
  let keys = 0;
  for (let key = 0; key < count; key += 1) {
    if (written[key]! < 0) continue;
    keys += 1;
    if (seen[key]! < 0) unseen.push(history.keyText(key));
    else {
      const counterexample = lost(history, key, written[key]!, seen[key]!, row[key]!, mayHaveGone[key] === 1);
      if (counterexample)
        return {
          check: "durability",
          verdict: "broken",
          basis: { code: "write-lost", key: history.keyText(key) },
          counterexample,
        };
    }
  }
  if (unseen.length > 0)
    return {
      check: "durability",
      verdict: "unknown",
      basis: { code: "not-read", key: unseen[0]!, keys: unseen.length },
    };
  return { check: "durability", verdict: "held", basis: { code: "durable", keys } };
}

function lost(
  history: EtcdHistory,
  key: number,
  write: number,
  read: number,
  row: number,
  mayHaveGone: boolean,
): Counterexample | undefined {
  const revision = history.revision.data[write]!;
  const put = lastStep(history, write, key);
  let found: "nothing" | "older" | "other" | undefined;
  if (row < 0) {
    if (history.stepKind.data[put] === steps.put && !mayHaveGone) found = "nothing";
  } else if (history.rowMod.data[row]! < revision) found = "older";
  else if (
    history.rowMod.data[row] === revision &&
    (history.stepKind.data[put] !== steps.put || history.stepValue.data[put] !== history.rowValue.data[row])
  )
    found = "other";
  if (found === undefined) return undefined;
  return {
    violation: { code: "write-lost", write: named(history, write), read: named(history, read), found },
    operations: [shown(history, write), shown(history, read, true)],
    stuckAtMs: history.call.data[read]!,
  };
}

function lastStep(history: EtcdHistory, item: number, key: number): number {
  let last = -1;
  for (let step = history.stepFrom.data[item]!; step < history.stepFrom.data[item + 1]!; step += 1) {
    if (
      history.stepKind.data[step] !== steps.read &&
      history.stepLo.data[step]! <= key &&
      key < history.stepHi.data[step]!
    )
      last = step;
  }
  return last;
}

/**
 * Did any lease expire early? A leased key must exist for the lease's TTL, counted from the call of the last answered
 * grant or keepalive, unless something may have deleted it, put it again, or revoked the lease.
 */
function judgeLeases(history: EtcdHistory): Finding {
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
      const put = puts.get(key)?.findLast((one) => history.ret.data[one.item]! < history.call.data[item]!);
      if (!put) continue;
      looks += 1;
      // It was gone by the time the read returned, which is too early if the lease ran longer.
      const goneMs = history.ret.data[item]!;
      const alive = refreshed
        .get(put.lease)!
        .findLast((one) => one.returnMs < history.call.data[item]! && goneMs < one.untilMs);
      if (!alive || (revokedMs.get(put.lease) ?? Infinity) <= goneMs) continue;
      const excused = others
        .get(key)!
        .some(
          (other) =>
            other !== put.item &&
            other !== item &&
            history.call.data[other]! <= goneMs &&
            history.ret.data[other]! >= history.call.data[put.item]!,
        );
      if (excused) continue;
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
      found.set(key, [...(found.get(key) ?? []), { item, lease }]);
    }
  }
  return found;
}

/** By key: what may have put or deleted it. */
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
  return found;
}

/** Leaves out truncated ranges, and keys that an earlier step of the same transaction deleted. */
function* keysReadAsAbsent(history: EtcdHistory, item: number): Generator<number> {
  const deleted: (readonly [lo: number, hi: number])[] = [];
  for (let step = history.stepFrom.data[item]!; step < history.stepFrom.data[item + 1]!; step += 1) {
    const [lo, hi] = [history.stepLo.data[step]!, history.stepHi.data[step]!];
    if (history.stepKind.data[step] === steps.delete) deleted.push([lo, hi]);
    if (history.stepKind.data[step] !== steps.read || history.stepMore.data[step] === 1) continue;
    const found = new Set(history.rowKey.data.subarray(history.rowFrom.data[step], history.rowFrom.data[step + 1]));
    for (let key = lo; key < hi; key += 1)
      if (!found.has(key) && !deleted.some(([from, to]) => from <= key && key < to)) yield key;
  }
}
