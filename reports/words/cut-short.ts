// What a headline says of faults that ended before their time.
import { listed, listedInProse } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import type { RunFacts } from "../../runner/judging/index.ts";

/** When the faults were undone, what that left out, and how to go on; one clause for each sentence. */
export function earlyUndoInWords({
  run: { undoneEarly },
  faults,
  plan,
  scenario,
  verdict: { basis },
}: RunFacts): string[] {
  if (!undoneEarly) return [];
  const { slo, caller, atMs } = undoneEarly;
  const undone = faults.filter(
    (fault) => fault.injectedMs !== null && fault.undone?.verified && fault.undone.atMs >= atMs,
  );
  const skipped = (plan?.faults ?? []).flatMap(({ id }) =>
    faults.some((fault) => fault.id.split("/")[0] === id && fault.injectedMs !== null) ? [] : `“${id}”`,
  );
  const what =
    undone.length === 0
      ? "the drill was ended"
      : undone.length === 1
        ? "the fault was undone"
        : "the faults were undone";
  const which = basis.code === "slo" && basis.slo === slo && basis.others === 0 ? "the SLO" : `“${slo}”`;
  const why = caller ? `too many calls from pod ${caller.pod} had failed` : `${which} was already broken`;
  const goOn = scenario.undoEarly ? "; to run the whole drill, add --no-undo-early" : "";
  return [
    `${what} early, after ${roughTime(atMs)}, as ${why}${goOn}`,
    ...(skipped.length === 0 ? [] : [`not injected: ${listedInProse(skipped)}`]),
  ];
}

/** Whether and when the service came back after a stop condition. */
export function returnAfterAbort({
  verdict: { basis },
  run: { ending },
  probes,
  loads,
  observers,
}: RunFacts): string[] {
  if (basis.code !== "ended-early" || !basis.watched) return [];
  const { fromMs, toMs, back } = basis.watched;
  if (back) {
    const hadLoad = loads ?? (!observers && probes.some(({ streams }) => streams.some(({ requests }) => requests)));
    return [
      `the service was back within ${roughTime(Math.max(1, back.max - fromMs), "up")} of the abort${hadLoad ? ", without the drill's load" : ""}`,
    ];
  }
  const state = basis.stillBad?.length
    ? `checks were still failing (probe ${listed(basis.stillBad, 3)})`
    : "the service was not yet steady";
  const isTimeout = ending?.code === "stop-condition" && ending.recovered === false;
  return [
    `${state} ${roughTime(toMs - fromMs)} after the abort, when ${isTimeout ? "the recovery timeout ran out" : "the run ended"}`,
  ];
}
