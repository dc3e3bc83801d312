/** What the requests of a cell's run were answered. */
import { probesOfEntryUrl } from "../../environment/index.ts";
import { exitCodes } from "../../core/index.ts";
import type { JudgedRun } from "../../judging/index.ts";
import type { Stop } from "../engine/contract.ts";
import type { Statuses, SurveyCell, SurveyPlan } from "./result.ts";

type Probes = JudgedRun["probes"];

export function countsOf(probes: Probes): { sent: number; failed: number } {
  const streams = probes.flatMap((probe) => probe.streams);
  const failed = streams.reduce((sum, { bad }) => sum + bad, 0);
  return { sent: streams.reduce((sum, { good }) => sum + good, failed), failed };
}

/** Undefined unless they sent HTTP requests. */
export function statusesOf(probes: Probes): Statuses | undefined {
  const streams = probes.flatMap((probe) => probe.streams).filter(({ requests }) => requests);
  if (streams.length === 0) return undefined;
  const all: Record<string, number> = {};
  for (const { requests, good } of streams)
    for (const [status, count] of Object.entries(requests!.statuses ?? { 200: good }))
      if (count > 0) all[status] = (all[status] ?? 0) + count;
  return all;
}

function probesOf(name: string, { probes }: JudgedRun): Probes {
  return probes.filter((probe) => probesOfEntryUrl(name).some((own) => own === probe.name));
}

export function entryAnswersOf(names: readonly string[], run: JudgedRun): NonNullable<SurveyCell["entryUrls"]> {
  return names
    .map((name) => ({ name, ...countsOf(probesOf(name, run)), statuses: statusesOf(probesOf(name, run)) ?? {} }))
    .filter(({ sent }) => sent > 0);
}

/** An entry URL that fails before any fault would cost every further cell its baseline too. */
export function stopForEntryUrl({ entryUrls = [] }: SurveyPlan, run: JudgedRun | null): Stop | undefined {
  const ending = run?.run.ending;
  if (!run || ending?.code !== "no-baseline" || ending.stalled) return undefined;
  const { troubles } = ending;
  for (const { name } of entryUrls) {
    const failing = probesOf(name, run).flatMap(({ streams }) => streams.filter(({ good, bad }) => bad > good));
    if (failing.length === 0) continue;
    const trouble = troubles.find(({ stream }) => failing.some((one) => one.name === stream));
    const why = trouble?.why ?? failing[0]!.reasons[0]!.why;
    return { code: "entry-url", name, why, exitCode: exitCodes.inconclusive };
  }
  return undefined;
}
