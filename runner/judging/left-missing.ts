import type { Doubt } from "./facts/run.ts";
import type { RecoveryFacts } from "./judged-run.ts";
import { isMeasured } from "./measured.ts";
import type { History, ProbeHistory } from "./run-history.ts";
import { windowOf } from "./slo/finding.ts";
import { recoveryOf, type ProbeRecovered } from "./slo/recovery.ts";

/**
 * What was still missing as the run ended, though no SLO may be about it: what was hit and is not back, and probes that
 * stayed bad. Nothing for runs in which nobody could have looked for it.
 */
export function leftMissing(history: History, recoveries: readonly RecoveryFacts[]): Doubt[] {
  const { rules, faults, returned, ended } = history;
  if (rules < 2 || faults.length === 0 || ended?.outcome !== "finished") return [];
  const { toMs } = windowOf(history);
  // A measurement that is stopped by hand doesn't wait for what others are doing.
  const left = {
    missing: returned?.missing ?? [],
    notBack: returned || faults.some(isMeasured) ? [] : notBackOf(recoveries),
    stillBad: stillBad(history, toMs),
  };
  const unsteady = ended.because?.code === "recovery-timeout" ? unsteadyOf(history, toMs) : [];
  if ([...Object.values(left), unsteady].some(({ length }) => length > 0))
    return [
      {
        code: "left-missing",
        afterMs: toMs,
        ...left,
        ...(unsteady.length > 0 && { unsteady }),
        ...(returned?.absent && { absent: returned.absent }),
      },
    ];
  return returned?.unknown === undefined ? [] : [{ code: "return-unknown", why: returned.unknown }];
}

/** The targets that should have come back, and were not seen to. */
export function notBackOf(recoveries: readonly RecoveryFacts[]): string[] {
  return [
    ...new Set(
      recoveries.flatMap(({ target, whole, notReplaced }) =>
        whole === null && notReplaced === undefined ? [target] : [],
      ),
    ),
  ];
}

export function stillBad(history: History, toMs: number): { stream: string; why: string }[] {
  return recoveriesOf(history, toMs).flatMap(({ endsBad, stream, last }) =>
    endsBad ? [{ stream, why: last?.why ?? "" }] : [],
  );
}

/** A service that comes and goes until the timeout hasn't recovered, though its last answer may happen to be good. */
function unsteadyOf(history: History, toMs: number): string[] {
  return recoveriesOf(history, toMs).flatMap(({ endsBad, at, stream }) =>
    !endsBad && at.max === Infinity ? [stream] : [],
  );
}

/** Where an SLO says that a probe has to be bad, it is as it should be. */
function recoveriesOf({ started: { scenario }, probes }: History, toMs: number): ProbeRecovered[] {
  const isMeant = ({ name, wall }: ProbeHistory): boolean =>
    wall === undefined && !scenario.slos.some(({ probe, never }) => probe === name && never);
  return probes
    .filter(isMeant)
    .flatMap((probe) => recoveryOf(probe, { fromMs: 0, toMs }, scenario.recovery.stableFor) ?? []);
}
