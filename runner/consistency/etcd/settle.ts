import { firstFrom } from "../../core/index.ts";
import { kindOf, outcomes, steps, type EtcdHistory } from "../etcd-history.ts";
import type { FindingBasis } from "../facts.ts";

export interface Evidence {
  readonly serializable: boolean;
  readonly watches: boolean;
}

/**
 * Works out when unanswered operations took effect, from sightings of a value that only one of them writes. What
 * linearizable operations saw is fact; watch events are only evidence, as a watch may be wrong.
 *
 * @param known the revisions of the answered writes
 */
export function settle(
  history: EtcdHistory,
  open: readonly OpenOperation[],
  known: FreeRevisions,
  evidence: Evidence,
): { placed: Float64Array; notUnique: FindingBasis | undefined } {
  const placed = new Float64Array(history.length + history.leases.texts.length);
  if (open.length === 0) return { placed, notUnique: undefined };
  const { writers, unsure, notUnique } = writersOf(history, open);
  const saw = (key: number, value: number, mod: number): void => {
    const item = writers.get(key * 2 ** 31 + value);
    if (item !== undefined && placed[item] === 0 && !known.isOccupied(mod)) placed[item] = mod;
  };
  const rowsOf = (item: number): void => {
    const rowTo = history.rowFrom.data[history.stepFrom.data[item + 1]!]!;
    for (let row = history.rowFrom.data[history.stepFrom.data[item]!]!; row < rowTo; row += 1) {
      if (unsure[history.rowValue.data[row]!] === 1)
        saw(history.rowKey.data[row]!, history.rowValue.data[row]!, history.rowMod.data[row]!);
    }
  };
  const isRead = (item: number, serializable: number): boolean =>
    history.outcome.data[item] === outcomes.ok &&
    history.kind.data[item]! < kindOf.grant &&
    history.serializable.data[item] === serializable;
  for (let item = 0; item < history.length; item += 1) if (isRead(item, 0)) rowsOf(item);
  if (evidence.serializable) for (let item = 0; item < history.length; item += 1) if (isRead(item, 1)) rowsOf(item);
  if (evidence.watches) fromWatches(history, open, known, placed, saw);
  return { placed, notUnique };
}

function writersOf(
  history: EtcdHistory,
  open: readonly OpenOperation[],
): { writers: Map<number, number>; unsure: Uint8Array; notUnique: FindingBasis | undefined } {
  const writers = new Map<number, number>();
  const unsure = new Uint8Array(history.values.texts.length);
  let notUnique: FindingBasis | undefined;
  for (const { item } of open) {
    if (item >= history.length) continue;
    for (let step = history.stepFrom.data[item]!; step < history.stepFrom.data[item + 1]!; step += 1) {
      if (history.stepKind.data[step] !== steps.put) continue;
      const value = history.stepValue.data[step]!;
      const both = history.stepLo.data[step]! * 2 ** 31 + value;
      if ((writers.get(both) ?? item) !== item) {
        notUnique ??= {
          code: "same-value",
          key: history.keyText(history.stepLo.data[step]!),
          value: history.values.texts[value]!,
        };
      }
      writers.set(both, item);
      unsure[value] = 1;
    }
  }
  return { writers, unsure, notUnique };
}

function fromWatches(
  history: EtcdHistory,
  open: readonly OpenOperation[],
  known: FreeRevisions,
  placed: Float64Array,
  saw: (key: number, value: number, mod: number) => void,
): void {
  const values = new Map<string, number>();
  for (const { item, puts } of open) {
    if (puts.length === 0) continue;
    for (let step = history.stepFrom.data[item]!; step < history.stepFrom.data[item + 1]!; step += 1) {
      const value = history.stepValue.data[step]!;
      if (value >= 0) values.set(history.values.texts[value]!, value);
    }
  }
  const deletions = new Map<number, Set<number>>();
  for (const { events = [] } of history.watches) {
    for (const event of events) {
      const key = history.keyNumber(event[1]);
      if (key < 0) continue;
      if (event[0] === "put") {
        const value = values.get(event[2]);
        if (value !== undefined) saw(key, value, event[3]);
      } else if (!known.isOccupied(event[2])) {
        deletions.set(event[2], (deletions.get(event[2]) ?? new Set()).add(key));
      }
    }
  }
  const taken = new Set<number>();
  for (const { item } of open) if (placed[item] !== 0) taken.add(placed[item]!);
  // Go in order of their bases, as what is settled for earlier ones also helps with later ones.
  const deleting = open
    .filter(({ deletes }) => deletes.length > 0)
    .sort((a, b) => Number(a.conditional) - Number(b.conditional) || a.base - b.base);
  for (const [revision, keys] of [...deletions].sort(([a], [b]) => a - b)) {
    if (taken.has(revision)) continue;
    const found = deleting.find(
      ({ item, base, deletes }) =>
        placed[item] === 0 && base < revision && [...keys].every((key) => deletes.includes(key)),
    );
    if (found) placed[found.item] = revision;
  }
}

