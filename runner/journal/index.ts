/** The journal: what a run writes down as it happens, how it is read again, and its format. */
export { keepReceipt, keptReceipts, previousOf, previousReceipt } from "./chain.ts";
export { fileHash } from "./check-journal.ts";
export {
  actSchema,
  callsSchema,
  changeSchema,
  comparedSchema,
  milestoneSchema,
  outcomeSchema,
  phaseSchema,
  planSchema,
  scenarioSchema,
  undoneSchema,
} from "./entries.ts";
export { entryOrder } from "./entry-order.ts";
export { timeOf } from "./entry-time.ts";
export { followJournal, type Followed } from "./follow-journal.ts";
export {
  JournalFailed,
  openAgain,
  openFile,
  openJournal,
  type Journal,
  type JournalOptions,
  type JournalSink,
} from "./journal-file.ts";
export {
  journalVersion,
  judgingRules,
  letterOf,
  valueOf,
  type Detail,
  type Entry,
  type EntryBodies,
  type Milestone,
  type Outcome,
  type PhaseName,
  type RawHole,
  type RawObservation,
  type RawRequests,
} from "./journal.ts";
export { hashedLines } from "./line-hash.ts";
export { entriesIfAny, journalFileName, parseEntry, parseJournal, readJournal } from "./read-journal.ts";
export { readOnce, type ReadOnce } from "./read-once.ts";
export { receiptOf, receiptsIn, whyNotAsIn, type Receipt } from "./receipts.ts";
export { recordChanges } from "./record-changes.ts";
export {
  approvalSchema,
  drillOriginSchema,
  runBySchema,
  type Approval,
  type DrillOrigin,
  type RunBy,
} from "./responsibility.ts";
export {
  absenceSchema,
  endingSchema,
  runNotes,
  runNoteSchema,
  type Absence,
  type Ending,
  type JournalWords,
  type RunNote,
  type ShadowDifference,
  type Trouble,
} from "./run-facts.ts";
export { isRunId, partsOfRunName, runId, runStamp } from "./run-name.ts";
export { requireSigning, signEnd } from "./signatures.ts";
export { verifyRun, type VerifiedRun } from "./verify-run.ts";
