import { constants, lstatSync } from "node:fs";
import { access, chmod, readFile } from "node:fs/promises";
import { dirname } from "node:path";
import { ExpectedError, messageOf, readPlain, type Clock } from "../../core/index.ts";
import { swapFile, unless } from "../../platform/index.ts";
import { compareAndSwap } from "./compare-and-swap.ts";
import { holdIn, type Hold, type HoldPlace } from "./hold.ts";
import { lockRecord, type LockRecord, type LockStore } from "./record.ts";

/** The start of a record, or the zeros that a power loss leaves in its place. */
const halfWritten = /^(\{"run":|\0*$)/;

/** A lock in a file, with its hold in `<path>.hold`. It works while the platform is down, and on a shared folder. */
export function fileStore(path: string, clock: Clock): LockStore {
  const where = `lock ${path}`;
  const text = () => orSay(where, "read", unless(["ENOENT"], readFile(path, "utf8")));
  const { read, change } = compareAndSwap<LockRecord | undefined, string | undefined>({
    where,
    read: () => text().then((version) => ({ value: recordIn(version, path), version })),
    write: (next, version) => swapRecord(path, next, clock, async () => (await text()) === version),
  });
  return {
    where,
    lookEveryMs: 500,
    read,
    async change(decide) {
      // Also if nothing changes: `plan` has to find what would stop a run.
      await orSay(where, "taken", access(dirname(path), constants.W_OK));
      return change(decide);
    },
    hold: holdFile(`${path}.hold`, clock),
  };
}

export function swapRecord(
  path: string,
  next: LockRecord | undefined,
  clock: Clock,
  isUnchanged: () => Promise<boolean>,
): Promise<boolean> {
  return orSay(`lock ${path}`, "changed", swapFile(path, next && JSON.stringify(next), { clock, isUnchanged }));
}

/**
 * A record left half-written by a crash is ignored. Any other file that isn't a lock is an error and is left alone: it
 * may be somebody else's.
 */
export function recordIn(text: string | undefined, path: string): LockRecord | undefined {
  if (text === undefined) return undefined;
  try {
    return lockRecord.parse(JSON.parse(text));
  } catch (error) {
    if (error instanceof SyntaxError && halfWritten.test(text)) return undefined;
    throw new ExpectedError(
      `${path} is not a firedrill lock file: use another file as the lock, or delete this one when firedrill is not running`,
      undefined,
      { cause: error },
    );
  }
}

/** Any file at this path is a hold, even one that this user can't read. Other users may read ours, to see why. */
export function holdFile(path: string, clock: Clock): HoldPlace {
  const find = async (): Promise<{ value: Hold | undefined; version: string | undefined }> => {
    const found = lstatSync(path, { throwIfNoEntry: false });
    if (!found) return { value: undefined, version: undefined };
    const version = await readPlain(path);
    const author = { by: `the user with uid ${found.uid}`, since: found.mtime.toISOString() };
    // It was released between the two looks.
    if (version === undefined && !lstatSync(path, { throwIfNoEntry: false })) return find();
    return { value: holdIn(version ?? `${path} exists`, author), version: version ?? "" };
  };
  const read = () => orSay(`hold ${path}`, "read", find());
  return compareAndSwap({
    where: `hold ${path}`,
    read,
    write: (next, version) =>
      orSay(
        `hold ${path}`,
        "changed",
        swapFile(path, next && `${JSON.stringify(next)}\n`, {
          clock,
          flush: true,
          isUnchanged: async () => (await read()).version === version,
          share: (file) => chmod(file, next ? 0o644 : 0o700),
        }),
      ),
  });
}

async function orSay<T>(what: string, verb: "read" | "taken" | "changed", call: Promise<T>): Promise<T> {
  try {
    return await call;
  } catch (error) {
    throw new ExpectedError(`the ${what} can't be ${verb}: ${messageOf(error)}`, undefined, { cause: error });
  }
}
