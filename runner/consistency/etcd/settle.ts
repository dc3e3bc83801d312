import { firstFrom } from "../../core/index.ts";
import { outcomes, steps, type EtcdHistory } from "../etcd-history.ts";
import type { FindingBasis } from "../facts.ts";

/** The revision of a store in which nothing was ever written. */
export const emptyStore = 1;

export interface Evidence {
  readonly serializable: boolean;
  readonly watches: boolean;
}

/**
 * Something unanswered that may have changed the store: an ambiguous write, with its number in the history, or a lease
 * expiry, numbered from the history's length on.
 */
export interface OpenOperation {
  readonly item: number;
  /** If it took effect, then after this revision, which had already been returned when it was called. */
  readonly base: number;
  /** All keys that it changes or whose state decides what it does. */
  readonly keys: readonly number[];
  /** Operations of one class are indistinguishable. */
  readonly className: string;
}

export interface Settled {
  /** By item: the revision at which an unanswered operation is known to have taken effect; otherwise 0. */
  readonly placed: Float64Array;
  /** By item: the branch that it then took; `plain` if it has none, or both put the value that was seen. */
  readonly branch: Uint8Array;
  /** Set if written values aren't unique, so that a failure can't be trusted. */
  readonly notUnique: FindingBasis | undefined;
}

/** The put of an unanswered operation. */
interface Writer {
  readonly item: number;
  readonly branch: number;
  /** Both branches of its transaction have this put. */
  readonly isInBoth: boolean;
}

/**
 * Works out when unanswered operations took effect, from sightings of a value that only one of them writes. What
 * linearizable operations saw is fact; watch events are only evidence, as a watch may be wrong.
 */
export function settle(history: EtcdHistory, open: readonly OpenOperation[], evidence: Evidence): Settled {
  const placed = new Float64Array(history.length + history.leases.texts.length);
  const branch = new Uint8Array(placed.length);
  const { writers, unsure, ...found } = writersOf(history, open);
  let { notUnique } = found;
  if (writers.size === 0) return { placed, branch, notUnique };
  const known = revisionsOfWrites(history);
  const saw = (key: number, value: number, mod: number): void => {
    const writer = writers.get(key * 2 ** 31 + value);
    if (!writer || placed[writer.item] !== 0 || mod <= emptyStore || known[firstFrom(known, mod)] === mod) return;
    placed[writer.item] = mod;
    if (writer.isInBoth) notUnique ??= sameValue(history, key, value);
    else branch[writer.item] = writer.branch;
  };
  const isUnsure = new Uint8Array(history.values.texts.length);
  for (const value of unsure.values()) isUnsure[value] = 1;
  for (const serializable of evidence.serializable ? [0, 1] : [0]) {
    for (let item = 0; item < history.length; item += 1) {
      if (history.outcome.data[item] !== outcomes.ok || history.serializable.data[item] !== serializable) continue;
      const rowTo = history.rowFrom.data[history.stepFrom.data[item + 1]!]!;
      for (let row = history.rowFrom.data[history.stepFrom.data[item]!]!; row < rowTo; row += 1) {
        if (isUnsure[history.rowValue.data[row]!] === 1)
          saw(history.rowKey.data[row]!, history.rowValue.data[row]!, history.rowMod.data[row]!);
      }
    }
  }
  for (const { events = [] } of evidence.watches ? history.watches : []) {
    for (const event of events) {
      if (event[0] !== "put") continue;
      const value = unsure.get(event[2]);
      if (value !== undefined) saw(history.keyNumber(event[1]), value, event[3]);
    }
  }
  return { placed, branch, notUnique };
}

/** The puts of the open operations, by key and value, and the numbers of those values, by their text. */
function writersOf(
  history: EtcdHistory,
  open: readonly OpenOperation[],
): { writers: Map<number, Writer>; unsure: Map<string, number>; notUnique: FindingBasis | undefined } {
  const writers = new Map<number, Writer>();
  const unsure = new Map<string, number>();
  let notUnique: FindingBasis | undefined;
  for (const { item } of open) {
    if (item >= history.length) continue;
    for (let step = history.stepFrom.data[item]!; step < history.stepFrom.data[item + 1]!; step += 1) {
      if (history.stepKind.data[step] !== steps.put) continue;
      const key = history.stepLo.data[step]!;
      const value = history.stepValue.data[step]!;
      const branch = history.stepBranch.data[step]!;
      const other = writers.get(key * 2 ** 31 + value);
      if (other && other.item !== item) notUnique ??= sameValue(history, key, value);
      const isInBoth = other?.item === item && (other.isInBoth || other.branch !== branch);
      writers.set(key * 2 ** 31 + value, { item, branch, isInBoth });
      unsure.set(history.values.texts[value]!, value);
    }
  }
  return { writers, unsure, notUnique };
}

function sameValue(history: EtcdHistory, key: number, value: number): FindingBasis {
  return { code: "same-value", key: history.keyText(key), value: history.values.texts[value]! };
}

function revisionsOfWrites(history: EtcdHistory): Float64Array {
  const revisions = new Float64Array(history.length);
  let count = 0;
  for (let item = 0; item < history.length; item += 1)
    if (history.raises.data[item] === 1) revisions[count++] = history.revision.data[item]!;
  return revisions.slice(0, count).sort();
}
