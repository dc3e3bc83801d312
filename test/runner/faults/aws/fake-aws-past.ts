import type { Clock } from "../../../../runner/core/clock.ts";

/** How AWS's answers lag behind changes. */
export interface Late {
  readonly ms: number;
  /** Only tags are late; new resources show at once, without them. */
  readonly only?: "tags";
  /** Every other answer is up to date. */
  readonly flickers?: true;
}

type Things = ReadonlyMap<string, object>;

/** The platform's state before each change, for stale answers. */
export class Past<T extends Readonly<Record<string, Things>>> {
  readonly #before: { readonly untilMs: number; readonly state: T }[] = [];
  readonly #now: () => T;
  #looks = 0;
  clock: Clock | undefined;
  late: Late | undefined;

  constructor(now: () => T) {
    this.#now = now;
  }

  /** Call before each change. */
  keep(): void {
    if (this.clock) this.#before.push({ untilMs: this.clock.now(), state: structuredClone(this.#now()) });
  }

  /** What a caller sees now. */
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
