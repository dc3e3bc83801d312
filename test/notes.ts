import { appendFileSync } from "node:fs";

/** What a passing test can't say by passing. The summary of `npm test` lists these. */
export interface Note {
  readonly type: "untested" | "retry";
  readonly text: string;
}

/**
 * Records that this machine lacks what a feature needs. Call it instead of defining that feature's tests. In CI it
 * fails the run, unless `scripts/test/left-out.ts` lists it.
 */
export function noteUntested(feature: string, reason: string): void {
  record({ type: "untested", text: `${feature}: ${reason}` });
}

/** Records that a run is repeated, which is only allowed after a stall that its journal shows. */
export function noteRetry(drill: string, stall: string): void {
  record({ type: "retry", text: `${drill}: ${stall}` });
}

function record(note: Note): void {
  process.stdout.write(`      ${note.type === "retry" ? "retried after a stall" : "not tested here"}: ${note.text}\n`);
  const file = process.env.FIREDRILL_TEST_NOTES;
  if (file !== undefined) appendFileSync(file, `${JSON.stringify(note)}\n`);
}
