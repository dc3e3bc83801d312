import { firstFrom } from "../../core/index.ts";
import type { PlainOperation, Value } from "./history.ts";

/** Which appends produced the texts that were read. */
interface Origins {
  /** By the index of an append that is a text's only possible source: the value that it must have found. */
  readonly found: ReadonlyMap<number, string>;
  /** Whether no other append leads to a text that anyone reads. */
  readonly areAll: boolean;
}

/**
 * If only one append can have produced a response, it found that text without its suffix, and that text has a source
 * too. With unique values, as tests write them, this orders all appends that were ever read.
 */
function findOrigins(operations: readonly PlainOperation[], fresh: Value): Origins {
  const found = new Map<number, string>();
  const appends = new Map<string, number[]>();
  const written = new Set<Value>([fresh]);
  const texts: string[] = [];
  operations.forEach(({ call, answer }, operation) => {
    if (call.f === "append") {
      const same = appends.get(call.value);
      if (same) same.push(operation);
      else appends.set(call.value, [operation]);
    } else if (call.f === "read") texts.push(answer ?? fresh ?? "");
    else if (call.f === "write") written.add(call.value);
  });
  // A comparison may name a text that never existed.
  if (operations.some(({ call }) => call.f === "cas")) return { found, areAll: false };
  const lengths = [...new Set(Array.from(appends.keys(), ({ length }) => length))];
  let areAll = true;
  for (let text = texts.pop(); text !== undefined && appends.size > 0; text = texts.pop()) {
    const sources = sourcesOf(text, appends, lengths);
    if (sources.length === 0) continue;
    const [source] = sources as [number];
    if (sources.length > 1 || written.has(text) || fresh === null) {
      areAll = false;
      continue;
    }
    // If it must have found something else, nothing produces this text.
    if (found.has(source)) continue;
    const { value } = operations[source]!.call as { readonly value: string };
    const before = text.slice(0, text.length - value.length);
    found.set(source, before);
    texts.push(before);
  }
  return { found, areAll };
}

/** The appends whose value a text ends with; two are enough. */
function sourcesOf(
  text: string,
  appends: ReadonlyMap<string, readonly number[]>,
  lengths: readonly number[],
): readonly number[] {
  let sources: readonly number[] = [];
  for (const length of lengths) {
    const same = length <= text.length ? appends.get(text.slice(text.length - length)) : undefined;
    if (same) sources = sources.length === 0 ? same : [...sources, ...same];
    if (sources.length > 1) break;
  }
  return sources;
}

export type PlainModel = "register" | "cas-register" | "kv";

/** Stands for every text that isn't a prefix of any expected one, as those are all equivalent. */
export const unasked = -1;
/** An operation can't have found this state. */
export const wrong = -2;

const read = 0;
const write = 1;
const append = 2;
const swap = 3;
const lostSwap = 4;
const differs = 5;
/** An append that must have found a certain text. */
const extend = 6;

/**
 * The states of one key as numbers: each expected text has its index, and all irrelevant ones share one state. With
 * appends, values are long and there is one per order, but few lead to an answer.
 */
export class KeyModel {
  /** The expected texts. The state after the last means that nothing was ever written. */
  readonly texts: readonly string[];
  /** Before anything was written. */
  readonly first: number;
  /** Whether `unasked` is useful: some comparison has to find a value other than its own. */
  readonly unaskedHelps: boolean;
  readonly #operations: readonly PlainOperation[];
  /** By operation: what it does, the state that it must find, and the one that it leaves. */
  readonly #does: Uint8Array;
  readonly #finds: Int32Array;
  readonly #leaves: Int32Array;
  readonly #states = new Map<string, number>();
  /** Prefixes of expected texts, by state number; only needed if it is unknown what an append found. */
  readonly #beginnings: string[] = [];
  readonly #inOrder: readonly string[];

