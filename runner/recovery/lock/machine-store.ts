import { accessSync, constants, existsSync, mkdirSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import {
  ExpectedError,
  messageOf,
  notOurs,
  ownFolder,
  privateFolder,
  readOwn,
  temporaryFolder,
  type Clock,
  type NotOurs,
} from "../../core/index.ts";
import { alone, changeMs, readHoldFile, recordIn, writeHoldFile } from "./file-store.ts";
import { lastsMs, type LockRecord, type LockStore, type OthersLock } from "./record.ts";

const lockOrHold = /^(firedrill-[0-9a-f]{16}\.lock)(?:\.hold)?$/;
const lookAgainMs = 20;

/**
 * An environment's lock on this machine: a file in a folder private to this user, with a copy in the shared temporary
 * folder. Version 0.1 reads the copy, and it tells other users that a drill is running. Only the owner and age of their
 * copies are trusted. A hold is kept in a folder that survives a reboot, also with a shared copy, so that it applies to
 * all users.
 *
 * @param name of the file, by the platform: {@link lockName}
 * @param variables of this process, which locate the user's private folder
 */
export function machineStore(name: string, variables: NodeJS.ProcessEnv, clock: Clock): LockStore {
  // Looked up every time: a folder created at login is removed at logout, and the run may outlast it.
  const own = (): string => join(lockFolder(variables), name);
  const shared = temporaryFolder(variables);
  const copy = join(shared, name);
  const others = (): OthersLock | undefined => tellOf(copy, notOurs(copy), clock);
  const recordAt = async (path: string): Promise<LockRecord | undefined> => recordIn(await readOwn(path), path);
  // Version 0.1 changes only the copy, so if they differ the copy is newer.
  const read = async (): Promise<LockRecord | undefined> => (await recordAt(copy)) ?? recordAt(own());
  const holds = (): string[] =>
    [ownFolder("state", variables), shared].flatMap((folder) =>
      folder === undefined ? [] : join(folder, `${name}.hold`),
    );
  return {
    get where() {
      // Its holder may have had a different private folder.
      return `lock ${!existsSync(own()) && existsSync(copy) && !notOurs(copy) ? copy : own()}`;
    },
    lookEveryMs: 500,
    read,
    others,
    async change(decide) {
      return alone(own(), clock, async (write) => {
        const changeBoth = async (writeCopy?: typeof write): Promise<LockRecord | undefined> => {
          const held = await read();
          const next = decide(held, others());
          if (next === held) return held;
          if (!notOurs(copy)) await writeCopy?.(next);
          await write(next);
          return next;
        };
        return (await canBeChanged(shared, copy, clock)) ? alone(copy, clock, changeBoth) : changeBoth();
      });
    },
    readHold: async () => (await Promise.all(holds().map(readHoldFile))).find((hold) => hold !== undefined),
    async setHold(hold) {
      // Another user's copy is already a hold, and nobody looks for one in a folder that isn't writable.
      for (const path of holds())
        if (!hold || (!notOurs(path) && isWritable(dirname(path)))) await writeHoldFile(path, hold);
    },
  };
}

export const lockName = (platform: string): string => `firedrill-${platform}.lock`;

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

function isWritable(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch (error) {
    throw new ExpectedError(`${folder} can't be searched for locks: ${messageOf(error)}`, undefined, { cause: error });
  }
}

/** Waits for a change in progress by any user, but not forever: a change that never ends must not block the lock. */
async function canBeChanged(shared: string, copy: string, clock: Clock): Promise<boolean> {
  // A folder that isn't writable holds no copy.
  if (!isWritable(shared)) return false;
  const untilMs = clock.now() + changeMs;
  while (notOurs(`${copy}.changing`)) {
    if (clock.now() > untilMs) return false;
    await clock.sleep(lookAgainMs);
  }
  return true;
}

function tellOf(path: string, found: NotOurs | undefined, clock: Clock): OthersLock | undefined {
  if (!found) return undefined;
  const agoMs = clock.wall() - found.changedMs;
  const isAtWork = agoMs < lastsMs;
  const which = `${path} ${found.why}`;
  const renewed = `last renewed at ${new Date(found.changedMs).toISOString()}`;
  return {
    isAtWork,
    says: isAtWork
      ? `${which}, ${renewed}: they seem to be running a drill on this platform; wait for it to end or, if they are not, set your own lock in the environment file: lock: { file: … }`
      : `${which}, ${renewed}: it is ignored, and blocks nobody`,
  };
}
