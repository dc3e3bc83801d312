import { count, listed, measuredTime } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import { faultTraits } from "../../runner/core/recorded-traits.ts";
import type { JudgedRun, RunFacts, WriteFacts, WriteList } from "../../runner/judging/index.ts";
import { countOf, plural, stored } from "./nouns.ts";
import { aside, clauses, sentence, was } from "./sentences.ts";
import { moment } from "./times.ts";

export const writesTitle = "What became of the writes";

type Stretch = WriteFacts["stretches"][number];

/**
 * The headline's sentences about lost and doubled writes. Harm is always named; that there was none, only in a run that
 * got to its end and whose SLOs on those writes have no doubts.
 */
export function writesInHeadline(run: RunFacts): string[] {
  const { writes: all = [], slos, verdict } = run;
  return all.flatMap((writes) => {
    const { probe, noun, acknowledged, readBack, lost, missing, duplicated, refusedButFound: refused } = writes;
    const label = all.length > 1 ? ` (probe ${probe})` : "";
    const open = slos.filter((slo) => slo.probe === probe && slo.noun && slo.verdict === "inconclusive");
    const isExplained = open.some(({ name }) => verdict.basis.code === "slo" && verdict.basis.slo === name);
    const isJudged = verdict.basis.code === "held" || verdict.basis.code === "slo";
    const isSure = isJudged && readBack === "complete" && missing.count === 0 && acknowledged > 0;
    const ofLoss =
      lost.count > 0
        ? `${readBack === "complete" && missing.count === 0 ? "" : "at least "}${countOf(lost.count, `acknowledged ${noun}`)} ${was(lost.count)} lost${label}${whenLost(writes, run)}`
        : isSure &&
          open.every(({ form }) => form === "duplicates") &&
          `none of ${countOf(acknowledged, `acknowledged ${noun}`)} was lost${label}`;
    const ofCopies =
      duplicated.count > 0
        ? `${countOf(duplicated.count, noun)} ${was(duplicated.count)} ${stored(noun)} twice${label}`
        : isSure && ofLoss && writes.countsCopies && `none was ${stored(noun)} twice${label}`;
    return [
      ...(lost.count === 0 && duplicated.count > 0 ? [ofCopies, ofLoss] : [ofLoss, ofCopies]),
      refused.count > 0 &&
        `${countOf(refused.count, `refused ${noun}`)} ${was(refused.count)} ${stored(noun)} anyway${label}`,
      !isExplained && missing.count > 0 && `${notFound(missing.count, noun)}${label}`,
      !isExplained && isJudged && readBack !== "complete" && `${notReadBack(writes)}${label}`,
    ].flatMap((clause) => (clause ? sentence(clause) : []));
  });
}

export function notFound(n: number, noun: string): string {
  return `${countOf(n, `acknowledged ${noun}`)} ${was(n)} not found, but no later one was either, so the reads may lag`;
}

function notReadBack({ noun, readBack, error }: WriteFacts): string {
  return `${readBack === "none" ? `no ${noun} was` : `not all ${plural(noun)} were`} read back${aside(error)}`;
}

function whenLost({ stretches }: WriteFacts, run: RunFacts): string {
  const longest = stretches.reduce((a, b) => (b.bestMs > a.bestMs ? b : a));
  if (!longest.fault) return "";
  const { fromMs, toMs, bestMs, length, fault } = longest;
  const called = faultCalled(fault.id, run);
  const offset = (ms: number): string =>
    ms < fault.at.min
      ? `${roughTime(fault.at.min - ms)} before ${called}`
      : `${roughTime(ms - fault.at.min)} after ${called}`;
  if (stretches.length > 1)
    return `, in ${stretches.length} stretches between ${offset(stretches[0]!.fromMs)} and ${offset(stretches.at(-1)!.toMs).replace(called, "it")}`;
  if (longest.count === 1) return `: it was sent ${offset(fromMs)}`;
  const slackMs = Math.max(bestMs - (toMs - fromMs), bestMs / 20);
  const isAtFault = (ms: number): boolean => ms >= fault.at.min - slackMs && ms <= fault.at.max + slackMs;
  const isLowerBound = length.max === Infinity;
  if (isLowerBound && length.min <= 0) return `: the last was sent ${offset(toMs)}`;
  const lasted = isLowerBound ? roughTime(length.min, "down") : roughTime(bestMs);
  const those = `${longest.count < longest.of ? "some of " : ""}those of ${isLowerBound ? "at least " : ""}`;
  if (isAtFault(fromMs) && toMs > fault.at.max) return `: ${those}the ${lasted} after ${called}`;
  if (isAtFault(toMs) && fromMs < fault.at.min) return `: ${those}the ${lasted} before ${called}`;
  if (fromMs <= fault.at.max && toMs >= fault.at.min) return `: ${those}the ${lasted} around ${called}`;
  return `: ${those}the ${lasted} that began ${offset(fromMs)}`;
}

function faultCalled(id: string, run: RunFacts): string {
  const { faults, measured } = run;
  if (measured) return "the start";
  if (faults.length > 1) return `fault ${id}`;
  return faultTraits(faults[0]!.kind, run).wording?.participle === "cut off" ? "the cut" : "the fault";
}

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
      readBack !== "complete" && notReadBack(writes),
      readBack === "complete" && writes.lost.count + writes.missing.count === 0 && "none lost",
      readBack === "complete" && !writes.countsCopies && "duplicates may not show",
    ),
    ...stretches.slice(0, maxStretches).map((stretch) => stretchInWords(stretch, noun)),
    ...(stretches.length > maxStretches
      ? [`and ${count(stretches.length - maxStretches, "more stretch", "more stretches")}`]
      : []),
  ];
}

function stretchInWords({ length, bestMs, fromMs, toMs, count: n }: Stretch, noun: string): string {
  const when = n === 1 ? `at ${moment(fromMs)}` : `from ${moment(fromMs)} to ${moment(toMs)}`;
  return `time lost: ${measuredTime(length, bestMs)}, with ${countOf(n, noun)} sent ${when}`;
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
