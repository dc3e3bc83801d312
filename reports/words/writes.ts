import { count, listed, measuredTime } from "../../runner/core/counts.ts";
import type { JudgedRun, WriteFacts, WriteList } from "../../runner/judging/index.ts";
import { countOf, stored } from "./nouns.ts";
import { aside, clauses } from "./sentences.ts";
import { moment } from "./times.ts";

export const writesTitle = "What became of the writes";

/** The kinds of writes that are listed by id, the worst first; only those that occurred. */
export function writeLists(writes: WriteFacts): (WriteList & { readonly title: string; readonly isHarm: boolean })[] {
  const { noun, lost, duplicated, missing, refusedButFound } = writes;
  return [
    { ...lost, title: "lost", isHarm: true },
    { ...duplicated, title: `${stored(noun)} twice`, isHarm: true },
    { ...missing, title: "not found yet", isHarm: false },
    { ...refusedButFound, title: `refused, but ${stored(noun)}`, isHarm: false },
  ].filter((one) => one.count > 0);
}

const maxStretches = 5;

/** The counts, and the time lost. */
export function writesSummary(writes: WriteFacts): string[] {
  const { probe, noun, acknowledged, refused, unanswered, unansweredButFound, retried, readBack, stretches } = writes;
  const found = unansweredButFound > 0 ? ` (${unansweredButFound} of those ${stored(noun)})` : "";
  return [
    clauses(
      `probe ${probe}: ${countOf(acknowledged, noun)} acknowledged, ${refused} refused, ${unanswered} unanswered${found}`,
      retried > 0 && `${retried} retried`,
      readBack !== "complete" && `${readBack === "none" ? "none" : "not all"} read back${aside(writes.error)}`,
      readBack === "complete" && writes.lost.count + writes.missing.count === 0 && "none lost",
      readBack === "complete" && !writes.countsCopies && "duplicates may not show",
    ),
    ...stretches
      .slice(0, maxStretches)
      .map(
        ({ length, bestMs, fromMs, toMs, count: n }) =>
          `time lost: ${measuredTime(length, bestMs)}, with ${countOf(n, noun)} sent from ${moment(fromMs)} to ${moment(toMs)}`,
      ),
    ...(stretches.length > maxStretches
      ? [`and ${count(stretches.length - maxStretches, "more stretch", "more stretches")}`]
      : []),
  ];
}

/** For formats without a chart: the summary and the first ids of each probe. */
export function writesInLines({ writes = [] }: Pick<JudgedRun, "writes">, maxIds: number): string[] {
  return writes.flatMap((one) => [
    ...writesSummary(one),
    ...writeLists(one).map(
      ({ title, ids }) =>
        `${ids.length} ${title}: ${listed(ids, maxIds)}${ids.length > maxIds + 1 ? ", in report.json" : ""}`,
    ),
  ]);
}
