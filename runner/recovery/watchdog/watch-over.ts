import { ExpectedError, type Clock } from "../../core/index.ts";
import type { LeftRun } from "../recover.ts";
import { beat, farewell } from "./process.ts";

/** A harness that is silent for this long has hung, and won't undo overdue faults. Milliseconds. */
const silentMs = 5_000;
const lookEveryMs = 1_000;

/** What a watchdog hears from its harness. */
export class Hearing {
  readonly ended: Promise<"farewell" | "gone">;
  readonly #clock: Clock;
  readonly #end: (how: "farewell" | "gone") => void;
  #heard: { readonly atMs: number; readonly wallMs: number };
  #lookedMs: number;
  #silentForMs = 0;
  #said = "";

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#heard = { atMs: clock.now(), wallMs: clock.wall() };
    this.#lookedMs = clock.now();
    const { promise, resolve } = Promise.withResolvers<"farewell" | "gone">();
    this.ended = promise;
    this.#end = resolve;
  }

  hear(text: string): void {
    this.#heard = { atMs: this.#clock.now(), wallMs: this.#clock.wall() };
    this.#silentForMs = 0;
    this.#said = (this.#said + text).replaceAll(beat, "");
  }

  /** Nothing more will come. */
  end(): void {
    this.#end(this.#said === farewell ? "farewell" : "gone");
  }

  /**
   * How long it has been silent, in milliseconds. Time during which the watchdog itself was suspended doesn't count: so
   * was the harness.
   */
  look(): number {
    const nowMs = this.#clock.now();
    this.#silentForMs += Math.min(nowMs - this.#lookedMs, 2 * lookEveryMs);
    this.#lookedMs = nowMs;
    return this.#silentForMs;
  }

  /** The wall clock at the harness's last heartbeat, plus the time elapsed since. */
  wallMs(): number {
    return this.#heard.wallMs + this.#clock.now() - this.#heard.atMs;
  }
}

export interface WatchOverInput {
  readonly hearing: Hearing;
  readonly clock: Clock;
  /** What the run's journal says it left behind. @throws ExpectedError while there is nothing to read */
  left(): Promise<LeftRun>;
  /** Kills the harness, which has hung while a fault is overdue. */
  kill(silentForMs: number): void;
}

/**
 * Watches a harness until it is gone, and kills it if it hangs while a fault is overdue.
 *
 * @returns `farewell` if nothing is left to do; `gone` if its faults must be undone at once, since nobody is watching
 *   its stop conditions
 */
export async function watchOver({ hearing, clock, left, kill }: WatchOverInput): Promise<"farewell" | "gone"> {
  for (;;) {
    const ended = await Promise.race([hearing.ended, clock.sleep(lookEveryMs)]);
    if (ended !== undefined) return ended;
    const silentForMs = hearing.look();
    if (silentForMs > silentMs && (await isOverdue(left, hearing.wallMs()))) kill(silentForMs);
  }
}

/** @param wallMs the wall clock, ignoring any adjustment since the journal's last entry */
async function isOverdue(left: WatchOverInput["left"], wallMs: number): Promise<boolean> {
  try {
    const { open, last } = await left();
    const runMs = last.t + wallMs - Date.parse(last.at);
    return open.some(({ endsAtMs }) => runMs > endsAtMs);
  } catch (error) {
    // It has broken nothing yet.
    if (error instanceof ExpectedError) return false;
    throw error;
  }
}
