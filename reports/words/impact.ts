import { count, percent } from "../../runner/core/counts.ts";
import { roughTime, time } from "../../runner/core/durations.ts";
import type { Bar } from "../../runner/core/index.ts";
import { listed } from "../../runner/core/lists.ts";
import type { JudgedProbe, RunFacts, SloFacts } from "../../runner/judging/index.ts";
import { basisInWords, blameInWords } from "./findings.ts";
import { aside, sentence, was } from "./sentences.ts";
import { againstLimit, partOf, reasonFor } from "./slos.ts";
import { stateOf, watchedByKind, type Watched } from "./watched.ts";

/** @returns with a label where the kind alone wouldn't say which probe is meant */
function watchedBy(
  name: string,
  { probes, loads }: RunFacts,
): Watched & { readonly label: string; readonly probe: JudgedProbe | undefined } {
  const probe = probes.find((one) => one.name === name);
  const known = probe && watchedByKind(probe.kind);
  const isAlone =
    probes.every((one) => one === probe || one.kind !== probe?.kind) && !(probe?.kind === "http" && loads);
  return known
    ? { ...known, label: isAlone ? "" : ` (probe ${name})`, probe }
    : { ...stateOf(`probe ${name} was`, "failing"), label: "", probe };
}

/** What users noticed of a run that held, a sentence each. */
export function whatUsersNoticed(run: RunFacts): string[] {
  const byProbe = [...Map.groupBy(run.slos, ({ probe }) => probe)];
  const service = byProbe.flatMap(([name, slos]) => (slos[0]!.counts === "attempts" ? [] : serviceOf(name, slos, run)));
  const data = run.slos.flatMap((slo) => dataOf(slo, run));
  const walls = run.slos.flatMap(({ measure }) =>
    measure.code === "attempts"
      ? [`${measure.wall} stayed unreachable: ${count(measure.of, "attempt")}, none got through.`]
      : [],
  );
  return [
    ...new Set(
      [...(service.length > 0 ? service : run.slos.flatMap((slo) => outageOf(slo, run))), ...data].map(sentence),
    ),
    ...walls,
  ];
}

/** For drills without a probe of what users see. */
function outageOf({ measure, probe }: SloFacts, run: RunFacts): string[] {
  const { failed, label } = watchedBy(probe, run);
  return measure.code === "outage" && measure.length.min > 0 ? [`${failed}${label} for ${atMost(measure.length)}`] : [];
}

function serviceOf(name: string, slos: readonly SloFacts[], run: RunFacts): string[] {
  const { failed, fine, label, probe } = watchedBy(name, run);
  if (!probe || fine === undefined) return [];
  const meant = slos.find(({ form }) => form === "never");
  if (meant) return [`${failed}${label}${partOf(meant)}, as intended`];
  const slow = slos.flatMap((slo) =>
    slo.measure.code === "latency"
      ? [
          `${latencyOf(slo.measure.worst)}${label} was ${roughTime(againstLimit(slo)!.length.max, "up")} at most${partOf(slo)}`,
        ]
      : [],
  );
  const [good, bad] = [sum(probe, "good"), sum(probe, "bad")];
  if (probe.kind === "http" && bad > 0) return [`${bad} of ${count(good + bad, "request")} failed${label}`, ...slow];
  const outages = probe.streams.flatMap((stream) => stream.outages).filter(({ end }) => (end?.max ?? Infinity) > 0);
  // An SLO also counts the stretches in which nobody could see: one of those forbids saying that all was fine.
  const bySlo = slos.flatMap(({ measure }) => (measure.code === "outage" ? [measure.length] : []));
  const longest = [...bySlo, ...outages.map(({ length }) => length)].reduce<Bar | undefined>(
    (a, b) => (a && a.max >= b.max ? a : b),
    undefined,
  );
  const several = probe.streams.some((stream) => stream.outages.filter(({ length }) => length.min > 0).length > 1);
  if (longest && longest.max < Infinity && (bad > 0 || longest.min > 0 || bySlo.length > 0))
    return [
      `${bad > 0 || probe.kind !== "etcd-write" ? failed : "writes stalled"}${label} for ${several ? `up to ${roughTime(longest.max, "up")} at a time` : atMost(longest)}`,
      ...slow,
    ];
  if (bad > 0) return [`${failed}${label} in ${bad} of ${count(good + bad, "check")}`, ...slow];
  const allFine =
    run.probes.every((one) => one.kind !== probe.kind || sum(one, "bad") === 0) &&
    (run.loads ?? []).every((load) => Object.keys(load.failed).length === 0);
  return [`${fine}${allFine ? "" : label}`, ...slow];
}

