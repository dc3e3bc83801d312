import { count } from "../../runner/core/counts.ts";
import { roughTime, time } from "../../runner/core/durations.ts";
import { listed, listedInProse } from "../../runner/core/lists.ts";
import type {
  Doubt,
  EffectFacts,
  FaultFacts,
  JudgedFault,
  Noticed,
  RunFacts,
  Spared,
} from "../../runner/judging/index.ts";
import { absenceInWords } from "./endings.ts";
import { aside, because, clauses, firstClauses, was } from "./sentences.ts";

/** A fault or a response, with the words for its effect. */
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

function effectOf(fault: FaultFacts, { value, saw, noticed }: EffectFacts): string {
  if (value === "hit-nothing") return allSpared(fault.spared);
  const seen = noticed ? noticeOf(noticed) : saw.length > 0 ? listed(saw, 3) : "";
  return value === "seen" ? clauses(seen, sparedInPart(fault)) : seen || "nobody looked";
}

function noticeOf(noticed: Noticed): string {
  switch (noticed.code) {
    case "outage":
      return `probe ${noticed.stream} had an outage meanwhile${because(noticed.why)}`;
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

function allSpared(spared: Spared): string {
  return `${spared.length > 3 ? `all ${spared.length} targets` : listed(spared.map(({ target }) => target.name))} ${was(spared.length)} spared${aside(whySpared(spared))}`;
}

/** `1 of 6 pods was spared (web-2): …`; empty if it hit all of its targets, or none. */
function sparedInPart({ targets, spared }: FaultFacts): string {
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

/** Faults and responses, each with what it is called: `fault zone`. */
export function actsOf({ faults, responses }: RunFacts): (FaultFacts & { readonly called: string })[] {
  return [
    ...faults.map((fault) => ({ ...fault, called: `fault ${fault.id}` })),
    ...(responses?.given ?? []).map((response) => ({ ...response, called: `response ${response.id}` })),
  ];
}

/** An id such as `zone` reads badly in a sentence: it is left out if there is only one fault. */
function inProse({ called }: { readonly called: string }, run: RunFacts): string {
  return actsOf(run).length === 1 ? "the fault" : called;
}

/**
 * What a verdict of held doesn't rest on, a clause each: it was spared, nobody could see it, or it took effect only in
 * part.
 */
export function caveatsOf(run: RunFacts): string[] {
  return actsOf(run).flatMap((fault) => {
    const { value, saw = [], partly = [] } = fault.effect ?? {};
    return [
      sparedInPart(fault),
      value === "unobservable" ? `nobody could see whether ${fault.called} took effect: ${saw.join(", ")}` : "",
      partly.length === 0
        ? ""
        : `${inProse(fault, run)} took effect only in part: ${partly.length > 2 ? `${partly[0]!}; the same goes for ${partly.length - 1} more` : clauses(...partly)}`,
    ].filter(Boolean);
  });
}

/** Why a run proves less than its drill says, as a clause. */
export function doubtInWords(doubt: Doubt, run: RunFacts): string {
  const fault = "fault" in doubt ? actsOf(run).find(({ id }) => id === doubt.fault)! : undefined;
  switch (doubt.code) {
    case "no-effect":
      return `${inProse(fault!, run)} ${fault!.effect!.value === "hit-nothing" ? "hit nothing" : "was not seen to take effect"}: ${effectOf(fault!, fault!.effect!)}`;
    case "untried":
      return `none of the pods that “${doubt.slo}” is about was hit: ${allSpared(doubt.spared)}`;
    case "ended-by-others": {
      const { called, effect, undone } = fault!;
      return effect?.over
        ? clauses(`${called} was ${overOf(fault!, effect.over)}`, ...(undone?.notAsBefore ?? []))
        : `${called} was ended early by somebody else${because(undone?.hadEnded?.join(", "))}`;
    }
    case "unnoticed":
      return `there is no sign that fault ${doubt.fault} reached anything: ${doubt.why}, and no probe noticed it; add a probe for what it hits`;
    case "idle-responses":
      return `${listedInProse(doubt.responses.map((id) => `response ${id}`))} had nothing to fix, as no check failed (probe ${listed(doubt.probes)}); hit something that the probes depend on`;
    case "left-missing": {
      const all = [
        ...(doubt.absent?.map(absenceInWords) ?? doubt.missing),
        ...doubt.notBack.map((target) => `${target} was not seen to come back`),
        ...doubt.stillBad.map(({ stream, why }) => `checks were still failing (probe ${stream}${because(why)})`),
        ...(doubt.unsteady ?? []).map((stream) => `there was no lasting recovery (probe ${stream})`),
      ];
      return `not everything was back ${roughTime(doubt.afterMs, "down")} after the ${run.measured ? "start" : "fault"}: ${firstClauses(all)}`;
    }
    case "return-unknown":
      return `nobody could check whether everything was back: ${doubt.why}`;
  }
}
