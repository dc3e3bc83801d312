// What the parts of one report must agree on. Each invariant returns its contradictions, in words.
import assert from "node:assert/strict";
import type { JudgedRun, JudgedStream } from "../../runner/judging/index.ts";
import { parseDuration } from "../../scenarios/duration.ts";

export const invariants = {
  laneIsNotGoodDuringOutage,
  outageHasBadAnswerOrIsStall,
  estimateIsWithinErrorBar,
  failedOnlyWithBadAnswer,
  noneFailedOnlyWithoutBadAnswer,
  heldHeadlineGivesOutageLength,
  writesAreCalledEtcdWrites,
  quietObserverSawNoOutage,
  outageFitsIntoRecovery,
  heldSloHasNoLongerOutage,
  heldSloHasNoLongerGap,
  sumOfGapsIsCalledTotal,
  heldRunHasOnlyHeldSlos,
  downTargetIsNotDrawnAsUp,
  tableAgreesWithRecord,
  heldRunHasEverythingBack,
  heldHeadlineNamesLosses,
  headlineNamesLostWrites,
  normalOnlyAfterUndo,
  normalOnlyWithEverythingBack,
  normalOnlyAfterLastOutage,
} satisfies Record<string, (run: JudgedRun) => string[]>;

export function contradictionsIn(run: JudgedRun): string[] {
  return Object.entries(invariants).flatMap(([name, check]) => check(run).map((says) => `${name}: ${says}`));
}

/** Returns the run, unless its report contradicts itself. */
export function checked(run: JudgedRun): JudgedRun {
  const found = contradictionsIn(run);
  assert.ok(found.length === 0, ["the report contradicts itself", run.verdict.headline, ...found].join("\n"));
  return run;
}

/** Allows for rounding in the journal. */
const epsilonMs = 1;
const duration = String.raw`(?:\d[\d.]* (?:ms|s|min|h)\b ?)+`;

/** The durations that follow these words in the headline. */
function durationsAfter(words: string, { verdict }: JudgedRun): number[] {
  return [...verdict.headline.matchAll(new RegExp(`(?:${words}) (?:up to )?(${duration})`, "g"))].map(([, text]) =>
    parseDuration(text!.replace("min", "m").replaceAll(" ", ""))!,
  );
}

const outagesInHeadline = (run: JudgedRun): number[] =>
  durationsAfter(
    String.raw`outages? of|\b(?:failed|stalled|down|held up|couldn't|got errors)\b(?<!slowed down)[^.]*? for`,
    run,
  );
/** Stored reports have the second wording. */
const checksPassedMs = (run: JudgedRun): number | undefined => durationsAfter("Within|back to normal within", run)[0];
const streamsOf = (probes: JudgedRun["probes"]): JudgedStream[] => probes.flatMap(({ streams }) => streams);
const hasBadAnswer = (probes: JudgedRun["probes"]): boolean => streamsOf(probes).some(({ bad }) => bad > 0);
const isHeld = ({ verdict }: JudgedRun): boolean => verdict.value === "held";
const seenByObservers = ({ observers }: JudgedRun) =>
  (observers?.all ?? []).flatMap(({ name, saw }) => saw.map((one) => ({ ...one, name })));

function laneIsNotGoodDuringOutage(run: JudgedRun): string[] {
  return [...streamsOf(run.probes), ...seenByObservers(run)].flatMap(({ name, segments, outages }) =>
    outages.flatMap(({ start, end, length }) =>
      segments
        .filter(({ value, late, partial }) => value === "good" && !late && !partial)
        .filter(
          ({ fromMs, toMs }) =>
            Math.min(toMs, end?.min ?? start.max + length.min) - Math.max(fromMs, start.max) > epsilonMs,
        )
        .map(({ fromMs, toMs }) => `${name} is good from ${fromMs} to ${toMs}, in an outage from ${start.max}`),
    ),
  );
}

function outageHasBadAnswerOrIsStall({ probes }: JudgedRun): string[] {
  return streamsOf(probes)
    .filter(({ bad, outages }) => bad === 0 && outages.some(({ late }) => !late))
    .map(({ name }) => `${name} has an outage, and no bad answer`);
}

function estimateIsWithinErrorBar({ slos }: JudgedRun): string[] {
  return slos.flatMap(({ name, measure }) =>
    measure?.code === "budget" &&
    (measure.bestMs < measure.length.min - epsilonMs || measure.bestMs > measure.length.max + epsilonMs)
      ? `“${name}” was bad for ${measure.bestMs} ms, and for ${measure.length.min} to ${measure.length.max}`
      : [],
  );
}

