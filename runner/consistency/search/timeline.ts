import type { PlainOperation } from "./history.ts";

/** It never returned. */
export const never = 2 ** 31 - 1;

/**
 * Calls and returns in the order of time, as a list from which operations are taken out and put back. A moment is a
 * place in that order; at one instant calls come first, so that what only touches is concurrent.
 */
export class Timeline {
  readonly calls: Int32Array;
  /** `never` for those without an answer. */
  readonly returns: Int32Array;
  readonly operationAt: Int32Array;
  /** Behind the last moment. */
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

  /** The last that was taken out comes back first. */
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
