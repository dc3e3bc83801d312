import { dayInWords } from "../reports/words/day-minutes.ts";
import { inWords } from "../reports/words/report.ts";
import type { DayEntry } from "../runner/campaigns/gameday/day.ts";
import { judgeDay as factsOfDay, type JudgedDay } from "../runner/campaigns/gameday/judge-day.ts";
import type { Entry } from "../runner/journal/journal.ts";
import { judge as factsOf, type JudgeOptions } from "../runner/judging/judge.ts";
import type { JudgedRun } from "../runner/judging/judged-run.ts";

/** A journal's facts with their words, as a report has them. */
export function judge(entries: Iterable<Entry>, options?: JudgeOptions): JudgedRun {
  return inWords(factsOf(entries, options));
}

/** The same for a game day. */
export function judgeDay(entries: readonly DayEntry[]): JudgedDay {
  return dayInWords(factsOfDay(entries));
}