const claims = [
  { kind: "http", failed: /(?<!\d )requests failed/i, fine: "No request failed" },
  { kind: "etcd-write", failed: /writes failed/i, fine: "No etcd write failed" },
  { kind: "kube-api", failed: /API was down/, fine: "The API stayed up" },
];

function failedOnlyWithBadAnswer({ probes, verdict, writes = [] }: JudgedRun): string[] {
  const ownWritesFailed = hasBadAnswer(probes.filter(({ name }) => writes.some(({ probe }) => probe === name)));
  return claims
    .filter(({ kind }) => !(kind === "etcd-write" && ownWritesFailed))
    .filter(
      ({ kind, failed }) => failed.test(verdict.headline) && !hasBadAnswer(probes.filter((one) => one.kind === kind)),
    )
    .map(({ kind }) => `the headline has failures, and no ${kind} probe has any`);
}

function noneFailedOnlyWithoutBadAnswer({ probes, verdict }: JudgedRun): string[] {
  return claims.flatMap(({ kind, fine }) =>
    [...verdict.headline.matchAll(new RegExp(String.raw`${fine}(?: \(probe (.+?)\))?`, "g"))]
      .filter(([, name]) => hasBadAnswer(probes.filter((one) => (name ? one.name === name : one.kind === kind))))
      .filter(({ 0: said, index }) => !verdict.headline.startsWith(" after that", index + said.length))
      .map(([said]) => `“${said}”, and there are bad answers`),
  );
}

function heldHeadlineGivesOutageLength(run: JudgedRun): string[] {
  if (!isHeld(run)) return [];
  // The headline has two digits.
  const saidMs = 1.05 * Math.max(0, ...outagesInHeadline(run));
  return run.slos
    .filter(({ probe }) => run.probes.some((one) => one.name === probe && claims.some(({ kind }) => kind === one.kind)))
    .filter(({ measure }) => measure?.code === "outage" && measure.length.min > saidMs)
    .map(({ name, measured }) => `the headline leaves out the ${measured} of “${name}”`);
}

/** Names of SLOs and probes, and what a platform said, aren't our words. */
function writesAreCalledEtcdWrites({ verdict, writes }: JudgedRun): string[] {
  // These are the service's own.
  if (writes) return [];
  return verdict.headline
    .replaceAll(/“.*?”|\(.*?\)|probe \S+/g, "")
    .split(/\. /)
    .filter((sentence) => /\b(writes|(no|acknowledged|couldn.t) write)\b/i.test(sentence) && !sentence.includes("etcd"))
    .map((sentence) => `“${sentence}” doesn't say that it means etcd`);
}

function quietObserverSawNoOutage({ verdict, observers }: JudgedRun): string[] {
  const sentences = verdict.summary.split(/\. /);
  const quiet = sentences.filter((one) => one.includes("noticed nothing")).flatMap((one) => one.split(/,? /));
  return (observers?.outages ?? []).flatMap(({ by, target }) =>
    by.filter((name) => quiet.includes(name)).map((name) => `${name} noticed nothing, and saw an outage of ${target}`),
  );
}

function outageFitsIntoRecovery(run: JudgedRun): string[] {
  const withinMs = checksPassedMs(run) ?? Infinity;
  return outagesInHeadline(run)
    .filter((ms) => ms > withinMs)
    .map((ms) => `an outage of ${ms} ms was over within ${withinMs}`);
}

/** The held limits on outages that apply to the whole run, and to every observer. */
function heldLimits({ slos }: JudgedRun) {
  return slos.flatMap(({ verdict, among, part, probe, slo: { longestOutage: limitMs, during = "all" } }) =>
    verdict === "held" && limitMs !== undefined && during === "all" && among?.needed === among?.of
      ? { probe, limitMs, toMs: part!.toMs }
      : [],
  );
}

function heldSloHasNoLongerOutage(run: JudgedRun): string[] {
  return heldLimits(run).flatMap(({ probe, limitMs, toMs }) =>
    streamsOf(run.probes.filter(({ name }) => name === probe))
      .flatMap(({ outages }) => outages)
      .filter(({ start, length }) => start.max >= 0 && start.max <= toMs && length.min > limitMs)
      .map(({ length }) => `${probe} held a limit of ${limitMs} ms with an outage of ${length.min}`),
  );
}

/** The clients of a node that the verdict lists as not tested are no part of it. */
function heldSloHasNoLongerGap(run: JudgedRun): string[] {
  const untested = run.verdict.unchecked?.flatMap(({ code, names }) => (code === "ways" ? names : [])) ?? [];
  return heldLimits(run).flatMap(({ probe, limitMs }) =>
    seenByObservers(run)
      .filter((one) => one.probe === probe && one.longestUnknownMs! > limitMs && !untested.includes(one.name))
      .map((one) => `${probe} held a limit of ${limitMs} ms, and ${one.name} is unknown for ${one.longestUnknownMs!}`),
  );
}

