import type { Doubt } from './facts/run.ts';
import type { RecoveryFacts } from './judged-run.ts';
import { isMeasured } from './measured.ts';
import type { History, ProbeHistory } from './run-history.ts';
import { windowOf } from './slo/finding.ts';
import { recoveryOf } from './slo/recovery.ts';

/**
 * What was still missing as the run ended, though no SLO may be about it: what was hit and is not back, and probes that stayed bad. Nothing
 * for runs in which nobody could have looked for it.
 */
export function leftMissing(history: History, recoveries: readonly RecoveryFacts[]): Doubt[] {
  const { rules, faults, returned, ended } = history;
  if (rules < 2 || faults.length === 0 || ended?.outcome !== 'finished') return [];
  const { toMs } = windowOf(history);
  // Whoever ends a measurement by hand waits for nothing that others do.
  const left = { missing: returned?.missing ?? [], notBack: returned || faults.some(isMeasured) ? [] : notBackOf(recoveries), stillBad: stillBad(history, toMs) };
  if (Object.values(left).some(({ length }) => length > 0)) return [{ code: 'left-missing', afterMs: toMs, ...left, ...(returned?.absent && { absent: returned.absent }) }];
  return returned?.unknown === undefined ? [] : [{ code: 'return-unknown', why: returned.unknown }];
}

/** The targets that should have come back, and were not seen to. */
export function notBackOf(recoveries: readonly RecoveryFacts[]): string[] {
  return [...new Set(recoveries.flatMap(({ target, whole, notReplaced }) => (whole === null && notReplaced === undefined ? [target] : [])))];
}

/** Where an SLO says that it has to be bad, it is as it should be. */
function stillBad({ started: { scenario }, probes }: History, toMs: number): { stream: string; why: string }[] {
  const isMeant = ({ name, wall }: ProbeHistory): boolean => wall === undefined && !scenario.slos.some(({ probe, never }) => probe === name && never);
  return probes.filter(isMeant).flatMap((probe) => {
    const recovery = recoveryOf(probe, { fromMs: 0, toMs }, scenario.recovery.stableFor);
    return recovery?.endsBad ? [{ stream: recovery.stream, why: recovery.last?.why ?? '' }] : [];
  });
}
