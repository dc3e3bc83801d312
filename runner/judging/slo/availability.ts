import type { Bar } from "../../core/index.ts";
import {
  atLeast,
  eachInWindow,
  failedInFlight,
  noData,
  notAsked,
  outagesIn,
  usedOf,
  type Finding,
  type SloInput,
} from "./finding.ts";
import { countsRequests, requestsIn, type RequestSum } from "./requests.ts";

interface Counted {
  readonly share: Bar;
  readonly failed: number;
  /** How many are known to be good or bad. */
  readonly of: number;
  readonly unknown: number;
}

/**
 * `availability`: the part of the window's questions that was answered well. Unknown answers, and questions that the
 * harness failed to ask, may have been either; those that failed in flight may count or not. They make the error bar.
 */
export function judgeAvailability(input: SloInput): Finding {
  const limit = input.slo.availability!;
  const counts = countsRequests(input.probe) ? "requests" : "answers";
  const counted = counts === "requests" ? ofRequests(input) : ofAnswers(input);
  if (counted.of === 0) return noData(input.probe.name);
  return {
    verdict: atLeast(counted.share, limit),
    measure: { code: "share", counts, ...counted },
    basis: { code: "measured" },
    used: usedOf(counted.failed / counted.of, 1 - limit),
  };
}

function ofAnswers({ probe, window }: SloInput): Counted {
  const answers = { good: 0, bad: 0, unknown: 0 };
  for (const stream of probe.streams) {
    eachInWindow(stream, window, (_start, _end, value) => (answers[value] += 1));
    answers.unknown += notAsked(stream, probe.everyMs, window) + failedInFlight(stream, window).length;
  }
  const { good, bad, unknown } = answers;
  const total = good + bad + unknown;
  // Where answers lag, each outage may have been longer or shorter by the delay.
  const shifted =
    Math.ceil((probe.delayMs ?? 0) / probe.everyMs) *
    probe.streams.flatMap((stream) => outagesIn(stream, window)).length;
  return {
    share: { min: Math.max(0, good - shifted) / total, max: (good + unknown + Math.min(bad, shifted)) / total },
    failed: bad,
    of: good + bad,
    unknown,
  };
}

/** The requests that were due in the window, over all streams. */
function ofRequests({ probe, window }: SloInput): Counted {
  const sums = probe.streams.map((stream) => requestsIn(stream, window));
  const total = (of: (sum: RequestSum) => number): number => sums.reduce((all, sum) => all + of(sum), 0);
  const [ok, failed, unknown] = [
    total((sum) => sum.ok.min),
    total((sum) => sum.failed.min),
    total((sum) => sum.unknown),
  ];
  const mostOk = total((sum) => sum.ok.max) + unknown;
  const mostFailed = total((sum) => sum.failed.max) + unknown;
  return { share: { min: ok / (ok + mostFailed), max: mostOk / (mostOk + failed) }, failed, of: ok + failed, unknown };
}
