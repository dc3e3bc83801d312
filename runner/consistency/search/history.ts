import { BadRecord } from "../records.ts";

/** An operation on a register or a key-value store, without revisions. */
export type Call =
  | { readonly f: "read" }
  | { readonly f: "write"; readonly value: string }
  | { readonly f: "cas"; readonly from: string; readonly to: string }
  | { readonly f: "append"; readonly value: string };

/** Null if nothing was ever written, or the response carries no value. */
export type Value = string | null;

/** An operation on one key; a register has the key ''. */
export interface PlainOperation {
  readonly client: string;
  readonly key: string;
  readonly call: Call;
  /** A read's value, or a comparison's result if a failed one is known to have been evaluated. */
  readonly answer: Value;
  readonly callMs: number;
  /** Infinity if the response was lost: it may have taken effect at any time after its call, or never. */
  readonly returnMs: number;
  /** A comparison that found a different value. */
  readonly differs?: true;
  readonly line: number;
}

type Told = { -readonly [Key in keyof PlainOperation]: PlainOperation[Key] } & { isWithout?: true };

/** Pairs calls with their completions. Time is their position in the log; a line may hold several. */
export class Pairing {
  #place = 0;
  readonly #open = new Map<string, Told>();
  readonly #all: Told[] = [];

  invoked(client: string, key: string, call: Call, line: number): void {
    if (this.#open.has(client))
      throw new BadRecord(`process ${client} calls before it has the answer to its last call`);
    const told: Told = { client, key, call, answer: null, callMs: (this.#place += 1), returnMs: Infinity, line };
    this.#open.set(client, told);
    this.#all.push(told);
  }

  keyOf(client: string): string {
    return this.#open.get(client)?.key ?? "";
  }

  /** @param end how it ended; `nothing`: it certainly had no effect, `differs`: a comparison found another value */
  ended(client: string, end: "ok" | "nothing" | "differs" | "lost", answer: Value): void {
    this.#place += 1;
    const told = this.#open.get(client);
    if (!told) throw new BadRecord(`process ${client} has an answer without a matching call`);
    this.#open.delete(client);
    if (end === "nothing") told.isWithout = true;
    if (end === "differs") told.differs = true;
    if (end === "ok" || end === "differs") told.returnMs = this.#place;
    told.answer = answer;
  }

  /**
   * In call order, without operations that had neither an effect nor an answer. One that never ended may have taken
   * effect.
   */
  all(): PlainOperation[] {
    this.#open.clear();
    return this.#all.filter(
      ({ call, returnMs, isWithout }) => !isWithout && (call.f !== "read" || returnMs < Infinity),
    );
  }
}
