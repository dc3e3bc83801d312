import type { PlainOperation } from "./history.ts";
import type { KeyModel } from "./models.ts";

/**
 * Tracks the answers still to be explained. Once a value that somebody will read is overwritten, some remaining
 * operation has to restore it.
 */
export class Demand {
  readonly #model: KeyModel;
  /** By operation: the text that it must find; -1 for none. */
  readonly #finds: Int32Array;
  /** By text: how many are left that must find it. */
  readonly #finding: Int32Array;
  /** By operation: its effect, either a text or, numbered after the texts, an append; -1 if it leads to no text. */
  readonly #effects: Int32Array;
  /** By effect: how many are left that have it. */
  readonly #left: number[];
  /** By text: what may lead to it by being appended. */
  readonly #appends = new Map<number, number[]>();
  /** By what is appended: the texts that it may lead to. */
  readonly #results = new Map<number, number[]>();

  constructor(operations: readonly PlainOperation[], model: KeyModel) {
    this.#model = model;
    this.#finds = new Int32Array(operations.length);
    this.#effects = new Int32Array(operations.length);
    this.#finding = new Int32Array(model.texts.length + 1);
    this.#left = Array.from(this.#finding);
    const appended = new Map<string, number>();
    for (let operation = 0; operation < operations.length; operation += 1) {
      const text = (this.#finds[operation] = model.textFound(operation));
      if (text >= 0) this.#finding[text]! += 1;
      let effect = model.textLeft(operation);
      if (model.isAppending(operation)) {
        const { value } = operations[operation]!.call as { readonly value: string };
        effect = appended.get(value) ?? this.#left.push(0) - 1;
        appended.set(value, effect);
      }
      this.#effects[operation] = effect;
      if (effect >= 0) this.#left[effect]! += 1;
    }
    if (appended.size > 0) this.#findResults(appended);
  }

  place(operation: number): void {
    this.#count(operation, -1);
  }

  takeBack(operation: number): void {
    this.#count(operation, 1);
  }

  /** Whether some answer is unreachable from the start. */
  isUnmetAtFirst(state: number): boolean {
    return this.#finding.some((_, text) => this.#isLost(text, state));
  }

  /** Whether this state change has made some response impossible. */
  isUnmet(operation: number, before: number, after: number): boolean {
    const there = this.#model.textAt(after);
    if (this.#isLost(this.#model.textAt(before), there)) return true;
    const effect = this.#effects[operation]!;
    if (effect < 0 || this.#left[effect]! > 0) return false;
    const results = this.#results.get(effect);
    return results ? results.some((text) => this.#isLost(text, there)) : this.#isLost(effect, there);
  }

  #isLost(text: number, there: number): boolean {
    if (text < 0 || text === there || this.#finding[text] === 0 || this.#left[text]! > 0) return false;
    return this.#appends.get(text)?.every((effect) => this.#left[effect] === 0) ?? true;
  }

  #count(operation: number, by: 1 | -1): void {
    const text = this.#finds[operation]!;
    if (text >= 0) this.#finding[text]! += by;
    const effect = this.#effects[operation]!;
    if (effect >= 0) this.#left[effect]! += by;
  }

  #findResults(appended: ReadonlyMap<string, number>): void {
    const lengths = new Set(Array.from(appended.keys(), ({ length }) => length));
    for (const effect of appended.values()) this.#results.set(effect, []);
    this.#model.texts.forEach((value, text) => {
      const effects = [...lengths].flatMap((length) =>
        length <= value.length ? (appended.get(value.slice(value.length - length)) ?? []) : [],
      );
      if (effects.length > 0) this.#appends.set(text, effects);
      for (const effect of effects) this.#results.get(effect)!.push(text);
    });
  }
}
