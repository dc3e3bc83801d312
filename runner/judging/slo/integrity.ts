import { definitionOf } from "../../../scenarios/slo-forms.ts";
import { shortName } from "../../core/index.ts";
import { fatesOfEvents, firstArrivals, orderOf } from "../events.ts";
import { timeLost, type Fates } from "../fates.ts";
import type { Measure, SloBasis } from "../facts/slo.ts";
import { hitBar } from "../fault-times.ts";
import { fatesOfStoredEvents, fatesOfWrites } from "../writes.ts";
import { atMost, notMeasured, timeOf, undecided, unheardOf, usedOf, type Finding, type SloInput } from "./finding.ts";

interface Reading extends Pick<Finding, "times"> {
  readonly measure: Measure;
  readonly used: number;
  readonly broken?: SloBasis | undefined;
  readonly unsure?: SloBasis | undefined;
}

export function judgeLossless(input: SloInput): Finding {
  return judgeFates(input, ({ acked, lost }) => ({
    measure: { code: "lost", events: lost.length, of: acked },
    ...noneOf(lost, input),
  }));
}

export function judgeDuplicates(input: SloInput): Finding {
  const max = input.slo.duplicates!;
  return judgeFates(input, ({ again, arrived, uncounted }) => ({
    measure: again === 0 && uncounted ? { code: "nothing" } : { code: "duplicates", events: again, of: arrived },
    used: usedOf(again, max),
    broken: again > max ? { code: "measured" } : undefined,
    unsure: uncounted,
  }));
}

/** `rpo`: the longest stretch of time whose acknowledged writes or events are gone. */
export function judgeRpo(input: SloInput): Finding {
  const limitMs = input.slo.rpo!;
  // No error bar is that narrow, and what is meant is that nothing may be lost.
  if (limitMs === 0) return judgeLossless(input);
  return judgeFates(input, (fates) => {
    const { length, bestMs } = timeLost(fates, input.window);
    const verdict = atMost(length, limitMs);
    return {
      measure: { code: "time-lost", length, bestMs, events: fates.lost.length, of: fates.acked },
      used: usedOf(bestMs, limitMs),
      times: [timeOf("time lost", length, bestMs)],
      broken: verdict === "broken" ? { code: "measured" } : undefined,
      unsure: verdict === "inconclusive" ? { code: "measured" } : undefined,
    };
  });
}

/** `ordered`: of two events of one key, the one that was published first has arrived first. */
export function judgeOrdered(input: SloInput): Finding {
  return judgeFates(input, () => {
    const { followed, overtaken } = orderOf(input.events!, input.window);
    return {
      measure: { code: "out-of-order", events: overtaken.length, of: followed },
      ...noneOf(overtaken, input),
      unsure: followed > 0 ? undefined : { code: "no-pairs" },
    };
  });
}

/** None of these holds unless events or writes were acknowledged and read back, and the probe watched to the end. */
function judgeFates(input: SloInput, read: (fates: Fates) => Reading): Finding {
  const { probe, window } = input;
  const fates = fatesOf(input);
  if (!fates) return notMeasured({ code: "no-events", stage: "published" });
  const { acked, arrived, lost, missing, doubt } = fates;
  // It explains whatever else is amiss.
  const failedRead = doubt?.code === "not-read-back" ? doubt : undefined;
  if (acked === 0) return notMeasured({ code: "no-events", stage: "acknowledged" });
  if (arrived + lost.length === 0) return notMeasured(failedRead ?? { code: "no-events", stage: "read" });
  const { measure, broken, unsure, ...figures } = read(fates);
  if (broken) return { verdict: "broken", measure, basis: broken, ...figures };
  if (failedRead) return notMeasured(failedRead);
  if (missing.length > 0) return undecided(measure, { code: "still-due", events: missing.length });
  const open = unsure ?? doubt;
  if (open) return { ...(!doubt && figures), ...undecided(measure, open) };
  const [unheard] = unheardOf(probe, window);
  if (unheard !== undefined) return undecided(measure, { code: "no-data", stream: unheard });
  return { verdict: "held", measure, basis: { code: "arrived", events: arrived, of: acked }, ...figures };
}

/** Losses go by what is stored at the end; the duplicates and order of events, by what a consumer received. */
function fatesOf(input: SloInput): Fates | undefined {
  const { slo, events, writes, window } = input;
  if (writes) return fatesOfWrites(writes, input);
  if (!events) return undefined;
  return definitionOf(slo).detects === "data-loss" ? fatesOfStoredEvents(events, input) : fatesOfEvents(events, window);
}

function noneOf(numbers: readonly number[], input: SloInput): Pick<Reading, "used" | "broken"> {
  const [n] = numbers;
  if (n === undefined) return { used: 0 };
  const used = 1 + numbers.length;
  const { writes, events } = input;
  if (writes) return { used, broken: { code: "write", id: writes.idOf(n), sentMs: writes.sentMs[n]! } };
  const sentMs = events!.sentMs[n]!;
  if (!input.slo.ordered && firstArrivals(events!)[n] !== undefined)
    return { used, broken: { code: "write", id: String(n), sentMs } };
  const hit = whoWasHit(input, sentMs);
  return { used, broken: { code: "event", n, sentMs, ...(hit && { hit }) } };
}

/**
 * The first target hit while the event was in flight, or else the last before it was sent: a consumer or broker that
 * may have held it.
 */
function whoWasHit({ events, faults }: SloInput, sentMs: number): { targets: string[]; atMs: number } | undefined {
  const goneMs = sentMs + (events!.ended?.lostMs ?? 0);
  const hits = faults
    .flatMap((fault) => fault.targets.map((target) => ({ target, atMs: hitBar(fault, target).min })))
    .filter(({ atMs }) => atMs <= goneMs);
  if (hits.length === 0) return undefined;
  const after = hits.filter(({ atMs }) => atMs >= sentMs);
  const hitMs =
    after.length > 0 ? Math.min(...after.map(({ atMs }) => atMs)) : Math.max(...hits.map(({ atMs }) => atMs));
  return {
    targets: hits.filter(({ atMs }) => atMs === hitMs).map(({ target }) => shortName(target.name)),
    atMs: hitMs,
  };
}

/** `consistent`: the recorded history of the whole run passes every check. An undecided check makes it inconclusive. */
export function judgeConsistent({ probe, window, consistency }: SloInput): Finding {
  if (!consistency) return notMeasured({ code: "no-history" });
  const { findings, cost } = consistency;
  const [first, ...others] = findings.filter(({ verdict }) => verdict === "broken");
  if (first) {
    const measure: Measure = { code: "violation", found: first.basis, others: others.map(({ check }) => check) };
    return {
      verdict: "broken",
      measure,
      basis: first.counterexample
        ? { code: "counterexample", violation: first.counterexample.violation }
        : { code: "checked", found: [first.basis] },
      used: 2 + others.length,
    };
  }
  const measure: Measure = cost ? { code: "operations", of: cost.operations } : { code: "nothing" };
  const unknown = findings.find(({ verdict }) => verdict === "unknown");
  if (unknown) return undecided(measure, { code: "unchecked", check: unknown.check, found: unknown.basis });
  const [unheard] = unheardOf(probe, window);
  if (unheard !== undefined) return undecided(measure, { code: "no-data", stream: unheard });
  return { verdict: "held", measure, basis: { code: "checked", found: findings.map(({ basis }) => basis) }, used: 0 };
}
