import { appendFileSync } from "node:fs";
import { messageOf, writeRecord } from "../../runner/core/index.ts";
import { mask, warn } from "./output.ts";

/** Adds Markdown to the step's summary on GitHub Actions, with secrets masked. A failure is only a warning. */
export function appendStepSummary(variables: NodeJS.ProcessEnv, render: () => string): void {
  const summary = variables["GITHUB_STEP_SUMMARY"];
  if (!summary) return;
  try {
    writeRecord(render(), mask, (safe) => appendFileSync(summary, safe));
  } catch (error) {
    warn(`the step's summary could not be written: ${messageOf(error)}`);
  }
}
