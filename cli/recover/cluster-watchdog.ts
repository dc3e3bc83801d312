import { mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { exitCodes, ExpectedError, messageOf, privateFile, realClock } from "../../runner/core/index.ts";
import { environmentSchema, type Environment } from "../../runner/environment/index.ts";
import { journalFileName } from "../../runner/journal/index.ts";
import { connect, connectInCluster } from "../../runner/platform/index.ts";
import {
  journalText,
  lockStore,
  openFaults,
  ownJob,
  sharedSecret,
  untilGone,
  type SharedSecret,
} from "../../runner/recovery/index.ts";
import { undoAllFaults, say } from "./undo-all-faults.ts";
import { mask } from "../terminal/secrets.ts";
import { version } from "../version.js";

/** How often the harness gets a heartbeat, and how long a harness that lost its lock may take to undo. Milliseconds. */
const signEveryMs = 5_000;
const undoesWithinMs = 90_000;

/**
 * `firedrill watchdog --secret`: the dead-man's switch of a run elsewhere, in a pod. It follows the harness through the
 * renewals of the environment's lock, and reads its undo records from the Secret.
 *
 * @param name `<namespace>/<name>` of the Secret
 * @returns the exit code: 0 when nothing is left
 */
export async function clusterWatchdog(name: string): Promise<number> {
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
    const exitCode = await watch(secret);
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

async function watch(secret: SharedSecret): Promise<number> {
  const shared = await secret.read();
  if (!shared) {
    say(`${secret.where} is gone: nothing is left to do`);
    return exitCodes.held;
  }
  const environment = environmentSchema.parse(shared.environment);
  let signs: NodeJS.Timeout | undefined;
  const world = connect(environment, {
    run: shared.run,
    version: version(),
    clock: realClock,
    mask,
    variables: process.env,
  });
  try {
    await secret.markReady(sign());
    signs = setInterval(() => {
      secret.markReady(sign()).catch((error: unknown) => say(`the heartbeat could not be sent: ${messageOf(error)}`));
    }, signEveryMs);
    say(`watching run ${shared.run}`);
    // A broken or expired lock says nothing about what the run has broken.
    if (
      (await untilGone(lockStore(environment, world, realClock), shared.run, realClock, say)) === "ended" &&
      (await isUndone(secret))
    )
      return exitCodes.held;
  } finally {
    clearInterval(signs);
    await world.close();
  }
  return undoFrom(secret, environment);
}

function sign(): string {
  return new Date(realClock.wall()).toISOString();
}

/**
 * Whether a harness that lost its lock undoes everything itself: it stops in that case, and gets some time to do so.
 */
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
    say("the harness is gone, and had broken nothing");
    return exitCodes.held;
  }
  const folder = await mkdtemp(join(tmpdir(), "firedrill-watchdog-"));
  await writeFile(join(folder, journalFileName), journalText(entries), privateFile);
  return undoAllFaults(folder, { environment, file: secret.where });
}