  constructor(operations: readonly PlainOperation[], fresh: Value) {
    const count = operations.length;
    const origins = findOrigins(operations, fresh);
    const texts: string[] = [];
    const textFound = (operation: number): Value => {
      const { call, answer } = operations[operation]!;
      return call.f === "read"
        ? (answer ?? fresh)
        : call.f === "cas"
          ? call.from
          : (origins.found.get(operation) ?? null);
    };
    this.#operations = operations;
    this.#does = new Uint8Array(count);
    for (let operation = 0; operation < count; operation += 1) {
      const { call, returnMs, differs: isOther } = operations[operation]!;
      if (call.f === "cas") this.#does[operation] = isOther ? differs : returnMs === Infinity ? lostSwap : swap;
      else if (call.f === "append")
        this.#does[operation] = origins.found.has(operation) ? extend : origins.areAll ? write : append;
      else this.#does[operation] = call.f === "read" ? read : write;
      const text = textFound(operation);
      if (text === null || this.#states.has(text)) continue;
      this.#states.set(text, texts.length);
      texts.push(text);
    }
    this.texts = texts;
    this.#inOrder = this.#does.includes(append) ? texts.toSorted() : [];
    this.first = fresh === null ? texts.length : this.#stateOf(fresh);
    this.unaskedHelps = this.#does.includes(differs);
    this.#finds = new Int32Array(count);
    this.#leaves = new Int32Array(count);
    for (let operation = 0; operation < count; operation += 1) {
      const { call } = operations[operation]!;
      const text = textFound(operation);
      this.#finds[operation] = text === null ? texts.length : this.#states.get(text)!;
      if (call.f === "append")
        this.#leaves[operation] = this.#does[operation] === extend ? this.#stateOf(text + call.value) : unasked;
      else if (call.f !== "read") this.#leaves[operation] = this.#stateOf(call.f === "cas" ? call.to : call.value);
    }
  }

  after(operation: number, state: number): number {
    switch (this.#does[operation]) {
      case read:
        return state === this.#finds[operation] ? state : wrong;
      case write:
        return this.#leaves[operation]!;
      case append:
        return state === unasked
          ? unasked
          : this.#stateOf(
              this.#textOf(state) + (this.#operations[operation]!.call as { readonly value: string }).value,
            );
      case lostSwap:
        return state === this.#finds[operation] ? this.#leaves[operation]! : state;
      case differs:
        return state === this.#finds[operation] ? wrong : state;
      default:
        return state === this.#finds[operation] ? this.#leaves[operation]! : wrong;
    }
  }

  /** The text that an operation must find; -1 for none. */
  textFound(operation: number): number {
    const does = this.#does[operation];
    return does === read || does === swap || does === extend ? this.#finds[operation]! : -1;
  }

  /** The text that an operation leaves if it takes effect; -1 for none, or if that depends on the state. */
  textLeft(operation: number): number {
    const does = this.#does[operation];
    return does === read || does === differs || does === append ? -1 : this.textAt(this.#leaves[operation]!);
  }

  /** The state's index in `texts`, or -1. */
  textAt(state: number): number {
    return state <= this.texts.length ? state : -1;
  }

  /** Whether it appends to whatever is there. */
  isAppending(operation: number): boolean {
    return this.#does[operation] === append;
  }

  /** Whether its response is wrong in some states. */
  isAsking(operation: number): boolean {
    const does = this.#does[operation];
    return does === read || does === swap || does === differs;
  }

  /** Whether it changes nothing when its response is right. */
  isLooking(operation: number): boolean {
    const does = this.#does[operation];
    return does === read || does === differs || (does === swap && this.#finds[operation] === this.#leaves[operation]);
  }

  /** Equal for equivalent operations. */
  kindOf(operation: number): string | number {
    const does = this.#does[operation];
    if (does === write) return this.#leaves[operation]!;
    return does === append
      ? `+${(this.#operations[operation]!.call as { readonly value: string }).value}`
      : `${does} ${this.#finds[operation]} ${this.#leaves[operation]}`;
  }

  #stateOf(text: string): number {
    const known = this.#states.get(text);
    if (known !== undefined) return known;
    if (!this.#isBeginning(text)) return unasked;
    const state = this.texts.length + this.#beginnings.push(text);
    this.#states.set(text, state);
    return state;
  }

  #textOf(state: number): string {
    if (state === this.texts.length) return "";
    return state < this.texts.length ? this.texts[state]! : this.#beginnings[state - this.texts.length - 1]!;
  }

  #isBeginning(text: string): boolean {
    return this.#inOrder[firstFrom(this.#inOrder, text)]?.startsWith(text) ?? false;
  }
}
