import type { Clock, Surge, TimedSurge } from "../../core/index.ts";
import type { Journal } from "../../journal/index.ts";
import type { SurgeControl } from "../../kinds/index.ts";
import type { OpenedProbe } from "../ask-probe.ts";
import { aloneAfterMs } from "../observers/protocol.ts";

const checkEveryMs = 20;
/** An observer that takes longer joins late, and the judge finds its requests missing. */
const startsWithinMs = 2_000;

/** The surges of a run, which its senders follow, here and in observers. */
export class Surges implements SurgeControl {
  /** Also those that have ended, on the run's clock. Replaced at each change. */
  all: readonly (TimedSurge & { readonly fault: string })[] = [];
  readonly #journal: Journal;
  readonly #clock: Clock;
  /** By observer: the last {@link all} that it has confirmed. */
  readonly #confirmed = new Map<string, readonly TimedSurge[]>();
  #probes: readonly OpenedProbe[] = [];

  constructor({ journal, clock }: { readonly journal: Journal; readonly clock: Clock }) {
    this.#journal = journal;
    this.#clock = clock;
  }

  register(probes: readonly OpenedProbe[]): void {
    this.#probes = probes;
  }

  confirm(observer: string, surges: readonly TimedSurge[]): void {
    this.#confirmed.set(observer, surges);
  }

  async start(fault: string, planned: Surge, signal: AbortSignal): Promise<void> {
    // A probe may spend part of its rate on requests that it doesn't count. Those stay as they are.
    const { requests = [] } = this.#probes.find(({ name }) => name === planned.probe)!.probe;
    const baseRate = requests.reduce((sum, { perSecond }) => sum + perSecond, 0);
    const surge = { ...planned, fault, baseRate, peakRate: planned.peakRate - (planned.baseRate - baseRate) };
    const fromMs = this.#journal.runTime(this.#clock.now());
    this.#journal.append("surge", { ...surge, from: fromMs });
    this.all = [...this.all, { ...surge, fromMs }];
    await this.#waitForObservers(startsWithinMs, signal);
  }

  async end(fault: string, signal: AbortSignal): Promise<void> {
    const toMs = this.#journal.runTime(this.#clock.now());
    this.all = this.all.map((one) => (one.fault === fault ? { toMs, ...one } : one));
    // By then, one that can't be reached has stopped its load by itself.
    await this.#waitForObservers(aloneAfterMs, signal);
  }

  async #waitForObservers(maxMs: number, signal: AbortSignal): Promise<void> {
    const untilMs = this.#clock.now() + maxMs;
    while (this.#clock.now() < untilMs && [...this.#confirmed.values()].some((known) => known !== this.all))
      await this.#clock.sleep(checkEveryMs, signal);
  }
}
