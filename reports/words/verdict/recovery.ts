// The field Recovery: whether it is over, and how the platform got there.
import { count, listedInProse } from "../../../runner/core/counts.ts";
import { roughTime } from "../../../runner/core/durations.ts";
import { entryOf } from "../../../runner/core/fault-step.ts";
import type { Absence } from "../../../runner/journal/index.ts";
import type { Bar } from "../../../runner/core/index.ts";
import type { JudgedProbe, RunFacts } from "../../../runner/judging/index.ts";
import { failuresIn } from "../callers.ts";
import { absenceInWords, noteInWords, troubleInWords } from "../endings.ts";
import { faultName } from "../faults.ts";
import { actsOf, cleanedUpBy, isStillCutOff, plannedAct, wasReversed } from "../../data/faults.ts";
import { openOutage } from "../../data/outages.ts";
import { withKeyRepeats } from "../../data/repeats.ts";
import { splitAtEnd } from "../../data/roles.ts";
import { limitOf } from "../../data/slos.ts";
import { lostProxiesInWords } from "../lost-proxies.ts";
import { watchedBy } from "../probes.ts";
import { traitsOf, watchedProbes } from "../../data/probes.ts";
import { whyNotReplaced } from "../recoveries.ts";
import { scalingInWords, scalingLines } from "../scaling.ts";
import { aside, calledOf, clauses, said, type Maybe } from "../sentences.ts";
import { stillFailingAtUndo } from "../slo-results.ts";
import { originOf } from "../times.ts";
import { usersOf } from "./impact.ts";
import {
  recoveredAfter,
  unconfirmed,
  divergedMembers,
  staleMember,
  hasLostData,
  lastSlowSpell,
  endedWithUndo,
  passedAgainForMs,
  passedSinceUndo,
} from "../../data/recovery.ts";
import { successionOf } from "./succession.ts";

const maxMissing = 2;

/** It begins with whatever is not over, if anything. */
export function recoveryField(run: RunFacts): string[] {
  // An injection that the run died in may have been carried out.
  const mayHaveHit = run.run.outcome === null && run.faults.length > 0;
  if (!mayHaveHit && run.faults.every(({ injectedMs, open }) => injectedMs === null && !open))
    return run.faults.some((fault) => fault.error !== null && wasReversed(fault, run))
      ? said("firedrill undid whatever the failed injection had changed", servedAgain(run))
      : said(stillFailing(run));
  const unrecovered = whyNotRecovered(run);
  // The first line then only says what is unknown.
  const isOpen = run.run.outcome === null || actsOf(run).some(({ open }) => open);
  const after = recoveredAfter(run);
  const stale = staleMember(run);
  const differences = said(
    differentData(run),
    stale && `nothing shows that member ${stale} has stopped giving stale answers`,
    ...failedChecks(run),
    run.run.outcome === "finished" &&
      run.writes?.some(({ error }) => error !== undefined) &&
      "acknowledged writes may be lost, as they could not be read back",
    ...notRestored(run),
    slowAfterwards(run, after),
    ...goneForGood(run),
    unbalanced(run),
    keptPods(run),
  );
  return said(
    ...(unrecovered
      ? [unrecovered, servedAgain(run), isOpen && stillFailing(run), ...differences]
      : [...differences, recoveredInWords(run, after, differences.length > 0)]),
    !unrecovered && run.verdict.value === "held" && narrowerSlo(run, after),
    undoOf(run),
    withoutUndo(run),
    ...run.notes.map(({ fact }) => fact.code === "no-proxy" && lostProxiesInWords(fact)),
    ...successionOf(run),
    missingAtEnd(run).length === 0 && slowestStep(run),
    ...(run.scaling ?? []).map((one) => scalingInWords(one, run).did),
    ...scalingLines(run),
    // A chore says what it changed, such as the id of a restored cluster.
    ...withKeyRepeats(run).faults.flatMap(({ tookMs, effect }) => (tookMs === undefined ? [] : (effect?.partly ?? []))),
    failingAtUndo(run),
    ...newSizes(run),
  );
}

