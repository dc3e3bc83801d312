import { actsOf, type Scenario } from "../../scenarios/schema.ts";
import { messageOf, repeatEvery, type Clock, type KindTraits, type ReleaseFailure } from "../core/index.ts";
import { wallsOf, type Environment } from "../environment/index.ts";
import type { Ending, Journal, JournalWords, Outcome, RunNote } from "../journal/index.ts";
import type { Kinds } from "../kinds/index.ts";

export interface Recording {
  readonly journal: Pick<Journal, "append">;
  readonly words: JournalWords;
}

export function noteFact({ journal, words }: Recording, fact: RunNote): void {
  journal.append("note", { text: words.note(fact), fact, ...(fact.code === "clock-set" && { clockSetMs: fact.byMs }) });
}

export function closeError({ what, error }: ReleaseFailure): RunNote {
  return { code: "close-error", what, why: messageOf(error) };
}

/** Ends a run early: it is thrown, or is the reason of the signal that stops the run. */
export class Stop extends Error {
  readonly outcome: Outcome;
  readonly because: Ending;
  constructor(outcome: Outcome, because: Ending, words: JournalWords) {
    super(words.ending(because));
    this.outcome = outcome;
    this.because = because;
  }
}

const lookEveryMs = 1_000;
/** A smaller jump may be a short sleep; those only count once they add up. */
const leastJumpMs = 2_000;

/**
 * Records when the machine sleeps or its clock is set. Sleep counts towards deadlines; what the probes would have seen
 * is unknown. Returns a function that stops it.
 */
export function noteSleep({ clock, ...recording }: Recording & { readonly clock: Clock }): () => void {
  let knownMs = clock.slept();
  let aheadMs = clock.wall() - clock.now();
  const look = (): void => {
    const sleptMs = clock.slept() - knownMs;
    knownMs += sleptMs;
    if (sleptMs > 0) noteFact(recording, { code: "slept", forMs: sleptMs });
    const [nowMs, wallMs] = [clock.now(), clock.wall()];
    const clockSetMs = Math.round(wallMs - nowMs - aheadMs);
    // A stall between the two readings would look like a jump.
    if (clock.now() - nowMs > leastJumpMs / 2) return;
    aheadMs += clockSetMs;
    if (Math.abs(clockSetMs) >= leastJumpMs) noteFact(recording, { code: "clock-set", byMs: clockSetMs });
  };
  const stopLooking = repeatEvery(clock, lookEveryMs, look);
  return () => {
    stopLooking();
    look();
  };
}

/** The traits of every kind that a run uses, including its responses and the environment's walls. */
export function traitsToRecord(scenario: Scenario, environment: Environment, kinds: Kinds): KindTraits {
  const probes = Object.values({ ...scenario.probes, ...wallsOf(environment).probes });
  const traitsOf = (kind: string): KindTraits["probes"][string] => {
    const { traits, recordsWrites } = kinds.probes[kind] ?? {};
    return { ...traits, ...(recordsWrites && { recordsWrites }) };
  };
  return {
    probes: Object.fromEntries(probes.map(({ kind }) => [kind, traitsOf(kind)])),
    faults: Object.fromEntries(actsOf(scenario).map(({ kind }) => [kind, kinds.faults[kind]?.traits ?? {}])),
  };
}
