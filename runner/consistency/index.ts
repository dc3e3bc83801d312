/**
 * Whether a recorded history of operations is consistent: linearizable, and for etcd also its watches, leases, members
 * and durability.
 */
export { budgetOf } from "./budget.ts";
export { checkEtcd } from "./etcd/check.ts";
export { blameSchema, counterexampleSchema, findingBasisSchema, findingSchema, violationSchema } from "./facts.ts";
export { judgeRecorded, type JudgedConsistency, type RecordedHistory } from "./judge-recorded.ts";
export { readHistory, type ReadHistory } from "./read-history.ts";
export {
  historyFileName,
  historyVersion,
  recordLine,
  type HashRecord,
  type HistoryHead,
  type HistoryRecord,
  type OperationRecord,
  type WatchRecord,
} from "./records.ts";
export { judgePlain } from "./search/judge.ts";
export {
  noLimit,
  type Budget,
  type Counterexample,
  type Finding,
  type FindingBasis,
  type NamedOperation,
  type ShownOperation,
  type Violation,
} from "./verdict.ts";
