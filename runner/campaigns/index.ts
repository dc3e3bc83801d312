/** Many runs together: gates and their baselines, game days, schedules, and how runs compare. */
export { evidenceOf, type Evidence, type WeaknessFound } from "./evidence/evidence.ts";
export { heldDay, type HeldDay } from "./evidence/held-day.ts";
export { testedRun, type TestedRun } from "./evidence/tested.ts";
export { isGo, readName, readSaying, type Answer } from "./gameday/answers.ts";
export { openDay, readDay, type DayJournal } from "./gameday/day-file.ts";
export {
  dayFileName,
  dayRunOf,
  dayVersion,
  type Asked,
  type DayBodies,
  type DayEntry,
  type DayRun,
  type SkippedFor,
} from "./gameday/day.ts";
export { planDay, type Candidate, type Drills, type PlannedDrill, type PlannedStep } from "./gameday/draw.ts";
export {
  judgeDay,
  type DayDrill,
  type DayFacts,
  type DayMoment,
  type DrillFacts,
  type JudgedDay,
  type MomentFacts,
} from "./gameday/judge-day.ts";
export { afterDrill } from "./gameday/next.ts";
export { isAnythingLeft, pauseLeftMs, progressOf } from "./gameday/progress.ts";
export { drillBaseline, parseBaseline, printBaseline, type Baseline } from "./gate/baseline.ts";
export { compareWith, requireEnoughRuns } from "./gate/compare.ts";
export { conclude, type Conclusion } from "./gate/conclude.ts";
export { drive, type Driven, type GateEvent, type GateRunner, type GateStop, type Unhealthy } from "./gate/drive.ts";
export { measureOf } from "./gate/measure.ts";
export { roundsOf } from "./gate/order.ts";
export type {
  ComparedTime,
  Comparison,
  EndedRun,
  GateDrill,
  GateResult,
  NotCompared,
  NotRun,
  Place,
  PlannedRun,
} from "./gate/result.ts";
export { calledForBy, checkPaths, taggedWith } from "./gate/select.ts";
export { objectionsTo, type Objections } from "./gate/renewal.ts";
export { parseShard, shardOf } from "./gate/shard.ts";
export { lacksOf, type Lack } from "./health.ts";
export {
  compareRuns,
  type BaselineSide,
  type Change,
  type ComparedFigure,
  type ComparedRow,
  type ComparedSide,
  type ComparisonNote,
  type RunsComparison,
  type Side,
} from "./past/compare.ts";
export { listingOf, type Filter, type ListedCampaign, type ListedRun, type Listing } from "./past/listing.ts";
export { counterpartsOf } from "./past/counterparts.ts";
export { expectedOf, type Learned } from "./past/expected.ts";
export { summaryOf, type RunSummary, type SummedTime } from "./past/summary.ts";
export { trendOf, type Trend, type TrendPoint, type TrendSeries } from "./past/trend.ts";
export { findRunOf } from "./schedule/find-run.ts";
export { recentHits, tooSoon } from "./schedule/hits.ts";
export { runSchedule, type SlotEnd } from "./schedule/scheduler.ts";
export { drillsOf, type SlotDrill } from "./schedule/slot-drills.ts";
export type { Recurring, Slot } from "./schedule/slots.ts";
export { openStateFile, readRecords, type StateFile } from "./schedule/state-file.ts";
export { stateOf, type OpenSlot } from "./schedule/state.ts";
export { lastRun, nextSlots, type Breaking, type Broken, type LastRun, type Status } from "./schedule/status.ts";
export { differences, fewestRuns, tolerance, type Difference } from "./statistics/differences.ts";
export type { GrownStep } from "./statistics/grown-step.ts";
export { median } from "./statistics/median.ts";
