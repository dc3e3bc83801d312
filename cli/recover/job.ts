import { existsSync } from "node:fs";
import { join } from "node:path";
import { jobWords } from "../../reports/words/cleanup.ts";
import { exitCodes, ExpectedError, isProcessAlive, realClock, Refused, startTimeOf } from "../../runner/core/index.ts";
import { journalFileName } from "../../runner/journal/index.ts";
import { freeDeadLock, NotBegun } from "../../runner/recovery/index.ts";
import { sendSignal } from "../during/signal-relay.ts";
import type { OptionsOf } from "../options.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { withStores } from "../platform/locks.ts";
import { readJob } from "../run/job-record.ts";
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
  const { runs } = await readJob(options.out, job);
  let isUndone = true;
  for (const run of runs.toReversed()) if (!(await undo(join(options.out, run), options))) isUndone = false;
  if (runs.length > 0) await queueRuns(runs, options);
  if (!isUndone) return exitCodes.notUndone;
  const last = runs.at(-1);
  if (last !== undefined && existsSync(join(options.out, last, journalFileName))) await freeLock(last, options);
  warn(last === undefined ? jobWords.noRuns(job, options.out) : jobWords.nothingLeft(job));
  return exitCodes.held;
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
async function undo(folder: string, options: RecoverOptions): Promise<boolean> {
  // A run that was refused has no journal.
  if (!existsSync(join(folder, journalFileName))) return true;
  const deadlineMs = realClock.now() + maxLockWaitMs;
  for (let attempt = 0; ; attempt += 1) {
    const run = await readRun(folder);
    if (run instanceof NotBegun || run.open.length + run.leftovers.length === 0) return true;
    const isHarmless = run.open.length === 0;
    try {
      return (await recoverRun(run, options)) === exitCodes.held || isHarmless;
    } catch (error) {
      if (!(error instanceof ExpectedError)) throw error;
      // The run's watchdog holds the lock while it undoes, and may not outlive the job.
      const retries = error instanceof Refused && !isHarmless && realClock.now() < deadlineMs;
      if (attempt === 0 || !retries) warn(error.message);
      if (!retries) return isHarmless;
    }
    await realClock.sleep(retryMs);
  }
}

/** A run that was killed after its undo still holds the lock, and no other machine can tell that it left nothing. */
async function freeLock(run: string, options: RecoverOptions): Promise<void> {
  try {
    await withStores(options, async (stores) => {
      for (const store of stores) await freeDeadLock(store, run, realClock);
    });
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    warn(error.message);
  }
}
