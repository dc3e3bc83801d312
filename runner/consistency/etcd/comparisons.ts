import { outcomes, steps, type EtcdHistory } from "../etcd-history.ts";
import { comparable } from "./hashes.ts";

/** What one member said, and when it first did. */
export interface Claim {
  readonly member: string;
  /** A hash, or the revision that it gave to a write. */
  readonly answer: string | number;
  readonly revision: number;
  readonly atMs: number;
}

/** A question to which all members must have the same answer: the hash at a revision, or the revision of a write. */
export interface Comparison {
  readonly of: "hash" | "write";
  /** Members that agree on it had the same data at least until this time. */
  readonly sinceMs: number;
  readonly claims: Claim[];
}

/** All questions that more than one member answered, in the order of time. */
export function comparisonsOf(history: EtcdHistory): Comparison[] {
  const hashes = comparable(history).map((group): Comparison => ({
    of: "hash",
    sinceMs: group.reduce((least, { t }) => Math.min(least, t), Infinity),
    claims: group.map(({ m, hash, at, t }) => ({ member: m, answer: hash, revision: at, atMs: t })),
  }));
  return [...ofWrites(history), ...hashes]
    .filter(({ claims }) => claims.some(({ member }) => member !== claims[0]!.member))
    .sort((a, b) => a.sinceMs - b.sinceMs);
}

/** A member shows the revision of a write in its acknowledgement, in the rows that it returns, and in its watches. */
function ofWrites(history: EtcdHistory): Comparison[] {
  const writes = uniqueWrites(history);
  const add = (value: string, member: string | undefined, revision: number, atMs: number): void => {
    const claims = writes.get(value)?.claims;
    if (!claims || member === undefined) return;
    const index = claims.findIndex((one) => one.member === member && one.revision === revision);
    if (index < 0) claims.push({ member, answer: revision, revision, atMs });
    else if (atMs < claims[index]!.atMs) claims[index] = { ...claims[index]!, atMs };
  };
  const { texts } = history.values;
  for (let item = 0; item < history.length; item += 1) {
    if (history.outcome.data[item] !== outcomes.ok) continue;
    const member = history.memberOf(item);
    const returnMs = history.ret.data[item]!;
    for (let step = history.stepFrom.data[item]!; step < history.stepFrom.data[item + 1]!; step += 1) {
      if (history.stepKind.data[step] === steps.put)
        add(texts[history.stepValue.data[step]!]!, member, history.revision.data[item]!, returnMs);
      for (let row = history.rowFrom.data[step]!; row < history.rowFrom.data[step + 1]!; row += 1)
        add(texts[history.rowValue.data[row]!]!, member, history.rowMod.data[row]!, returnMs);
    }
  }
  for (const { m, t, events = [] } of history.watches)
    for (const event of events) if (event[0] === "put") add(event[2], m, event[3], t);
  return [...writes.values()];
}

/** A comparison without claims for each value that only one operation puts. */
function uniqueWrites(history: EtcdHistory): Map<string, Comparison> {
  const writers = new Int32Array(history.values.texts.length).fill(-1);
  const writes = new Map<string, Comparison>();
  for (let item = 0; item < history.length; item += 1) {
    for (let step = history.stepFrom.data[item]!; step < history.stepFrom.data[item + 1]!; step += 1) {
      const value = history.stepValue.data[step]!;
      if (value < 0 || writers[value] === item) continue;
      const text = history.values.texts[value]!;
      if (writers[value]! >= 0) writes.delete(text);
      else writes.set(text, { of: "write", sinceMs: history.call.data[item]!, claims: [] });
      writers[value] = item;
    }
  }
  return writes;
}
