// What the parts of one report must agree on. Each invariant returns its contradictions, in words.
import assert from "node:assert/strict";
import type { JudgedRun, JudgedStream } from "../../runner/judging/index.ts";
import { parseDuration } from "../../scenarios/duration.ts";
import { verdictText } from "../verdict-text.ts";

export const invariants = {
  laneIsNotGoodDuringOutage,
  outageHasBadAnswerOrIsStall,
  estimateIsWithinErrorBar,
  failedOnlyWithBadAnswer,
  noneFailedOnlyWithoutBadAnswer,
  heldVerdictGivesOutageLength,
  writesAreCalledEtcdWrites,
  quietObserverSawNoOutage,
  outageFitsIntoRecovery,
  heldSloHasNoLongerOutage,
  heldSloHasNoLongerGap,
  heldRunHasOnlyHeldSlos,
  downTargetIsNotDrawnAsUp,
  tableAgreesWithRecord,
  heldRunHasEverythingBack,
  heldVerdictNamesLosses,
  verdictNamesLostWrites,
  sentenceIsShort,
  faultLastedAsLongAsSaid,
  recoveredOnlyAfterUndo,
  lossIsNotCalledRecovered,
  recoveredOnlyWithEverythingBack,
  recoveredOnlyAfterLastOutage,
} satisfies Record<string, (run: JudgedRun) => string[]>;

export function contradictionsIn(run: JudgedRun): string[] {
  return Object.entries(invariants).flatMap(([name, check]) => check(run).map((says) => `${name}: ${says}`));
}

/** Returns the run, unless its report contradicts itself. */
export function checked(run: JudgedRun): JudgedRun {
  const found = contradictionsIn(run);
  assert.ok(found.length === 0, ["the report contradicts itself", verdictText(run.verdict), ...found].join("\n"));
  return run;
}

/** Allows for rounding in the journal. */
const epsilonMs = 1;
const duration = String.raw`(?:\d[\d.]* (?:ms|s|min|h)\b ?)+`;

/** The durations that follow these words. Of a range, it is the lower end. */
function durationsAfter(words: string, lines: readonly string[] = []): number[] {
  const pattern = new RegExp(`(?:${words}) (?:about |at most |at least )?(${duration})`, "g");
  return [...lines.join("\n").matchAll(pattern)].map(([, text]) =>
    parseDuration(text!.replace("min", "m").replaceAll(" ", ""))!,
  );
}

const impactOf = ({ verdict }: JudgedRun): readonly string[] => verdict.fields?.impact ?? [];
const outagesSaid = (run: JudgedRun): number[] =>
  durationsAfter("outages? lasted|(?:failed|stalled|down|held up|the longest) for", impactOf(run));
const recoveredMs = ({ verdict }: JudgedRun): number | undefined =>
  durationsAfter("^everything (?:else )?had recovered", verdict.fields?.recovery)[0];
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
  { kind: "http", failed: /requests failed/i, fine: "no request failed" },
  { kind: "etcd-write", failed: /writes failed/i, fine: "no etcd write failed" },
  { kind: "kube-api", failed: /API was down/, fine: "the API stayed up" },
];

function failedOnlyWithBadAnswer({ probes, verdict, writes = [] }: JudgedRun): string[] {
  const text = [verdict.summary, ...(verdict.fields?.impact ?? [])].join("\n");
  const ownWritesFailed = hasBadAnswer(probes.filter(({ name }) => writes.some(({ probe }) => probe === name)));
  return claims
    .filter(({ kind }) => !(kind === "etcd-write" && ownWritesFailed))
    .filter(({ kind, failed }) => failed.test(text) && !hasBadAnswer(probes.filter((one) => one.kind === kind)))
    .map(({ kind }) => `the verdict has failures, and no ${kind} probe has any`);
}

function noneFailedOnlyWithoutBadAnswer(run: JudgedRun): string[] {
  const hasFailedSince = ({ streams }: JudgedRun["probes"][number]): boolean =>
    streams.some(({ bad, badBefore = 0 }) => bad > badBefore);
  const isMeant = (name: string): boolean => run.slos.some(({ probe, form }) => probe === name && form === "never");
  return claims.flatMap(({ kind, fine }) =>
    impactOf(run).flatMap((line) => {
      const [said, names] = new RegExp(`^(?:probes? (.+): )?${fine}`).exec(line) ?? [];
      const probes = run.probes.filter((one) =>
        names ? names.split(/, | and /).includes(one.name) : one.kind === kind && !isMeant(one.name),
      );
      return said !== undefined && probes.some(hasFailedSince) ? `“${said}”, and there are bad answers` : [];
    }),
  );
}

function heldVerdictGivesOutageLength(run: JudgedRun): string[] {
  if (!isHeld(run)) return [];
  // The verdict has two digits.
  const saidMs = 1.1 * Math.max(0, ...outagesSaid(run));
  return run.slos
    .filter(({ probe }) => run.probes.some((one) => one.name === probe && claims.some(({ kind }) => kind === one.kind)))
    .filter(({ measure }) => measure?.code === "outage" && measure.length.min > saidMs)
    .map(({ name, measured }) => `the verdict leaves out the ${measured} of “${name}”`);
}

/** Names of SLOs and probes, and what a platform said, aren't our words. */
function writesAreCalledEtcdWrites({ verdict, writes }: JudgedRun): string[] {
  // These are the service's own.
  if (writes) return [];
  return [verdict.summary, ...(verdict.fields?.impact ?? [])]
    .map((line) => line.replaceAll(/“.*?”|\(.*?\)|probes? [^:]+:/g, ""))
    .filter((sentence) => /\b(writes|(no|acknowledged|couldn.t) write)\b/i.test(sentence) && !sentence.includes("etcd"))
    .map((sentence) => `“${sentence}” doesn't say that it means etcd`);
}

