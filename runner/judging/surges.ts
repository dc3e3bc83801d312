// The proof that a surge happened as the drill says: its load was sent, and stayed at the peak for long enough.
import { requestsDueBy } from "../core/index.ts";
import { failedIn } from "../platform/index.ts";
import type { Doubt } from "./facts/run.ts";
import type { FaultFacts } from "./judged-run.ts";
import type { FaultHistory, History } from "./run-history.ts";

/** With less, a service that coped may owe that to the requests that it never got. */
const minSentShare = 0.95;

/** Undefined for any other fault. @param sinceMs leaves out the requests before this time */
export function surgeOf(fault: FaultHistory, { probes, endMs }: History, sinceMs = -Infinity): FaultFacts["surge"] {
  const { surge, injectedMs, undoingMs: toMs = endMs } = fault;
  if (!surge || injectedMs === null) return undefined;
  const fromMs = Math.min(toMs, Math.max(injectedMs, sinceMs));
  const streams = probes.find(({ name }) => name === surge.probe)?.streams ?? [];
  let sent = 0;
  for (const window of streams.flatMap(({ requests }) => requests?.windows ?? [])) {
    const overlapMs = Math.min(toMs, window.toMs) - Math.max(fromMs, window.fromMs);
    if (overlapMs > 0) sent += ((window.ok + failedIn(window)) * overlapMs) / (window.toMs - window.fromMs);
  }
  const scheduled = requestsDueBy(surge, toMs) - requestsDueBy(surge, fromMs);
  return { ...surge, scheduled: Math.round(scheduled), sent: Math.round(sent) };
}

/** A sender that can't keep up may also cause timeouts, so such a run is not broken either. */
export function loadNotSent(history: History): Doubt[] {
  // The requests that were in flight when a run was cut short have no result.
  if (!history.phases.some(({ phase }) => phase === "recover")) return [];
  return history.faults.flatMap((recorded): Doubt[] => {
    const fault = withPlannedSurge(recorded, history);
    const whole = surgeOf(fault, history);
    if (!whole) return [];
    // A long ramp would hide that the peak was out of reach.
    const short = [whole, surgeOf(fault, history, whole.fromMs + whole.rampMs)!].find(
      ({ scheduled, sent }) => sent < Math.floor(minSentShare * scheduled),
    );
    return short ? [{ code: "load-not-sent", fault: fault.id, scheduled: short.scheduled, sent: short.sent }] : [];
  });
}

/** The plan says what load was due, even if the journal has no record that the rate ever rose. */
function withPlannedSurge(fault: FaultHistory, { rules, plan }: History): FaultHistory {
  const planned = plan?.faults.find(({ id }) => id === fault.id)?.surge;
  if (rules < 5 || fault.surge || !planned || fault.injectedMs === null) return fault;
  return { ...fault, surge: { ...planned, fromMs: fault.injectedMs } };
}

/** Good answers on the ramp don't show that the peak is carried. */
export function shortPeaks({ faults, started }: History): Doubt[] {
  const neededMs = started.scenario.recovery.stableFor;
  return faults.flatMap(({ id, surge, undoingMs }): Doubt[] => {
    if (!surge || undoingMs === undefined) return [];
    // The journal rounds the length of an undo up.
    const lastedMs = Math.max(0, Math.ceil(undoingMs + 1 - surge.fromMs - surge.rampMs));
    return lastedMs < neededMs ? [{ code: "short-peak", fault: id, lastedMs, neededMs }] : [];
  });
}
