import { drillLines } from "../../reports/words/day-lines.ts";
import { waitingFor } from "../../reports/words/gate.ts";
import { lineTeller, stateInWords } from "../../reports/words/live.ts";
import type { DrillStep, Reporter } from "../../runner/campaigns/index.ts";
import type { Clock } from "../../runner/core/index.ts";
import { follow, newProgress, type Progress } from "../live/progress.ts";
import type { Conversation } from "./conversation.ts";
import type { People } from "./people.ts";

/** Shows what happens in a drill and, in the status line, what is broken and since when. */
export function dayReporter(people: People, conversation: Conversation, clock: Clock): Reporter<DrillStep> {
  const watch = (step: number) => ({ step, progress: newProgress(), tellLine: lineTeller("time") });
  let drill = watch(0);
  let brokeAtMs: number | null = null;
  return {
    onBegin({ step, takesMs }) {
      [drill, brokeAtMs] = [watch(step), null];
      const next = people.next(step, `by ${people.timeIn(takesMs)}`);
      conversation.say(`\n${drillLines.begins(next)}`);
      const sinceMs = (): number | null => (brokeAtMs === null ? null : Math.max(0, clock.wall() - brokeAtMs));
      conversation.status(() => `${stateOf(drill.progress, sinceMs())} · ${next}`);
    },
    onEntry(entry) {
      const { step, progress, tellLine } = drill;
      const atMs = Date.parse(entry.at);
      if (entry.type === "run.started") people.isAt(step, clock.now() - (clock.wall() - atMs) - entry.t);
      if (entry.type === "fault.intent") brokeAtMs ??= atMs;
      follow(progress, entry);
      const line = tellLine(entry, progress.firstFaultMs, progress.measures);
      if (line !== undefined) conversation.say(line);
    },
    onEnd({ step, killedBy, error }) {
      conversation.status(null);
      people.isAt(step);
      if (error && !killedBy) conversation.say(error);
    },
    onWait: (lacks) => conversation.say(waitingFor(lacks)),
  };
}

function stateOf({ faults, missing }: Progress, sinceMs: number | null): string {
  // Names only, not what was done to them: what comes next shares the line.
  const inPlace = [...faults].filter(([, { stays, state }]) => stays && state !== "undone").map(([id]) => id);
  return stateInWords(sinceMs, inPlace, [...missing.keys()]);
}
