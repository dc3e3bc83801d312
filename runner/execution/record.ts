import type { Ending, Journal, JournalWords, Outcome, RunNote } from "../journal/index.ts";

/** Where a run writes its facts, and who puts them into words. */
export interface Recording {
  readonly journal: Pick<Journal, "append">;
  readonly words: JournalWords;
}

export function noteFact({ journal, words }: Recording, fact: RunNote): void {
  journal.append("note", { text: words.note(fact), fact, ...(fact.code === "clock-set" && { clockSetMs: fact.byMs }) });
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
