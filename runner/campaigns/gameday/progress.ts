import type { OnBroken } from "../../../scenarios/gameday.ts";
import { exitCodes } from "../../core/index.ts";
import { startOf, type DayEntry } from "./day.ts";
import type { PlannedStep } from "./draw.ts";

interface DayProgress {
  /** The first step not reached yet. */
  readonly next: number;
  /** A drill that began, but has no end in the day's journal. */
  readonly cutOff: { readonly step: number; readonly run: string | null } | null;
  /** Drills that were a no-go, or fell outside the hours: they may still be run. */
  readonly postponed: readonly number[];
}

type StepState = "under way" | "postponed" | "done";

/** How far a day has come, from its journal. */
export function progressOf(entries: readonly DayEntry[]): DayProgress {
  const { steps } = startOf(entries);
  const states = new Map<number, StepState>();
  for (const entry of entries) {
    const state = stateAfter(entry, steps);
    if (state) states.set(state.step, state.is);
  }
  const inState = (is: StepState): number[] => [...steps.keys()].filter((step) => states.get(step) === is);
  const open = steps.findIndex((_, step) => !states.has(step));
  const cutOff = inState("under way").at(-1);
  const running = entries.findLast((entry) => entry.type === "drill.begun" || entry.type === "drill.running");
  return {
    next: open === -1 ? steps.length : open,
    cutOff:
      cutOff === undefined
        ? null
        : { step: cutOff, run: running?.type === "drill.running" && running.step === cutOff ? running.run : null },
    postponed: inState("postponed"),
  };
}

function stateAfter(
  entry: DayEntry,
  steps: readonly PlannedStep[],
): { readonly step: number; readonly is: StepState } | undefined {
  if (!("step" in entry) || entry.step === null) return undefined;
  const { step } = entry;
  const kind = steps[step]?.kind;
  switch (entry.type) {
    case "drill.begun":
      return { step, is: "under way" };
    case "drill.ended":
      return { step, is: "done" };
    case "step.skipped":
      return { step, is: entry.because === "no-go" || entry.because === "hours" ? "postponed" : "done" };
    // Before a drill, somebody may want a pause that the day has not planned.
    case "pause.ended":
      return kind === "pause" ? { step, is: "done" } : undefined;
    case "decision":
      return kind === "question" && entry.go ? { step, is: "done" } : undefined;
    default:
      return undefined;
  }
}

/** Whether there is anything left to resume. */
export function isAnythingLeft(entries: readonly DayEntry[]): boolean {
  const { steps } = startOf(entries);
  const { next, cutOff, postponed } = progressOf(entries);
  return next < steps.length || cutOff !== null || postponed.length > 0;
}

/**
 * The remainder of a planned pause; null if it hadn't begun. An interruption stops the pause. If the day was killed,
 * the pause kept running: the time of death is unknown, and people go by the wall clock.
 */
export function pauseLeftMs(entries: readonly DayEntry[], step: number): number | null {
  const began = entries.findLast((entry) => entry.type === "pause" && entry.step === step);
  if (began?.type !== "pause") return null;
  const since = entries.slice(entries.indexOf(began));
  const stoppedAt = since.find(({ type }) => type === "day.ended") ?? since.at(-1)!;
  return Math.max(0, began.forMs - (stoppedAt.t - began.t));
}

type Next = "go-on" | "ask" | "stop";

/**
 * A failed undo, an interruption or a dead process ends the day whatever the file says; after an inconclusive drill,
 * people are asked.
 *
 * @param code null if the drill's process was killed
 * @param onBroken also applies to an abort
 */
export function afterDrill(code: number | null, onBroken: OnBroken): Next {
  switch (code) {
    case exitCodes.held:
      return "go-on";
    case exitCodes.broken:
    case exitCodes.aborted:
      return onBroken;
    case exitCodes.inconclusive:
    case exitCodes.refused:
    case exitCodes.badInput:
      return "ask";
    default:
      return "stop";
  }
}
