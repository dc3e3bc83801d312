// What an SLO measured, against its limit, as one clause.
import { time } from "../../../runner/core/durations.ts";
import type { RunFacts, SloFacts } from "../../../runner/judging/index.ts";
import { againstLimit } from "../../data/slos.ts";
import { sentBy, watchedBy } from "../probes.ts";
import { aside } from "../sentences.ts";
import { wordsFor } from "../slo-measures.ts";
import { partOf } from "../slos.ts";
import { lengthInWords, originOf } from "../times.ts";
import { harmOf, whoFailed } from "./harm.ts";

/** Such as `a third of the requests failed for 21 s (limit 10 s)`. */
export function sloClause(slo: SloFacts, run: RunFacts): string {
  const { measure, basis } = slo;
  const { failed, still, label } = watchedBy(slo.probe, run);
  const timed = againstLimit(slo);
  const length = timed
    ? lengthInWords(timed.length, "bestMs" in measure ? measure.bestMs : undefined, timed.limitMs)
    : "";
  const limit = (text = timed && `limit ${time(timed.limitMs)}`): string =>
    aside([label, text].filter(Boolean).join(", "));
  const since = run.measured || slo.slo.from === undefined ? originOf(run) : `fault “${slo.slo.from}”`;

  if (basis.code === "no-leader") return `the workload ${basis.workload} had no leader for ${length}${limit()}`;
  if (basis.code === "slower-target") return `the target ${basis.target} took ${length} to recover${limit()}`;
  const isSurge = run.faults.some(
    ({ id, surge }) => surge?.probe === slo.probe && (run.faults.length === 1 || slo.slo.from === id),
  );
  const whoFailedIn = (window?: SloFacts["part"]): string => whoFailed(harmOf(slo.probe, run, window));
  const parts = {
    slo,
    failed,
    still,
    sent: sentBy(slo.probe, run),
    length,
    part: partOf(slo),
    since,
    isSurge,
    whoFailedIn,
    limit,
  };
  return (
    wordsFor(measure).clause?.(measure, parts) ??
    `the SLO “${slo.name}” ${slo.verdict === "held" ? "held" : "was broken"}`
  );
}
