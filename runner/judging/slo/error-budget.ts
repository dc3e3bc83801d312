import type { Bar } from "../../core/index.ts";
import { outagesBetween } from "../outages.ts";
import { joined, type Stall } from "../presence.ts";
import type { ProbeHistory, StreamHistory } from "../run-history.ts";
import {
  atMost,
  countOutages,
  eachInWindow,
  isCertain,
  noData,
  outagesIn,
  unheardOf,
  usedOf,
  type Finding,
  type SloInput,
  type Window,
} from "./finding.ts";
import { requestsIn } from "./requests.ts";

/**
 * `errorBudget`: the service may be bad for (1 − slo) of its window, and the drill may spend so much of that. Spent are
 * the outages, and for each bad answer outside of them one interval (at most two: it may have begun right after the
 * question before, and ended right before the one after). A stretch in which no good answer came may have been bad or
 * not. With several streams, the one that spent most counts.
 */
export function judgeErrorBudget({ slo, probe, window }: SloInput): Finding {
  const { slo: target, window: budgetMs, spend } = slo.errorBudget!;
  const allowedMs = spend * (1 - target) * budgetMs;
  const unheard = unheardOf(probe, window);
  const spent = probe.streams
    .filter(({ name }) => !unheard.includes(name))
    .map((stream) => (stream.requests ? spentByRequests(stream, window) : spentOn(stream, probe, window)));
  const most = spent.sort((a, b) => b.length.max - a.length.max)[0];
  if (!most) return noData(probe.name);

  const kept = atMost(most.length, allowedMs);
  const isUnheard = kept === "held" && unheard.length > 0;
  return {
    verdict: isUnheard ? "inconclusive" : kept,
    measure: { code: "budget", ...most, allowedMs },
    basis: isUnheard ? { code: "no-data", stream: unheard[0]! } : { code: "measured" },
    used: usedOf(most.bestMs, allowedMs),
  };
}

function spentOn(stream: StreamHistory, probe: ProbeHistory, window: Window) {
  const outages = outagesIn(stream, window);
  const isolated: number[] = [];
  eachInWindow(stream, window, (start, _end, value) => {
    if (value === "bad" && outagesBetween(outages, start, start).length === 0) isolated.push(start);
  });
  const spans = outages.map(({ start, end }): Stall => ({ from: start.min, to: end?.max ?? Infinity }));
  // They may overlap: when an answer was given is only known up to its error bar.
  const mostMs = joined([...spans, ...withoutGood(stream, probe, window, isolated)]).reduce(
    (sum, { from, to }) => sum + (to - from),
    0,
  );
  const length: Bar = {
    min: outages.reduce((sum, one) => sum + one.length.min, 0),
    max: mostMs + isolated.length * (2 * probe.everyMs + (probe.delayMs ?? 0)),
  };
  const bestMs = outages.reduce((sum, one) => sum + one.lengthMs, 0) + isolated.length * probe.everyMs;
  const by = { outages: countOutages(outages), singles: isolated.length };
  return { length, bestMs, by, isSure: isolated.length > 0 || outages.some(isCertain) };
}

/**
 * Stretches of the window, longer than two intervals, in which no good answer came. Answers that take long, but come as
 * often as they are asked for, leave none.
 *
 * @param isolated when bad answers outside of outages were asked for: each stands between two good ones
 */
function withoutGood(
  { observations }: StreamHistory,
  { everyMs }: ProbeHistory,
  { fromMs, toMs }: Window,
  isolated: readonly number[],
): Stall[] {
  const cameMs = new Float64Array(observations.size + 1);
  let size = 0;
  observations.each((_start, end, value) => {
    if (value === "good") cameMs[size++] = end;
  });
  cameMs[size++] = Infinity;
  const found: Stall[] = [];
  let before = -Infinity;
  for (const came of cameMs.subarray(0, size).sort()) {
    const [from, to] = [Math.max(before, fromMs), Math.min(came, toMs)];
    const isEdge = !Number.isFinite(came - before);
    // Around a single bad answer, and up to the first one and from the last one on, two intervals may take a little
    // longer.
    if (
      to - from > 2 * everyMs &&
      (to - from > 2.5 * everyMs || !(isEdge || isolated.some((start) => start > from && start < to)))
    )
      found.push({ from, to });
    before = came;
  }
  return found;
}

/**
 * Of a probe that counts requests: each that failed spends the time between two of them, so that a service which fails
 * every second one for a minute spends half a minute.
 */
function spentByRequests(stream: StreamHistory, window: Window) {
  const { ok, failed, unknown } = requestsIn(stream, window);
  const { spacingMs } = stream.requests!;
  const length: Bar = { min: failed.min * spacingMs, max: (failed.max + unknown) * spacingMs };
  const by = { failed: failed.min, of: ok.min + failed.min, unknown };
  return { length, bestMs: failed.min * spacingMs, by, isSure: failed.min > 0 };
}
