import type { Scenario } from '../../scenarios/schema.ts';
import { messageOf, type Clock, type Inventory, type Target } from '../core/index.ts';
import type { EntryBodies } from '../journal/index.ts';
import { needsOf, type Kinds } from '../kinds/index.ts';
import { discover, namespacesHit } from '../planning/index.ts';
import type { World } from '../platform/index.ts';
import { failedJobs, failedRefreshes } from './given-up.ts';
import { stillMissing } from './still-missing.ts';

/** Between two looks, in milliseconds: each lists the platform, which may be large. */
const lookAgainMs = { first: 1_000, most: 10_000 };

export interface ReturnWatchInput {
  readonly scenario: Scenario;
  readonly kinds: Kinds;
  readonly world: World;
  readonly clock: Clock;
  /** The platform before the first fault. */
  readonly inventory: Inventory;
  /** What was taken so far. */
  hit(): readonly Target[];
  /** As {@link Fault.missing}, of all faults so far. */
  missing(signal: AbortSignal): Promise<readonly string[]>;
  /** A line for whoever wonders why the run goes on. */
  note(text: string): void;
}

/** Looks whether what was hit is back. Probes may be good without it: writes need no more than a majority. */
export class ReturnWatch {
  readonly #input: ReturnWatchInput;
  readonly #sinceMs: number;
  readonly #noted = new Set<string>();
  #last: { readonly hits: number; readonly isBack: boolean; readonly againMs: number; readonly pauseMs: number } | undefined;
  /** What the last look found; undefined while there was none. */
  found: EntryBodies['returned'] | undefined;

  constructor(input: ReturnWatchInput) {
    this.#input = input;
    this.#sinceMs = input.clock.wall();
  }

  /** Whether all of it is, by a look of now, or by one of just before that found something missing. Throws the signal's reason. */
  async isBack(signal: AbortSignal): Promise<boolean> {
    const { clock, hit } = this.#input;
    const targets = hit();
    if (targets.length === 0) return true;
    const before = this.#last?.hits === targets.length && !this.#last.isBack ? this.#last : undefined;
    if (before && clock.now() < before.againMs) return false;
    this.found = await this.#look(targets, signal);
    const isBack = this.complaint() === '';
    if (!isBack && !before) this.#input.note(`the probes are good, and the run waits for what was hit: ${this.complaint()}`);
    const pauseMs = before ? Math.min(lookAgainMs.most, 1.5 * before.pauseMs) : lookAgainMs.first;
    this.#last = { hits: targets.length, isBack, againMs: clock.now() + pauseMs, pauseMs };
    return isBack;
  }

  /** The time is over: what was missing a moment ago may be back. */
  async lastLook(signal: AbortSignal): Promise<void> {
    const targets = this.#input.hit();
    if (targets.length > 0) this.found = await this.#look(targets, signal);
  }

  /** In a few words, what is missing; empty when nothing is known to be. */
  complaint(): string {
    return [...(this.found?.missing ?? []), ...(this.found?.unknown === undefined ? [] : [`whether all is back could not be seen: ${this.found.unknown}`])].join('; ');
  }

  #noteOnce(text: string): void {
    if (!this.#noted.has(text)) this.#input.note(text);
    this.#noted.add(text);
  }

  async #look(targets: readonly Target[], signal: AbortSignal): Promise<EntryBodies['returned']> {
    const { scenario, kinds, world, clock, inventory, missing } = this.#input;
    const needs = { kubernetes: inventory.kubernetes !== undefined || needsOf(scenario, kinds).kubernetes, namespaces: namespacesHit(scenario, kinds, world.environment) };
    try {
      const note = (text: string): void => this.#noteOnce(text);
      const jobs = inventory.kubernetes ? failedJobs(targets, inventory.kubernetes, world, signal, note) : [];
      const refreshes = inventory.groups.length > 0 ? failedRefreshes(targets, this.#sinceMs, world, signal, note) : [];
      const [now, ...others] = await Promise.all([discover(world, clock, needs, signal), missing(signal), jobs, refreshes]);
      return { missing: [...stillMissing(targets, inventory, now.inventory), ...others.flat()] };
    } catch (error) {
      signal.throwIfAborted();
      return { missing: [], unknown: messageOf(error) };
    }
  }
}
