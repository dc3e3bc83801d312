/**
 * From a journal to facts: the verdict, outages, SLOs, the steps of a recovery, causes. Pure: a journal gives the same
 * facts wherever it is read. `reports/words` puts them into words.
 */
export { judgeRun } from "./judge-run.ts";
export { judge, type JudgeOptions } from "./judge.ts";
export { ownLengths, type OwnLength } from "./waterfall/own-lengths.ts";
export type {
  JudgedChange,
  JudgedCounterexample,
  JudgedFault,
  JudgedFinding,
  JudgedLoad,
  JudgedObservation,
  JudgedProbe,
  JudgedResponse,
  JudgedResponses,
  JudgedRun,
  JudgedSlo,
  JudgedStream,
  LatencySlice,
  MeasuredTime,
  MeasuredWork,
  Outage,
  Recovery,
  RecoveryStep,
  RequestSlice,
  Score,
  VerdictValue,
} from "./judged-run.ts";
export {
  reportSchema,
  type EffectFacts,
  type FaultFacts,
  type RecoveryFacts,
  type RunFacts,
  type ScoreFacts,
  type SloFacts,
} from "./judged-run.ts";
export type { Doubt, NoteFact, Noticed, Remark, Spared } from "./facts/run.ts";
export type { Cause, Gap, Measure, OutageCount } from "./facts/slo.ts";
export { breaksNothing, workOfCommand, workOfOthers } from "./measured.ts";
export { undelivered, withNotifications } from "./notifications.ts";
export { recordedHistories } from "./recorded-histories.ts";
export { areaScores, type AreaScore } from "./score.ts";
export { isCertain, longestLateMs, toleratedMs } from "./slo/finding.ts";
export { latencyEncoder } from "./traffic/latencies.ts";
export { rawWindow } from "./traffic/raw-window.ts";
export { OpenWindow } from "./traffic/window.ts";