function sumOfGapsIsCalledTotal(run: JudgedRun): string[] {
  const longestMs = Math.max(0, ...seenByObservers(run).map((one) => one.longestUnknownMs!));
  return durationsAfter("Nothing is known from .*? for", run)
    .filter((ms) => ms > 1.1 * longestMs && !run.verdict.headline.includes("in total"))
    .map((ms) => `nothing is known for ${ms} ms, and the longest gap is ${longestMs}`);
}

function heldRunHasOnlyHeldSlos(run: JudgedRun): string[] {
  return run.slos
    .filter(({ verdict }) => isHeld(run) && verdict !== "held")
    .map(({ name, verdict }) => `the run held, and “${name}” is ${verdict}`);
}

function downTargetIsNotDrawnAsUp({ targets, lives }: JudgedRun): string[] {
  const up = lives.flatMap(({ segments }) => segments).filter(({ state }) => state === "running" || state === "ready");
  return targets.flatMap(({ id, name, down, back }) => {
    const atMs = (down?.max ?? Infinity) + epsilonMs;
    return up
      .filter(
        ({ instanceId, fromMs, toMs }) =>
          instanceId === id && fromMs <= atMs && atMs < Math.min(toMs, back?.min ?? Infinity),
      )
      .map(({ state, toMs }) => `${name} was down at ${atMs}, and is drawn as ${state} until ${toMs}`);
  });
}

function tableAgreesWithRecord({ targets, waterfall }: JudgedRun): string[] {
  return waterfall.flatMap((row) => {
    const { state, down } = targets.find(({ fault, id }) => fault === row.fault && id === row.id)!;
    const shown = row.forGood === undefined ? (row.whole ? "back" : "not-proven") : "gone-for-good";
    if (shown !== state) return `${row.target} is ${state}, and ${shown} in the table`;
    return down && state === "back" && row.whole!.max === 0 ? `${row.target} went down, but not in the table` : [];
  });
}

/** Runs of older rules keep their verdicts. */
function heldRunHasEverythingBack(run: JudgedRun): string[] {
  return run.targets
    .filter(({ state }) => isHeld(run) && run.run.rules >= 3 && state === "not-proven")
    .map(({ name }) => `the run held, and ${name} was not seen to come back`);
}

function heldHeadlineNamesLosses(run: JudgedRun): string[] {
  const isSaid = /gone for good|did not wait for|was lowered from|machines? instead of/.test(run.verdict.headline);
  return run.targets
    .filter(({ state }) => isHeld(run) && state === "gone-for-good" && !isSaid)
    .map(({ name }) => `the headline leaves out that ${name} is gone for good`);
}

function headlineNamesLostWrites({ writes = [], verdict: { headline } }: JudgedRun): string[] {
  return writes
    .filter(({ lost }) => lost.count > 0 && !headline.includes(`${lost.count} acknowledged`))
    .map(({ probe, lost }) => `the headline passes over the ${lost.count} lost writes of ${probe}`);
}

/** A fault that the platform healed, as a kubelet does a frozen container, was only in force until then. */
function normalOnlyAfterUndo(run: JudgedRun): string[] {
  const withinMs = checksPassedMs(run) ?? Infinity;
  return run.faults
    .filter(
      ({ undone, injectedMs, healedWithinMs }) =>
        undone && injectedMs !== null && (healedWithinMs ?? undone.atMs - injectedMs) > withinMs + epsilonMs,
    )
    .map(({ id }) => `all was normal within ${withinMs} ms, while fault ${id} was in force`);
}

function normalOnlyWithEverythingBack(run: JudgedRun): string[] {
  if (!/Within .* of the fault|back to normal|everything that was hit is back/.test(run.verdict.headline)) return [];
  const withinMs = checksPassedMs(run) ?? Infinity;
  return run.waterfall
    .filter(({ whole, forGood }) => forGood !== undefined || !whole || whole.max > withinMs + epsilonMs)
    .map(({ target }) => `the headline has everything back, and the table doesn't have ${target} back by then`);
}

function normalOnlyAfterLastOutage(run: JudgedRun): string[] {
  const normalMs = Math.max(...run.faults.map(({ injectedMs }) => injectedMs ?? 0)) + (checksPassedMs(run) ?? Infinity);
  return streamsOf(
    run.probes.filter(({ name }) => !run.slos.some(({ probe, form }) => probe === name && form === "never")),
  )
    .filter(({ outages }) => outages.some(({ late, end }) => !late && end && end.min > normalMs))
    .map(({ name }) => `all was normal at ${normalMs}, before an outage of ${name} ended`);
}
