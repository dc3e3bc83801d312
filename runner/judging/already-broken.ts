// Judges a run that is still going on.
import type { Slo } from "../../scenarios/schema.ts";
import { definitionOf, toleranceOf } from "../../scenarios/slo-forms.ts";
import type { EarlyBreach, Entry } from "../journal/index.ts";
import { brokenCaller } from "./callers/judge-callers.ts";
import { tookHold } from "./effect.ts";
import { readHistory } from "./history.ts";
import { judgeHistory } from "./judge.ts";
import type { SloFacts } from "./judged-run.ts";
import type { History, StreamHistory } from "./run-history.ts";

/** The longest that an SLO's part of the run can become, given its length so far. */
type MaxPartMs = (slo: Pick<Slo, "during">, soFarMs: number) => number;

/** What is broken however well the rest of the run goes: one of these SLOs, for a probe or else for a real caller. */
export function alreadyBroken(
  entries: readonly Entry[],
  slos: readonly Slo[],
  maxPartMs: MaxPartMs,
): EarlyBreach | undefined {
  const history = settledHistory(entries);
  const slo = brokenForProbe(history, slos, maxPartMs);
  return slo === undefined ? brokenForCaller(history, slos, maxPartMs) : { slo };
}

/** A caller's limits follow from all SLOs of the drill. It also has one if no SLO allows for any failure. */
function brokenForCaller(history: History, slos: readonly Slo[], maxPartMs: MaxPartMs): EarlyBreach | undefined {
  if (history.callers.rounds.length === 0 || !history.faults.some(tookHold)) return undefined;
  const judged = judgeHistory(history, {});
  if (judged.verdict.value !== "broken") return undefined;
  const found = brokenCaller(history, judged.slos, ({ slo: name, fromMs, toMs }) => {
    const slo = slos.find((one) => one.name === name);
    if (name !== undefined && !slo) return undefined;
    // A budget doesn't grow with the run.
    if (slo && toleranceOf(slo).totalOutageMs !== undefined) return 1;
    const soFarMs = Math.max(1, Math.min(history.endMs, toMs) - fromMs);
    return soFarMs / maxPartMs(slo ?? {}, soFarMs);
  });
  return found && { slo: found.slo ?? "", caller: found.caller };
}

function brokenForProbe(history: History, slos: readonly Slo[], maxPartMs: MaxPartMs): string | undefined {
  const brokenOf = (some: readonly Slo[]): SloFacts[] => {
    const started = { ...history.started, scenario: { ...history.started.scenario, slos: [...some] } };
    const judged = judgeHistory({ ...history, started }, {});
    // Undoing a fault before its effect is seen would make the run inconclusive.
    if (judged.verdict.value !== "broken" || !history.faults.some(tookHold)) return [];
    return judged.slos.filter(({ slo, verdict }) => verdict === "broken" && some.includes(slo));
  };
  const found = brokenOf(slos);
  const final = found.find(isFinal);
  if (final) return final.name;
  const loose = found.flatMap(({ slo, part }) => {
    const soFarMs = part!.toMs - part!.fromMs;
    return loosened(slo, soFarMs / maxPartMs(slo, soFarMs));
  });
  return loose.length === 0 ? undefined : brokenOf(loose)[0]?.name;
}

/** Good answers may still dilute a share or a percentile, or show that a recovery was just in time. */
function isFinal({ slo, measure }: SloFacts): boolean {
  if (measure.code === "no-recovery" && slo.recoversWithin !== undefined) return measure.leastMs > slo.recoversWithin;
  return !definitionOf(slo).isAggregate;
}

/**
 * A window of requests is recorded once all are answered, so later ones can overtake it. Those are left out, as a
 * success in the missing window would split their outage in two.
 */
function settledHistory(entries: readonly Entry[]): History {
  const history = readHistory(entries);
  const zeroMs = entries[0]!.t - history.startMs;
  const pendingFromMs = new Map(
    history.probes.flatMap(({ streams, timeoutMs }) =>
      streams.map((one) => [one.name, zeroMs + firstPendingMs(one, timeoutMs)] as const),
    ),
  );
  if ([...pendingFromMs.values()].every((ms) => ms === Infinity)) return history;
  return readHistory(
    entries.map((entry) =>
      entry.type === "observations"
        ? { ...entry, raw: entry.raw.filter(([startMs]) => startMs < pendingFromMs.get(entry.stream)!) }
        : entry,
    ),
  );
}

function firstPendingMs({ requests }: StreamHistory, timeoutMs: number): number {
  if (!requests) return Infinity;
  const { windows, spacingMs } = requests;
  const overdueMs = windows.at(-1)!.fromMs - timeoutMs;
  const isBeforePending = ({ toMs }: (typeof windows)[number], index: number): boolean => {
    const nextMs = windows[index + 1]?.fromMs ?? toMs;
    return nextMs - toMs > spacingMs / 2 && nextMs > overdueMs;
  };
  return windows.find(isBeforePending)?.toMs ?? Infinity;
}

/** The share of answers that may be slower than each percentile, smallest first. */
const slower = Object.entries({ max: 0, "p99.9": 0.001, p99: 0.01, p50: 0.5 });

/**
 * SLOs on the first part of a run, any of which is broken only if `slo` will be at the end.
 *
 * @param progress the share of the SLO's time that has passed
 */
function loosened(slo: Slo, progress: number): Slo[] {
  if (slo.availability !== undefined)
    return [{ ...slo, availability: Math.max(0, 1 - (1 - slo.availability) / progress) }];
  return slower.flatMap(([percentile, share]) => {
    const limitMs = slo.latency?.[percentile as "max"];
    const [instead] = slower.find(([, other]) => other * progress >= share) ?? [];
    return limitMs === undefined || instead === undefined ? [] : [{ ...slo, latency: { [instead]: limitMs } }];
  });
}
