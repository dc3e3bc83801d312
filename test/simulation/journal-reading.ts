import { isDeepStrictEqual } from "node:util";
import { flawOf } from "../../runner/journal/entries.ts";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { judge } from "../judged.ts";
import type { Lived } from "./live.ts";

/** Every so many lives it is tried: it takes a second judgement. */
const triedEvery = 8;

/** Files that were joined, or a write that was tried again, have lines twice. */
export function countsEntriesOnce({ life, journal }: Lived, run: JudgedRun | undefined): string[] {
  if (!run || life.seed % triedEvery !== 1) return [];
  // The last may be torn.
  const twice = journal
    .split("\n")
    .flatMap((line, index, all) =>
      index < all.length - 1 && line.includes('"type":"observations"') ? [line, line] : [line],
    );
  const { slos, probes } = judge(parseJournal(twice.join("\n"), "journal"));
  return isDeepStrictEqual({ slos, probes }, { slos: run.slos, probes: run.probes })
    ? []
    : ["observations that stand in the journal twice are counted twice"];
}

/** What doesn't fit would be left out when the journal is read. */
export function writesWhatItCanRead({ finalJournal }: Lived): string[] {
  return parseJournal(finalJournal, "journal").flatMap((entry) => {
    const flaw = flawOf(entry);
    return flaw === undefined ? [] : [`entry ${entry.seq} (${entry.type}) does not fit its schema: ${flaw}`];
  });
}

/** Whatever becomes of the clock on the wall. */
export function endsAfterItBegan(_lived: Lived, run: JudgedRun | undefined): string[] {
  if (!run) return [];
  const { startedAt, firstFaultAt, endedAt } = run.run;
  const times = [startedAt, firstFaultAt ?? startedAt, endedAt];
  return isDeepStrictEqual(times, times.toSorted())
    ? []
    : [`it began at ${startedAt}, broke something at ${firstFaultAt} and ended at ${endedAt}`];
}
