import { lineTeller, stateInWords } from "../../reports/words/live.ts";
import type { DayJournal } from "../../runner/campaigns/index.ts";
import type { Entry } from "../../runner/journal/index.ts";
import { follow, newProgress, type Progress } from "../live/progress.ts";
import type { Conversation } from "./conversation.ts";

export interface WatchedDrill {
  onEntry(entry: Entry): void;
  run(): string | null;
  /** What is broken and since when, in a few words. */
  state(wallMs: number): string;
  /** Resolves once its events are in the day's journal. */
  written(): Promise<void>;
}

/**
 * Shows a drill's progress, and records its run id and its first fault in the day's journal.
 *
 * @param began called with the start of the run's clock, in milliseconds since 1970
 */
export function watchDrill(
  step: number,
  journal: DayJournal,
  conversation: Conversation,
  began: (originMs: number) => void,
): WatchedDrill {
  const progress = newProgress();
  const tellLine = lineTeller("time");
  const writing: Promise<void>[] = [];
  let run: string | null = null;
  let brokeAtMs: number | null = null;
  const keep = (written: Promise<void>): void => {
    writing.push(written);
    // Reported by written(); until then nobody handles it.
    written.catch(() => undefined);
  };
  return {
    onEntry(entry) {
      if (entry.type === "run.started") {
        run = entry.run;
        began(Date.parse(entry.at) - entry.t);
        keep(journal.append("drill.running", { step, run }));
      }
      if (entry.type === "fault.intent" && progress.firstFaultMs === undefined)
        keep(journal.append("drill.broke", { step, faultAt: entry.at, says: entry.says }));
      if (entry.type === "fault.intent") brokeAtMs ??= Date.parse(entry.at);
      follow(progress, entry);
      const line = tellLine(entry, progress.firstFaultMs);
      if (line !== undefined) conversation.say(line);
    },
    run: () => run,
    state: (wallMs) => stateOf(progress, brokeAtMs === null ? null : Math.max(0, wallMs - brokeAtMs)),
    written: async () => void (await Promise.all(writing)),
  };
}

function stateOf({ faults, missing }: Progress, sinceMs: number | null): string {
  // Names only, not what was done to them: what comes next shares the line.
  const inPlace = [...faults].filter(([, { stays, state }]) => stays && state !== "undone").map(([id]) => id);
  return stateInWords(sinceMs, inPlace, [...missing.keys()]);
}
