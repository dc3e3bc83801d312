import { idInDrill, type Bar } from "../../core/index.ts";
import { faultBar, injectionsOf } from "../fault-times.ts";
import { stalledMs, type Stall } from "../observations.ts";
import type { FaultHistory } from "../run-history.ts";
import {
  atMost,
  gapIn,
  mostlyStalled,
  noData,
  notMeasured,
  rank,
  timeOf,
  unseenIn,
  usedOf,
  type Finding,
  type SloInput,
  type Window,
} from "./finding.ts";
import { recoveryFrom, recoveryOf } from "./recovery.ts";

/**
 * `recoversWithin`: from a fault to a lasting recovery; zero if the probe never went bad. The last stream to recover
 * decides. Each fault, each step of one and each strike gets the full time, and the worst counts. An SLO that
 * names a fault only covers that one, but anything still bad at the end has not recovered.
 */
export function judgeRecovery(given: SloInput): Finding {
  const input = { ...given, faults: strikesOf(given.faults, given.stableForMs) };
  const { slo, faults } = input;
  const meant = meantBy(input).filter(wasHit);
  if (meant.length === 0) return notMeasured({ code: "no-fault", fault: slo.from ?? faults[0]?.id ?? "" });
  const own = meant.map((part) => ({ part, ...judgeFrom(part, input) }));
  const left = own.every(({ length }) => length.max !== Infinity)
    ? leftBadBy(
        faults.filter((fault) => !meant.includes(fault)),
        input,
      )
    : undefined;
  const found = left ? [...own, { part: left, ...judgeFrom(left, input) }] : own;
  const worst = found.reduce((a, b) =>
    (rank[b.finding.verdict] - rank[a.finding.verdict] || b.length.max - a.length.max) > 0 ? b : a,
  );
  const { finding, part } = worst;
  const isFirst = slo.from === undefined && part === faults[0] && !part.step;
  if (found.length === 1 || isFirst) return finding;
  return {
    ...finding,
    worstOf: {
      faults: found.length,
      fault: part.id,
      ...(!given.faults.includes(part) && { took: part.targets.map(({ name }) => name) }),
    },
  };
}

/** A broken SLO has always used more than its whole limit. */
export const justMore = 1.001;

function wasHit({ injectedMs, failedMs }: FaultHistory): boolean {
  return injectedMs !== null || failedMs !== null;
}

/** The fault that an SLO names; otherwise all faults that no other SLO names. */
function meantBy({ slo, faults, apart }: SloInput): FaultHistory[] {
  if (slo.from !== undefined) return injectionsOf(slo.from, faults);
  return faults.filter((fault) => !apart?.has(idInDrill(fault)) || idInDrill(fault) === idInDrill(faults[0]!));
}

function leftBadBy(
  others: readonly FaultHistory[],
  { probe, window, stableForMs }: SloInput,
): FaultHistory | undefined {
  return others
    .filter(wasHit)
    .findLast((fault) => recoveryOf(probe, { fromMs: faultBar(fault).min, toMs: window.toMs }, stableForMs)?.endsBad);
}

function judgeFrom(fault: FaultHistory, input: SloInput): { finding: Finding; length: Bar } {
  const { slo, probe, stableForMs } = input;
  const limit = slo.recoversWithin!;
  const begun = faultBar(fault);
  const { recovery, toMs } = recoveryFrom(fault, input.faults, {
    probe,
    endMs: input.window.toMs,
    stableForMs,
    limitMs: limit,
  });
  if (!recovery) return { finding: noData(probe.name), length: { min: 0, max: Infinity } };

  const { at, wasBad, endsBad, isLost = false, passing, last, down } = recovery;
  const unseen = wasBad ? undefined : unseenUntil(begun.min + limit, { fromMs: begun.min, toMs }, input);
  const whole = wasBad
    ? { min: Math.max(0, at.min - begun.max), max: Math.max(0, at.max - begun.min) }
    : { min: 0, max: unseen ? unseen.to - begun.min : 0 };
  const whose = probe.streams.length > 1 && { stream: recovery.stream };
  // The run's timeout may equal the limit, in which case the last answer came just before it.
  const verdict =
    isLost || (endsBad && toMs - (probe.delayMs ?? 0) - begun.max >= limit) ? "broken" : atMost(whole, limit);
  const relapse = passing && { relapse: { fromMs: passing.fromMs - begun.min, toMs: passing.toMs - begun.min } };
  const found = (finding: Omit<Finding, "verdict">): { finding: Finding; length: Bar } => ({
    finding: { verdict, ...finding, ...relapse, times: [timeOf("recovery", whole)] },
    length: whole,
  });
  if (whole.max === Infinity) {
    return found({
      measure: { code: "no-recovery", afterMs: Math.max(0, toMs - begun.min), leastMs: whole.min },
      basis: {
        code: "not-recovered",
        ...whose,
        ...(last && { last }),
        down,
        of: probe.streams.length,
        isLost,
        ...(input.faults.some(({ surge, undoingMs }) => surge && undoingMs === toMs) && { untilSurgeEnd: true }),
        stableForMs,
      },
      used: verdict === "broken" ? Math.max(justMore, usedOf(whole.min, limit)) : null,
    });
  }
  // A short stall skips requests, which may all have failed, so the error bar reaches to the last of them.
  const isOnlyStalled =
    verdict === "inconclusive" &&
    (recovery.knownMs ?? at.max) - begun.min <= limit &&
    stalledMs(input.blind, at.max - probe.everyMs - probe.timeoutMs, at.max) > 0;
  const stalled = isOnlyStalled
    ? { stalledMs: stalledMs(input.blind, at.min, at.max), isOnlyStalled }
    : mostlyStalled(input.blind, { from: at.min, to: at.max });
  const bestMs = (whole.min + whole.max) / 2;
  return found({
    measure: { code: "recovery", length: whole, bestMs },
    basis: wasBad
      ? { code: "recovered", ...whose, stableForMs, ...stalled }
      : { code: "never-bad", ...(unseen && { gap: gapIn(probe.name, unseen, input.blind) }) },
    used: usedOf(bestMs, limit),
  });
}

/** While firedrill itself stalled, before the probe was due back, an outage may have come and gone. */
function unseenUntil(dueMs: number, window: Window, { probe, blind }: SloInput): Stall | undefined {
  return probe.streams.flatMap((stream) => unseenIn(stream, probe, window, blind)).find(({ from }) => from < dueMs);
}

/**
 * A fault that hits its targets one by one, such as a drain, strikes several times, and each strike gets the full time.
 * Strikes less than `stableForMs` apart count as one.
 *
 * @returns faults by time; the first strike of each is the fault as it was given
 */
function strikesOf(faults: readonly FaultHistory[], stableForMs: number): FaultHistory[] {
  return faults.flatMap((fault) => {
    const hits = [...fault.hits].sort(([, a], [, b]) => a.min - b.min);
    const strikes: (typeof hits)[] = [];
    let reachedMs = -Infinity;
    for (const hit of hits) {
      if (strikes.length === 0 || hit[1].min - reachedMs >= stableForMs) strikes.push([hit]);
      else strikes.at(-1)!.push(hit);
      reachedMs = Math.max(reachedMs, hit[1].max);
    }
    const later = strikes.slice(1).map((strike): FaultHistory => {
      const own = new Map(strike);
      return {
        ...fault,
        targets: fault.targets.filter(({ id }) => own.has(id)),
        hits: own,
        intentMs: strike[0]![1].min,
      };
    });
    return [fault, ...later];
  });
}
