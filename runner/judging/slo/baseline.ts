import { downtimeLimitMs, toleranceOf } from "../../../scenarios/slo-forms.ts";
import type { Outage, SloFacts } from "../judged-run.ts";
import { failureLogOf, type Failure } from "../partial/failures.ts";
import type { History, ProbeHistory, StreamHistory } from "../run-history.ts";
import { isCertain, outagesIn, requestsIn, countInWindow, countsRequests, type Window } from "./finding.ts";

interface Counts {
  readonly failed: number;
  readonly of: number;
}

/** A baseline is short, and ends with good answers, so it may look a little better than the service is. */
const nearly = 0.8;

/** A fault can't be blamed for what the service did without it: such an SLO is inconclusive instead of broken. */
export function adjustForBaselineFailures(
  facts: SloFacts,
  history: History,
  probe: ProbeHistory | undefined,
): SloFacts {
  const { slo, part, verdict, measure } = facts;
  if (history.rules < 5 || verdict !== "broken" || !probe || !part || probe.wall !== undefined) return facts;
  if (probe.traits.isSecurityCheck || probe.streams.some(({ isLost }) => isLost)) return facts;
  const baseline = { fromMs: Math.min(...probe.streams.map(firstMs)), toMs: 0 };
  const before = probe.streams.flatMap(failedBefore);
  if (before.length === 0) return facts;
  const failed = before.reduce((sum, one) => sum + one.failed, 0);
  const of = Math.max(failed, countsIn(probe, baseline).of);
  const excused: SloFacts = {
    ...facts,
    verdict: "inconclusive",
    used: null,
    basis: { code: "failing-before", failed, of },
  };
  const limitMs = downtimeLimitMs(slo);
  if (limitMs !== undefined && isUsualShare({ failed, of }, probe, part, limitMs)) return excused;
  // A service that never came back is worse off than one that did before.
  if (measure.code === "no-recovery") return facts;
  const after = countsIn(probe, part);
  if (failed / of < (nearly * after.failed) / after.of) return facts;

  const [beforeMs, afterMs] = [longestBefore(probe), longestIn(probe, part)];
  const isAsLong = beforeMs >= nearly * afterMs;
  const isAsBad =
    slo.availability === undefined
      ? Object.keys(toleranceOf(slo)).length > 0 && isAsLong && beforeMs >= (limitMs ?? 0)
      : failed / of > 1 - slo.availability;
  return isAsBad ? excused : facts;
}

/** Whether all outages above the limit are only a share of the requests that the baseline's scattered failures match. */
function isUsualShare(before: Counts, { streams }: ProbeHistory, part: Window, limitMs: number): boolean {
  const isScattered = ({ partial }: Outage): boolean =>
    partial !== undefined && !partial.clients && !partial.byKey && partial.totalMs === undefined;
  const early = streams.flatMap(({ outages }) => outages).filter(({ start }) => start.max < 0);
  if (before.failed < 2 || early.some((one) => !isScattered(one) && one.length.min >= 1_000)) return false;
  const long = streams.flatMap((stream) => outagesIn(stream, part)).filter(({ length }) => length.min > limitMs);
  return long.length > 0 && long.every((one) => isScattered(one) && !isClearlyHigher(one.partial!, before));
}

/** The test for two proportions, at two standard errors. */
function isClearlyHigher(a: Counts, b: Counts): boolean {
  const pooled = (a.failed + b.failed) / (a.of + b.of);
  return a.failed / a.of - b.failed / b.of > 2 * Math.sqrt(pooled * (1 - pooled) * (1 / a.of + 1 / b.of));
}

function firstMs({ observations }: StreamHistory): number {
  return observations.range().start[0] ?? 0;
}

/** What was still in flight at the first fault may have failed because of it, and is left out. */
function failedBefore(stream: StreamHistory): Failure[] {
  return failureLogOf(stream).failures.filter(({ knownMs }) => knownMs < 0);
}

function countsIn(probe: ProbeHistory, window: Window): Counts {
  if (!countsRequests(probe)) {
    const { good, bad } = countInWindow(probe, window);
    return { failed: bad, of: good + bad };
  }
  const sums = probe.streams.map((stream) => requestsIn(stream, window));
  const failed = sums.reduce((sum, one) => sum + one.failed.min, 0);
  return { failed, of: sums.reduce((sum, { ok }) => sum + ok.min, failed) };
}

/** One that went on through the fault counts in full: it was there anyway. */
function longestBefore({ streams }: ProbeHistory): number {
  const early = streams.flatMap(({ outages }) => outages).filter((one) => isCertain(one) && one.start.max < 0);
  return Math.max(0, ...early.map(({ lengthMs }) => lengthMs));
}

function longestIn({ streams }: ProbeHistory, window: Window): number {
  return Math.max(0, ...streams.flatMap((stream) => outagesIn(stream, window)).map(({ lengthMs }) => lengthMs));
}
