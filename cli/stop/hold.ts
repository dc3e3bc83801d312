import { existsSync } from "node:fs";
import { stopWords } from "../../reports/words/stop.ts";
import { advice, exitCodes, ExpectedError, realClock } from "../../runner/core/index.ts";
import { hasSharedLock, sharedLockLine, type Environment } from "../../runner/environment/index.ts";
import {
  addHold,
  allPlacesOf,
  holdersOf,
  holdOnFile,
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
import { heldLocks, holdsIn, recordsIn, withLockOf } from "../platform/locks.ts";
import { userAtHost } from "../who-runs.ts";
import { type NamedPlatform } from "../terminal/arguments.ts";
import { mask, print, warn } from "../terminal/output.ts";
import { earlierLocks, tryEnvironment } from "./started-from.ts";
import { announceChoice, stop, stopAll, stopEarlier, worstOf } from "./stop.ts";

/** Stops the current run in an environment and blocks new ones. Returns the same exit codes as `firedrill stop`. */
export async function holdCommand(reason: string, options: NamedPlatform): Promise<number> {
  if (reason.trim() === "") throw new ExpectedError('--hold is empty; give a reason, such as --hold "incident 42"');
  const { chosen, error } = await tryEnvironment(options);
  if (error) return holdWithoutFile(reason, options.env!, error);
  const earlier = chosen && (await stopEarlier(await earlierLocks({ file: chosen.file, current: chosen.environment })));
  return withLockOf(chosen, async (stores, environment) => {
    if (!environment && (await recordsIn(stores)).length === 0 && (await hasDefault()))
      return holdCommand(reason, { env: usualEnvironmentFile });
    const store = environment ? stores[0]! : await lockOfRun(stores);
    return worstOf([earlier ?? exitCodes.held, await holdAndStop(reason, store, environment)]);
  });
}

/** Whether this folder's environment is meant. If its file is invalid, none of it is used, so it needs no trust. */
async function hasDefault(): Promise<boolean> {
  if (!existsSync(usualEnvironmentFile)) return false;
  const { error } = await tryEnvironment({ env: usualEnvironmentFile });
  return error !== undefined || (await defaultEnvironment("lock")) !== undefined;
}

/** Sets the hold where the file's runs keep their lock. Failing that, it applies to the file on this machine. */
async function holdWithoutFile(reason: string, file: string, error: Error): Promise<number> {
  const locks = await earlierLocks({ file });
  // Its name is probably mistyped.
  if (locks.length === 0 && !existsSync(file)) throw error;
  warn(stopWords.badFile(file, error.message));
  const codes: number[] = [];
  let isReached = false;
  for (const lock of locks) {
    try {
      await lock.withStore(async (store, environment) => {
        print(stopWords.holdingEarlier(file, store.where));
        codes.push(await holdAndStop(reason, store, environment));
        isReached ||= environment !== undefined || !isCounterpart(store);
      });
    } catch (failure) {
      if (!(failure instanceof ExpectedError)) throw failure;
      warn(failure.message);
    }
  }
  if (isReached) return worstOf(codes);
  const own = holdBy(reason);
  await addHold(holdOnFile(file, process.env, realClock), own).catch(notOnHold);
  print(onHoldText(own));
  warn(stopWords.holdOnlyHere(file));
  return worstOf([...codes, exitCodes.inconclusive]);
}

function holdBy(reason: string): Hold {
  return { reason: mask.text(reason), by: userAtHost(), since: new Date(realClock.wall()).toISOString() };
}

function onHoldText(hold: Hold): string {
  return `on hold: ${holdText(hold)}; nothing will start until you run: ${advice("stop --release")}`;
}

async function holdAndStop(reason: string, store: LockStore, environment: Environment | undefined): Promise<number> {
  const stoppedHere = await stopHereIfDown(store);
  const own = holdBy(reason);
  const all = separate(await addHold(store.hold, own).catch((error: unknown) => holdOnlyHere(store, own, error)));
  if (!all.some(({ since }) => since === own.since))
    throw new ExpectedError(
      `the hold can't be written next to ${store.where}; add this to the environment file: ${sharedLockLine(environment)}`,
    );
  const replaced = await releaseOwnHere(store, own);
  const earlier = joined(all.filter(({ since }) => ![own, ...replaced].some((one) => one.since === since)));
  print(onHoldText(own));
  if (earlier) print(`it was already on hold: ${holdText(earlier)}`);
  if (!environment || !hasSharedLock(environment)) print(howFarItHolds(store, environment));
  const held = await holdersOf(store, realClock);
  return held.length > 0 ? stopAll(held) : (stoppedHere ?? exitCodes.held);
}

/** A hold in the shared lock replaces the one that its author could only set on this machine. @returns the latter */
async function releaseOwnHere(store: LockStore, own: Hold): Promise<Hold[]> {
  const place = localLockOf(store)?.hold;
  const replaced = separate(await place?.read()).filter(({ by }) => by === own.by);
  if (place && replaced.length > 0) await releaseHolds(place, replaced);
  return replaced;
}

/** A run on this machine doesn't wait for a store that is down. @returns the exit code, if there was such a run */
async function stopHereIfDown(store: LockStore): Promise<number | undefined> {
  const local = localLockOf(store);
  const [here] = local ? await heldLocks([local]) : [];
  return here && !(await isResponsive(store, realClock)) ? stop(here) : undefined;
}

/** An incident may have taken down the platform that keeps the lock. This machine at least must start nothing. */
async function holdOnlyHere(store: LockStore, own: Hold, error: unknown): Promise<never> {
  const local = localLockOf(store);
  if (local && allPlacesOf(store).some(({ isOnPlatform }) => isOnPlatform)) {
    await addHold(local.hold, own).catch(notOnHold);
    print(onHoldText(own));
    warn("the hold may only apply to this machine; to hold the others, repeat this command once the platform answers");
  }
  return notOnHold(error);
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
  return (await announceChoice(held)).store;
}

/** The end of one person's maintenance must not end another's incident. */
async function releaseOne({
  store,
  hold,
}: {
  readonly store: Pick<LockStore, "hold">;
  readonly hold: Hold;
}): Promise<void> {
  const all = separate(hold);
  const own = all.filter(({ by }) => by === userAtHost());
  const lifted = own.length > 0 ? own : all.slice(0, 1);
  const rest = await releaseHolds(store.hold, lifted);
  print(`released: ${holdText(joined(lifted)!)}`);
  if (rest) print(`still on hold: ${holdText(rest)}; each further --release lifts one`);
}

async function releaseWithoutFile(file: string, error: Error): Promise<number> {
  const place = holdOnFile(file, process.env, realClock);
  const hold = await place.read();
  if (!hold) throw error;
  warn(stopWords.badFile(file, error.message));
  await releaseOne({ store: { hold: place }, hold });
  warn(stopWords.releasedOnlyHere(file));
  return exitCodes.inconclusive;
}

/** Lifts the user's own hold, or else the newest. */
export async function releaseCommand(options: NamedPlatform): Promise<number> {
  const { chosen, error } = await tryEnvironment(options);
  if (error) return releaseWithoutFile(options.env!, error);
  return withLockOf(chosen, async (stores, environment) => {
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
