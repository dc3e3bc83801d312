// What an SLO measured, against its limit, as one clause.
import { count, percent } from "../../../runner/core/counts.ts";
import { roughTime, time } from "../../../runner/core/durations.ts";
import type { Measure, RunFacts, SloFacts } from "../../../runner/judging/index.ts";
import { basisInWords } from "../findings.ts";
import { countOf, plural, stored } from "../nouns.ts";
import { latencyOf, watchedBy } from "../probes.ts";
import { aside, was } from "../sentences.ts";
import { againstLimit } from "../../data/slos.ts";
import { partOf } from "../slos.ts";
import { lengthInWords } from "../times.ts";
import { harmOf, whoFailed } from "./harm.ts";

/** Such as `a third of the requests failed for 21 s (limit 10 s)`. */
export function sloClause(slo: SloFacts, run: RunFacts): string {
  const { measure, basis, form, noun } = slo;
  const { failed, still, label } = watchedBy(slo.probe, run);
  const part = partOf(slo);
  const timed = againstLimit(slo);
  const length = timed
    ? lengthInWords(timed.length, "bestMs" in measure ? measure.bestMs : undefined, timed.limitMs)
    : "";
  const limit = (text = timed && `limit ${time(timed.limitMs)}`): string =>
    aside([label, text].filter(Boolean).join(", "));
  const since = run.measured ? "the start" : slo.slo.from === undefined ? "the fault" : `fault “${slo.slo.from}”`;
  const one = noun ?? "event";

  if (basis.code === "no-leader") return `the workload ${basis.workload} had no leader for ${length}${limit()}`;
  if (basis.code === "slower-target") return `the target ${basis.target} took ${length} to recover${limit()}`;
  const isSurge = run.faults.some(
    ({ id, surge }) => surge?.probe === slo.probe && (run.faults.length === 1 || slo.slo.from === id),
  );
  switch (measure.code) {
    case "answers":
      return form === "never"
        ? `${measure.wrong} of ${count(measure.of, "check")} succeeded${part}, although all should have failed (probe ${slo.probe})`
        : `${failed}${part}, which the SLO “${slo.name}” does not allow`;
    case "check":
      return `the check after the recovery failed (probe ${slo.probe})`;
    case "attempts":
      return `${measure.through} of ${count(measure.of, "forbidden connection")} to ${measure.wall} got through`;
    case "share":
      return `${shareOfGood(measure, slo.slo.availability!)}${part}${limit(`${percent(slo.slo.availability!)} required`)}`;
    case "outage":
      return `${whoFailed(harmOf(slo.probe, run, slo.part))} for ${length}${part}${limit()}`;
    case "recovery":
      return isSurge
        ? `the service took ${length} to carry the higher load${limit()}`
        : `${whoFailed(harmOf(slo.probe, run))} until ${length} after ${since}${limit()}`;
    case "no-recovery": {
      const after = roughTime(measure.afterMs, "down");
      if (isSurge) return `the service still could not carry the higher load after ${after}${limit()}`;
      if (basis.code === "not-recovered" && basis.isLost) return `${failed}, and that is permanent${limit("")}`;
      const isFailing = basis.code === "not-recovered" && basis.last?.value === "bad";
      return `${isFailing ? still : "there was still no lasting recovery"} ${after} after ${since}${limit()}`;
    }
    case "budget":
      return `${failed} for ${length} in total${part}${limit(`error budget ${time(measure.allowedMs)}`)}`;
    case "latency":
      return `${latencyOf(measure.worst)} was ${length}${part}${limit()}`;
    case "alert":
      return `the alert fired ${length} after ${since}${limit()}`;
    case "no-alert":
      return `the alert had not fired ${roughTime(measure.afterMs, "down")} after ${since}${limit()}`;
    case "violation":
      return `etcd was inconsistent: ${basisInWords(measure.found)}`;
    case "lost":
      return `${measure.events} of ${countOf(measure.of, `acknowledged ${one}`)} ${was(measure.events)} lost${part}${limit()}`;
    case "time-lost":
      return `the acknowledged ${plural(one)} of ${length} were lost${limit()}`;
    case "duplicates":
      return `${countOf(measure.events, one)} ${noun ? `${was(measure.events)} ${stored(noun)}` : "arrived"} twice${limit(slo.slo.duplicates ? `limit ${slo.slo.duplicates}` : "")}`;
    case "out-of-order":
      return `${measure.events} of ${count(measure.of, "event")} arrived out of order${part}${limit()}`;
    default:
      return `the SLO “${slo.name}” ${slo.verdict === "held" ? "held" : "was broken"}`;
  }
}

/** Whole percentages, unless the share is close to its limit. */
function shareOfGood({ share: { min, max }, counts }: Extract<Measure, { code: "share" }>, limit: number): string {
  const what = `of the ${counts === "requests" ? "requests" : "checks"} succeeded`;
  if (max === 0) return `none ${what}`;
  const isBound = max - min > 0.01;
  const isRough = limit - max > 0.02 && max >= 0.01;
  const shown = isRough ? Math[isBound ? "ceil" : "floor"](max * 100) / 100 : max;
  return `${isBound ? "at most" : "only"} ${percent(shown)} ${what}`;
}
