import type { GoodEdges, Hole, Outcome, RequestWindow } from "../../platform/index.ts";
import type { LatencyEncoder } from "./latencies.ts";

/** An answer that waited for less is just late. */
const shortestWaitMs = 10;

/** A window while its requests are under way. Holds a few numbers for each of them until all are settled. */
export class OpenWindow {
  readonly fromMs: number;
  readonly toMs: number;
  readonly #dueMs: number[] = [];
  readonly #outcomes: (Outcome | undefined)[] = [];
  readonly #endMs: number[] = [];
  /** By request: when another had last been sent before its answer came. */
  readonly #sentMs: number[] = [];
  #pending = 0;
  #lateMs = 0;

  constructor(fromMs: number, toMs: number) {
    this.fromMs = fromMs;
    this.toMs = toMs;
  }

  get isSettled(): boolean {
    return this.#pending === 0;
  }

  /** @returns what the request is called in {@link settle} */
  add(dueMs: number, lateMs: number): number {
    this.#pending += 1;
    this.#lateMs = Math.max(this.#lateMs, lateMs);
    this.#outcomes.push(undefined);
    this.#endMs.push(dueMs);
    return this.#dueMs.push(dueMs) - 1;
  }

  /** @param sentMs when a request had last been sent before, with time to read what had come by then */
  settle(index: number, outcome: Outcome, endMs: number, sentMs = endMs): void {
    this.#sentMs[index] = sentMs;
    this.#outcomes[index] = outcome;
    this.#endMs[index] = endMs;
    this.#pending -= 1;
  }

  /** Counts it all; undefined where nothing was due. */
  close(encoder: LatencyEncoder): RequestWindow | undefined {
    const dueMs = this.#dueMs;
    if (dueMs.length === 0) return undefined;
    const failed: Record<string, number> = {};
    const latencies: number[] = [];
    let unknown = 0;
    let endMs = this.toMs;
    for (const [index, outcome] of this.#outcomes.entries()) {
      endMs = Math.max(endMs, this.#endMs[index]!);
      if (outcome === "ok") latencies.push(Math.max(0, this.#endMs[index]! - dueMs[index]!));
      else if (outcome === "unknown" || outcome === undefined) unknown += 1;
      else failed[outcome] = (failed[outcome] ?? 0) + 1;
    }
    const encoded = encoder.encode(latencies);
    const good = this.#good();
    const bad = this.#hole((outcome) => outcome !== "ok" && outcome !== "unknown");
    const unsure = this.#hole((outcome) => outcome === "unknown");
    return {
      fromMs: this.fromMs,
      toMs: this.toMs,
      endMs,
      ok: latencies.length,
      failed,
      unknown,
      lateMs: this.#lateMs,
      ...(encoded === undefined ? {} : { latencies: encoded }),
      ...(good && { good }),
      ...(bad && { bad }),
      ...(unsure && { unsure }),
    };
  }

  #good(): GoodEdges | undefined {
    const first = this.#outcomes.indexOf("ok");
    if (first < 0) return undefined;
    const last = this.#outcomes.lastIndexOf("ok");
    return { firstMs: this.#dueMs[first]!, lastMs: this.#dueMs[last]!, ...this.#firstAnswer(first) };
  }

  #hole(isIn: (outcome: Outcome | undefined) => boolean): Hole | undefined {
    const first = this.#outcomes.findIndex(isIn);
    if (first < 0) return undefined;
    const last = this.#outcomes.findLastIndex(isIn);
    const before = first === 0 ? -1 : this.#outcomes.lastIndexOf("ok", first - 1);
    const after = this.#outcomes.indexOf("ok", last + 1);
    return {
      firstMs: this.#dueMs[first]!,
      lastMs: this.#dueMs[last]!,
      settledMs: this.#endMs[first]!,
      beforeMs: before < 0 ? null : this.#dueMs[before]!,
      afterMs: after < 0 ? null : this.#dueMs[after]!,
      ...(after < 0 ? { answeredMs: null } : this.#firstAnswer(after)),
    };
  }

  /** The first good answer that came to any request from the n-th on. */
  #firstAnswer(from: number): Pick<GoodEdges, "answeredMs" | "sentMs"> {
    let first = from;
    for (let index = from; index < this.#endMs.length; index += 1) {
      if (this.#outcomes[index] === "ok" && this.#endMs[index]! < this.#endMs[first]!) first = index;
    }
    const [answeredMs, sentMs] = [this.#endMs[first]!, this.#sentMs[first]!];
    return { answeredMs, ...(sentMs - this.#dueMs[from]! >= shortestWaitMs ? { sentMs } : {}) };
  }
}
