import type { Clock } from "../../../runner/core/clock.ts";

/** How AWS lags behind what was changed. */
export interface Late {
  /** For so long it tells of the past. */
  readonly ms: number;
  /** Only tags are told late, and what was made without them at once. */
  readonly only?: "tags";
  /** Every other answer is a fresh one. */
  readonly flickers?: true;
}

type Things = ReadonlyMap<string, object>;

/** What a platform was like before each of its changes, for answers that come from the past. */
export class Past<T extends Readonly<Record<string, Things>>> {
  readonly #before: { readonly untilMs: number; readonly state: T }[] = [];
  readonly #now: () => T;
  #looks = 0;
  clock: Clock | undefined;
  late: Late | undefined;

  constructor(now: () => T) {
    this.#now = now;
  }

  /** Something is about to be changed. */
  keep(): void {
    if (this.clock) this.#before.push({ untilMs: this.clock.now(), state: structuredClone(this.#now()) });
  }

  /** What is told when somebody asks now. */
  told(): T {
    const now = this.#now();
    if (!this.late || !this.clock) return now;
    const { ms, only, flickers } = this.late;
    this.#looks += 1;
    if (flickers && this.#looks % 2 === 0) return now;
    const sinceMs = this.clock.now() - ms;
    const then = this.#before.find(({ untilMs }) => untilMs > sinceMs)?.state ?? now;
    return only === "tags" ? withTagsOf(now, then) : then;
  }
}

function withTagsOf<T extends Readonly<Record<string, Things>>>(now: T, then: T): T {
  const told = Object.entries(now).map(([sort, things]) => [
    sort,
    new Map(
      [...things].map(([id, thing]) => [id, "tags" in thing ? { ...thing, tags: tagsOf(then[sort]?.get(id)) } : thing]),
    ),
  ]);
  return Object.fromEntries(told) as T;
}

function tagsOf(thing: object | undefined): object {
  return thing && "tags" in thing ? (thing.tags as object) : {};
}
