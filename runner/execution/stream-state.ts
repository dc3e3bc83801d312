import type { Value } from "../core/index.ts";
import type { Trouble } from "../journal/index.ts";
import { longestLateMs, toleratedMs } from "../judging/index.ts";

/**
 * An answer that is late by more than this share of the judge's limit ends a streak here, so the judge never sees a
 * shorter one.
 */
const lateShare = 0.8;

/** What a stream says at this moment, and since when. Times are those of the clock, in milliseconds. */
export class StreamState {
  readonly probe: string;
  readonly name: string;
  value: Value | undefined;
  why = "";
  /** The arrival of the first good answer since the last that wasn't. */
  goodSince: number | undefined;
  /** The arrival of the latest good answer of that streak. */
  #goodUntil = -Infinity;
  /** It is bad and can't become good again. */
  isLost = false;
  /** The start of the first bad question since the last good answer. */
  badSince: number | undefined;
  /** The latest start of a question whose answer is known. */
  #knownMs = -Infinity;
  /** It watches a wall of the environment: the drill didn't ask for it, and one good answer is a steady state. */
  readonly isWall: boolean;
  /** How far its answers may lag behind the platform. */
  readonly delayMs: number;
  /**
   * The longest stretches, without anything known and without a good answer, that break no streak, as for the judge.
   */
  readonly #toleratedMs: number;
  readonly #lateMs: number;
  readonly #kind: string;

  /** @param pace of the probe, in milliseconds */
  constructor(
    probe: string,
    name: string,
    pace: {
      readonly kind?: string;
      readonly everyMs: number;
      readonly timeoutMs: number;
      readonly isWall?: boolean;
      readonly delayMs?: number | undefined;
    },
  ) {
    this.delayMs = pace.delayMs ?? 0;
    this.isWall = pace.isWall ?? false;
    this.#kind = pace.kind ?? "";
    this.probe = probe;
    this.name = name;
    this.#toleratedMs = toleratedMs(pace);
    this.#lateMs = lateShare * longestLateMs(pace);
  }

  /** Takes an observation, in the order in which answers arrive. */
  observe(startMs: number, endMs: number, value: Value, why: string, forGood = false): void {
    if (value !== "unknown") this.isLost = forGood;
    this.value = value;
    this.why = why;
    const knewNothing = startMs - this.#knownMs > this.#toleratedMs;
    if (value !== "unknown") this.#knownMs = Math.max(this.#knownMs, startMs);
    if (value === "good") {
      const waitedOut = endMs - this.#goodUntil > this.#lateMs;
      if (knewNothing || waitedOut) this.goodSince = undefined;
      this.goodSince ??= endMs;
      this.#goodUntil = Math.max(this.#goodUntil, endMs);
      this.badSince = undefined;
      return;
    }
    this.goodSince = undefined;
    if (value === "bad") this.badSince ??= startMs;
  }

  /**
   * Whether everything was known, and good, for `forMs` up to now. A streak is as long as its answers tell: from the
   * arrival of the first to that of the last. The judge sees no more than that either.
   */
  isSteady(forMs: number, nowMs: number): boolean {
    if (nowMs - this.#knownMs > this.#toleratedMs) return false;
    return this.goodSince !== undefined && (this.isWall || this.#goodUntil - this.goodSince >= forMs);
  }

  /** Whether a question asked since then has had a definite answer, good or bad. */
  isKnownSince(ms: number): boolean {
    return this.#knownMs >= ms;
  }

  /** Resets the streak: a new one begins with the next good answer. */
  restart(): void {
    this.goodSince = undefined;
  }

  /** What is wrong; undefined when nothing is. */
  trouble(): Trouble | undefined {
    if (this.value === "good") return undefined;
    return {
      stream: this.name,
      kind: this.#kind,
      ...(this.isWall && { isWall: true }),
      value: this.value ?? "unanswered",
      why: this.why,
    };
  }
}
