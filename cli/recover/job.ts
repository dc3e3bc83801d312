import { existsSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { jobWords } from "../../reports/words/cleanup.ts";
import { obstacleInWords } from "../../reports/words/endings.ts";
import { exitCodes, ExpectedError, isProcessAlive, realClock, Refused, startTimeOf } from "../../runner/core/index.ts";
import { journalFileName } from "../../runner/journal/index.ts";
import { currentFolder, freeDeadLock, leftBy, NotBegun, orphanedCopies } from "../../runner/recovery/index.ts";
import { sendSignal } from "../during/signal-relay.ts";
import type { OptionsOf } from "../options.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { isUnderWay, recordsIn, withStores } from "../platform/locks.ts";
import { forgetJob, readJob } from "../run/job-record.ts";
import { queueUpload } from "../platform/upload-queue.ts";
import { warn } from "../terminal/output.ts";
import type { recover } from "./command.ts";
import { readRun, recoverRun } from "./recover.ts";

type RecoverOptions = OptionsOf<typeof recover>;

const pollMs = 250;
const retryMs = 2_000;
/** GitHub and GitLab give a cancelled job five minutes. */
const maxLockWaitMs = 4 * 60_000;

/**
 * A CI job's cleanup step: ends the job's firedrill processes, and undoes what its runs left. Unlike `stop`, it never
 * acts on whoever holds the lock, which may be the next job by now.
 *
 * @returns 0 if the job has left no fault in force, 6 if a human is needed
 */
export async function recoverJob(job: string, name: string | undefined, options: RecoverOptions): Promise<number> {
  if (name !== undefined) throw new ExpectedError(`--job undoes all runs of a job: omit either ${name} or --job`);
  if (job === "") throw new ExpectedError("--job is empty; give the value that FIREDRILL_JOB had in the job");
  await endProcesses(options.out, job);
  const runs = await runsOf(job, options.out);
  const names = runs.map((folder) => basename(folder));
  let isUndone = true;
  for (const folder of runs.toReversed()) if (!(await undo(folder, options))) isUndone = false;
  if (runs.length > 0) await queueRuns(names, options);
  if (!isUndone || !(await settleLock(runs, options))) return exitCodes.notUndone;
  forgetJob(options.out, job);
  warn(runs.length === 0 ? jobWords.noRuns(job, options.out) : jobWords.nothingLeft(job));
  return exitCodes.held;
}

/** Their folders, oldest first. If a job's workspace is gone, this step may run in any other folder. */
async function runsOf(job: string, out: string): Promise<string[]> {
  const recorded = (await readJob(out, job)).runs.map((run) => resolve(out, run));
  const orphans = orphanedCopies(process.env).flatMap((copy) => (copy.job === job ? copy.folder : []));
  return [...new Set([...recorded, ...orphans])];
}

/** This is the last chance before the runner is gone. */
async function queueRuns(runs: readonly string[], options: RecoverOptions): Promise<void> {
  try {
    const chosen = await chooseEnvironment(options, "lock");
    const environment = chosen?.environment ?? (await (await import("../store/open.ts")).environmentWithStore({}));
    if (environment) for (const run of runs) queueUpload(environment, options.out, run);
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    warn(error.message);
  }
}

async function endProcesses(out: string, job: string): Promise<void> {
  const signalled = new Set<number>();
  for (;;) {
    // Read again each time: a gate may just have started another run.
    const alive = (await readJob(out, job)).processes.filter(
      ({ pid, startTime }) => startTimeOf(pid) === startTime && isProcessAlive(pid, startTime),
    );
    if (alive.length === 0) return;
    if (signalled.size === 0) warn(jobWords.stopping(job));
    for (const { pid } of alive) {
      if (!signalled.has(pid)) sendSignal(pid, "SIGTERM");
      signalled.add(pid);
    }
    await realClock.sleep(pollMs);
  }
}

/** @returns whether all of the run's faults are undone */
async function undo(original: string, options: RecoverOptions): Promise<boolean> {
  const deadlineMs = realClock.now() + maxLockWaitMs;
  for (let attempt = 0; ; attempt += 1) {
    const folder = currentFolder(original, process.env);
    // It was refused, or its watchdog has finished and removed the copy.
    if (!existsSync(join(folder, journalFileName))) return true;
    let isHarmless = false;
    try {
      const run = await readRun(folder);
      if (run instanceof NotBegun) return true;
      isHarmless = run.open.length === 0;
      if (isHarmless && run.isClosed && run.leftovers.length === 0) return true;
      return (await recoverRun(run, options)) === exitCodes.held || isHarmless;
    } catch (error) {
      if (!(error instanceof ExpectedError)) throw error;
      // It was deleted just now.
      if (!existsSync(join(folder, journalFileName))) continue;
      // The run's watchdog holds the lock while it undoes, and may not outlive the job.
      const retries = error instanceof Refused && !isHarmless && realClock.now() < deadlineMs;
      if (attempt === 0 || !retries) warn(error.message);
      if (!retries) return isHarmless;
    }
    await realClock.sleep(retryMs);
  }
}

/**
 * Frees the lock of a run that was killed after its undo: no other machine can tell that it left nothing.
 *
 * @returns false if a dead run of this workspace holds it, and no journal says what that has left
 */
async function settleLock(runs: readonly string[], options: RecoverOptions): Promise<boolean> {
  const last = runs.at(-1);
  try {
    return await withStores(options, async (stores) => {
      if (last !== undefined && existsSync(join(last, journalFileName)))
        for (const store of stores) await freeDeadLock(store, basename(last), realClock);
      const own = (await recordsIn(stores)).filter(
        ({ record }) =>
          runs.includes(record.folder) ||
          (runs.length === 0 && dirname(record.folder) === resolve(options.out) && !isUnderWay(record)),
      );
      const left = (await Promise.all(own.map(({ record, store }) => leftBy(record, store)))).flat();
      const unknown = left.filter((one) => one.code === "no-journal" && own.some(({ record }) => record === one.held));
      for (const one of unknown) warn(obstacleInWords(one));
      return unknown.length === 0;
    });
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    warn(error.message);
    return true;
  }
}
