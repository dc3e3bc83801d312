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
  noEffect: ({ target = "it", saw = `nothing was seen of ${target}`, failure }) =>
    failure ? `${saw}, and then it could not be checked: ${failure}` : saw,
  difference(found) {
    if (found.code === "status") return `status ${found.statuses[0]}, and ${found.statuses[1]} from the shadow`;
    if (found.code === "masked") return "body, in a part that is masked as a secret";
    const { index, excerpts } = found;
    const where = index === undefined ? "body" : `body from character ${index + 1} on`;
    return excerpts ? `${where}: “${excerpts[0]}”, and “${excerpts[1]}” from the shadow` : where;
  },
};
