import { alertInWords } from "./alerts.ts";
import { count, listed, percent } from "../../runner/core/counts.ts";
import { roughTime, time } from "../../runner/core/durations.ts";
import type { RunFacts, SloFacts } from "../../runner/judging/index.ts";
import { basisInWords, blameInWords } from "./findings.ts";
import { latencyOf, traitsOf, watchedBy } from "./probes.ts";
import { aside, was } from "./sentences.ts";
import { againstLimit, partOf, reasonFor } from "./slos.ts";
import { above } from "./times.ts";

function membersDown({ milestones, plan }: RunFacts): { down: readonly string[]; of: number } {
  const last = new Map(
    milestones.flatMap(({ facet, subject, state }) => (facet === "member" ? [[subject, state] as const] : [])),
  );
  const down = [...last].flatMap(([name, state]) => (state === "down" || state === "starting" ? [name] : []));
  return {
    down: down.sort((a, b) => a.localeCompare(b, "en", { numeric: true })),
    of: plan?.quorum?.voters ?? last.size,
  };
}

/** Why an SLO is broken, as a clause; with the probe's own reason unless a better cause is known. */
export function whatBroke(slo: SloFacts, run: RunFacts): string {
  const { measure, basis, causedBy, form } = slo;
  const { failed, still, label, probe } = watchedBy(slo.probe, run);
  const where = `${label}${partOf(slo)}`;
  const why = (text: string | undefined): string => {
    if (causedBy && causedBy.code !== "too-late" && causedBy.code !== "stuck") return "";
    // Alone, the word reads as if the guard had refused the drill.
    return aside(text === "refused" && traitsOf(slo.probe, run).countsRequests ? "connection refused" : text);
  };
  const timed = againstLimit(slo);
  const overLimit = timed
    ? `${above(timed.length, timed.limitMs)}${partOf(slo)}${basis.code === "longest-outage" ? why(basis.why) : ""}, and the limit is ${time(timed.limitMs)}`
    : "";
  if (basis.code === "no-leader")
    return `${basis.workload} ${timed && timed.length.max < Infinity ? `took ${above(timed.length, timed.limitMs)} to get a new leader` : "had no new leader when the run ended"}, and the limit is ${time(slo.slo.recoversWithin!)}`;
  switch (measure.code) {
    case "answers": {
      const checks = `${measure.wrong} of ${count(measure.of, "check")}`;
      const first =
        basis.code === "wrong-answer"
          ? `, starting ${basis.atMs < 1 ? "with" : `${roughTime(basis.atMs)} after`} the ${run.measured ? "start" : "fault"}${run.verdict.breach ? "" : why(basis.why)}`
          : "";
      const lost = slo.counts === "requests" ? (probe?.streams ?? []).reduce((sum, { bad }) => sum + bad, 0) : 0;
      return form === "never"
        ? `${checks} succeeded (probe ${slo.probe})${partOf(slo)}, and none should have`
        : `${failed}${where}${slo.counts === "requests" ? "" : ` in ${checks}`}${first}${lost > 0 ? `; ${lost} in the whole run` : ""}`;
    }
    case "check":
      return reasonFor(slo);
    case "attempts":
      return `${measure.through} of ${count(measure.of, "attempt")} got through wall ${measure.wall}`;
    case "share": {
      const [{ min, max }, limit] = [measure.share, slo.slo.availability!];
      const isRough = limit - max > 0.02 && max >= 0.01;
      const share =
        max === 0
          ? "none"
          : `${max - min > 0.01 ? "at most" : "only"} ${percent(isRough ? Math[max - min > 0.01 ? "ceil" : "floor"](max * 100) / 100 : max)}`;
      return `${share} of ${max === 0 ? "the " : ""}${measure.counts === "requests" ? `requests${label} got through` : `checks (probe ${slo.probe}) succeeded`}${partOf(slo)}, and ${limit === 1 ? "all" : `at least ${percent(limit)}`} should have`;
    }
    case "outage":
      return `${failed}${label} for ${overLimit}`;
    case "recovery":
      return `${failed}${label} until ${above(timed!.length, timed!.limitMs)} after the ${run.measured ? "start" : "fault"}, and the limit is ${time(timed!.limitMs)}`;
    case "budget":
      return `${failed}${label} for a total of ${overLimit}`;
    case "latency":
      return `${latencyOf(measure.worst)}${label} was ${overLimit}`;
    case "no-recovery": {
      const after = `${roughTime(measure.afterMs, "down")} after the ${run.measured ? "start" : "fault"}`;
      if (basis.code !== "not-recovered" || basis.last?.value !== "bad")
        return `there was no lasting recovery (probe ${slo.probe}) ${after}`;
      const { down, of } = traitsOf(slo.probe, run).countsMembers ? membersDown(run) : { down: [], of: 0 };
      if (down.length === 0)
        return `${still}${label} ${after}${why(basis.last.why)}${basis.isLost ? ", and that can't heal" : ""}`;
      return `${down.length} of ${count(of, "member")} ${was(down.length)} still down ${after}: ${listed(down, 5)}`;
    }
    case "violation":
      return `etcd was inconsistent: ${basisInWords(measure.found)}${causedBy ? `; ${causedBy.code === "wrong-member" ? blameInWords(causedBy) : reasonFor(slo)}` : ""}`;
    case "lost":
      return `${measure.events} of ${count(measure.of, "event")} ${was(measure.events)} lost${where}: ${reasonFor(slo)}`;
    case "time-lost":
      return `events were lost${label} for ${overLimit}`;
    case "duplicates":
      return `${count(measure.events, "event")} arrived again${where}, and ${slo.slo.duplicates === 0 ? "none should have" : `the limit is ${slo.slo.duplicates!}`}`;
    case "out-of-order":
      return `${measure.events} of ${count(measure.of, "event")} arrived out of order${where}: ${reasonFor(slo)}`;
    default:
      return alertInWords(slo) ?? `“${slo.name}” was broken: ${reasonFor(slo)}`;
  }
}