/**
 * Something unanswered that may have changed the store: an ambiguous write, with its number in the history, or a lease
 * expiry, numbered from the history's length on.
 */
export interface OpenOperation {
  readonly item: number;
  /** If it took effect, then after this revision, which had already been returned when it was called. */
  readonly base: number;
  readonly puts: readonly number[];
  readonly deletes: readonly number[];
  /** All keys that it changes or whose state decides what it does. */
  readonly keys: readonly number[];
  /** Whether its effect depends on the state, beyond there being something to delete. */
  readonly conditional: boolean;
  /** Operations of one class are indistinguishable. */
  readonly className: string;
}

/** The revision of a store in which nothing was ever written. */
const emptyStore = 1;

/** Unclaimed revisions, which belong to unanswered operations or to others' writes on other keys. */
export class FreeRevisions {
  readonly #occupied: Float64Array;
  #runEnd: Float64Array | undefined;

  /** @param occupied ascending */
  constructor(occupied: Float64Array) {
    this.#occupied = occupied;
  }

  /** The first free revision that isn't before this one. */
  atOrAfter(revision: number): number {
    const place = firstFrom(this.#occupied, revision);
    return this.#occupied[place] === revision ? this.#runs()[place]! + 1 : revision;
  }

  isOccupied(revision: number): boolean {
    return revision <= emptyStore || this.#occupied[firstFrom(this.#occupied, revision)] === revision;
  }

  #runs(): Float64Array {
    if (this.#runEnd) return this.#runEnd;
    const ends = new Float64Array(this.#occupied.length);
    for (let index = ends.length - 1; index >= 0; index -= 1) {
      const next = this.#occupied[index + 1];
      const own = this.#occupied[index]!;
      ends[index] = next !== undefined && next <= own + 1 ? ends[index + 1]! : own;
    }
    this.#runEnd = ends;
    return ends;
  }
}

/** An operation that needs a revision of its own, from `lo` to `hi`. */
export interface Guest {
  lo: number;
  hi: number;
}

/**
 * Whether each can get a free revision within its bounds, keeping the order of each list. This is unit-length
 * scheduling with release times and deadlines: once the bounds agree with the order, earliest deadline first finds a
 * schedule if there is one.
 */
export function findRoom(lists: readonly (readonly Guest[])[], free: FreeRevisions): boolean {
  const guests: Guest[] = [];
  for (const list of lists) {
    const own = list.map(({ lo, hi }) => ({ lo: free.atOrAfter(lo), hi }));
    for (let index = 1; index < own.length; index += 1)
      own[index]!.lo = free.atOrAfter(Math.max(own[index]!.lo, own[index - 1]!.lo + 1));
    for (let index = own.length - 2; index >= 0; index -= 1)
      own[index]!.hi = Math.min(own[index]!.hi, own[index + 1]!.hi - 1);
    guests.push(...own);
  }
  guests.sort((a, b) => a.lo - b.lo);
  const waiting: Guest[] = [];
  let next = 0;
  let revision = 0;
  while (next < guests.length || waiting.length > 0) {
    if (waiting.length === 0) revision = Math.max(revision, guests[next]!.lo);
    revision = free.atOrAfter(revision);
    while (next < guests.length && guests[next]!.lo <= revision) waiting.push(guests[next++]!);
    let urgent = 0;
    for (let index = 1; index < waiting.length; index += 1)
      if (waiting[index]!.hi < waiting[urgent]!.hi) urgent = index;
    if (waiting[urgent]!.hi < revision) return false;
    waiting.splice(urgent, 1);
    revision += 1;
  }
  return true;
}
