import { count, listed, listedInProse, percent } from "../../runner/core/counts.ts";
import { roughTime, time } from "../../runner/core/durations.ts";
import type { Bar } from "../../runner/core/index.ts";
import type { JudgedProbe, JudgedRun, RunFacts, SloFacts } from "../../runner/judging/index.ts";
import { anyChecks, partsOfEnding, reasonOfEnd, watchedByKind, type Watched } from "./endings.ts";
import { actsOf, caveatsOf, doubtInWords, whatWasHit } from "./faults.ts";
import { basisInWords, blameInWords, causeInWords } from "./findings.ts";
import { amongInWords, whoSawWhat } from "./observers.ts";
import { aside, because, calledOf, clauses, sentence, was } from "./sentences.ts";
import { againstLimit, measuredOf, partOf, reasonFor } from "./slos.ts";
import { above, atMost, clock } from "./times.ts";

const verdictWords = { held: "Held", broken: "Broken", inconclusive: "Inconclusive" } as const;

/**
 * What a colleague would write in the incident channel: what was hit, what users noticed, how long until all was well
 * again.
 */
export function headlineOf(run: RunFacts): Pick<JudgedRun["verdict"], "headline" | "summary"> {
  const { value, basis, breach } = run.verdict;
  const failed = run.measured?.exitCode ?? 0;
  const summary = [
    ...breachOf(run),
    ...(breach && basis.code === "held" ? [] : storyOf(run)),
    ...(failed === 0 ? [] : [`The command failed with exit code ${failed}.`]),
  ].join(" ");
  // These start with their own keyword, which matters more than the verdict.
  const leadsItself = breach !== undefined || basis.code === "not-undone" || basis.code === "ended-early";
  return { summary, headline: leadsItself ? summary : `${verdictWords[value]}: ${summary}` };
}

/** With the time of day, for searching other logs. */
function breachOf(run: RunFacts): string[] {
  if (!run.verdict.breach) return [];
  const { says, atMs, found, afterFault } = run.verdict.breach;
  return [
    `Breach: ${says} at ${clock(run, atMs)} UTC, ${afterFault ? `${time(atMs)} after the first fault` : "before anything was broken"}${found > 1 ? `; seen ${found} times` : ""}.`,
  ];
}

function storyOf(run: RunFacts): string[] {
  const { basis, doubts } = run.verdict;
  const { ending, outcome } = run.run;
  const reason = reasonOfEnd(run.run);
  const { gist, details } = ending ? partsOfEnding(ending) : { gist: reason, details: "" };
  const doubt = clauses(...doubts.map((one) => doubtInWords(one, run)));
  const open = actsOf(run)
    .filter((fault) => fault.open)
    .map(({ called, undone }) => `${called}${undone ? ` (${undone.said})` : ""}`)
    .join(", ");
  switch (basis.code) {
    case "held":
      return held(run, basis.withinMs);
    case "slo":
      return decidedBy(
        run.slos.find(({ name, verdict }) => name === basis.slo && verdict !== "held")!,
        basis.others,
        doubt,
        run,
      );
    case "doubts":
      return [sentence(doubt), ...brokenBesides(run, "all the same")];
    case "unfinished":
      return [
        "The run did not end: it was killed, or is still going on.",
        ...(open ? [`Not undone: ${open}; use firedrill recover.`] : []),
        ...brokenBesides(run, "so far"),
      ];
    case "not-undone":
      return [
        sentence(`Not undone, a human is needed: ${(outcome === "not-undone" && reason) || clauses(open, reason)}`),
        ...brokenBesides(run, "by then"),
      ];
    case "undone-later":
      return [
        sentence(`everything has been restored since, but not by the run itself${aside(reason)}`),
        ...brokenBesides(run, "by then"),
      ];
    case "no-baseline": {
      const so = `so ${{ faults: "nothing was broken", command: "the command was not run", measurement: "nothing was measured" }[basis.of]}`;
      return [
        sentence(
          ending?.code === "no-baseline"
            ? `there was no steady baseline within ${time(ending.withinMs)}, ${so}: ${details}`
            : `there was no steady baseline, ${so}${aside(reason)}`,
        ),
      ];
    }
    case "ended-early": {
      if (ending?.code === "no-observers") return [sentence(`Refused: ${gist}`), "Nothing was broken."];
      const lead =
        outcome === "aborted"
          ? "Aborted"
          : outcome === "interrupted"
            ? "Interrupted"
            : ending?.code === "halted"
              ? "Stopped early"
              : "The run failed";
      const how = [
        `${lead}${because(gist)}`,
        ...(details ? [`at that point ${details}`] : []),
        ...(outcome === "failed" ? [] : [leftBehind(run, basis)]),
      ];
      return [...how.map(sentence), ...brokenBesides(run, "by then")];
    }
    case "journal-gaps":
      return [`The journal has ${count(basis.gaps, "gap")}, which may hide a failure.`];
    case "not-as-before":
      return [sentence(`not everything could be restored to how it was: ${clauses(...basis.what)}`)];
    case "no-slo":
      return ["There is no SLO that could be judged."];
  }
}