function quietObserverSawNoOutage(run: JudgedRun): string[] {
  return impactOf(run).flatMap((line) => {
    const [, probe, names] = /^(?:probe (\S+): )?.*seen only from (?!.* more$)(.+)/.exec(line) ?? [];
    const outages = (run.observers?.outages ?? []).filter(
      (one) => names !== undefined && one.length.min > 0 && (probe ?? one.probe) === one.probe,
    );
    // A line without a label may be about any of the probes.
    const unnamed = [...Map.groupBy(outages, (one) => one.probe).values()].map((some) =>
      some.flatMap(({ by }) => by.filter((name) => name !== "here" && !names!.includes(name))),
    );
    return unnamed.some(({ length }) => length === 0)
      ? []
      : unnamed.flat().map((name) => `${name} is said to have seen nothing, and saw an outage`);
  });
}

/** An outage that began before the fault may be longer. */
function outageFitsIntoRecovery(run: JudgedRun): string[] {
  const withinMs = recoveredMs(run) ?? Infinity;
  const earlyMs = Math.max(
    0,
    ...streamsOf(run.probes).flatMap(({ outages }) =>
      outages.flatMap(({ start, end }) => ((end?.max ?? Infinity) > 0 ? -start.min : [])),
    ),
  );
  return outagesSaid(run)
    .filter((ms) => ms > 1.05 * (withinMs + earlyMs))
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

function heldVerdictNamesLosses(run: JudgedRun): string[] {
  const isSaid = /gone for good|did not wait for|was lowered from|machines? instead of/.test(verdictText(run.verdict));
  return run.targets
    .filter(({ state }) => isHeld(run) && state === "gone-for-good" && !isSaid)
    .map(({ name }) => `the verdict leaves out that ${name} is gone for good`);
}

function verdictNamesLostWrites(run: JudgedRun): string[] {
  return (run.writes ?? [])
    .filter(({ lost }) => lost.count > 0)
    .filter(({ lost, acknowledged }) => !impactOf(run).join().includes(`${lost.count} of ${acknowledged} acknowledged`))
    .map(({ probe, lost }) => `the verdict passes over the ${lost.count} lost writes of ${probe}`);
}

/** Names and quotations can be of any length. */
function sentenceIsShort({ verdict: { summary, fields } }: JudgedRun): string[] {
  const words = summary.replaceAll(/“.*?”/g, "").split(/\s+/).length;
  return fields && words > 25 ? [`the verdict's sentence has ${words} words`] : [];
}

/** No fault is said to have lasted beyond the verification of the last undo. */
function faultLastedAsLongAsSaid({ faults, responses, measured, verdict }: JudgedRun): string[] {
  const all = [...faults, ...(responses?.given ?? [])];
  const longestMs = Math.max(0, ...all.map(({ undone, intentMs }) => (undone ? undone.atMs - intentMs : 0)));
  return durationsAfter(" for", measured ? [] : verdict.fields?.fault)
    .filter((ms) => ms > 1.05 * longestMs + epsilonMs)
    .map((ms) => `a fault lasted ${ms} ms, and was undone within ${longestMs}`);
}

/** A fault that something else ended, as a kubelet does a frozen container, was only in force until then. */
function recoveredOnlyAfterUndo(run: JudgedRun): string[] {
  const withinMs = recoveredMs(run) ?? Infinity;
  // What firedrill cleans up after a kill, or after a command without an undo, was not in force.
  const withoutUndo = run.plan?.faults.filter(({ maySurvive, undoOnlyCleansUp }) => maySurvive ?? undoOnlyCleansUp);
  return run.faults
    .filter(({ id, step, open }) => open || !withoutUndo?.some((one) => one.id === (step?.fault ?? id)))
    .filter(({ healedWithinMs, effect, surge }) => healedWithinMs === undefined && !effect?.over && !surge)
    .filter(({ undone, open }) => (open && withinMs < Infinity) || (undone && undone.atMs > withinMs + epsilonMs))
    .map(({ id }) => `everything had recovered within ${withinMs} ms, while fault ${id} was in force`);
}

/** Nothing replaces a node without a group, or what a smaller size made redundant, and nothing is missing then. */
function lossIsNotCalledRecovered({ targets, verdict }: JudgedRun): string[] {
  const isWhole = /^(everything had recovered|no outage was seen, and all)/.test(verdict.fields?.recovery?.[0] ?? "");
  return targets
    .filter(({ notReplaced }) => notReplaced !== "node-without-group" && notReplaced !== "scaled-down")
    .filter(({ state }) => isWhole && state === "gone-for-good")
    .map(({ name }) => `the verdict has everything recovered, and ${name} is gone for good`);
}

function recoveredOnlyWithEverythingBack(run: JudgedRun): string[] {
  const withinMs = recoveredMs(run);
  if (withinMs === undefined) return [];
  return run.waterfall
    .filter(
      ({ whole, forGood, until }) => forGood === undefined && !until && (!whole || whole.min > withinMs + epsilonMs),
    )
    .map(
      ({ target }) => `the verdict has everything recovered, and the table doesn't have ${target} recovered by then`,
    );
}

function recoveredOnlyAfterLastOutage(run: JudgedRun): string[] {
  const withinMs = recoveredMs(run) ?? Infinity;
  return streamsOf(
    run.probes.filter(
      ({ name }) =>
        !run.slos.some(({ probe, form, counts }) => probe === name && (form === "never" || counts === "attempts")),
    ),
  )
    .filter(({ outages }) => outages.some(({ late, end }) => !late && end && end.min > withinMs))
    .map(({ name }) => `everything had recovered at ${withinMs}, before an outage of ${name} ended`);
}
