// What a run saw of the recovery, taken together over its targets, probes and faults.
import type { Bar } from "../../runner/core/index.ts";
import { slowSpells } from "../../runner/core/slowdowns.ts";
import type { JudgedProbe, RunFacts } from "../../runner/judging/index.ts";
import { wasReversed } from "./faults.ts";
import { watchedProbes } from "./probes.ts";

const exactly = (ms: number): Bar => ({ min: ms, max: ms });

function endsOfFailures({ streams }: JudgedProbe): Bar[] {
  return streams.flatMap(({ outages, segments }) => [
    ...outages.flatMap(({ end, length, late }) => (end && (!late || length.min > 0) ? end : [])),
    ...segments.flatMap(({ value, toMs }) => (value === "bad" ? exactly(toMs) : [])),
  ]);
}

/** For how long these probes had passed again by their last answers; undefined if one still failed, or none ever had. */
export function passedAgainForMs(probes: readonly JudgedProbe[]): number | undefined {
  const untilMs = probes
    .flatMap(({ streams }) => streams)
    .map(({ segments, outages }) => {
      const last = segments.findLast(({ value }) => value !== "unknown");
      return last?.value === "good" && outages.every(({ end }) => end) ? last.toMs : -Infinity;
    });
  const sinceMs = Math.max(0, ...probes.flatMap(endsOfFailures).map(({ max }) => max));
  const forMs = Math.min(...untilMs) - sinceMs;
  return sinceMs > 0 && forMs > Math.min(surelyOverMs, 4 * longestLullMs(probes)) ? forMs : undefined;
}

/** While only some requests fail, a few good answers in a row don't show that the failures have ended. */
const surelyOverMs = 5_000;

/** The longest time between two failures. */
function longestLullMs(probes: readonly JudgedProbe[]): number {
  return probes
    .flatMap(({ streams }) => streams)
    .map(({ segments }) => segments.filter(({ value, toMs }) => value === "bad" && toMs > 0))
    .flatMap((bad) => bad.slice(1).map(({ fromMs }, index) => fromMs - bad[index]!.toMs))
    .reduce((longest, ms) => Math.max(longest, ms), 0);
}

/** When the last target, probe and fault were back to normal; undefined if nothing was seen to go down. */
export function recoveredAfter(run: RunFacts): Bar | undefined {
  const isInDoubt = (id: string): boolean =>
    run.verdict.doubts.some((one) => (one.code === "no-effect" || one.code === "unnoticed") && one.fault === id);
  const ends = [
    ...run.targets.flatMap(({ fault, down, back }) => (back && (down || !isInDoubt(fault)) ? back : [])),
    ...watchedProbes(run).flatMap(endsOfFailures),
    ...(run.failovers ?? []).flatMap(({ at }) => at ?? []),
  ].filter(({ max }) => max > 0 && max < Infinity);
  if (ends.length === 0) return undefined;
  // Nothing has recovered while a fault is in force. A service has to carry a surge, so its end does not count.
  const undos = run.faults
    // Older runs keep their figure, which also counted the clean-up after a fault that has no undo.
    .filter((fault) => (run.run.rules >= 5 ? wasReversed(fault, run) : fault.undone))
    .filter(({ surge, healedWithinMs, effect }) => !surge && healedWithinMs === undefined && !effect?.over)
    .map(({ undone }) => exactly(undone!.atMs));
  // A fault that was not seen to take effect can still have got its target replaced.
  const returns = run.targets.flatMap(({ back }) => (back && back.max < Infinity ? back : []));
  const last = [...ends, ...undos, ...returns].reduce((a, b) => ({
    min: Math.max(a.min, b.min),
    max: Math.max(a.max, b.max),
  }));
  // The end of a partial outage is an estimate, whose bound can lie beyond all that the run saw.
  return { min: last.min, max: Math.max(last.min, Math.min(last.max, run.run.endMs)) };
}

/** The targets that were not seen to recover. */
export function unconfirmed({ targets }: RunFacts): string[] {
  return [...new Set(targets.flatMap(({ state, name }) => (state === "not-proven" ? name : [])))];
}

/** The etcd members that were seen to hold other data than the rest. */
export function divergedMembers({ slos }: RunFacts): string[] {
  const divergences = slos.flatMap(({ causedBy }) =>
    causedBy?.code === "members-diverged" ? causedBy.divergences : [],
  );
  return [...new Set(divergences.flatMap(({ members }) => members))];
}

/** The etcd member that was seen to answer with outdated data. */
export function staleMember({ slos }: RunFacts): string | undefined {
  return slos.flatMap(({ causedBy }) => (causedBy?.code === "wrong-member" ? causedBy.member : []))[0];
}

export function hasLostData({ writes = [], slos }: RunFacts): boolean {
  return (
    writes.some(({ lost }) => lost.count > 0) ||
    slos.some(({ measure }) => (measure.code === "lost" || measure.code === "time-lost") && measure.events > 0)
  );
}

/** A probe needs about this long to show that an undo has worked. */
const settlesMs = 2_000;

/** An interrupted run does not wait after its undo, so its probes' last answers may be from before it. */
export function endedWithUndo(run: RunFacts): boolean {
  const { outcome, endMs } = run.run;
  return (
    outcome === "interrupted" &&
    run.faults.some((fault) => wasReversed(fault, run) && endMs - fault.undone!.atMs < settlesMs)
  );
}

/** Whether each stream of these probes had a good answer after the last undo. */
export function passedSinceUndo(probes: readonly JudgedProbe[], { faults }: RunFacts): boolean {
  const undoMs = Math.max(...faults.map(({ undone }) => undone?.atMs ?? 0));
  return probes.every(({ streams }) =>
    streams.every(({ segments }) => segments.some(({ value, toMs }) => value === "good" && toMs > undoMs)),
  );
}

/** Undefined for a run that ended early, since it didn't wait for a slowdown to end. */
export function lastSlowSpell(
  probes: readonly JudgedProbe[],
  { run }: RunFacts,
): ReturnType<typeof slowSpells>[number] | undefined {
  const spells = run.outcome === "finished" ? probes.flatMap(slowSpells) : [];
  return spells.toSorted((a, b) => b.end.max - a.end.max)[0];
}
