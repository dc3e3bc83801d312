import type { Target } from "../core/index.ts";
import type { EntryBodies } from "../journal/index.ts";
import type { HitTarget } from "../kinds/index.ts";

/**
 * What one injection has hit so far, each target from the time of its own call. Times are clock times, in milliseconds.
 */
export class Strikes {
  readonly #targets: readonly Target[];
  readonly #now: () => number;
  readonly #isEffectSeen: () => boolean;
  readonly #hits = new Map<string, { fromMs: number; toMs: number | undefined }>();
  readonly #spared = new Map<string, string>();
  readonly #alive = new Set<string>();
  readonly #healedMs = new Map<string, number>();
  #ended: "injected" | "failed" | undefined;
  #undoingMs: number | undefined;
  #restoredMs: number | undefined;

  constructor(targets: readonly Target[], now: () => number, isEffectSeen = () => false) {
    this.#targets = targets;
    this.#now = now;
    this.#isEffectSeen = isEffectSeen;
  }

  async strike<T>(ids: readonly string[], call: () => Promise<T>): Promise<T> {
    const fromMs = this.#now();
    for (const id of ids) this.#hits.set(id, { fromMs, toMs: undefined });
    try {
      const result = await call();
      for (const id of ids) this.#hits.set(id, { fromMs, toMs: this.#now() });
      return result;
    } catch (error) {
      for (const id of ids) this.#hits.delete(id);
      throw error;
    }
  }

  spare(ids: readonly string[], why = ""): void {
    for (const id of ids) this.#spared.set(id, why);
  }

  /** These were presumed lost but survived after all. */
  markRestarted(ids: readonly string[]): void {
    for (const id of ids) this.#alive.add(id);
  }

  /** The platform has ended the fault on this target, so it can answer again before the undo. */
  markHealed(id: string): void {
    this.#healedMs.set(id, this.#now());
  }

  /**
   * Ends the injection: everything not spared counts as hit. If it failed, targets without a completed call are only
   * possibly hit.
   */
  end(how: "injected" | "failed"): void {
    this.#ended = how;
  }

  undoing(): void {
    this.#undoingMs = this.#now();
  }

  /** Surviving targets can answer again. */
  restored(): void {
    this.#restoredMs = this.#now();
  }

  get restoredMs(): number | undefined {
    return this.#restoredMs;
  }

  get isRestored(): boolean {
    return this.#restoredMs !== undefined;
  }

  hit(): HitTarget[] {
    const hit = this.#targets.filter(
      ({ id }) => !this.#spared.has(id) && (this.#ended !== undefined || this.#hits.has(id)),
    );
    return hit.map((target) => {
      const { fromMs: sentMs, toMs } = this.#hits.get(target.id) ?? {};
      const isUnsure = this.#ended !== "injected" && toMs === undefined;
      const restoredMs = this.#healedMs.get(target.id) ?? this.#restoredMs;
      return {
        ...target,
        ...(isUnsure ? { isUnsure } : {}),
        ...(target.kind === "pod" && target.isCutOff && !this.#isEffectSeen() && { isUnconfirmed: true }),
        ...(sentMs === undefined ? {} : { sentMs }),
        ...(this.#undoingMs === undefined ? {} : { undoingMs: this.#undoingMs }),
        ...(restoredMs === undefined ? {} : { restoredMs }),
        ...(this.#alive.has(target.id) ? { survives: true } : {}),
      };
    });
  }

  recorded(runTime: (clockMs: number) => number): Pick<EntryBodies["fault.injected"], "spared" | "why" | "hits"> {
    const spared = this.#targets.flatMap(({ id }) => (this.#spared.has(id) ? [id] : []));
    const why = spared.flatMap((id) => (this.#spared.get(id) ? [[id, this.#spared.get(id)!] as const] : []));
    const hits = [...this.#hits].flatMap(([id, { fromMs, toMs }]) =>
      toMs === undefined || this.#spared.has(id) ? [] : [[id, [runTime(fromMs), runTime(toMs)]] as const],
    );
    return {
      ...(spared.length > 0 ? { spared } : {}),
      ...(why.length > 0 ? { why: Object.fromEntries(why) } : {}),
      ...(hits.length > 0 ? { hits: Object.fromEntries(hits) } : {}),
    };
  }
}
