import { count, listed, listedInProse } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type {
  EffectFacts,
  FaultFacts,
  JudgedFault,
  JudgedRun,
  Noticed,
  RunFacts,
  Spared,
} from "../../runner/judging/index.ts";
import { actsOf } from "../data/faults.ts";
import { withKeyRepeats } from "../data/repeats.ts";
import { aside, because, clauses, targetsByZone, was } from "./sentences.ts";

export function faultInWords<Fault extends FaultFacts>(
  fault: Fault,
): Omit<Fault, "effect"> & Pick<JudgedFault, "effect"> {
  const { effect, ...rest } = fault;
  if (!effect) return rest;
  const { over, ...seen } = effect;
  return {
    ...rest,
    effect: { ...seen, says: effectOf(fault, effect), ...(over && { over: { ...over, says: overOf(fault, over) } }) },
  };
}

export function effectOf(fault: FaultFacts, { value, saw, noticed }: EffectFacts): string {
  if (value === "hit-nothing") return allSpared(fault.spared);
  const seen = noticed ? noticeOf(noticed) : saw.length > 0 ? listed(saw, 3) : "";
  return value === "seen" ? clauses(seen, sparedInPart(fault)) : seen || "nobody looked";
}

function noticeOf(noticed: Noticed): string {
  switch (noticed.code) {
    case "outage":
      return `probe ${noticed.stream} had an outage meanwhile${because(noticed.why)}`;
    case "alert":
      return `the alert (probe ${noticed.stream}) fired meanwhile`;
    case "silence":
      return `${noticed.target ?? "a target"} stopped answering`;
    case "got-past":
      return `probe ${noticed.probe} saw consumers get past it`;
  }
}

function overOf({ lastsMs }: FaultFacts, { lastedMs, saw }: NonNullable<EffectFacts["over"]>): string {
  return `ended by somebody else after at most ${time(lastedMs, "up")}${lastsMs === undefined ? "" : ` of ${time(lastsMs)}`}: ${listed(saw, 3)}`;
}

function whySpared(spared: Spared): string {
  return clauses(...new Set(spared.map(({ why }) => why)));
}

export function allSpared(spared: Spared): string {
  return `${spared.length > 3 ? `all ${spared.length} targets` : listed(spared.map(({ target }) => target.name))} ${was(spared.length)} spared${aside(whySpared(spared))}`;
}

/** `1 of 6 pods was spared (web-2): …`; empty if it hit all of its targets, or none. */
export function sparedInPart({ targets, spared }: FaultFacts): string {
  if (targets.length === 0 || spared.length === 0) return "";
  const parts = [...Map.groupBy(spared, ({ target }) => target.kind)].map(
    ([kind, { length }]) =>
      `${length} of ${count(length + targets.filter((target) => target.kind === kind).length, kind)}`,
  );
  return `${listedInProse(parts)} ${was(spared.length)} spared (${listed(
    spared.map(({ target }) => target.name),
    3,
  )})${because(whySpared(spared))}`;
}

/** What a fault aimed at, for a table. */
export function targetsInWords({ targets, surge }: Pick<FaultFacts, "targets" | "surge">): string {
  if (surge)
    return `probe ${surge.probe}, from ${Number(surge.baseRate.toFixed(2))} to ${Number(surge.peakRate.toFixed(2))} requests a second`;
  return targets.length > 0 ? targetsByZone(targets) : "no named target";
}

/** The note under a list that has only the telling repeats; empty if it has all. */
export function omittedRepeats(run: JudgedRun): string[] {
  const omitted = run.faults.length - withKeyRepeats(run).faults.length;
  const shown = "Of a fault's repeats, the first and the slowest are shown, and the first and last that went wrong";
  return omitted === 0 ? [] : [`${shown}. report.json has the other ${count(omitted, "repeat")}.`];
}

/** An id such as `zone` reads badly in a sentence: it is quoted, or left out if there is only one fault. */
export function faultName(fault: FaultFacts, run: RunFacts): string {
  return actsOf(run).length === 1 ? "the fault" : `${"to" in fault ? "response" : "fault"} “${fault.id}”`;
}
