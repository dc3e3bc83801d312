// What decided a verdict: the sentence that it begins with.
import { count, percent, truncated } from "../../../runner/core/counts.ts";
import { roughTime, time } from "../../../runner/core/durations.ts";
import type { Doubt, RunFacts, SloFacts } from "../../../runner/judging/index.ts";
import { partsOfEnding, reasonOfEnd } from "../endings.ts";
import { limitOf } from "../../data/slos.ts";
import { cleanedUpBy } from "../../data/faults.ts";
import { qualificationInWords } from "../looks.ts";
import { watchedBy, wordingOf } from "../probes.ts";
import { probeOfStream } from "../../data/probes.ts";
import { aside, interruption, type Maybe } from "../sentences.ts";
import { measuredOf } from "../slo-measures.ts";
import { adviceFor, whyOf } from "../slo-results.ts";
import { clock } from "../times.ts";
import { distinctDoubts, doubtInWords } from "./doubts.ts";
import { failedDrain } from "./drain.ts";
import { notBegun } from "./fault.ts";
import { callerInWords, userImpact } from "./impact.ts";
import { sloClause } from "./slo.ts";

export interface Result {
  /** One short clause that makes sense alone. */
  readonly says: string;
  /** For the field Cause. */
  readonly why?: readonly Maybe[];
  /** For the field Next. */
  readonly next?: readonly Maybe[];
  /** What `says` is about, so that no field repeats it. */
  readonly slo?: SloFacts;
  readonly doubts?: readonly Doubt[];
}

export function resultOf(run: RunFacts): Result {
  const { basis, breach, doubts, qualifications: [qualification] = [] } = run.verdict;
  // A fault that is left in force matters even more than a breach.
  if (breach && basis.code !== "not-undone" && basis.code !== "unfinished")
    return {
      says: `a forbidden connection got through ${breach.afterFault ? `${time(breach.atMs)} after the first fault` : "before any fault was injected"}`,
      why: [
        `${breach.says} at ${clock(run, breach.atMs)} UTC${breach.found > 1 ? `; this was seen ${breach.found} times` : ""}`,
      ],
      next: ["report the breach to whoever is responsible for security"],
    };
  switch (basis.code) {
    case "held":
      return { says: qualification ? qualificationInWords(qualification).says : (userImpact(run) ?? "every SLO held") };
    case "slo":
      return bySlo(
        run.slos.find(({ name, verdict }) => name === basis.slo && verdict !== "held")!,
        run,
      );
    case "doubts": {
      const all = distinctDoubts(doubts, run).map((one) => doubtInWords(one, run));
      return { says: all[0]!.says, why: all.flatMap(({ why }) => why), next: all.flatMap(({ next }) => next), doubts };
    }
    case "callers":
      return { says: callerInWords(run.callers!.calls[0]!, run) };
    case "no-proxy":
      return { says: "pods started without their mesh proxy" };
    case "not-drained":
      return failedDrain(basis);
    case "unfinished":
      if (cleanedUpBy(run) !== undefined)
        return {
          says: `the run was killed before its end${run.verdict.value === "broken" ? ", but had already found a weakness" : ""}`,
          next: [runAgain],
        };
      return basis.isSilent
        ? {
            says: "the run stopped before its end",
            why: [
              `firedrill's guess: its process was killed, as it has recorded nothing since ${clock(run, run.run.endMs).slice(0, 8)} UTC`,
            ],
          }
        : { says: "the run has not ended, so it was killed or is still running" };
    case "not-undone":
      return { says: "a fault was not undone, and may still be in force" };
    case "undone-later":
      return {
        says: "the run could not undo its faults, but they have been undone since",
        why: [`before that clean-up, the run had reported ${reasonOfEnd(run.run)}`],
      };
    case "no-baseline":
      return noBaseline(notBegun[basis.of], run);
    case "ended-early":
      return endedEarly(run);
    case "journal-gaps":
      return { says: `the journal has ${count(basis.gaps, "gap")}, which may hide a failure`, next: [runAgain] };
    case "not-as-before":
      return { says: "not everything could be restored to how it was", next: ["restore the rest by hand"] };
    case "no-slo":
      return { says: "there is no SLO that could be judged" };
  }
}

const maxExampleLength = 160;
const runAgain = "run the drill again";
const runElsewhere = `${runAgain} on a machine that is less busy`;
const investigate = "find out why the stop condition was met, before you run the drill again";

function noBaseline(what: string, run: RunFacts): Result {
  const { ending, outcomeReason } = run.run;
  const why = [ending ? partsOfEnding(ending).details : outcomeReason];
  // A stall makes checks end without a result, so it does not explain those that failed.
  const isStalled = ending?.code === "no-baseline" && ending.stalled;
  if (isStalled && run.probes.every(({ streams }) => streams.every(({ bad }) => bad === 0)))
    return { says: `${what}, because firedrill's own machine was too busy`, why, next: [runElsewhere] };
  const next = routeAdvice(run) ?? [
    `check that the service is healthy and that the probes ask the right address, and then ${isStalled ? runElsewhere : runAgain}`,
  ];
  return { says: `${what}, because the probes were not passing beforehand`, why, next };
}

