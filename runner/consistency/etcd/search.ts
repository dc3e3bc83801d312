import type { Budget, FindingBasis } from "../facts.ts";
import { keysOf } from "./components.ts";
import type { Problem } from "./problem.ts";
import { findRoom, type Guest, type OpenOperation } from "./settle.ts";
import { EtcdState, type Conflict, type Need } from "./state.ts";

/** An open operation inserted before an item. Its revision is a unique negative placeholder. */
interface Inserted {
  readonly open: OpenOperation;
  readonly symbol: number;
}

/** An insertion point: the item, and the position among the operations inserted before it. */
interface Place {
  readonly gap: number;
  readonly slot: number;
  readonly open: OpenOperation;
}

/** A component, and its first wrong answer if no open operation took effect. */
export interface Contradicted {
  readonly component: number;
  readonly items: Int32Array;
  readonly conflict: Conflict;
}

/** The keys whose state caused a failure; null for all. Insertions that touch none of them aren't to blame. */
type Blame = ReadonlySet<number> | null;

interface Choice {
  readonly alternatives: Iterator<Place>;
  /** The alternative being tried, and the insertions at that point. */
  tried: Place | undefined;
  signature: string;
  /** Why all the alternatives tried so far failed. */
  blame: Blame;
}

const none: readonly Inserted[] = [];
const bytesAPlacement = 200;
const stepsBetweenLooks = 4096;

/**
 * Inserts open operations into one component so that every answer is right: depth first, and only where an answer is
 * otherwise wrong.
 *
 * The search is complete. Let S be the operations that took effect in some linearization, with their places, and P ⊆ S
 * those placed so far. If the replay with P gives a wrong answer at c, some element of S \ P comes before c and has an
 * effect, and the earliest one has the same effect with P alone. So trying every open operation at every place before c
 * also tries a larger subset of S. Each step adds an operation, so the search ends.
 *
 * These shortcuts keep an element of S among what is tried:
 * - A wrong answer narrows down what could correct it: a version that is too low needs a put, a surplus key a deletion.
 *   Where effects depend on comparisons or leases, everything else is tried afterwards.
 * - Each operation needs its own free revision, later than every revision returned before its call.
 * - Unconditional writes of one kind to one key, whose values nobody saw, are interchangeable.
 * - After a dead end, only the choices that contributed to it are changed (Prosser, 1993).
 */
export class ComponentSearch {
  /** The first contradiction that nothing fixes. */
  readonly conflict: Conflict;
  /** No negative answer is possible: time or memory ran out, or a comparison involved an unknown revision. */
  unknown: FindingBasis | undefined;
  readonly #problem: Problem;
  readonly #budget: Budget;
  readonly #state: EtcdState;
  readonly #open: readonly OpenOperation[];
  readonly #classes = new Map<string, OpenOperation[]>();
  /** Whether any unanswered operation's effect depends on the state it finds. */
  readonly #depends: boolean;
  /** The same for those whose time of effect is known. */
  readonly #settledDepends: boolean;
  readonly #items: Int32Array;
  /** By item: the operations inserted before it, with one more slot after the last item. */
  readonly #inserted = new Map<number, Inserted[]>();
  /** The slots with insertions, ascending. */
  #filled: number[] = [];
  /** By item: the undo log's mark before it and its insertions. */
  readonly #marks: Int32Array;
  readonly #choices: Choice[] = [];
  /** The sets of insertions already tried, and why each failed. */
  readonly #seen = new Map<string, Blame>();
  #seenBytes = 0;
  /** The next item to apply, with its insertions. */
  #pointer = 0;
  #symbols = 0;
  #sinceLook = 0;

  /** @param items those of `problem.order` that name a key of the component */
  constructor(problem: Problem, { component, items, conflict }: Contradicted, components: Int32Array, budget: Budget) {
    this.#problem = problem;
    this.#budget = budget;
    this.conflict = conflict;
    const active = Uint8Array.from(components, (own) => (own === component ? 1 : 0));
    const { history } = problem;
    this.#open = problem.open.filter(({ keys }) => active[keys[0]!] === 1).toSorted((a, b) => a.base - b.base);
    for (const one of this.#open) this.#classes.set(one.className, [...(this.#classes.get(one.className) ?? []), one]);
    this.#items = items;
    this.#marks = new Int32Array(this.#items.length + 1);
    this.#settledDepends = this.#items.some(
      (item) =>
        problem.placed[item] !== 0 &&
        (item >= history.length || history.compareFrom.data[item]! < history.compareFrom.data[item + 1]!),
    );
    this.#depends = this.#settledDepends || this.#open.some(({ conditional }) => conditional);
    this.#state = new EtcdState(history, problem.keysOfLease, active, (revision) => problem.free.isOccupied(revision));
    this.#state.search();
  }

