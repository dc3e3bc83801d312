import { basename } from "node:path";
import { lostWords, undoneText, watchdogWords } from "../../reports/words/cleanup.ts";
import { advice, exitCodes, ExpectedError, messageOf, realClock } from "../../runner/core/index.ts";
import { environmentSchema, hideSecrets, type Environment } from "../../runner/environment/index.ts";
import { connectInCluster } from "../../runner/platform/index.ts";
import {
  followHarness,
  Hearing,
  holdJournal,
  journalText,
  lockStore,
  ownJob,
  releaseUntilDone,
  sharedSecret,
  temporaryRun,
  undoUntilDone,
  watchOver,
  watchRecords,
  type Lifetime,
  type Locate,
  type SharedSecret,
} from "../../runner/recovery/index.ts";
import { stepInside, watchPlatform } from "../inside.ts";
import type { OptionsOf } from "../options.ts";
import { withWorld } from "../platform/connect.ts";
import { requireEnvironment } from "../platform/environment-file.ts";
import { noticeAbout, sendNotice } from "../platform/notify.ts";
import { mask, print } from "../terminal/output.ts";
import { version } from "../version.js";
import type { watchdog } from "./command.ts";
import { recordedEnvironment } from "./recorded-environment.ts";
import { undoRun } from "./undo-run.ts";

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
  const { environment, file } = await requireEnvironment(
    recordedEnvironment(folder) ?? options,
    "of the run",
    "watchdog",
  );
  stepInside(environment, file);
  const lifetime = lifetimeIn(environment, watchRecords(folder, process.env));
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
  const run = basename(folder);
  const journal = await holdJournal(folder, process.env);
  try {
    const ended = await watchOver({ hearing, clock: realClock, left: journal.whileAlive, kill });
    if (ended === "farewell") return exitCodes.held;
    await undoAllFaults(run, journal.locate, environment, lifetime);
  } finally {
    await journal.close();
  }
  await withWorld(
    environment,
    (world) => releaseUntilDone(lockStore(environment, world, realClock), run, lifetime),
    run,
  );
  return exitCodes.held;
}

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
    await follow(secret);
    await leaveToCluster(secret);
    return exitCodes.held;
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
    say(`${secret.where} will outlive this Job, until somebody runs ${advice("recover --sweep")}: ${messageOf(error)}`);
  }
}

async function follow(secret: SharedSecret): Promise<void> {
  const shared = await secret.read();
  if (!shared) return say(watchdogWords.secretGone(secret.where));
  const environment = environmentSchema.parse(shared.environment);
  hideSecrets(environment, mask);
  const { run } = shared;
  const onReady = (): void => say(watchdogWords.watching(run));
  if (
    await withWorld(environment, (world) => followHarness({ run, secret, world, clock: realClock, onReady, say }), run)
  )
    return;
  const entries = (await secret.read())?.entries ?? [];
  if (!entries.some(({ type }) => type === "fault.intent")) return say(watchdogWords.noFault);
  const folder = await temporaryRun(run, journalText(entries));
  await undoAllFaults(run, async () => folder, environment, lifetimeIn(environment));
}

function lifetimeIn({ name }: Environment, isAbandoned = (): boolean => false): Lifetime {
  const hasEnded = watchPlatform();
  return {
    clock: realClock,
    isAbandoned,
    requirePlatform() {
      if (hasEnded()) throw new ExpectedError(`${name} has ended, and its faults are gone with it`);
    },
  };
}

function undoAllFaults(id: string, locate: Locate, environment: Environment, lifetime: Lifetime) {
  return undoUntilDone({
    ...lifetime,
    locate,
    cleanUp(run) {
      const left = [...run.open, ...run.leftovers].map((one) => one.id);
      if (left.length > 0) say(watchdogWords.undoing(run.started.run, left));
      return undoRun({
        environment,
        run,
        by: "firedrill watchdog",
        say,
        onUndone: (what, undone) => say(undoneText(`${what.of} ${what.id}`, undone)),
      });
    },
    onError: (error) => say(messageOf(error)),
    async notifyStuck(error, run) {
      const tried = messageOf(error);
      const notice = {
        ...noticeAbout(run ?? { run: id, drill: "" }, environment),
        id: `${id}/broken/watchdog`,
        about: "broken" as const,
        says: lostWords.stuck(id, environment.name, tried),
        ...(run && { broken: run.open.map(({ id: fault, says, since }) => ({ fault, says, since, tried })) }),
      };
      for (const failure of await sendNotice(notice, environment)) say(failure);
    },
  });
}

function say(line: string): void {
  print(`${new Date(realClock.wall()).toISOString()} ${line}`);
}