/** Whether the faults are gone, where neither their durations nor the first line shows it. */
function undoOf(run: RunFacts): Maybe {
  const reversed = run.faults.filter((fault) => !fault.open && !fault.surge && wasReversed(fault, run));
  if (run.verdict.basis.code === "undone-later") return "a later clean-up undid the faults, and verified the undo";
  if (run.measured || run.run.outcome === null || run.faults.some(({ open }) => open)) return undefined;
  // That pods have moved doesn't show that their nodes take pods again.
  const isUnfinishedDrain =
    run.verdict.basis.code === "not-drained" ||
    (run.run.outcome !== "finished" && reversed.some((fault) => plannedAct(fault, run)?.movesTargets));
  const isInDoubt = isSeenDown(run) || isUnfinishedDrain;
  const hasResponded = run.responses?.given.some((response) => !response.open && wasReversed(response, run));
  return (
    (hasResponded || reversed.some(({ tookMs }) => tookMs !== undefined) || (reversed.length > 0 && isInDoubt)) &&
    !isStillCutOff(run) &&
    `firedrill had undone ${undoneNames(run)}, and verified the undo`
  );
}

/** That matters if something is still down. A command may also have made a change that no probe sees. */
function withoutUndo(run: RunFacts): Maybe {
  const isDown = isSeenDown(run);
  const lasting = actsOf(withKeyRepeats(run)).filter((fault) => {
    const { maySurvive, runs } = plannedAct(fault, run) ?? {};
    return maySurvive && fault.injectedMs !== null && (runs !== undefined || isDown);
  });
  const names = lasting.map((fault) => faultName(fault, run));
  return (
    !run.measured &&
    names.length > 0 &&
    `${listedInProse(names)} ${names.length === 1 ? "has" : "have"} no undo, so firedrill restored nothing there`
  );
}

function undoneNames(run: RunFacts): string {
  const undone = actsOf(run).filter((act) => !act.open && wasReversed(act, run));
  // Repeats go by the name of their fault.
  const names = undone.map((act) => faultName({ ...act, id: entryOf(act, run.scenario.faults)?.id ?? act.id }, run));
  return listedInProse([...new Set(names)]);
}

/** Undefined if everything was seen to recover. */
export function whyNotRecovered(run: RunFacts): Maybe {
  const open = actsOf(run).filter((fault) => fault.open);
  if (open.length > 0)
    return `not confirmed: ${listedInProse(open.map((fault) => faultName(fault, run)))} may still be in force`;
  if (run.verdict.basis.code === "not-undone") return "not confirmed: a fault may still be in force";
  const cleaner = cleanedUpBy(run);
  if (run.run.outcome === null)
    return cleaner === undefined
      ? "unknown, as the run has recorded no end"
      : `not confirmed: the run stopped before it saw a full recovery, but ${cleaner} has made sure that no fault is left`;
  const [missing, unseen] = [missingAtEnd(run), unconfirmed(run)];
  const isUnproven = missing.length + unseen.length > 0 || !passedSinceUndo(probesOfUsers(run), run);
  if (isUnproven && endedWithUndo(run) && !isSeenDown(run))
    return `not confirmed: firedrill undid ${undoneNames(run)}, but the run ended before it could see ${unseen.length > 0 ? `${listedInProse(unseen)} recover` : "a full recovery"}`;
  if (missing.length > 0) {
    const more = missing.length > maxMissing + 1 ? `; and ${missing.length - maxMissing} more` : "";
    return `not ${isSeenDown(run) ? "recovered" : "confirmed"} when the run ended: ${clauses(...(more ? missing.slice(0, maxMissing) : missing))}${more}`;
  }
  if (unseen.length > 0) return `not confirmed: the run ended without seeing ${listedInProse(unseen)} recover`;
  if (run.verdict.doubts.some(({ code }) => code === "return-unknown"))
    return "not confirmed, as it could not be checked";
  return lastSlowSpell(probesOfUsers(run), run)?.hasEnded === false && "not everything was back to normal";
}

