/**
 * Whether a recorded history of operations is consistent: linearizable, and for etcd also its watches, leases, members
 * and durability.
 */
export { budgetOf, noLimit } from "./budget.ts";
export type { HistoryCheck, JudgedConsistency } from "./checks.ts";
export {
  blameSchema,
  counterexampleSchema,
  divergenceSchema,
  findingBasisSchema,
  findingSchema,
  violationSchema,
  type Budget,
  type Counterexample,
  type Divergence,
  type Finding,
  type FindingBasis,
  type NamedOperation,
  type ShownOperation,
  type Violation,
} from "./facts.ts";
export type { ReadHistory } from "./read-history.ts";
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

/** The readers and checkers. Most runs record no history, and never load them. */
export const loadChecks = (): Promise<typeof import("./checks.ts")> => import("./checks.ts");
