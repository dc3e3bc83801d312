import type { Budget } from "../facts.ts";
import { Demand } from "./demand.ts";
import type { PlainOperation, Value } from "./history.ts";
import { KeyModel, unasked, wrong } from "./models.ts";

interface Linearized {
  readonly verdict: "held" | "broken" | "unknown";
  readonly why?: "time" | "memory";
}

const stepsBetweenLooks = 1024;

/**
 * Wing and Gong's search for a linearization of one key ("Testing and verifying concurrent objects", 1993), with Lowe's
 * cache of configurations ("Testing for linearizability", 2017). It is exact, but exponential at worst, so time and
 * memory are bounded. The comment on each shortcut explains why it changes no verdict.
 *
 * @param fresh the value before any write
 */
export function linearize(operations: readonly PlainOperation[], fresh: Value, budget: Budget): Linearized {
  const byCall = operations.toSorted((a, b) => a.callMs - b.callMs);
  const search = new Search(byCall, new KeyModel(byCall, fresh));
  const why = search.run(budget);
  if (why !== undefined) return { verdict: "unknown", why };
  return { verdict: search.asking === 0 ? "held" : "broken" };
}

class Search {
  /** Unplaced operations whose responses can be wrong. The others can always be placed when they return. */
  asking = 0;
  readonly #model: KeyModel;
  readonly #time: Timeline;
  readonly #demand: Demand;
  readonly #deadEnds = new DeadEnds();
  readonly #isPlaced: Uint8Array;
  /** A bit set of the unanswered operations that are placed. */
  readonly #used: Int32Array;
  /** By operation: its bit in `#used`; -1 if it was answered. */
  readonly #lost: Int32Array;
  /** By operation: the equivalent one that returns just before it or, if neither returns, was called before it. */
  readonly #twins: Int32Array;
  #state: number;
  readonly #placed: { operation: number; state: number }[] = [];

  constructor(operations: readonly PlainOperation[], model: KeyModel) {
    this.#model = model;
    this.#time = new Timeline(operations);
    this.#demand = new Demand(operations, model);
    this.#isPlaced = new Uint8Array(operations.length);
    let lost = 0;
    this.#lost = this.#time.returns.map((moment) => (moment === never ? lost++ : -1));
    this.#used = new Int32Array(Math.ceil(lost / 32));
    this.#state = model.first;
    this.#twins = twinsOf(this.#time, model);
    for (let operation = 0; operation < operations.length; operation += 1)
      if (model.isAsking(operation)) this.asking += 1;
  }