function bySlo(slo: SloFacts, run: RunFacts): Result {
  if (slo.verdict === "broken") {
    // The report has the whole counterexample.
    const hasExample = ["counterexample", "event", "not-fired"].includes(slo.basis.code) && !slo.causedBy;
    return { says: sloClause(slo, run), why: [hasExample && truncated(whyOf(slo, run), maxExampleLength)], slo };
  }
  const says =
    slo.basis.code === "until-undo" ? whyOf(slo, run) : `the run could not show whether the SLO “${slo.name}” held`;
  // A probe that was good at the end, but not for long enough, may well have recovered.
  const isUnsteady = slo.basis.code === "not-recovered" && !slo.basis.last;
  const measured = slo.measure.code === "no-recovery" && !isUnsteady && measuredOf(slo);
  // The counts behind a share leave out the edges of the SLO's window, so they differ from those in the field Impact.
  const why =
    slo.measure.code === "share" && slo.basis.code === "measured" && !slo.basis.stalledMs
      ? `too close to call: the share that succeeded was ${measuredOf(slo)}, and ${percent(limitOf(slo))} is required`
      : whyOf(slo, run);
  return {
    says,
    why: slo.basis.code === "until-undo" ? [] : [measured, why],
    next: [adviceFor(slo) ?? runAgain],
    slo,
  };
}

/** Names the probe of a stream, if its kind alone does not identify it. */
function labelOf(stream: string, run: RunFacts): string | undefined {
  const probe = probeOfStream(stream, run);
  return probe && watchedBy(probe.name, run).label;
}

function endedEarly(run: RunFacts): Result {
  const { ending, outcome, interruptedBy, outcomeReason } = run.run;
  const { gist } = ending ? partsOfEnding(ending) : { gist: outcomeReason };
  if (outcome === "interrupted")
    return { says: `the run was ${interruption(interruptedBy, gist)}`, next: [`${runAgain} for a full result`] };
  switch (ending?.code) {
    case "refused":
    case "no-observers":
    case "no-single-holder":
      return { says: "the run was stopped by a safety check", why: [gist] };
    case "not-injected":
      return {
        says: `the run was stopped, because fault “${ending.fault}” could not be injected`,
        why: [ending.why],
        next: [`correct that, and ${runAgain}`],
      };
    case "response-failed":
      return {
        says: `the run was stopped, because response “${ending.response}” failed`,
        why: [ending.why],
        next: [`repair the response, and ${runAgain}`],
      };
    case "halted":
      return { says: `the run was stopped early: ${gist}` };
    case "stop-condition":
      if (ending.trouble.value !== "bad" || ending.trouble.isAlert || ending.trouble.inProgress)
        return { says: "the run was aborted by a stop condition", why: [gist], next: [investigate] };
      return {
        says: `the run was aborted, because ${wordingOf(ending.trouble).failed}${ending.badForMs > 1 ? ` for ${roughTime(ending.badForMs)}` : ""}${aside(labelOf(ending.trouble.stream, run))}`,
        why: [
          `the drill has a stop condition on probe ${ending.trouble.stream}${ending.trouble.why ? `, which reported “${ending.trouble.why}”` : ""}`,
        ],
        next: [
          `find out why ${wordingOf(ending.trouble).failed} before you run the drill again; if that is expected, raise “badFor” in the stop condition`,
        ],
      };
    default:
      return { says: outcome === "aborted" ? "the run was aborted" : "the run failed", why: [gist] };
  }
}

/** What to try if there was no baseline because requests did not arrive. */
function routeAdvice(run: RunFacts): string[] | undefined {
  const { ending } = run.run;
  if (ending?.code !== "no-baseline") return undefined;
  const denied = run.probes.find(({ name }) => ending.denied?.includes(name));
  if (denied)
    return [
      `if a policy of the mesh denies these requests, admit the observers' service account to Service ${denied.service}; with the right to read Linkerd's policies, firedrill plan prints what to apply`,
    ];
  for (const { stream, isUnreachable } of ending.troubles) {
    const { name: probe, service, internalHost } = probeOfStream(stream, run) ?? {};
    if (!isUnreachable) continue;
    if (service !== undefined && stream !== probe)
      return [
        `if a NetworkPolicy applies, allow pods labelled app.kubernetes.io/component=observer to reach DNS and Service ${service}`,
      ];
    if (internalHost === undefined) continue;
    const [, name = "<name>", namespace = "<namespace>"] = /^([a-z][\w-]*)(?:\.([\w-]+))?/.exec(internalHost) ?? [];
    return [
      `if ${internalHost} can only be reached inside the cluster, replace the probe's address with “service: ${namespace}/${name}”`,
    ];
  }
  return undefined;
}
