import { clockTime } from "../../runner/core/durations.ts";
import { listed } from "../../runner/core/lists.ts";
import type { Milestone, PhaseName } from "../../runner/journal/index.ts";
import { signed } from "./lengths.ts";

// How a run stands while it goes on.

/** The last change of state of something that was hit; null while none was seen. */
export type LastSeen = Pick<Milestone, "facet" | "state"> | null;

export const allBack = "everything that was hit is back";

export function lastSeenInWords(last: LastSeen): string {
  if (last === null) return "hit";
  return `${last.facet === "dns" ? "DNS" : last.facet === "door" ? "port" : last.facet} ${last.state}`;
}

/** @param measures the run breaks nothing itself */
export function phaseInWords(phase: PhaseName | undefined, measures: boolean): string {
  return phase
    ? {
        baseline: "baseline",
        inject: measures ? "measuring" : "breaking",
        recover: "recovering",
        undo: "restoring",
        done: "done",
      }[phase]
    : "connecting";
}

/** Both times are on the run's clock. */
export function elapsedInWords(nowMs: number, firstFaultMs: number | undefined, measures: boolean): string {
  const elapsed = `${signed(nowMs / 1_000, 1)} s`;
  return firstFaultMs === undefined
    ? elapsed
    : `${elapsed}   t+${signed(Math.max(0, nowMs - firstFaultMs) / 1_000, 1)} s since ${measures ? "it began" : "the first fault"}`;
}

/**
 * In a few words, for a status line.
 *
 * @param sinceMs since the first fault; null before it
 * @param inPlace the faults that aren't undone yet
 * @param missing the targets that aren't back yet
 */
export function stateInWords(sinceMs: number | null, inPlace: readonly string[], missing: readonly string[]): string {
  if (sinceMs === null) return "nothing is broken yet";
  if (inPlace.length > 0)
    return `BROKEN for ${clockTime(sinceMs)}: ${listed(missing.length > 0 ? missing : inPlace, 3)}`;
  return missing.length > 0 ? `still missing after ${clockTime(sinceMs)}: ${listed(missing, 3)}` : allBack;
}
