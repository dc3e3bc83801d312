/**
 * Many runs together: one engine; gates, surveys, game days, schedules and margins, which tell it what runs next; and
 * evidence for auditors.
 */
export {
  evidenceOf,
  heldDay,
  testedRun,
  type Evidence,
  type HeldDay,
  type TestedRun,
  type WeaknessFound,
} from "./evidence.ts";
export { conduct, DayStopped, type Attendees, type DayWords, type DrillStep } from "./gameday/conduct.ts";
export {
  dayFileName,
  dayRunOf,
  dayVersion,
  isGo,
  openDay,
  readDay,
  readName,
  readSaying,
  startOf,
  type Answer,
  type Asked,
  type DayBodies,
  type DayEntry,
  type DayJournal,
  type DayRun,
} from "./gameday/day.ts";
export { planDay, type Candidate, type Drills, type PlannedDrill, type PlannedStep } from "./gameday/draw.ts";
export {
  judgeDay,
  restoredSince,
  type DayDrill,
  type DayFacts,
  type DayMoment,
  type DrillFacts,
  type JudgedDay,
  type MomentFacts,
} from "./gameday/judge-day.ts";
export { afterDrill, isAnythingLeft, pauseLeftMs, progressOf } from "./gameday/progress.ts";
export { shownSurveySetting, withoutPrivateValues } from "./survey/private-values.ts";
export { compareWith, entryOf, objectionsTo, requireEnoughRuns, type Objections } from "./gate/compare.ts";
export { requireDrillApprovals, withCampaign, type Campaign } from "./engine/campaign.ts";
export type * from "./engine/contract.ts";
export { conclude, roundsOf, runGate, type Conclusion, type GateOutcome } from "./gate/gate.ts";
export type {
  ComparedTime,
  Comparison,
  EndedRun,
  GateDrill,
  GateResult,
  NotRun,
  Place,
  PlannedRun,
  Uncompared,
} from "./gate/result.ts";
export { calledForBy, checkPaths, parseShard, requireMatches, shardOf, taggedWith } from "./gate/select.ts";
export {
  describeProblem,
  failingMembers,
  healthProblems,
  type HealthProblem,
  type ProblemDescription,
  type Unhealthy,
} from "./health.ts";
export { compareMembers } from "./etcd-agreement.ts";
export { healthGaps, healthState, type HealthGap } from "./health-coverage.ts";
export { coverageOf, type Coverage, type CoverageCell, type Proof } from "./coverage/coverage.ts";
export { readLiveServices, type LiveServices } from "./coverage/live.ts";
export { stopForEntryUrl } from "./survey/answers.ts";
export { fingerprintOf, type Fingerprint } from "./survey/fingerprint.ts";
export { settledPlan, SurveyCells, type CellSources } from "./survey/cells.ts";
export { cellOfRun, skippedCell, surveyExitCode, toleratedProblems } from "./survey/outcome.ts";
export { hitsOfRun, recentHits } from "./schedule/hits.ts";
export { runSlot, type SlotWords } from "./schedule/slot.ts";
export { runSchedule, type ScheduleWords, type SlotEnd } from "./schedule/scheduler.ts";
export { drillsOf, type Recurring, type Slot, type SlotDrill } from "./schedule/slots.ts";
export { openStateFile, readRecords, type StateFile } from "./schedule/state-file.ts";
export { stateOf, type OpenSlot } from "./schedule/state.ts";
export { lastRun, nextSlots, type Breaking, type Broken, type LastRun, type Status } from "./schedule/status.ts";
export { extraMsOf, watchBeyond } from "./margin/beyond.ts";
export { concludeMargin, runMargin, type MarginFacts, type MarginRun, type Question } from "./margin/margin.ts";
export { planRange, requireUnprotected } from "./margin/limits.ts";
export { proposalOf, type PlanAt } from "./margin/propose.ts";
export { parseRange, parseValue, valuesIn, written, type Range, type Unit } from "./margin/range.ts";
export { marginsWith, resumeMargin, writeState, type MarginState } from "./margin/state.ts";
export type { Trial } from "./margin/trial.ts";
export type { Cause } from "./survey/causes/cause.ts";
export { findCauses } from "./survey/causes/find-causes.ts";
export type * from "./survey/result.ts";
export { cellCheck, type RunChecks } from "./survey/planning/obstacles.ts";
export { planZoneRun } from "./survey/planning/zone-outage.ts";
export { exitCodeOfRuns, isZoneRun, zoneRunId } from "./survey/zone-cells.ts";
export { planSurvey, suiteOfSurvey } from "./survey/planning/plan.ts";
export type { DependencySource, UnreadSource } from "./survey/dependencies/dependency.ts";
export { judgeDependencies } from "./survey/dependencies/judge.ts";
export { pinSoftDependencies } from "./survey/dependencies/pin.ts";
