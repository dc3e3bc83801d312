import { dayInWords } from "../reports/words/day.ts";
import { inWords } from "../reports/words/report.ts";
import type { DayEntry } from "../runner/campaigns/gameday/day.ts";
import { judgeDay as factsOfDay, type JudgedDay } from "../runner/campaigns/gameday/judge-day.ts";
import { checkOf } from "../runner/consistency/checks.ts";
import type { EtcdHistory } from "../runner/consistency/etcd-history.ts";
import type { Entry } from "../runner/journal/entries.ts";
import { judge as factsOf } from "../runner/judging/judge.ts";
import type { JudgedRun } from "../runner/judging/judged-run.ts";

/** A journal's facts with their words, as a report has them. */
export function judge(
  entries: Iterable<Entry>,
  { recorded = new Map(), observations }: { recorded?: ReadonlyMap<string, EtcdHistory>; observations?: boolean } = {},
): JudgedRun {
  const checks = new Map([...recorded].map(([probe, history]) => [probe, checkOf(history)]));
  return inWords(factsOf(entries, { recorded: checks, observations }));
}

/** The same for a game day. */
export function judgeDay(entries: readonly DayEntry[]): JudgedDay {
  return dayInWords(factsOfDay(entries));
}