function held(run: RunFacts, withinMs = 0): string[] {
  const { clause, replacedMs = 0 } = run.measured
    ? { clause: workOf(run.measured, run), replacedMs: 0 }
    : whatWasHit(run);
  const noticed = whatUsersNoticed(run);
  // An outage's error bar may begin before the fault, and "within" must not be less than the figure next to it.
  const outagesMs = run.slos.map(({ measure }) => (measure.code === "outage" ? measure.length.max : 0));
  // Not worth a sentence of its own if it is about as long as the replacement took.
  const recovered =
    !run.measured && withinMs > 1.25 * replacedMs
      ? [`Everything was back to normal within ${roughTime(Math.max(withinMs, ...outagesMs), "up")} of the fault.`]
      : [];
  const outcome =
    noticed.length + recovered.length + replacedMs > 0
      ? [...noticed, ...recovered]
      : [run.slos.length === 1 ? "The SLO held." : `All ${run.slos.length} SLOs held.`];
  const causes = new Set(run.slos.flatMap(({ causedBy }) => (causedBy ? [causeInWords(causedBy)] : [])));
  const { pods, targets } = run.verdict.notAsked;
  return [
    sentence(clause),
    ...outcome,
    ...[
      ...causes,
      ...caveatsOf(run),
      ...onlyReported(pods, "Kubernetes", "pods"),
      ...onlyReported(targets, "AWS", "targets"),
    ].map(sentence),
  ];
}

function workOf({ of, fromMs, toMs }: NonNullable<RunFacts["measured"]>, { faults }: RunFacts): string {
  const taken = faults.flatMap(({ targets }) => targets.map(calledOf));
  const meanwhile = taken.length === 0 ? "" : `, and ${listedInProse(taken)} ${was(taken.length)} removed meanwhile`;
  return `${of === "command" ? "the command ran" : "the platform was watched"}${toMs === null ? "" : ` for ${roughTime(toMs - fromMs)}`}${meanwhile}`;
}

function onlyReported(names: readonly string[], who: string, what: string): string[] {
  return names.length === 0
    ? []
    : [`for ${listedInProse(names)} this goes by what ${who} reports, as not all ${what} could be asked directly`];
}