function recoveredInWords(run: RunFacts, after: Bar | undefined, hasDifferences: boolean): string {
  const hasDuplicates = run.writes?.some(({ duplicated }) => duplicated.count > 0);
  const harmToData = hasLostData(run) ? "the lost data" : hasDuplicates && "the duplicates";
  const exception = hasDifferences || harmToData;
  const everything = `${harmToData ? `apart from ${harmToData}, ` : ""}everything${hasDifferences ? " else" : ""}`;
  if (!after && run.callers?.calls.some((one) => failuresIn(one) > 0 && one.finding?.code !== "failing-before"))
    return "the real calls had stopped failing when the run ended";
  if (!after) {
    const wasUndone = run.faults.some((fault) => wasReversed(fault, run)) && !run.measured;
    const wereBack =
      !exception && !run.measured && run.targets.length > 0 && run.targets.every(({ state }) => state === "back");
    return `no outage was seen${wasUndone ? ", and the fault was undone" : wereBack ? ", and all that was hit is working" : ""}`;
  }
  const isUnchecked = run.verdict.unchecked.some(({ code }) => code === "health");
  // A target is often only checked once the probes are steady, or once its fault was due to end.
  const isBound =
    after.max - after.min > Math.max(1_000, after.max / 10) || run.faults.some(({ effect }) => effect?.over);
  return `${everything} had recovered ${isBound ? "at most " : ""}${roughTime(after.max, "up")} after ${countedFrom(run)}${isUnchecked ? ", as far as could be checked" : ""}`;
}

/** How fast an API reports a state says nothing about the service. */
function probesOfUsers(run: RunFacts): JudgedProbe[] {
  return usersOf(run).map(({ probe }) => probe);
}

/** The outage can be over for users, although something else has not recovered. */
function servedAgain(run: RunFacts): Maybe {
  const users = usersOf(run);
  const forMs = users.some(({ bad }) => bad > 0) ? passedAgainForMs(users.map(({ probe }) => probe)) : undefined;
  return forMs !== undefined && `users were served again for the last ${roughTime(forMs, "down")} of the measurement`;
}

function stillFailing(run: RunFacts): Maybe {
  const harm = usersOf(run).find(({ probe }) => openOutage(probe));
  return (
    harm && `${harm.still} ${run.run.outcome === null ? "at the last check" : "when the run ended"}${aside(harm.label)}`
  );
}

/** Otherwise a recovery that took longer than a held SLO allows looks like a contradiction. */
function narrowerSlo({ slos, faults }: RunFacts, after: Bar | undefined): Maybe {
  const slo = slos.find(
    (one) => one.verdict === "held" && one.measure.code === "recovery" && limitOf(one) < (after?.max ?? 0),
  );
  if (slo?.measure.code !== "recovery" || faults.length > 1) return undefined;
  const { max } = slo.measure.length;
  return `the SLO only measures probe ${slo.probe}, which ${max > 0 ? `passed again after ${roughTime(max, "up")}` : "had no outage"}`;
}

/** The moment from which the times of a recovery are counted. */
function countedFrom(run: RunFacts): string {
  const [first, ...later] = run.faults;
  if (run.measured || !first) return originOf(run);
  if (later.length > 0) return "the first fault";
  return wasReversed(first, run) ? `the ${first.surge ? "surge" : "fault"} began` : "the fault";
}

/** What was still down when the run ended or, failing that, which probes were still failing; a clause each. */
export function missingAtEnd(run: RunFacts): string[] {
  return [...new Set(accountsOf(run, "all").find(({ length }) => length > 0))];
}

/** Otherwise the run only lacks the evidence of a recovery. */
export function isSeenDown(run: RunFacts): boolean {
  return accountsOf(run, "seen").flat().length > 0;
}

/** These say that a recovery is not yet certain, and not that anything is down. */
const unknowns = new Set<Absence["code"]>([
  "unchecked",
  "unprovable",
  "lease-unconfirmed",
  "target-unconfirmed",
  "role-moved",
  "failback",
  "candidate",
  "brokers-silent",
]);

