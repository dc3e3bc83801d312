/**
 * From a journal to facts: the verdict, outages, SLOs, the steps of a recovery, causes. Pure: a journal gives the same
 * facts wherever it is read. `reports/words` puts them into words.
 */
export type { NoteFact } from "./facts/notes.ts";
export type { Doubt, JudgedObserver, Noticed, Qualification, Remark, Spared } from "./facts/run.ts";
export { qualificationSchema } from "./facts/run.ts";
export type { Cause, Gap, Measure, OutageCount } from "./facts/slo.ts";
export { withNotifications } from "./notifications.ts";
export type { RunPart } from "./parts.ts";
export { judge, judgeParts, judgeRun, recordedHistories, type JudgeOptions } from "./judge.ts";
export {
  reportSchema,
  type EffectFacts,
  type FaultFacts,
  type JudgedChange,
  type JudgedCounterexample,
  type JudgedFault,
  type JudgedFinding,
  type JudgedLoad,
  type JudgedProbe,
  type JudgedResponse,
  type JudgedResponses,
  type JudgedRun,
  type JudgedSlo,
  type JudgedStream,
  type LatencySlice,
  type MeasuredTime,
  type MeasuredWork,
  type Outage,
  type Recovery,
  type RecoveryFacts,
  type RecoveryStep,
  type RequestSlice,
  type RunFacts,
  type Score,
  type ScoreFacts,
  type SloFacts,
  type VerdictValue,
} from "./judged-run.ts";
export type { JudgedObservation } from "./observations.ts";
export { workOfOthers } from "./run-history.ts";
export { areaScores, type AreaScore } from "./score.ts";
export { isCertain, longestLateMs, toleratedMs } from "./slo/finding.ts";
export { isSpoiledByStall } from "./stalls.ts";
export { Latencies, encodeLatencies } from "./traffic/latencies.ts";
export { OpenWindow, rawWindow } from "./traffic/window.ts";
export { ownLengths, type OwnLength } from "./waterfall.ts";
export type { ProbeError } from "./facts/run.ts";
export type { Unchecked } from "./facts/targets.ts";
export type { ScalingFacts } from "./facts/scaling.ts";
export { verdictFields, type VerdictFields } from "./facts/verdict-fields.ts";
export type { WriteFacts, WriteList } from "./facts/writes.ts";
export { alreadyBroken } from "./already-broken.ts";
export { callersIn, isDown, stillFailing, type CallerRound } from "./callers/counts.ts";
export { askedService } from "./callers/limits.ts";
export type { CallerFacts, CallersFacts } from "./facts/callers.ts";
export { RecentFailures } from "./partial/recent.ts";
export { statedShare } from "./partial/tolerance.ts";
