import { dayInWords } from "../reports/words/day.ts";
import { inWords } from "../reports/words/report.ts";
import { judgeDay as factsOfDay, type DayEntry, type JudgedDay } from "../runner/campaigns/index.ts";
import { checkOf } from "../runner/consistency/checks.ts";
import type { EtcdHistory } from "../runner/consistency/etcd-history.ts";
import type { Entry } from "../runner/journal/entries.ts";
import { judge as factsOf, type JudgedRun } from "../runner/judging/index.ts";
import { root, textAt } from "./scratch.ts";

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

/** The entries of a saved journal, by its path below `test/`. */
export function savedEntries(path: string): Entry[] {
  const lines = textAt(root, "test", path).trimEnd().split("\n");
  return lines.map((line) => JSON.parse(line) as Entry);
}