  /** @returns what it ran out of; undefined when it is done */
  run(budget: Budget): "time" | "memory" | undefined {
    if (this.#demand.isUnmetAtFirst(this.#state)) return undefined;
    this.#look();
    let moment = this.#time.first;
    for (let steps = 1; this.asking > 0; steps += 1) {
      if (steps % stepsBetweenLooks === 0 && budget.over()) return "time";
      if (this.#deadEnds.bytes > budget.memoryBytes) return "memory";
      if (this.#time.isCall(moment)) {
        moment = this.#place(this.#time.operationAt[moment]!) ? this.#time.first : this.#time.after(moment);
        continue;
      }
      // Whatever is placed next is placed after this return, whose call is not placed.
      this.#deadEnds.add(this.#configuration(), this.#used);
      const last = this.#takeBack();
      if (last === undefined) return undefined;
      moment = this.#time.after(this.#time.calls[last]!);
    }
    return undefined;
  }

  /** @returns whether it was placed and may lead somewhere */
  #place(operation: number): boolean {
    const next = this.#model.after(operation, this.#state);
    if (next === wrong || this.#hasTwin(operation)) return false;
    // An operation without a useful effect needs no place.
    if (
      this.#time.returns[operation] === never &&
      (next === this.#state || (next === unasked && !this.#model.unaskedHelps))
    )
      return false;
    const before = this.#state;
    this.#put(operation, next);
    this.#look();
    if (this.asking > 0 && (this.#demand.isUnmet(operation, before, next) || this.#isDeadEnd())) {
      this.#takeBack();
      return false;
    }
    return true;
  }

  /** Places all read-only operations that fit the current state: now is as good as later. */
  #look(): void {
    for (
      let moment = this.#time.first;
      moment < this.#time.end && this.#time.isCall(moment);
      moment = this.#time.after(moment)
    ) {
      const operation = this.#time.operationAt[moment]!;
      if (this.#model.isLooking(operation) && this.#model.after(operation, this.#state) !== wrong)
        this.#put(operation, this.#state);
    }
  }

  #put(operation: number, next: number): void {
    this.#placed.push({ operation, state: this.#state });
    this.#time.takeOut(operation);
    this.#mark(operation, 1);
    if (this.#model.isAsking(operation)) this.asking -= 1;
    this.#state = next;
  }

  /** Undoes the last write, and all reads since. */
  #takeBack(): number | undefined {
    for (let last = this.#placed.pop(); last; last = this.#placed.pop()) {
      this.#time.putBack(last.operation);
      this.#mark(last.operation, 0);
      if (this.#model.isAsking(last.operation)) this.asking += 1;
      this.#state = last.state;
      if (!this.#model.isLooking(last.operation)) return last.operation;
    }
    return undefined;
  }

  #mark(operation: number, placed: 0 | 1): void {
    this.#isPlaced[operation] = placed;
    if (placed === 1) this.#demand.place(operation);
    else this.#demand.takeBack(operation);
    const lost = this.#lost[operation]!;
    if (lost >= 0) this.#used[lost >> 5]! ^= 1 << (lost & 31);
  }

  #isDeadEnd(): boolean {
    return !this.#deadEnds.isEmpty && this.#deadEnds.has(this.#configuration(), this.#used);
  }

  /**
   * The state, the next return, and the unplaced operations called before it. With `#used`, that determines the rest of
   * the search.
   */
  #configuration(): string {
    let waiting = "";
    let moment = this.#time.first;
    for (; this.#time.isCall(moment); moment = this.#time.after(moment)) {
      const operation = this.#time.operationAt[moment]!;
      if (this.#lost[operation]! < 0) waiting += `,${operation}`;
    }
    return `${this.#state} ${moment}${waiting}`;
  }

  /** Of two equivalent operations, the one that must finish first can go first. */
  #hasTwin(operation: number): boolean {
    const since = this.#time.first;
    for (
      let twin = this.#twins[operation]!;
      twin >= 0 && this.#time.returns[twin]! > since;
      twin = this.#twins[twin]!
    ) {
      if (this.#isPlaced[twin] === 0 && this.#time.calls[twin]! < this.#time.calls[operation]!) return true;
    }
    return false;
  }
}

function twinsOf(time: Timeline, model: KeyModel): Int32Array {
  const { operationAt, returns, end } = time;
  const twins = new Int32Array(returns.length).fill(-1);
  const last = new Map<string | number, number>();
  const next = (operation: number): void => {
    if (model.isLooking(operation)) return;
    const kind = model.kindOf(operation);
    twins[operation] = last.get(kind) ?? -1;
    last.set(kind, operation);
  };
  for (let moment = 0; moment < end; moment += 1) if (!time.isCall(moment)) next(operationAt[moment]!);
  for (let operation = 0; operation < returns.length; operation += 1) if (returns[operation] === never) next(operation);
  return twins;
}

const bytesEach = 120;

/**
 * Configurations that led nowhere. One that has used a superset of the unanswered operations can do less, so it is
 * skipped too.
 */
class DeadEnds {
  bytes = 0;
  /** By configuration: the sets of unanswered operations that were used, as bits. */
  readonly #used = new Map<string, Int32Array[]>();

  get isEmpty(): boolean {
    return this.#used.size === 0;
  }

  add(configuration: string, used: Int32Array): void {
    const known = this.#used.get(configuration);
    if (known) known.push(used.slice());
    else this.#used.set(configuration, [used.slice()]);
    this.bytes += bytesEach + configuration.length + used.byteLength;
  }

  has(configuration: string, used: Int32Array): boolean {
    return (
      this.#used.get(configuration)?.some((fewer) => fewer.every((word, index) => (word & ~used[index]!) === 0)) ??
      false
    );
  }
}

/** It never returned. */
const never = 2 ** 31 - 1;

/**
 * Calls and returns as a linked list in time order, from which operations are removed and restored. A moment is an
 * index in that order. At equal times calls come first, so operations that just touch are concurrent.
 */
class Timeline {
  readonly calls: Int32Array;
  /** `never` for those without an answer. */
  readonly returns: Int32Array;
  readonly operationAt: Int32Array;
  readonly end: number;
  readonly #after: Int32Array;
  readonly #before: Int32Array;

  /** @param operations in the order of their calls */
  constructor(operations: readonly PlainOperation[]) {
    const count = operations.length;
    const byReturn: number[] = [];
    for (let operation = 0; operation < count; operation += 1)
      if (operations[operation]!.returnMs < Infinity) byReturn.push(operation);
    byReturn.sort((a, b) => operations[a]!.returnMs - operations[b]!.returnMs);
    const end = count + byReturn.length;
    this.end = end;
    this.calls = new Int32Array(count);
    this.returns = new Int32Array(count).fill(never);
    this.operationAt = new Int32Array(end);
    this.#after = new Int32Array(end + 1);
    this.#before = new Int32Array(end + 1);
    for (let moment = 0, called = 0, returned = 0; moment < end; moment += 1) {
      const isCall =
        called < count &&
        (returned === byReturn.length || operations[called]!.callMs <= operations[byReturn[returned]!]!.returnMs);
      const operation = isCall ? called++ : byReturn[returned++]!;
      this.operationAt[moment] = operation;
      (isCall ? this.calls : this.returns)[operation] = moment;
      this.#after[moment] = moment + 1;
      this.#before[moment + 1] = moment;
    }
    // A ring through the end.
    this.#before[0] = end;
  }

  get first(): number {
    return this.#after[this.end]!;
  }

  after(moment: number): number {
    return this.#after[moment]!;
  }

  isCall(moment: number): boolean {
    return this.calls[this.operationAt[moment]!] === moment;
  }

  takeOut(operation: number): void {
    // The return first, so that a cursor at the call can still continue from there.
    if (this.returns[operation] !== never) this.#unlink(this.returns[operation]!);
    this.#unlink(this.calls[operation]!);
  }

  /** Must be called in reverse order of removal. */
  putBack(operation: number): void {
    this.#link(this.calls[operation]!);
    if (this.returns[operation] !== never) this.#link(this.returns[operation]!);
  }

  #unlink(moment: number): void {
    this.#after[this.#before[moment]!] = this.#after[moment]!;
    this.#before[this.#after[moment]!] = this.#before[moment]!;
  }

  #link(moment: number): void {
    this.#after[this.#before[moment]!] = moment;
    this.#before[this.#after[moment]!] = moment;
  }
}