function dataOf(slo: SloFacts, run: RunFacts): string[] {
  const { measure, probe, form } = slo;
  if (measure.code === "lost") return [`none of ${count(measure.of, "event")} was lost${partOf(slo)}`];
  const isDurable =
    form === "consistent"
      ? run.consistency?.some((one) => one.probe === probe && one.findings.some(({ check }) => check === "durability"))
      : form === "always" && partOf(slo) === "" && watchedBy(probe, run).probe?.kind === "etcd-durability";
  return isDurable ? ["no acknowledged write was lost"] : [];
}

function sum({ streams }: JudgedProbe, of: "good" | "bad"): number {
  return streams.reduce((total, stream) => total + stream[of], 0);
}

/** A bar that is wider than a tenth allows no plain figure. */
function atMost({ min, max }: Bar): string {
  return `${roughTime(max, "up")}${max - min > max / 10 ? " at most" : ""}`;
}

/**
 * A time that is over its limit, with as many digits as it takes to show that. Of a wide bar only the lower end is
 * certain.
 */
function above({ min, max }: Bar, limitMs: number): string {
  const isWide = max - min > min / 10;
  return `${isWide ? "at least " : ""}${min < 1.1 * limitMs ? time(min, "down") : isWide ? roughTime(min, "down") : roughTime((min + max) / 2)}`;
}

function latencyOf(percentile: string): string {
  return percentile === "max"
    ? "the highest latency"
    : percentile === "p50"
      ? "the median latency"
      : `the ${percentile} latency`;
}

/** The members of etcd that didn't answer when they were last asked. */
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

/**
 * What went wrong with an SLO that is broken, as a clause; with the probe's own reason unless a better cause is known.
 */
export function whatBroke(slo: SloFacts, run: RunFacts): string {
  const { measure, basis, causedBy, form } = slo;
  const { failed, still, label, probe } = watchedBy(slo.probe, run);
  const where = `${label}${partOf(slo)}`;
  const why = (text: string | undefined): string =>
    causedBy && causedBy.code !== "too-late" && causedBy.code !== "stuck" ? "" : aside(text);
  const timed = againstLimit(slo);
  const overLimit = timed
    ? `${above(timed.length, timed.limitMs)}${partOf(slo)}${basis.code === "longest-outage" ? why(basis.why) : ""}, and the limit is ${time(timed.limitMs)}`
    : "";
  switch (measure.code) {
    case "answers": {
      const checks = `${measure.wrong} of ${count(measure.of, "check")}`;
      const first =
        basis.code === "wrong-answer"
          ? `, starting ${basis.atMs < 1 ? "with" : `${roughTime(basis.atMs)} after`} the ${run.measured ? "start" : "fault"}${run.verdict.breach ? "" : why(basis.why)}`
          : "";
      return form === "never"
        ? `${checks} succeeded (probe ${slo.probe})${partOf(slo)}, and none should have`
        : `${failed}${where}${slo.counts === "requests" ? "" : ` in ${checks}`}${first}`;
    }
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
      const { down, of } = probe?.kind === "etcd-members" ? membersDown(run) : { down: [], of: 0 };
      if (down.length === 0)
        return `${still}${label} ${after}${why(basis.last.why)}${basis.isLost ? ", and that can't heal" : ""}`;
      return `${down.length} of ${count(of, "member")} ${was(down.length)} still down ${after}: ${listed(down, 5)}`;
    }
    case "violation":
      return `etcd was inconsistent: ${basisInWords(measure.found)}${causedBy ? `; ${causedBy.code === "wrong-member" ? blameInWords(causedBy) : reasonFor(slo)}` : ""}`;
    case "lost":
      return `${measure.events} of ${count(measure.of, "event")} ${was(measure.events)} lost${where}: ${reasonFor(slo)}`;
    case "duplicates":
      return `${count(measure.events, "event")} arrived again${where}, and ${slo.slo.duplicates === 0 ? "none should have" : `the limit is ${slo.slo.duplicates!}`}`;
    case "out-of-order":
      return `${measure.events} of ${count(measure.of, "event")} arrived out of order${where}: ${reasonFor(slo)}`;
    default:
      return `“${slo.name}” was broken: ${reasonFor(slo)}`;
  }
}
