import { time } from "../../runner/core/durations.ts";
import type { JournalWords } from "../../runner/journal/index.ts";
import { absenceInWords, endingInWords } from "./endings.ts";
import { noteInWords } from "./notes.ts";

/** What a run writes into its journal beside its facts. */
export const journalWords: JournalWords = {
  ending: endingInWords,
  absence: absenceInWords,
  note: (fact) => noteInWords(fact),
  measuring: (forMs) => `nothing is broken by firedrill: it measures for ${time(forMs)} while others work`,
};
