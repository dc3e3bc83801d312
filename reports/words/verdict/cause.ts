// The field Cause: why the run has its verdict, in the platform's own words where it gave any.
import { listedInProse } from "../../../runner/core/counts.ts";
import { roughTime } from "../../../runner/core/durations.ts";
import type { Cause, RunFacts, SloFacts } from "../../../runner/judging/index.ts";
import { causeInWords } from "../causes.ts";
import { reasonOfEnd } from "../endings.ts";
import { commonErrorInWords } from "../errors.ts";
import { actsOf } from "../../data/faults.ts";
import { withKeyRepeats } from "../../data/repeats.ts";
import { effectOf, faultName } from "../faults.ts";
import { probeOfStream } from "../../data/probes.ts";
import { divergenceLines } from "../findings.ts";
import { counterexamplesOf } from "../../data/counterexamples.ts";
import { scalingInWords } from "../scaling.ts";
import { clauses, said, type Maybe } from "../sentences.ts";
import { originOf } from "../times.ts";
import { isSeenDown, missingAtEnd } from "./recovery.ts";
import type { Result } from "./result.ts";

export function causeField(run: RunFacts, { why = [], slo: decisive, doubts }: Result): string[] {
  const { value, basis } = run.verdict;
  // Where the fault or the load failed, what the probes saw explains nothing.
  const isTested =
    basis.code !== "unfinished" && (basis.code !== "doubts" || run.verdict.doubts[0]?.code === "left-missing");
  const slos = isTested
    ? [decisive ?? [], run.slos.filter(({ verdict }) => verdict === "broken"), run.slos].flat()
    : [];
  const [cause] = slos.flatMap(({ causedBy }) => (causedBy && !isPremature(causedBy, run) ? causedBy : []));
  const failing = value === "broken" && cause?.code !== "etcd-alarm" ? slos.filter(isAboutFailures) : [];
  const { ending } = run.run;
  const stoppedBy = ending?.code === "stop-condition" && probeOfStream(ending.trouble.stream, run);
  const [error] = said(
    stoppedBy && commonErrorInWords(run, stoppedBy.name),
    ...failing.map(({ probe }) => commonErrorInWords(run, probe)),
    // The field Recovery has the reasons of probes that were still failing.
    ...(cause || run.verdict.breach || missingAtEnd(run).length > 0
      ? []
      : failing.map((slo) => reportedState(slo, run))),
  );
  return said(
    ...failedUndos(run),
    ...why,
    watchViolations(run),
    ...(doubts ? [] : missingEffects(run)),
    ...(run.scaling ?? []).map((one) => scalingInWords(one, run).why),
    ...(cause?.code === "members-diverged" ? divergenceLines(cause.divergences) : [cause && causeInWords(cause)]),
    violationBeforeFault(run),
    error,
    error && soleReplicas(run),
    ...baselineErrors(run),
    ...(run.verdict.remedies ?? []).map((remedy) => `firedrill's guess: ${remedy.cause}`),
  );
}

/** That something did not come back is no cause if the run stopped looking, or if the fault still prevented it. */
function isPremature({ code }: Cause, run: RunFacts): boolean {
  const isInterrupted = run.run.outcome === "interrupted";
  if (code === "member-down") return isInterrupted || run.faults.some(({ open }) => open);
  return (code === "stuck" || code === "machine-gone") && (isInterrupted || !isSeenDown(run));
}

function isAboutFailures({ verdict, form, measure }: SloFacts): boolean {
  const counted = ["answers", "check", "share", "outage", "recovery", "no-recovery", "budget"];
  return verdict === "broken" && form !== "never" && counted.includes(measure.code);
}

/** Nothing could take over from such a pod. Most pods that go with a node have nothing to do with the probes. */
function soleReplicas({ faults, targets }: RunFacts): Maybe {
  if (faults.some((fault) => fault.targets.some(({ kind }) => kind !== "pod"))) return undefined;
  const owners = targets.flatMap(({ kind, before }) =>
    before.flatMap((one) => (kind === "pod" && one.code === "workload" && one.desired === 1 ? one.name : [])),
  );
  const names = [...new Set(owners)];
  return names.length > 0 && `${listedInProse(names)} had only one replica${names.length > 1 ? " each" : ""}`;
}

/** A probe of a state has no errors to count, but it says what was wrong, such as why a pod did not start. */
function reportedState({ probe, basis }: SloFacts, { outputs = [] }: RunFacts): Maybe {
  const printed = outputs.findLast((one) => one.probe === probe && one.value === "bad")?.output.at(-1);
  return (
    "why" in basis &&
    basis.why &&
    clauses(`probe ${probe} reported “${basis.why}”`, printed && `its command printed “${printed}”`)
  );
}

/** Such as why a response did not help. A run that died or was interrupted had no time to see an effect. */
function missingEffects(run: RunFacts): Maybe[] {
  return actsOf(withKeyRepeats(run)).map(
    (act) =>
      run.run.outcome !== null &&
      run.run.outcome !== "interrupted" &&
      act.effect?.value === "not-seen" &&
      act.effect.saw.length > 0 &&
      `the check of ${faultName(act, run)} found: ${effectOf(act, act.effect)}`,
  );
}

/** The other violations of a watch follow from members that differ. */
const watchErrors: Readonly<Record<string, string>> = {
  "watch-skipped": "missing events",
  "watch-order": "duplicate events",
  "watch-early": "events from before the requested revision",
  "watch-progress": "premature progress notifications",
};

/** The sentence only names the first violation. The report has a counterexample for each of these. */
function watchViolations({ consistency = [] }: RunFacts): Maybe {
  const found = consistency.flatMap(({ findings }) => findings).flatMap(counterexamplesOf);
  const errors = new Set(found.flatMap(({ violation }) => watchErrors[violation.code] ?? []));
  return found.length > 1 && errors.size > 0 && `etcd's watches had ${listedInProse([...errors])}`;
}

/** Nobody should look for the cause of such a violation in the fault. */
function violationBeforeFault(run: RunFacts): Maybe {
  const [ms] = (run.consistency ?? []).flatMap(({ findings }) =>
    findings.flatMap((one) => one.counterexample?.beforeFaultMs ?? []),
  );
  return ms !== undefined && `etcd was already inconsistent ${roughTime(ms)} before ${originOf(run)}`;
}

/** A failed undo says how to do it by hand. */
function failedUndos(run: RunFacts): Maybe[] {
  const lines = actsOf(run).map(
    ({ open, undone, id }) => open && undone && `the undo of “${id}” failed: ${undone.said}`,
  );
  const isUnexplained = run.verdict.basis.code === "not-undone" && !lines.some(Boolean);
  return isUnexplained ? [reasonOfEnd(run.run)] : lines;
}

/** The original errors of the first probes that found no baseline. */
function baselineErrors(run: RunFacts): string[] {
  const { notes, verdict } = run;
  const { ending } = run.run;
  if (ending?.code !== "no-baseline" || ending.denied || verdict.doubts.some(({ code }) => code === "login-failed"))
    return [];
  return notes
    .flatMap(({ fact }) => (fact.code === "request-error" && fact.of === "probe" ? fact : []))
    .filter(
      ({ name, kind }) =>
        // Probes that fail on and off may all be good at the moment when the run gives up.
        ending.troubles.length === 0 ||
        ending.troubles.some((one) => probeOfStream(one.stream, run)?.name === name && one.failureKind === kind),
    )
    .slice(0, 2)
    .map(({ name, error }) => `probe ${name}: ${error}`);
}