function decidedBy(slo: SloFacts, others: number, doubt: string, run: RunFacts): string[] {
  const { name, verdict, causedBy, measure } = slo;
  const isSaid =
    measure.code === "violation" ||
    (causedBy?.code === "too-late" && !causedBy.slowest) ||
    (causedBy?.code === "stuck" && causedBy.after === "fault");
  const cause = causedBy && !isSaid ? [causeInWords(causedBy)] : [];
  const more =
    others > 0 ? [`${others === 1 ? "another SLO" : `${others} other SLOs`} ${was(others)} ${verdict} too`] : [];
  const seen = whoSawWhat(slo.probe, run);
  const isGapSaid =
    slo.basis.code === "gap" &&
    measure.code !== "no-recovery" &&
    run.observers?.all.some(({ saw }) => saw.some(({ probe, unknownMs }) => probe === slo.probe && unknownMs > 0));
  const told =
    verdict === "broken"
      ? [whatBroke(slo, run), amongInWords(slo), ...cause, ...more, doubt && `note that ${doubt}`]
      : [
          `can't tell whether “${name}” held`,
          !isGapSaid && clauses(measure.code === "no-recovery" && measuredOf(slo), reasonFor(slo)),
          ...cause,
          ...more,
        ];
  return [...seen, ...told.flatMap((clause) => (clause ? sentence(clause) : []))];
}

function brokenBesides({ slos }: RunFacts, when: string): string[] {
  const broken = slos.filter(({ verdict }) => verdict === "broken");
  if (broken.length === 0) return [];
  const cause = broken.find(({ causedBy }) => causedBy)?.causedBy;
  const lead = `${broken.length === 1 ? "SLO" : "SLOs"} broken ${when}`;
  return [
    sentence(clauses(`${lead}: ${listedInProse(broken.map(({ name }) => `“${name}”`))}`, cause && causeInWords(cause))),
  ];
}

/**
 * Three things that a reader must not mix up: what firedrill restored, what the platform brought back, and what is
 * still missing.
 */
function leftBehind(
  run: RunFacts,
  {
    wasUndone,
    notBack,
    stillBad = [],
  }: {
    readonly wasUndone: boolean;
    readonly notBack: readonly string[];
    readonly stillBad?: readonly string[] | undefined;
  },
): string {
  if (actsOf(run).length === 0) return "nothing was broken";
  const restored = wasUndone ? "all faults were undone" : "there was nothing to undo";
  if (notBack.length === 0 && run.waterfall.length === 0) return restored;
  if (notBack.length === 0)
    return stillBad.length > 0
      ? `${restored}, but checks were still failing (probe ${listed(stillBad, 3)})`
      : `${restored}, and everything that was hit is back`;
  return `${restored}, but ${listedInProse(notBack)} ${notBack.length === 1 ? "is" : "are"} not back yet`;
}

/** Adds a label if the kind alone doesn't identify the probe. */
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
    : { ...anyChecks, label: ` (probe ${name})`, probe };
}

function whatUsersNoticed(run: RunFacts): string[] {
  const byProbe = [...Map.groupBy(run.slos, ({ probe }) => probe)];
  const seen = new Map(byProbe.map(([name]) => [name, whoSawWhat(name, run)]));
  const service = byProbe.flatMap(([name, slos]) =>
    slos[0]!.counts === "attempts" || seen.get(name)!.length > 0 ? [] : serviceOf(name, slos, run),
  );
  const ofObservers = [...seen.values()].flat();
  const data = run.slos.flatMap((slo) => dataOf(slo, run));
  const walls = run.slos.flatMap(({ measure }) =>
    measure.code === "attempts"
      ? [`${measure.wall} stayed unreachable: ${count(measure.of, "attempt")}, none got through.`]
      : [],
  );
  return [
    ...new Set(ofObservers),
    ...new Set(
      [
        ...(service.length + ofObservers.length > 0 ? service : run.slos.flatMap((slo) => outageOf(slo, run))),
        ...data,
      ].map(sentence),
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
  // An SLO also counts blind spots, and with one of those we can't say that all was fine.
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

function latencyOf(percentile: string): string {
  return percentile === "max"
    ? "the highest latency"
    : percentile === "p50"
      ? "the median latency"
      : `the ${percentile} latency`;
}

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
function whatBroke(slo: SloFacts, run: RunFacts): string {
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
