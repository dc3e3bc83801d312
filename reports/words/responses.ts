import { measuredTime } from "../../runner/core/figures.ts";
import type { Counterpart, WellAgain } from "../../runner/core/index.ts";
import type { JudgedResponse, JudgedResponses, JudgedRun } from "../../runner/judging/index.ts";
import { because } from "./sentences.ts";

/** How long after its fault a response took effect, and whether it did. */
export function inForceInWords({ to, inForce, effect, error }: JudgedResponse): string {
  if (error !== null) return `failed: ${error}`;
  if (inForce) return `took effect ${measuredTime(inForce)} after fault ${to}${because(effect?.says)}`;
  return effect ? `was not seen to take effect: ${effect.says}` : "was not given";
}

/**
 * What the responses are worth: when all was well with them and without, each in a sentence. Where there is no run to
 * compare with, how to make one. Empty for a run that ended early.
 */
export function worthInWords(run: JudgedRun): string[] {
  const { responses } = run;
  if (!responses || responses.well.length === 0 || run.run.outcome !== "finished") return [];
  const { leftOut, well } = responses;
  const counterparts = responses.counterparts.filter((one) => one.well.length > 0);
  const [own, others] = leftOut ? ["without the response", "with it"] : ["with the response", "without it"];
  const all = wellOf(well);
  const said = `All was well ${wellInWords(all)} ${own}`;
  if (counterparts.length === 0)
    return [
      `${said}. There is nothing to compare that with yet, as there is no run ${others} here; ${leftOut ? "to make one, run the same command without --without-responses" : `make one: ${run.run.command} --without-responses`}`,
    ];
  const other = together(counterparts.map((one) => wellOf(one.well)));
  const runs =
    counterparts.length === 1
      ? `run ${counterparts[0]!.run}`
      : `${counterparts.length} runs, the last ${counterparts[0]!.run}`;
  return [
    `${said}, and ${wellInWords(other)} ${others} (${runs}): ${leftOut ? soonerInWords(other, all) : soonerInWords(all, other)}`,
    ...eachProbe(responses),
  ];
}

type Well = Omit<WellAgain, "probe">;

/** All is well when the last of them is. */
function wellOf(well: Counterpart["well"]): Well {
  const open = well.some(({ maxMs }) => maxMs === undefined);
  return {
    minMs: Math.max(...well.map(({ minMs }) => minMs)),
    ...(open ? {} : { maxMs: Math.max(...well.map(({ maxMs }) => maxMs!)) }),
    ...(well.some(({ onceUndone }) => onceUndone) ? { onceUndone: true as const } : {}),
  };
}

/** Several runs, each with an interval: the truth about the next one lies somewhere in all of them. */
function together(runs: readonly Well[]): Well {
  const open = runs.some(({ maxMs }) => maxMs === undefined);
  return {
    minMs: Math.min(...runs.map(({ minMs }) => minMs)),
    ...(open ? {} : { maxMs: Math.max(...runs.map(({ maxMs }) => maxMs!)) }),
    ...(runs.some(({ onceUndone }) => onceUndone) ? { onceUndone: true as const } : {}),
  };
}

function wellInWords({ minMs, maxMs, onceUndone }: Well): string {
  if (maxMs === undefined) return "not before the end of the run";
  if (maxMs === 0) return "all the time";
  return `${onceUndone ? "only when the drill had undone the fault, " : ""}after ${measuredTime({ min: minMs, max: maxMs })}`;
}

/** @param response with it, and then without */
function soonerInWords(response: Well, nothing: Well): string {
  if (response.onceUndone || response.maxMs === undefined) return "the response did not help";
  const least = nothing.minMs - response.maxMs;
  // How long it would have gone on is unknown.
  const most = nothing.onceUndone || nothing.maxMs === undefined ? Infinity : nothing.maxMs - response.minMs;
  if (least > 0) return `${measuredTime({ min: least, max: most })} sooner`;
  if (most < 0) return `${measuredTime({ min: -most, max: -least })} later`;
  return "no measurable difference";
}

/** Where several probes suffered, the response may have helped only some. */
function eachProbe({ well, counterparts, leftOut }: JudgedResponses): string[] {
  const suffered = well.flatMap((one) => {
    const same = counterparts.flatMap((run) => run.well.filter(({ probe }) => probe === one.probe));
    const other = same.length > 0 ? together(same) : undefined;
    return other && (one.maxMs !== 0 || other.maxMs !== 0) ? [{ one, other }] : [];
  });
  if (suffered.length < 2) return [];
  return suffered.map(
    ({ one, other }) =>
      `${one.probe}: well ${wellInWords(one)}, and ${wellInWords(other)} ${leftOut ? "with the response" : "without it"}: ${leftOut ? soonerInWords(other, one) : soonerInWords(one, other)}`,
  );
}
