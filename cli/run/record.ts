import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { appendFile, realpath } from "node:fs/promises";
import { dirname, join, relative, resolve } from "node:path";
import { promisify } from "node:util";
import { loadFormats } from "../../reports/format.ts";
import { journalWords } from "../../reports/words/endings.ts";
import { noticeWords } from "../../reports/words/live.ts";
import { inWords } from "../../reports/words/report.ts";
import { messageOf } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import type { Host } from "../../runner/execution/index.ts";
import { journalFileName, type DrillOrigin } from "../../runner/journal/index.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import type { DrillFile } from "../../scenarios/find.ts";
import { ownPlace } from "../platform/environment-file.ts";
import { keepJudged } from "../history/summaries.ts";
import { closingText, writeReports } from "../report/judged-run.ts";
import { forCiLog, mask, tellCi, warn } from "../terminal/output.ts";
import { version } from "../version.js";

/**
 * Writes a finished run's reports, prints the result, and caches the verdict.
 *
 * @param runs the parent of the run's folder
 * @param out standard output sometimes belongs to something else
 */
export async function tellRun(
  judged: JudgedRun,
  environment: Environment,
  runs: string,
  out: NodeJS.WriteStream,
): Promise<void> {
  const folder = resolve(runs, judged.run.id);
  const { paths, failures } = await writeReports(folder, judged);
  await writeSummary(environment, judged, process.env, out);
  out.write(await closingText(judged, out, [...paths, join(folder, journalFileName)]));
  for (const failure of failures) warn(failure);
  await keepJudged(runs, judged);
}

export function thisHost(): Host {
  return {
    version: version(),
    variables: process.env,
    mask,
    ownPlace: ownPlace(process.env),
    inWords,
    noticeWords,
    journalWords,
  };
}

/** Puts the report in a GitHub step's summary, or folded into a GitLab job's log. A failure is only a warning. */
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
    warn(`the step's summary could not be written: ${messageOf(error)}`);
  }
}

/** Its times are in seconds since 1970. */
function foldedForGitLab({ run, verdict }: JudgedRun, text: string): string {
  const [from, to] = [run.startedAt, run.endedAt].map((at) => Math.floor(Date.parse(at) / 1_000));
  const name = `firedrill_${run.id.replaceAll(/[^\w.-]/g, "_")}`;
  const clear = "\r\u001b[0K";
  return `\u001b[0Ksection_start:${from}:${name}[collapsed=true]${clear}firedrill: ${verdict.value}, the report of ${run.drill}\n${text}\u001b[0Ksection_end:${to}:${name}${clear}\n`;
}

const run = promisify(execFile);
const deadlineMs = 30_000;

export async function drillOrigin({ file, bytes, catalogueName }: DrillFile): Promise<DrillOrigin> {
  const sha256 = createHash("sha256").update(bytes).digest("hex");
  if (catalogueName !== undefined) return { path: catalogueName, sha256, commit: `firedrill ${version()}` };
  return { path: file, sha256, ...(await commitOf(file, bytes)) };
}

/**
 * git is only asked for names and hashes, and the file is hashed here: to compare files itself, git would run the
 * filters and monitors that the repository's settings name.
 */
async function commitOf(
  file: string,
  bytes: Buffer,
): Promise<Pick<DrillOrigin, "path" | "commit" | "changed"> | undefined> {
  const real = await realpath(resolve(file));
  const head = await git(dirname(real), "rev-parse", "--show-toplevel", "--show-object-format", "HEAD");
  const [top, format, commit] = head?.split("\n") ?? [];
  if (!top || !format || !commit) return undefined;
  const path = relative(await realpath(top), real);
  const listed = await git(top, "ls-tree", "-z", "--full-tree", commit, "--", path);
  if (listed === undefined) return { path, commit };
  const [, committed] = /^\d+ blob ([0-9a-f]+)\t/.exec(listed) ?? [];
  // If git is set to write Windows line endings, the commit has Unix ones.
  const plain = Buffer.from(bytes.toString("latin1").replaceAll("\r\n", "\n"), "latin1");
  return { path, commit, changed: ![bytes, plain].some((one) => blobId(one, format) === committed) };
}

function blobId(bytes: Buffer, format: string): string {
  return createHash(format).update(`blob ${bytes.length}\0`).update(bytes).digest("hex");
}

/** git's output; undefined if git is not installed or fails. */
async function git(folder: string, ...args: string[]): Promise<string | undefined> {
  // If a git hook started us, its variables point to another repository.
  const { GIT_DIR: _dir, GIT_WORK_TREE: _tree, GIT_INDEX_FILE: _index, ...variables } = process.env;
  // A partial clone would fetch missing objects, using programs named in its settings.
  const env = { ...variables, GIT_NO_LAZY_FETCH: "1", GIT_ALLOW_PROTOCOL: "none", GIT_TERMINAL_PROMPT: "0" };
  const settings = [
    "--no-pager",
    "--no-replace-objects",
    "--no-optional-locks",
    "-c",
    "core.fsmonitor=false",
    "-c",
    "core.hooksPath=/dev/null",
  ];
  try {
    return (await run("git", ["-C", folder, ...settings, ...args], { env, timeout: deadlineMs })).stdout;
  } catch {
    return undefined;
  }
}
