import { lineTeller } from "../../reports/words/live-lines.ts";
import { stateInWords } from "../../reports/words/live-state.ts";
import type { DayJournal } from "../../runner/campaigns/index.ts";
import { follow, newProgress, type Progress } from "../live/progress.ts";
import type { Conversation } from "./conversation.ts";
import type { DrillEvents } from "./drill-runner.ts";

/** A drill that is followed. */
export interface WatchedDrill {
  readonly events: DrillEvents;
  /** The name of its run, once it is known. */
  run(): string | null;
  /** Its current status in a few words: what is broken, and since when. @param wallMs UTC, milliseconds since 1970 */
  state(wallMs: number): string;
  /** Resolves when what it said is in the day's journal. @throws ExpectedError when that can't be written */
  written(): Promise<void>;
}

/**
 * Shows what a drill does as it does it, and keeps in the day's journal which run it is and when it first broke
 * something.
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
    events: {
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
      onLine: (line) => conversation.say(line),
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
