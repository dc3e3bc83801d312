import { hash } from "node:crypto";
import { existsSync, lstatSync, mkdirSync, readdirSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import {
  ExpectedError,
  isWritable,
  messageOf,
  notOurs,
  ownFolder,
  privateFolder,
  readOwn,
  temporaryFolder,
  type Clock,
} from "../../core/index.ts";
import { platformKey, type Environment } from "../../environment/index.ts";
import { compareAndSwap } from "./compare-and-swap.ts";
import { holdFile, recordIn, swapRecord } from "./file-store.ts";
import { allOf, onlyReleased, type HoldPlace } from "./hold.ts";
import { lastsMs, type LockRecord, type LockStore, type OthersLock } from "./record.ts";

const lockOrHold = /^(firedrill-[0-9a-f]{16}(?:\.store)?\.lock)(?:\.hold)?$/;

export const lockName = (platform: string): string => `firedrill-${platform}.lock`;

/** @param identity one of `platformIdentities` */
export const lockNameOf = (identity: string): string => lockName(hash("sha256", identity).slice(0, 16));

/**
 * The keys under which 0.5 and older may have kept an environment's lock and hold on this machine. The file may have
 * got the cluster's uid since, or its whole `kubernetes` section for the sake of a Lease.
 */
export function formerKeys(environment: Environment): string[] {
  const { kubernetes } = environment;
  const withoutUid = kubernetes && { ...kubernetes, clusterUid: undefined, namespaceUid: undefined };
  return [
    ...new Set([kubernetes, withoutUid, undefined].map((one) => platformKey({ ...environment, kubernetes: one }))),
  ];
}

/**
 * An environment's lock on this machine: a file in the user's private folder, with a copy in the shared temporary
 * folder. Version 0.1 has only the copy, so it decides if the two differ. It also tells other users that a drill is
 * running; only the owner and age of their copies are trusted.
 *
 * @param name see {@link lockName}
 */
export function machineStore(name: string, variables: NodeJS.ProcessEnv, clock: Clock): LockStore {
  // Looked up every time: a folder created at login is removed at logout, and the run may outlast it.
  const own = (): string => join(lockFolder(variables), name);
  const copy = join(temporaryFolder(variables), name);
  const where = `lock ${copy}`;
  const texts = async () => ({ isTheirs: !!notOurs(copy), copy: await readOwn(copy), own: await readOwn(own()) });
  const { read, change } = compareAndSwap<LockRecord | undefined, Awaited<ReturnType<typeof texts>>>({
    where,
    read: () =>
      texts().then((version) => ({ value: recordIn(version.copy, copy) ?? recordIn(version.own, own()), version })),
    async write(next, version) {
      const isUnchanged = async (): Promise<boolean> => JSON.stringify(await texts()) === JSON.stringify(version);
      if (!(await mayWrite(copy, clock))) return swapRecord(own(), next, clock, isUnchanged);
      // Within the turn of the private file, so that both change together.
      let isCopied = false;
      const swapCopy = async (): Promise<boolean> => (isCopied = await swapRecord(copy, next, clock, isUnchanged));
      return (await swapRecord(own(), next, clock, swapCopy)) || (isCopied && next !== undefined);
    },
  });
  return {
    get where() {
      // Its holder may have had a different private folder.
      return !existsSync(own()) && existsSync(copy) && !notOurs(copy) ? where : `lock ${own()}`;
    },
    lookEveryMs: 500,
    read,
    change,
    others: () => othersLock(copy, clock),
    hold: machineHold(name, variables, clock),
  };
}

/** It is kept where it survives a reboot, and has a copy in the temporary folder, which applies to all users. */
export function machineHold(name: string, variables: NodeJS.ProcessEnv, clock: Clock): HoldPlace {
  return allOf(() =>
    [ownFolder("state", variables), temporaryFolder(variables)].flatMap((folder) => {
      if (folder === undefined) return [];
      const path = join(folder, `${name}.hold`);
      // Another user's copy is already a hold, and nobody looks for one in a folder that isn't writable.
      return notOurs(path) || !isWritable(folder) ? onlyReleased(holdFile(path, clock)) : holdFile(path, clock);
    }),
  );
}

/** A hold on whatever an environment file describes, for when the file can't be read. It only applies to this machine. */
export function holdOnFile(file: string, variables: NodeJS.ProcessEnv, clock: Clock): HoldPlace {
  return machineHold(lockName(hash("sha256", resolve(file)).slice(0, 16)), variables, clock);
}

/** All locks of this machine, whoever holds them. */
export function locksOfMachine(variables: NodeJS.ProcessEnv, clock: Clock): LockStore[] {
  const names = [lockFolder(variables), temporaryFolder(variables), ownFolder("state", variables)]
    .flatMap((folder) => (folder === undefined ? [] : namesIn(folder)))
    .flatMap((name) => lockOrHold.exec(name)?.[1] ?? []);
  return [...new Set(names)].map((name) => machineStore(name, variables, clock));
}

function lockFolder(variables: NodeJS.ProcessEnv): string {
  const folder = ownFolder("runtime", variables);
  if (folder === undefined) {
    throw new ExpectedError(
      "a private folder for locks could not be created; set XDG_RUNTIME_DIR to a folder that you own, with mode 0700, or name a file as the lock in the environment file",
    );
  }
  // Lab folders are next to it, and their names never start with a dot.
  const locks = join(folder, ".locks");
  mkdirSync(locks, privateFolder);
  return locks;
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch (error) {
    throw new ExpectedError(`${folder} can't be searched for locks: ${messageOf(error)}`, undefined, { cause: error });
  }
}

/** Waits for another user's change, but not forever: we can't take their turn away, and it must not block the lock. */
async function mayWrite(copy: string, clock: Clock): Promise<boolean> {
  const isTheirTurn = (): boolean => {
    const uid = lstatSync(`${copy}.changing`, { throwIfNoEntry: false })?.uid;
    return uid !== undefined && uid !== (process.getuid?.() ?? uid);
  };
  if (!isWritable(dirname(copy))) return false;
  const untilMs = clock.now() + 5_000;
  while (isTheirTurn() && clock.now() < untilMs) await clock.sleep(20);
  return !isTheirTurn() && !notOurs(copy);
}

function othersLock(path: string, clock: Clock): OthersLock | undefined {
  const found = notOurs(path);
  if (!found) return undefined;
  const isAtWork = clock.wall() - found.changedMs < lastsMs;
  // Not about a run: another user's file.
  const which = `${path} ${found.why}, last renewed at ${new Date(found.changedMs).toISOString()}`;
  // Not about a run: another user's file.
  if (!isAtWork) return { isAtWork, says: `${which}: it is ignored, and blocks nobody` };
  return {
    isAtWork,
    // Not about a run: another user's file.
    says: `${which}: they seem to be running a drill on this platform; wait for it to end or, if they are not, set your own lock in the environment file: lock: { file: … }`,
  };
}
