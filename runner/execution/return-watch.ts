import type { Scenario } from "../../scenarios/schema.ts";
import { messageOf, type Clock, type Inventory, type Target } from "../core/index.ts";
import type { Absence, EntryBodies, RunNote } from "../journal/index.ts";
import { needsOf, type Kinds } from "../kinds/index.ts";
import { discover, namespacesHit } from "../planning/index.ts";
import type { World } from "../platform/index.ts";
import { failedJobs, failedRefreshes } from "./given-up.ts";
import { noteFact, type Recording } from "./record.ts";
import { stillMissing } from "./still-missing.ts";

/** Between two looks, in milliseconds: each lists the platform, which may be large. */
const lookAgainMs = { first: 1_000, most: 10_000 };

export interface ReturnWatchInput extends Recording {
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
}

/** Checks whether what was hit is back. Probes may be good before that: writes only need a majority. */
export class ReturnWatch {
  readonly #input: ReturnWatchInput;
  readonly #sinceMs: number;
  readonly #noted = new Set<string>();
  #last:
    | { readonly hits: number; readonly isBack: boolean; readonly againMs: number; readonly pauseMs: number }
    | undefined;
  /** What the last look found; undefined while there was none. */
  found: EntryBodies["returned"] | undefined;

  constructor(input: ReturnWatchInput) {
    this.#input = input;
    this.#sinceMs = input.clock.wall();
  }

  /**
   * Whether everything is back, by a new check or a very recent one that found something missing. Throws the signal's
   * reason.
   */
  async isBack(signal: AbortSignal): Promise<boolean> {
    const { clock, hit } = this.#input;
    const targets = hit();
    if (targets.length === 0) return true;
    const before = this.#last?.hits === targets.length && !this.#last.isBack ? this.#last : undefined;
    if (before && clock.now() < before.againMs) return false;
    this.found = await this.#look(targets, signal);
    const isBack = this.absent().length === 0;
    if (!isBack && !before) noteFact(this.#input, { code: "waiting", absent: this.absent() });
    const pauseMs = before ? Math.min(lookAgainMs.most, 1.5 * before.pauseMs) : lookAgainMs.first;
    this.#last = { hits: targets.length, isBack, againMs: clock.now() + pauseMs, pauseMs };
    return isBack;
  }

  /** The time is over: what was missing a moment ago may be back. */
  async lastLook(signal: AbortSignal): Promise<void> {
    const targets = this.#input.hit();
    if (targets.length > 0) this.found = await this.#look(targets, signal);
  }

  /** What the last look found missing, or why it failed. */
  absent(): readonly Absence[] {
    const { absent = [], unknown } = this.found ?? {};
    return unknown === undefined ? absent : [{ code: "unchecked", why: unknown }];
  }

  #noteOnce(fact: RunNote): void {
    const key = JSON.stringify(fact);
    if (!this.#noted.has(key)) noteFact(this.#input, fact);
    this.#noted.add(key);
  }

  async #look(targets: readonly Target[], signal: AbortSignal): Promise<EntryBodies["returned"]> {
    const { scenario, kinds, world, clock, inventory, missing, words } = this.#input;
    const needs = {
      kubernetes: inventory.kubernetes !== undefined || needsOf(scenario, kinds).kubernetes,
      namespaces: namespacesHit(scenario, kinds, world.environment),
    };
    try {
      const note = (fact: RunNote): void => this.#noteOnce(fact);
      const jobs = inventory.kubernetes ? failedJobs(targets, inventory.kubernetes, world, signal, note) : [];
      const refreshes = inventory.groups.length > 0 ? failedRefreshes(targets, this.#sinceMs, world, signal, note) : [];
      const [now, ofFaults, ...others] = await Promise.all([
        discover(world, clock, needs, signal),
        missing(signal),
        jobs,
        refreshes,
      ]);
      const absent = [
        ...stillMissing(targets, inventory, now.inventory),
        ...ofFaults.map((text): Absence => ({ code: "recorded", text })),
        ...others.flat(),
      ];
      return { missing: absent.map(words.absence), ...(absent.length > 0 && { absent }) };
    } catch (error) {
      signal.throwIfAborted();
      return { missing: [], unknown: messageOf(error) };
    }
  }
}
