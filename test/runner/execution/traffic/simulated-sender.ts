import type { Outcome, Sender } from "../../../../runner/platform/http/request.ts";
import type { SimulatedClock } from "../../simulated-clock.ts";

/** The outcome of a request sent at this time, and its latency; undefined if it is never answered. */
export type Answering = (atMs: number) => [outcome: Outcome, afterMs: number] | undefined;

/** A service whose answers the test decides. */
export class SimulatedSender implements Sender {
  readonly sentMs: number[] = [];
  /** Those that were sent while the loop said that it is behind. */
  readonly behindMs: number[] = [];
  cancelled = 0;
  closed = false;
  readonly #clock: SimulatedClock;
  readonly #answer: Answering;
  constructor(clock: SimulatedClock, answer: Answering) {
    this.#clock = clock;
    this.#answer = answer;
  }
  send(done: (outcome: Outcome) => void, isBehind = false): () => void {
    const nowMs = this.#clock.now();
    this.sentMs.push(nowMs);
    if (isBehind) this.behindMs.push(nowMs);
    const answer = this.#answer(nowMs);
    const takeBack = answer && this.#clock.schedule(nowMs + answer[1], () => done(answer[0]));
    return () => {
      this.cancelled += 1;
      takeBack?.();
    };
  }
  close(): void {
    this.closed = true;
  }
}
