import { appendFile } from "node:fs/promises";
import { loadFormats } from "../../reports/format.ts";
import { messageOf } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { forCiLog, tellCi } from "../terminal/ci-log.ts";
import { mask } from "../terminal/secrets.ts";

/**
 * The report where a CI system shows it: in the summary of a GitHub step, or folded into a GitLab job's log. If it
 * can't be written, that only costs a line on standard error.
 *
 * @param out where the log goes
 */
export async function writeSummary(
  { notify }: Environment,
  run: JudgedRun,
  variables: NodeJS.ProcessEnv,
  out: Pick<NodeJS.WriteStream, "write">,
): Promise<void> {
  const summary = variables["GITHUB_STEP_SUMMARY"];
  const inGitLab = variables["GITLAB_CI"] === "true";
  if (!notify?.summary || (!summary && !inGitLab)) return;
  const text = (await loadFormats())["markdown"]!.render(run);
  if (inGitLab) tellCi(out, foldedForGitLab(run, forCiLog(mask.text(text))));
  if (!summary) return;
  try {
    await appendFile(summary, mask.text(text));
  } catch (error) {
    process.stderr.write(`the step's summary could not be written: ${messageOf(error)}\n`);
  }
}

/** A section of a job's log that is folded until somebody opens it; its times are in seconds since 1970. */
function foldedForGitLab({ run, verdict }: JudgedRun, text: string): string {
  const [from, to] = [run.startedAt, run.endedAt].map((at) => Math.floor(Date.parse(at) / 1_000));
  const name = `firedrill_${run.id.replaceAll(/[^\w.-]/g, "_")}`;
  const clear = "\r\u001b[0K";
  return `\u001b[0Ksection_start:${from}:${name}[collapsed=true]${clear}firedrill: ${verdict.value}, the report of ${run.drill}\n${text}\u001b[0Ksection_end:${to}:${name}${clear}\n`;
}
