import type { DayRun, PlannedDrill } from "../../runner/campaigns/index.ts";
import type { Entry } from "../../runner/journal/index.ts";
import type { ApprovalState } from "../approval/approval-state.ts";

/** The result of checking the platform before a drill. */
export interface Look {
  /** 0 when the drill may run; otherwise what it would have ended with. */
  readonly code: number;
  /** Why it may not, or what went wrong; empty when it may. */
  readonly said: readonly string[];
  /** What would be hit, for people; empty when there is no plan. */
  readonly text: string;
  /** The plan's id, so that exactly this plan is run. */
  readonly hash: string;
  /** The longest that the drill may take, in milliseconds. */
  readonly takesMs: number;
}

/** How a drill's process ended. */
export interface DrillEnd {
  /** Null when it was killed. */
  readonly code: number | null;
  readonly signal: string | null;
  /** The last lines of its standard error. */
  readonly said: readonly string[];
  /** Its run, judged from its own journal; null when it had none. */
  readonly run: DayRun | null;
}

/** What a drill reports while it runs. */
export interface DrillEvents {
  onEntry(entry: Entry): void;
  /** A line of standard error. */
  onLine(line: string): void;
}

/** Runs the drills of a day, each by itself. */
export interface DrillRunner {
  /** Touches nothing. @throws the reason of `stop` when that aborts */
  look(drill: PlannedDrill, stop: AbortSignal): Promise<Look>;
  /** Whether a second person has approved the plan yet. */
  approval(drill: PlannedDrill, plan: string): Promise<ApprovalState>;
  /** Runs to the end. When `stop` aborts, asks the drill to stop and waits until it has undone its faults. */
  run(drill: PlannedDrill, plan: string, events: DrillEvents, stop: AbortSignal): Promise<DrillEnd>;
  /** What is known of a run from its journal; null when nothing is. */
  judged(run: string): Promise<DayRun | null>;
}