  /** The revision ranges for the next solution's open operations, in order; undefined if there is none left. */
  next(): readonly Guest[] | undefined {
    const guests = this.#next();
    if (this.#state.undecided) this.unknown ??= { code: "unknown-revision" };
    return this.unknown === undefined ? guests : undefined;
  }

  #next(): readonly Guest[] | undefined {
    if (this.#pointer > this.#items.length && !this.#back(null)) return undefined;
    for (;;) {
      const conflict = this.#forward();
      if (this.unknown !== undefined) return undefined;
      let blame: Blame = null;
      if (conflict === null) {
        const guests = this.#guests();
        if (!("className" in guests) && findRoom([guests], this.#problem.free)) return guests;
      } else if ("need" in conflict) {
        if (this.#isHopeless(conflict)) return undefined;
        blame = this.#because([conflict.key, ...conflict.need.keys]);
        this.#choices.push({
          alternatives: this.#alternatives(conflict.need, this.#pointer),
          tried: undefined,
          signature: "",
          blame,
        });
      } else blame = this.#because(conflict.keys);
      if (!this.#back(blame)) return undefined;
    }
  }

  /** These keys, and all that they depend on. */
  #because(keys: Iterable<number>): Blame {
    if (this.#settledDepends) return null;
    const all = new Set(keys);
    for (let before = -1; before !== all.size;) {
      before = all.size;
      for (const open of this.#open)
        if (open.conditional && open.keys.some((key) => all.has(key))) for (const key of open.keys) all.add(key);
    }
    return all;
  }

  /**
   * Applies the remaining items. Returns null on success, otherwise the wrong answer or the insertion that had no
   * effect.
   */
  #forward(): Conflict | OpenOperation | null {
    const { history, placed, about } = this.#problem;
    for (; this.#pointer <= this.#items.length; this.#pointer += 1) {
      if (this.#isOver()) return null;
      const mark = this.#state.mark;
      this.#marks[this.#pointer] = mark;
      for (const { open, symbol } of this.#inserted.get(this.#pointer) ?? none) {
        if (this.#state.take(open.item, symbol)) continue;
        // An operation without an effect needs no place.
        this.#state.rewind(mark);
        return open;
      }
      if (this.#pointer === this.#items.length) continue;
      const item = this.#items[this.#pointer]!;
      if (placed[item] === 0) {
        if (this.#state.check(item, about[item]!)) continue;
      } else {
        if (this.#state.take(item, placed[item]!)) continue;
        const keys = [
          ...(item < history.length ? keysOf(history, item) : this.#problem.keysOfLease[item - history.length]!),
        ];
        this.#state.hadNoEffect(item, keys[0]!, keys, placed[item]!);
      }
      const { conflict } = this.#state;
      this.#state.rewind(mark);
      return conflict!;
    }
    return null;
  }

  #isOver(): boolean {
    if ((this.#sinceLook += 1) > stepsBetweenLooks) {
      this.#sinceLook = 0;
      if (this.#budget.over()) this.unknown = { code: "out-of-budget", of: "time" };
    }
    return this.unknown !== undefined;
  }

  /**
   * Backjumps to the latest choice that contributed to the failure and has an alternative left: changing any other
   * would fail the same way.
   */
  #back(why: Blame): boolean {
    let blame = why;
    for (let choice = this.#choices.at(-1); choice; choice = this.#choices.at(-1)) {
      if (this.#isOver()) return false;
      if (choice.tried) {
        const { keys } = choice.tried.open;
        this.#takeOut(choice.tried);
        choice.tried = undefined;
        this.#seen.set(choice.signature, blame);
        if (blame !== null && !keys.some((key) => blame!.has(key))) {
          this.#choices.pop();
          continue;
        }
        choice.blame = union(choice.blame, blame);
      }
      if (this.#takeNext(choice)) return true;
      if (this.unknown !== undefined) return false;
      blame = choice.blame;
      this.#choices.pop();
    }
    return false;
  }

  #takeNext(choice: Choice): boolean {
    for (let next = choice.alternatives.next(); next.done !== true; next = choice.alternatives.next()) {
      if (this.#isOver()) return false;
      const place: Place = next.value;
      this.#putIn(place);
      const signature = this.#signature();
      let failed = this.#seen.get(signature);
      if (failed === undefined) {
        this.#seenBytes += bytesAPlacement + 2 * signature.length;
        if (this.#seenBytes > this.#budget.memoryBytes) this.unknown = { code: "out-of-budget", of: "memory" };
        const guests = this.#guests();
        if (!("className" in guests) && findRoom([guests], this.#problem.free)) {
          choice.tried = place;
          choice.signature = signature;
          return this.unknown === undefined;
        }
        failed = "className" in guests ? this.#because(guests.keys) : null;
        this.#seen.set(signature, failed);
      }
      choice.blame = union(choice.blame, failed);
      this.#takeOut(place);
    }
    return false;
  }

  #putIn({ gap, slot, open }: Place): void {
    this.#goTo(gap);
    const there = this.#inserted.get(gap) ?? [];
    if (there.length === 0) {
      this.#filled = [...this.#filled, gap].sort((a, b) => a - b);
      this.#inserted.set(gap, there);
    }
    there.splice(slot, 0, { open, symbol: -(this.#symbols += 1) });
  }

  #takeOut({ gap, slot }: Place): void {
    this.#goTo(gap);
    const there = this.#inserted.get(gap)!;
    there.splice(slot, 1);
    if (there.length > 0) return;
    this.#filled = this.#filled.filter((one) => one !== gap);
    this.#inserted.delete(gap);
  }

  #goTo(gap: number): void {
    if (this.#pointer < gap) return;
    // Nothing has been applied at the pointer yet, unless it is past the end.
    if (this.#pointer > gap) this.#state.rewind(this.#marks[gap]!);
    this.#pointer = gap;
  }

  #signature(): string {
    return this.#filled
      .map(
        (gap) =>
          `${gap}:${this.#inserted
            .get(gap)!
            .map(({ open }) => open.className)
            .join("+")}`,
      )
      .join();
  }

  /**
   * Whether no choice can lead to a solution: the key's state follows from answered operations alone, and no open one
   * could fix it.
   */
  #isHopeless({ need, key }: Conflict): boolean {
    if (this.#depends) return false;
    if (need.effect !== "none" && this.#open.some((open) => open.base < need.hi && hasEffect(open, need))) return false;
    const told = this.#state.told[key]!;
    return !this.#filled.some(
      (gap) =>
        (told === 0 || this.#hiOf(gap) > told) && this.#inserted.get(gap)!.some(({ open }) => open.keys.includes(key)),
    );
  }

  *#alternatives(need: Need, from: number): Generator<Place, undefined> {
    const used = new Map<string, number>();
    for (const { open } of this.#all()) used.set(open.className, (used.get(open.className) ?? 0) + 1);
    // Try only the smallest base of each class: its operations are interchangeable, so they can be used in order.
    const left = [...this.#classes.values()].flatMap((members) => {
      const next = members[used.get(members[0]!.className) ?? 0];
      return next ? [{ open: next, base: members[0]!.base }] : [];
    });
    if (need.effect !== "none")
      yield* this.#within(
        need,
        from,
        left.filter(({ open }) => hasEffect(open, need)),
      );
    const anything: Need = { effect: "any", keys: [], lo: 0, hi: Infinity, exactly: 0 };
    // With conditional effects any operation may be the fix, so try the earliest that has an effect.
    if (this.#depends) yield* this.#within(anything, from, left);
    return undefined;
  }

  *#within(need: Need, from: number, left: readonly { open: OpenOperation; base: number }[]): Generator<Place> {
    const { free } = this.#problem;
    if (left.length === 0) return;
    for (let gap = from; gap >= 0; gap -= 1) {
      const hi = Math.min(this.#hiOf(gap), need.hi);
      if (hi <= need.lo) return;
      const lo = Math.max(this.#loOf(gap), need.lo);
      if (free.atOrAfter(lo + 1) > hi) continue;
      for (const { open, base } of left) {
        if (free.atOrAfter(Math.max(lo, base) + 1) > hi) continue;
        for (let slot = this.#inserted.get(gap)?.length ?? 0; slot >= 0; slot -= 1) yield { gap, slot, open };
      }
    }
  }

  /** The highest revision that an insertion before this item can have. */
  #hiOf(gap: number): number {
    const item = this.#items[gap];
    if (item === undefined) return Infinity;
    return this.#problem.sees[item] === 1 ? this.#problem.about[item]! : this.#problem.about[item]! - 1;
  }

  /** The revision that it must be later than. */
  #loOf(gap: number): number {
    return gap === 0 ? 0 : this.#problem.about[this.#items[gap - 1]!]!;
  }

  *#all(): Generator<Inserted & { gap: number }> {
    for (const gap of this.#filled) for (const inserted of this.#inserted.get(gap)!) yield { ...inserted, gap };
  }

  /** The insertions with their possible revisions, or the first for which none is possible. */
  #guests(): Guest[] | OpenOperation {
    const used = new Map<string, number>();
    const guests: Guest[] = [];
    for (const { open, symbol, gap } of this.#all()) {
      const nth = used.get(open.className) ?? 0;
      used.set(open.className, nth + 1);
      const pin = this.#state.pins.get(symbol);
      const lo = Math.max(this.#loOf(gap), this.#classes.get(open.className)![nth]!.base) + 1;
      const guest = { lo: Math.max(lo, pin ?? 0), hi: Math.min(this.#hiOf(gap), pin ?? Infinity) };
      if (guest.lo > guest.hi) return open;
      guests.push(guest);
    }
    return guests;
  }
}

function union(some: Blame, more: Blame): Blame {
  return some === null || more === null ? null : new Set([...some, ...more]);
}

function hasEffect(open: OpenOperation, { effect, keys }: Need): boolean {
  const on = effect === "put" ? open.puts : effect === "delete" ? open.deletes : open.keys;
  return on.some((key) => keys.includes(key));
}
