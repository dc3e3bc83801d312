import { existsSync } from "node:fs";
import { mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { undoneText, watchdogWords } from "../../reports/words/cleanup.ts";
import { exitCodes, ExpectedError, messageOf, privateFile, realClock } from "../../runner/core/index.ts";
import { environmentSchema, hideSecrets, type Environment } from "../../runner/environment/index.ts";
import { journalFileName } from "../../runner/journal/index.ts";
import { connectInCluster } from "../../runner/platform/index.ts";
import {
  Hearing,
  journalText,
  lockStore,
  NotBegun,
  openFaults,
  ownJob,
  readLeftRun,
  releaseUntilDone,
  sharedSecret,
  untilDone,
  untilGone,
  watchOver,
  type SharedSecret,
} from "../../runner/recovery/index.ts";
import { stepInside, watchPlatform } from "../inside.ts";
import type { OptionsOf } from "../options.ts";
import { withWorld } from "../platform/connect.ts";
import { requireEnvironment, type ChosenEnvironment } from "../platform/environment-file.ts";
import { mask, print } from "../terminal/output.ts";
import { queueUpload } from "../platform/upload-queue.ts";
import { version } from "../version.js";
import type { watchdog } from "./command.ts";
import { freeLockOf, undoRun } from "./undo-run.ts";

/**
 * A run's dead-man's switch. If its standard input ends without a farewell, the harness is gone, and what it left is
 * undone at once. Returns 0 if nothing is left.
 */
export async function watchdogCommand(
  folder: string | undefined,
  options: OptionsOf<typeof watchdog>,
): Promise<number> {
  if (options.secret !== undefined) return clusterWatchdog(options.secret);
  if (folder === undefined) throw new ExpectedError("give the run's folder, or --secret in a pod");
  const chosen = await requireEnvironment(options, "of the run", "watchdog");
  stepInside(chosen.environment, chosen.file);
  const isOver = watchPlatform();
  const harness = process.ppid;
  const hearing = new Hearing(realClock);
  const end = (): void => hearing.end();
  process.stdin
    .setEncoding("utf8")
    .on("data", (text: string) => hearing.hear(text))
    .on("end", end)
    .on("error", end);
  const kill = (silentForMs: number): void => {
    // Only our own parent may be killed: if its process id has been reused, it is no longer our parent.
    if (process.ppid !== harness) return;
    say(watchdogWords.killing(harness, silentForMs));
    process.kill(harness, "SIGKILL");
  };
  const ended = await watchOver({ hearing, clock: realClock, left: () => readLeftRun(folder), kill });
  if (ended === "farewell") return exitCodes.held;
  queueUpload(chosen.environment, dirname(folder), basename(folder));
  const exitCode = await undoAllFaults(folder, chosen, isOver);
  const [{ environment }, run] = [chosen, basename(folder)];
  await withWorld(
    environment,
    (world) => releaseUntilDone(lockStore(environment, world, realClock), run, realClock),
    run,
  );
  return exitCode;
}

/** How often the harness gets a heartbeat, and how long one that lost its lock may take to undo. */
const signEveryMs = 5_000;
const undoesWithinMs = 90_000;

/**
 * The dead-man's switch in a pod. It follows the harness through the lock's renewals, and reads the undo records from
 * the Secret `<namespace>/<name>`. Returns 0 if nothing is left.
 */
async function clusterWatchdog(name: string): Promise<number> {
  const [namespace, secretName, ...more] = name.split("/");
  if (!namespace || !secretName || more.length > 0)
    throw new ExpectedError(`--secret is "${name}"; give <namespace>/<name>`);
  const connection = await connectInCluster({
    userAgent: `firedrill/${version()} watchdog`,
    clock: realClock,
    mask,
    changed: () => {},
    variables: process.env,
  });
  try {
    const secret = sharedSecret({ namespace, name: secretName }, connection);
    const exitCode = await follow(secret);
    if (exitCode === exitCodes.held) await leaveToCluster(secret);
    return exitCode;
  } finally {
    await connection.close();
  }
}

/** A harness that is still alive deletes the Secret itself. */
async function leaveToCluster(secret: SharedSecret): Promise<void> {
  const job = ownJob(process.env);
  if (!job) return;
  try {
    await secret.goWith(job);
  } catch (error) {
    say(`${secret.where} will outlive this Job, until somebody runs firedrill recover --sweep: ${messageOf(error)}`);
  }
}

async function follow(secret: SharedSecret): Promise<number> {
  const shared = await secret.read();
  if (!shared) {
    say(watchdogWords.secretGone(secret.where));
    return exitCodes.held;
  }
  const environment = environmentSchema.parse(shared.environment);
  hideSecrets(environment, mask);
  const isOver = await withWorld(
    environment,
    async (world) => {
      await secret.markReady(sign());
      const signs = setInterval(() => {
        secret.markReady(sign()).catch((error: unknown) => say(`the heartbeat could not be sent: ${messageOf(error)}`));
      }, signEveryMs);
      say(watchdogWords.watching(shared.run));
      try {
        const how = await untilGone(lockStore(environment, world, realClock), shared.run, realClock, say);
        // A broken or expired lock says nothing about what the run has broken.
        return how === "ended" && (await isUndone(secret));
      } finally {
        clearInterval(signs);
      }
    },
    shared.run,
  );
  return isOver ? exitCodes.held : undoFrom(secret, environment);
}

function sign(): string {
  return new Date(realClock.wall()).toISOString();
}

/** A harness that lost its lock stops and undoes everything itself, so give it some time. */
async function isUndone(secret: SharedSecret): Promise<boolean> {
  const untilMs = realClock.now() + undoesWithinMs;
  for (;;) {
    const shared = await secret.read();
    const started = shared?.entries.find((entry) => entry.type === "run.started");
    if (!shared || !started || openFaults(shared.entries, started).length === 0) return true;
    if (realClock.now() > untilMs) return false;
    await realClock.sleep(signEveryMs);
  }
}

async function undoFrom(secret: SharedSecret, environment: Environment): Promise<number> {
  const entries = (await secret.read())?.entries ?? [];
  if (!entries.some(({ type }) => type === "fault.intent")) {
    say(watchdogWords.brokeNothing);
    return exitCodes.held;
  }
  const folder = await mkdtemp(join(tmpdir(), "firedrill-watchdog-"));
  await writeFile(join(folder, journalFileName), journalText(entries), privateFile);
  return undoAllFaults(folder, { environment, file: secret.where });
}

/**
 * Retries until nothing is left.
 * @param isOver whether the platform is gone for good
 * @throws ExpectedError if the journal or the platform is gone
 */
async function undoAllFaults(
  folder: string,
  chosen: ChosenEnvironment,
  isOver = (): boolean => false,
): Promise<number> {
  await untilDone(realClock, () => {
    if (isOver())
      throw new ExpectedError(`${chosen.environment.name} has ended, and what was broken on it is gone with it`);
    return undoOnce(folder, chosen);
  });
  return exitCodes.held;
}

async function undoOnce(folder: string, chosen: ChosenEnvironment): Promise<boolean> {
  if (!existsSync(join(folder, journalFileName)))
    throw new ExpectedError(`${folder} no longer has a journal: undo by ownership tags with firedrill recover --sweep`);
  try {
    const run = await readLeftRun(folder);
    const left = [...run.open, ...run.leftovers];
    if (left.length === 0) {
      await freeLockOf(run.started.run, chosen.environment, say);
      return true;
    }
    say(
      watchdogWords.undoing(
        run.started.run,
        left.map(({ id }) => id),
      ),
    );
    const notBack = await undoRun({
      ...chosen,
      run,
      by: "firedrill watchdog",
      note: say,
      onUndone: ({ of, id }, undone) => say(undoneText(`${of} ${id}`, undone)),
    });
    return notBack.length === 0;
  } catch (error) {
    if (error instanceof NotBegun) return true;
    // Somebody else is recovering it, or the platform is still unreachable. Either way, the fault is still in place.
    say(messageOf(error));
    return false;
  }
}

function say(line: string): void {
  print(`${new Date(realClock.wall()).toISOString()} ${line}`);
}