function accountsOf(run: RunFacts, which: "all" | "seen"): (readonly string[])[] {
  const isAll = which === "all";
  // The checks count the targets of a failed injection as lost, although it may not have reached them.
  const wasHit = ({ fault }: { readonly fault: string }): boolean =>
    run.faults.some(({ id, injectedMs }) => id === fault && injectedMs !== null);
  const { ending } = run.run;
  const doubt = run.verdict.doubts.find((one) => one.code === "left-missing");
  const absent = [
    ...(ending && "absent" in ending ? ending.absent : []),
    ...(doubt?.absent ?? []),
    // A run that ended early did not wait for that to be resolved.
    ...(run.run.outcome === "finished" ? [] : splitAtEnd(run)).map((split) => ({ code: "role" as const, ...split })),
    ...run.targets.flatMap((target) => (target.state === "not-proven" && wasHit(target) ? (target.absent ?? []) : [])),
  ];
  const troubles = !ending ? [] : ending.code === "recovered" ? ending.lost : "absent" in ending ? ending.troubles : [];
  return [
    absent.filter(({ code }) => isAll || !unknowns.has(code)).map(absenceInWords),
    absent.length > 0 ? [] : (doubt?.missing ?? []),
    troubles.filter(({ value }) => isAll || value === "bad").map((one) => troubleInWords(one, "still")),
    absent.length + troubles.length > 0 || (!isAll && endedWithUndo(run)) ? [] : said(...failingAtEnd(run, which)),
    said(
      ...(run.callers?.calls ?? []).map(
        ({ pod, failsAtEnd }) => failsAtEnd && `calls from pod ${pod} were still failing`,
      ),
      run.notes.some(({ fact }) => fact.code === "no-proxy" && fact.byHand !== undefined) &&
        "pods were still running without their proxy",
    ),
  ];
}

/** For a run that did not record why it stopped waiting. */
function failingAtEnd(run: RunFacts, which: "all" | "seen"): Maybe[] {
  const { verdict, run: about, slos } = run;
  if (verdict.value === "held" || about.ending?.code === "recovered") return [];
  const stillBad = verdict.basis.code === "ended-early" ? (verdict.basis.stillBad ?? []) : [];
  return watchedProbes(run).map((watched) => {
    const { name, streams } = watched;
    const { still, label } = watchedBy(name, run);
    const open = openOutage(watched);
    if (open) return `${still} (probe ${name} reported “${open.why}”)`;
    if (streams.some((one) => stillBad.includes(one.name))) return `${still}${aside(label)}`;
    // A run also times out while it waits for a fault's effect.
    const isUnaffected =
      verdict.doubts.some(({ code }) => code === "no-effect") && streams.every(({ outages }) => outages.length === 0);
    const isUnsteady =
      (about.ending?.code === "recovery-timeout" && !isUnaffected) ||
      slos.some(({ probe, basis }) => probe === name && basis.code === "not-recovered" && !basis.untilSurgeEnd);
    return isUnsteady && which === "all" && "the probes had not passed for long enough";
  });
}

/** Slow answers are no outage, but users notice them, so it is not over while they go on. */
function slowAfterwards(run: RunFacts, recovered: Bar | undefined): Maybe {
  const last = lastSlowSpell(probesOfUsers(run), run);
  if (!last) return undefined;
  if (!last.hasEnded) return "answers were still slow when the run ended";
  const [after, recoveredMs] = [roughTime(last.end.max, "up"), recovered?.max ?? 0];
  const isLater = last.end.min > recoveredMs + (recovered ? 1_000 : 0) && after !== roughTime(recoveredMs, "up");
  return isLater && `answers were as fast as before ${after} after ${countedFrom(run)}`;
}

/** Such a check is how a drill asks whether the data is intact. */
function failedChecks({ slos }: RunFacts): Maybe[] {
  return slos.map(
    ({ measure, probe }) => measure.code === "check" && !measure.passed && `probe ${probe} failed its check`,
  );
}

