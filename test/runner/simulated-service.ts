import type { Observation, Stall } from "../../runner/judging/observations.ts";
import { seeded } from "../../runner/core/rng.ts";

export type OutageKind = "refuse" | "error" | "hang" | "hold";

/** When the service was down, and how: `hold` answers waiting checks once it is back. */
export interface TrueOutage {
  readonly from: number;
  readonly to: number;
  readonly kind: OutageKind;
}

export interface SimulatedRun {
  readonly everyMs: number;
  readonly timeoutMs: number;
  /** A leg to or from the service takes between one and two times this. */
  readonly legMs: number;
  readonly outages: readonly TrueOutage[];
  readonly stalledSpans: readonly Stall[];
  readonly endMs: number;
  readonly seed: number;
  /** The probe is a client with failover, starting from another member each time. */
  readonly failover?: Failover;
}

export interface Failover {
  readonly members: number;
  /** How long to wait for a member before also trying the next. */
  readonly hedgeMs: number;
  /** The first few members are cut off for a while and don't answer; the others work, apart from the outages. */
  readonly cutOff: { readonly members: number; readonly from: number; readonly to: number };
}

/** What a probe records of a service whose outages are known. */
export function probeSimulated(run: SimulatedRun): Observation[] {
  const random = seeded(run.seed);
  const leg = () => run.legMs * (1 + random.next());
  const stalled = (time: number) => run.stalledSpans.find((one) => time >= one.from && time < one.to);
  /** When the harness reads what arrives at `time`. */
  const read = (time: number) => stalled(time)?.to ?? time;
  const observations: Observation[] = [];

  for (let due = 0; due < run.endMs; due += run.everyMs) {
    const start = read(due + random.next() * Math.min(1, run.everyMs / 10));
    // Of the checks that fell due in a stall, only the first is sent afterwards.
    const missed = Math.max(0, Math.floor((start - due) / run.everyMs));
    due += missed * run.everyMs;
    const bad = (end: number, why: string) =>
      observations.push({ start, end: Math.max(start, read(end)), value: "bad", why });
    if (run.failover) {
      const end = answeredAt(start, Math.round(due / run.everyMs), run, run.failover, leg);
      if (end <= start + run.timeoutMs) observations.push({ start, end: read(end), value: "good", why: "" });
      else bad(start + run.timeoutMs, "no answer within 1s");
      continue;
    }
    const reached = start + leg();
    const outage = run.outages.find((one) => reached >= one.from && reached < one.to);
    const answered = (outage ? outage.to + random.next() : reached) + leg();
    if (outage?.kind === "refuse") bad(reached + leg(), "connection refused");
    else if (outage?.kind === "error") bad(reached + leg(), "status 503");
    else if (outage?.kind === "hang" || answered > start + run.timeoutMs)
      bad(start + run.timeoutMs, "no answer within 1s");
    else {
      const killed = run.outages.find((one) => one.kind === "refuse" && reached < one.from && answered >= one.from);
      if (killed) bad(killed.from + leg(), "connection reset");
      else observations.push({ start, end: read(answered), value: "good", why: "" });
    }
  }
  return observations;
}

/** When the first of the members tried in turn answers; checks held by an outage are answered after it. */
function answeredAt(
  start: number,
  turn: number,
  { outages }: SimulatedRun,
  { members, hedgeMs, cutOff }: Failover,
  leg: () => number,
): number {
  let first = Infinity;
  for (let tries = 0; tries < members && start + tries * hedgeMs < first; tries += 1) {
    const reached = start + tries * hedgeMs + leg();
    if ((turn + tries) % members < cutOff.members && reached >= cutOff.from && reached < cutOff.to) continue;
    const outage = outages.find((one) => reached >= one.from && reached < one.to);
    first = Math.min(first, (outage?.to ?? reached) + leg());
  }
  return first;
}
