// What became of the writes and events that the platform acknowledged.
import { count } from "../../../runner/core/counts.ts";
import { roughTime } from "../../../runner/core/durations.ts";
import type { RunFacts, SloFacts, WriteFacts } from "../../../runner/judging/index.ts";
import { countOf, stored } from "../nouns.ts";
import { total, traitsOf } from "../../data/probes.ts";
import { said, was } from "../sentences.ts";
import { partOf } from "../slos.ts";
import { originOf } from "../times.ts";
import { harmOf } from "./harm.ts";

interface DataClause {
  readonly text: string;
  readonly isHarm: boolean;
}

const notYetLost = "had been lost when the run ended";

/** Everything was read back, but the platform could still have lost something later. */
function endedTooSoon({ basis }: SloFacts): boolean {
  return ["not-at-rest", "unwatched", "undone-early"].includes(basis.code);
}

export function dataOf(run: RunFacts): DataClause[] {
  // The consistency check only covers a few keys, so it does not speak for a ledger that could not be read.
  const ledgers = run.slos.filter(({ probe }) => traitsOf(probe, run).provesDurability);
  const isDurable =
    ledgers.length > 0
      ? ledgers.every(({ verdict, probe }) => verdict === "held" && harmOf(probe, run).bad === 0) &&
        ledgers.some((slo) => !partOf(slo))
      : run.consistency?.some(
          ({ probe, findings }) =>
            run.slos.some((slo) => slo.form === "consistent" && slo.probe === probe) &&
            findings.some(({ check, verdict }) => check === "durability" && verdict === "held"),
        );
  const isDurableSoFar =
    ledgers.length > 0 && ledgers.every((slo) => endedTooSoon(slo) && harmOf(slo.probe, run).bad === 0 && !partOf(slo));
  const events = run.slos.flatMap((slo) => {
    const { verdict, measure, noun } = slo;
    if (verdict === "broken" || noun || (measure.code !== "lost" && measure.code !== "time-lost")) return [];
    if (verdict === "inconclusive" && (measure.events > 0 || !endedTooSoon(slo))) return [];
    return `${measure.events || "none"} of ${count(measure.of, "acknowledged event")} ${verdict === "held" ? `${was(measure.events || 1)} lost` : notYetLost}${partOf(slo)}${withBaseline(slo.probe, measure.of, run)}`;
  });
  return [
    ...(run.writes ?? []).flatMap((writes) => writesOf(writes, run)),
    ...said(
      ...events,
      isDurable
        ? "no acknowledged etcd write was lost"
        : isDurableSoFar && "no acknowledged etcd write was seen to be lost before the run ended",
    ).map((text) => ({ text, isHarm: false })),
  ];
}

/** The line about failures only counts from the fault on, so more would seem to be acknowledged than were sent. */
function withBaseline(name: string, acknowledged: number, run: RunFacts): string {
  const { probe, bad } = harmOf(name, run);
  const isMore = probe.publishes !== undefined || (bad > 0 && acknowledged > total(probe, "good"));
  return isMore ? `, including those from before ${originOf(run)}` : "";
}

/** Harm is always stated. That there was none is only certain if every write was read back from a platform at rest. */
function writesOf(writes: WriteFacts, run: RunFacts): DataClause[] {
  const { writes: all = [], slos, verdict } = run;
  const { probe, noun, acknowledged, readBack, lost, missing, duplicated, refusedButFound: refused } = writes;
  const whose = all.length > 1 ? `probe ${probe}: ` : "";
  const isComplete = readBack === "complete" && missing.count === 0;
  const ofAll = countOf(acknowledged, `acknowledged ${noun}`);
  const harm = said(
    lost.count > 0 &&
      `${isComplete ? "" : "at least "}${lost.count} of ${ofAll} ${was(lost.count)} lost${whenSent(writes, run)}`,
    duplicated.count > 0 &&
      `${countOf(duplicated.count, noun)} ${was(duplicated.count)} ${stored(noun)} more than once`,
    refused.count > 0 && `${countOf(refused.count, `refused ${noun}`)} ${was(refused.count)} ${stored(noun)} anyway`,
  );
  const undecided = slos.filter(
    (slo) => slo.probe === probe && slo.noun && slo.verdict === "inconclusive" && slo.form !== "duplicates",
  );
  const isSure = (verdict.basis.code === "held" || verdict.basis.code === "slo") && undecided.length === 0;
  const twice = writes.countsCopies && duplicated.count === 0 ? ` or ${stored(noun)} twice` : "";
  return [
    ...harm.map((text) => ({ text: whose + text, isHarm: true })),
    ...said(
      isComplete &&
        acknowledged > 0 &&
        lost.count === 0 &&
        undecided.every(endedTooSoon) &&
        `${whose}none of ${ofAll} ${isSure ? `was lost${twice}` : notYetLost}${withBaseline(probe, acknowledged, run)}`,
    ).map((text) => ({ text, isHarm: false })),
  ];
}

function whenSent({ stretches, lost }: WriteFacts, run: RunFacts): string {
  const [first, last] = [stretches[0], stretches.at(-1)];
  if (!first?.fault || !last) return "";
  const origin = run.faults.length > 1 && !run.measured ? `fault “${first.fault.id}”` : originOf(run);
  const [fromMs, toMs] = [first.fromMs - first.fault.at.min, last.toMs - first.fault.at.min];
  const side = (ms: number): string => (ms < 0 ? "before" : "after");
  const [from, to] = [fromMs, toMs].map((ms) => roughTime(Math.abs(ms)));
  if (lost.count === 1) return `; it was sent ${from} ${side(fromMs)} ${origin}`;
  return `; they were sent between ${from}${side(fromMs) === side(toMs) ? "" : " before"} and ${to} ${side(toMs)} ${origin}`;
}
