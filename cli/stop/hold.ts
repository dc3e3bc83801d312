import { advice, exitCodes, ExpectedError, realClock } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import {
  addHold,
  holdText,
  isCounterpart,
  isResponsive,
  joined,
  localLockOf,
  releaseHolds,
  separate,
  type Hold,
  type LockStore,
} from "../../runner/recovery/index.ts";
import { usualEnvironmentFile } from "../options.ts";
import { defaultEnvironment } from "../platform/default-environment.ts";
import { heldLocks, holdsIn, ownRuns, recordsIn, withStores } from "../platform/locks.ts";
import { sharedLockLine } from "../platform/shared-lock.ts";
import { userAtHost } from "../who-runs.ts";
import { type NamedPlatform } from "../terminal/arguments.ts";
import { mask, print } from "../terminal/output.ts";
import { stop, theOneMeant } from "./stop.ts";

/** Stops the current run in an environment and blocks new ones. Returns the same exit codes as `firedrill stop`. */
export async function holdCommand(reason: string, options: NamedPlatform): Promise<number> {
  if (reason.trim() === "") throw new ExpectedError('--hold is empty; give a reason, such as --hold "incident 42"');
  return withStores(options, async (stores, environment) => {
    if (!environment && (await recordsIn(stores)).length === 0 && (await defaultEnvironment("lock")))
      return holdCommand(reason, { env: usualEnvironmentFile });
    const store = environment ? stores[0]! : await lockOfRun(stores);
    const stoppedHere = await stopHereIfDown(store);
    const own = { reason: mask.text(reason), by: userAtHost(), since: new Date(realClock.wall()).toISOString() };
    const all = separate(await addHold(store.hold, own).catch(notOnHold));
    const earlier = joined(all.filter(({ since }) => since !== own.since));
    if (!all.some(({ since }) => since === own.since))
      throw new ExpectedError(
        `the hold can't be written next to ${store.where}; add this to the environment file: ${sharedLockLine(environment)}`,
      );
    print(`on hold: ${holdText(own)}; nothing will start until you run: ${advice("stop --release")}`);
    if (earlier) print(`it was already on hold: ${holdText(earlier)}`);
    if (!environment?.lock?.lease && !localLockOf(store)) print(howFarItHolds(store, environment));
    const record = await store.read();
    if (!record) return stoppedHere ?? exitCodes.held;
    const exitCode = await stop({ store, record });
    // A run of an earlier version deletes its Lease, with all that is in it.
    if (environment?.lock?.lease)
      await store.hold.change((now) => now ?? joined(all.filter((one) => !one.isInherited)));
    return exitCode;
  });
}

/** A run on this machine doesn't wait for a store that is down. @returns the exit code, if there was such a run */
async function stopHereIfDown(store: LockStore): Promise<number | undefined> {
  const local = localLockOf(store);
  const [here] = local ? await heldLocks([local]) : [];
  return here && !(await isResponsive(store, realClock)) ? stop(here) : undefined;
}

function notOnHold(error: unknown): never {
  if (!(error instanceof ExpectedError)) throw error;
  throw new ExpectedError(`the hold could not be set: ${error.message}`, error.exitCode, { cause: error });
}

function howFarItHolds(store: LockStore, environment: Environment | undefined): string {
  if (isCounterpart(store))
    return "the hold only applies to this machine; to hold CI and all other machines, repeat this with --env <file>";
  const file = environment?.lock?.file;
  const whom =
    file === undefined
      ? "the hold only applies to this machine"
      : `the hold only applies to this machine, unless others share ${file}`;
  return `${whom}; to hold CI and all other machines, give the environment file a shared lock, and repeat this command: ${sharedLockLine(environment)}`;
}

/** If no environment is named, uses that of the run that `firedrill stop` would stop. */
async function lockOfRun(stores: readonly LockStore[]): Promise<LockStore> {
  const held = await heldLocks(stores);
  if (held.length === 0)
    throw new ExpectedError("nothing is running here, so specify the environment to hold with --env or --lab");
  return theOneMeant(held, await ownRuns()).store;
}

/** The end of one person's maintenance must not end another's incident. */
async function releaseOne({ store, hold }: { readonly store: LockStore; readonly hold: Hold }): Promise<void> {
  const all = separate(hold);
  const own = all.filter(({ by }) => by === userAtHost());
  const lifted = own.length > 0 ? own : all.slice(0, 1);
  const rest = await releaseHolds(store.hold, lifted);
  print(`released: ${holdText(joined(lifted)!)}`);
  if (rest) print(`still on hold: ${holdText(rest)}; each further --release lifts one`);
}

/** Lifts the user's own hold, or else the newest. */
export async function releaseCommand(options: NamedPlatform): Promise<number> {
  return withStores(options, async (stores, environment) => {
    const holds = await holdsIn(stores);
    if (!environment && holds.length === 0 && (await defaultEnvironment("lock")))
      return releaseCommand({ env: usualEnvironmentFile });
    if (holds.length > 1)
      throw new ExpectedError(
        `several environments are on hold; choose one with --env or --lab:${holds.map(({ hold }) => `\n  ${holdText(hold)}`).join("")}`,
      );
    const [one] = holds;
    if (one) await releaseOne(one);
    else
      print(
        environment
          ? `${environment.name} is not on hold`
          : "nothing is on hold on this machine; for an environment with a shared lock, add --env",
      );
    return exitCodes.held;
  });
}