/** Such a member answers like any other, and etcd does not repair it. */
function differentData(run: RunFacts): Maybe {
  const members = divergedMembers(run);
  return members.length > 0 && `${listedInProse(members)} may still hold different data from the other etcd members`;
}

/** If they held up the recovery, the field Cause names them. */
function keptPods({ notes, slos }: RunFacts): Maybe {
  const kept = notes.find(({ fact }) => fact.code === "pods-kept");
  return kept && !slos.some(({ causedBy }) => causedBy?.code === "pod-kept") && noteInWords(kept.fact);
}

function notRestored(run: RunFacts): string[] {
  return actsOf(run).flatMap(({ undone }) => undone?.notAsBefore?.map((what) => `not restored: ${what}`) ?? []);
}

function goneForGood({ targets, faults, measured }: RunFacts): string[] {
  const hit = new Map(faults.flatMap((fault) => fault.targets).map((target) => [target.id, target]));
  const gone = targets.filter(
    ({ notReplaced }) => notReplaced && notReplaced !== "node-without-group" && notReplaced !== "scaled-down",
  );
  return [...Map.groupBy(gone, ({ notReplaced }) => notReplaced!)].map(([why, some]) => {
    const names = some.map(({ id, name }) => (hit.has(id) ? calledOf(hit.get(id)!) : name));
    const who = new Set(names).size < names.length ? count(names.length, "target") : listedInProse(names);
    return measured || why === "not-serving"
      ? `the run did not wait for ${who} to be replaced${aside(measured ? "" : whyNotReplaced[why])}`
      : `${who} ${some.length === 1 ? "is" : "are"} gone for good, as expected${aside(whyNotReplaced[why])}`;
  });
}

/** The time since the first fault says little about a fault that hit one target after the other. */
function slowestStep({ faults, waterfall }: RunFacts): Maybe {
  const stepIds = new Set(faults.flatMap(({ id, step }) => (step ? id : [])));
  const lengths = waterfall.flatMap(({ fault, whole }) => (stepIds.has(fault) ? (whole?.max ?? Infinity) : []));
  const longestMs = Math.max(0, ...lengths);
  return (
    faults.length > 1 &&
    longestMs > 0 &&
    longestMs < Infinity &&
    `each target recovered within ${roughTime(longestMs, "up")}`
  );
}

/** Nothing took over while the fault was in force. If that decided the run, the sentence says so. */
function failingAtUndo(run: RunFacts): Maybe {
  const slo = run.slos.find(
    ({ untilUndo, basis, probe }) => untilUndo && basis.code !== "until-undo" && !traitsOf(probe, run).isSecurityCheck,
  );
  const fault = run.faults.find(({ id }) => id === slo?.untilUndo?.fault);
  if (!fault?.undone || !(fault.surge || wasReversed(fault, run))) return undefined;
  // If another fault began meanwhile, that may be the one that the probe was failing under.
  const isOverlapped = run.faults.some(({ intentMs }) => intentMs > fault.intentMs && intentMs < fault.undone!.atMs);
  return !isOverlapped && `${stillFailingAtUndo(slo!, run)}, and the outage only ended after that`;
}

/** Groups that are whole at another size. */
function newSizes({ targets }: RunFacts): string[] {
  return targets
    .flatMap(({ resized = [] }) => resized)
    .map(({ name, from, to, byDemand }) =>
      byDemand
        ? `pool ${name} now has ${count(to, "machine")} instead of ${from}, and every pod has a node`
        : `the size of ${name} was lowered from ${from} to ${to} meanwhile, though not by the drill`,
    );
}

function unbalanced({ capacity = [] }: RunFacts): Maybe {
  const uneven = capacity.filter(({ state }) => state === "not-rebalanced" || state === "rebalancing-suspended");
  return (
    uneven.length > 0 &&
    `${uneven.length === 1 ? `group ${uneven[0]!.group} was` : `${uneven.length} groups were`} not yet balanced across zones`
  );
}
