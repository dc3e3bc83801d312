import { shortName } from "../../core/index.ts";
import { fatesIn, type Fates } from "../events.ts";
import type { Measure, SloBasis } from "../facts/slo.ts";
import { hitBar } from "../history.ts";
import { notMeasured, undecided, unheardOf, usedOf, type Finding, type SloInput } from "./finding.ts";

interface Reading {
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
  const most = input.slo.duplicates!;
  return judgeFates(input, ({ again, arrived }) => ({
    measure: { code: "duplicates", events: again, of: arrived },
    used: usedOf(again, most),
    broken: again > most ? { code: "measured" } : undefined,
  }));
}

/** `ordered`: of two events of one key, the one that was published first has arrived first. */
export function judgeOrdered(input: SloInput): Finding {
  return judgeFates(input, ({ followed, overtaken }) => ({
    measure: { code: "out-of-order", events: overtaken.length, of: followed },
    ...noneOf(overtaken, input),
    unsure: followed > 0 ? undefined : { code: "no-pairs" },
  }));
}

/** None of these holds unless events were acknowledged and read back, and the probe watched to the end. */
function judgeFates({ probe, events, window }: SloInput, read: (fates: Fates) => Reading): Finding {
  if (!events) return notMeasured({ code: "no-events", stage: "published" });
  const fates = fatesIn(events, window);
  if (fates.acked === 0) return notMeasured({ code: "no-events", stage: "acknowledged" });
  if (fates.arrived + fates.lost.length === 0) return notMeasured({ code: "no-events", stage: "read" });
  const { measure, used, broken, unsure } = read(fates);
  if (broken) return { verdict: "broken", measure, basis: broken, used };
  if (fates.missing.length > 0) return undecided(measure, { code: "still-due", events: fates.missing.length });
  if (unsure) return undecided(measure, unsure);
  if (!events.ended) return undecided(measure, { code: "reading-cut" });
  const [unheard] = unheardOf(probe, window);
  if (unheard !== undefined) return undecided(measure, { code: "no-data", stream: unheard });
  return { verdict: "held", measure, basis: { code: "arrived", events: fates.arrived, of: fates.acked }, used };
}

function noneOf(numbers: readonly number[], input: SloInput): Pick<Reading, "used" | "broken"> {
  const [n] = numbers;
  if (n === undefined) return { used: 0 };
  const sentMs = input.events!.sentMs[n]!;
  const hit = whoWasHit(input, sentMs);
  return { used: 1 + numbers.length, broken: { code: "event", n, sentMs, ...(hit && { hit }) } };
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
