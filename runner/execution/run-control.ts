import { messageOf, type Clock } from "../core/index.ts";
import type { EarlyBreach, Ending, Outcome } from "../journal/index.ts";
import { NoSingleHolder } from "../kinds/index.ts";
import { noteFact, Stop, type Recording } from "./record.ts";
import { StalePlan } from "./stalls.ts";

export interface End {
  readonly outcome: Outcome;
  readonly because: Ending;
}

/** As few requests as the probes can work with: one for each interval. */
const minLoad = 0.001;

/** The ways to cut a run short. All end its faults, but only {@link end} also skips the wait for its recovery. */
export class RunControl {
  readonly #input: Recording & { readonly clock: Clock };
  readonly #stopping = new AbortController();
  readonly #ending = new AbortController();
  /** No more faults are injected, and those in force are undone. */
  readonly stopping = this.#stopping.signal;
  /** Nothing more is waited for, except the undo. */
  readonly ending = this.#ending.signal;
  /** The clock time of {@link stopping}. */
  stoppedMs: number | undefined;
  /** The share of the drill's HTTP requests that is sent. */
  load = 1;

  constructor(input: Recording & { readonly clock: Clock }) {
    this.#input = input;
  }

  /** The run still finishes with a verdict, whatever stop condition follows. */
  undoEarly(breach: EarlyBreach): void {
    if (this.stopping.aborted) return;
    const fact = { code: "undone-early", ...breach } as const;
    noteFact(this.#input, fact);
    this.#stop(new Error(this.#input.words.note(fact)));
  }

  abort(because: Ending): void {
    this.#stop(new Stop("aborted", because, this.#input.words));
  }

  fail(because: Ending): void {
    this.#stop(new Stop("failed", because, this.#input.words));
  }

  end(outcome: Outcome, because: Ending): void {
    const stop = new Stop(outcome, because, this.#input.words);
    this.#ending.abort(stop);
    this.#stop(stop);
  }

  /** The first reason not to finish, if any. */
  reason(): End | undefined {
    return [this.stopping.reason, this.ending.reason].find((reason) => reason instanceof Stop);
  }

  setLoad(share: number | "min"): void {
    this.load = share === "min" ? minLoad : share;
  }

  #stop(reason: Error): void {
    this.stoppedMs ??= this.#input.clock.now();
    this.#stopping.abort(reason);
  }
}

export function endOf(error: unknown): End {
  if (error instanceof NoSingleHolder)
    return { outcome: "failed", because: { code: "no-single-holder", why: error.reasons[0]! } };
  return error instanceof Stop ? error : { outcome: "failed", because: quoting(error) };
}

export function quoting(error: unknown): Ending {
  return { code: "recorded", text: messageOf(error), ...(error instanceof StalePlan && { isStall: true }) };
}
