import type { RecoveryFacts, StepFacts } from "../judged-run.ts";

/**
 * What each step waits for. From run to run steps change places: the name in DNS may follow the new machine by a moment
 * or by half a minute. How long a step took by itself counts from the last thing that it had to wait for, not from what
 * came before it.
 */
const waitsFor: Readonly<Record<string, readonly string[]>> = {
  "leader elected": ["leader lost"],
  "first write": ["leader elected"],
  "new instance running": ["group noticed"],
  "volume attached": ["old instance gone", "new instance running"],
  "DNS changed": ["new instance running"],
  "member started": ["volume attached", "new instance running", "machine running again"],
  "member reachable": ["member unreachable"],
  "member caught up": ["member started", "member reachable"],
  "machine running again": ["machine stopped"],
  "node registered": ["new instance running"],
  "node ready": ["node lost", "node registered", "machine running again"],
  scheduled: ["replacement created"],
  started: ["scheduled"],
  ready: ["started"],
  "address of its Service": ["ready"],
  "first request served": ["ready"],
};

/** A step of the recovery from a fault: of several targets, that which took longest by itself. */
export interface OwnLength {
  readonly fault: string;
  readonly step: string;
  readonly ms: number;
}

/** How long each step took by itself, so that runs can be compared step by step. */
export function ownLengths(waterfall: readonly RecoveryFacts[]): OwnLength[] {
  const longest = new Map<string, OwnLength>();
  for (const { fault, steps } of waterfall) {
    const seen = new Map(steps.flatMap(({ step, at }) => (at ? [[step, (at.min + at.max) / 2] as const] : [])));
    for (const { step } of steps) {
      const endMs = seen.get(step);
      if (step === "fault" || endMs === undefined) continue;
      const ms = Math.max(0, endMs - beginOf(step, steps, seen));
      const key = JSON.stringify([fault, step]);
      if ((longest.get(key)?.ms ?? -Infinity) < ms) longest.set(key, { fault, step, ms });
    }
  }
  return [...longest.values()];
}

/** When all that a step waits for was there: what was not seen is taken for what it waited for itself. */
function beginOf(step: string, steps: readonly StepFacts[], seen: ReadonlyMap<string, number>): number {
  // The objectives are met once everything else is.
  const before =
    step === "SLO met" ? steps.flatMap((one) => (one.step === step ? [] : [one.step])) : (waitsFor[step] ?? []);
  return Math.max(seen.get("fault") ?? 0, ...before.map((one) => seen.get(one) ?? beginOf(one, steps, seen)));
}
