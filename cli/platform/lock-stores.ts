import { realClock } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { connect } from "../../runner/platform/index.ts";
import { locksOfMachine, lockStore, type Hold, type LockRecord, type LockStore } from "../../runner/recovery/index.ts";
import { chooseEnvironment } from "./environment-file.ts";
import { stepInside } from "../inside.ts";
import { mask } from "../terminal/secrets.ts";
import { version } from "../version.js";

export interface LockOptions {
  readonly env?: string;
  readonly lab?: string;
}

/**
 * Gives `work` the lock of the environment that the user names, or all locks of this machine when they
 * name none.
 */
export async function withStores<T>(
  options: LockOptions,
  work: (stores: readonly LockStore[], environment?: Environment) => Promise<T>,
): Promise<T> {
  const chosen = await chooseEnvironment(options);
  if (!chosen) return work(locksOfMachine(process.env, realClock));
  stepInside(chosen.environment, chosen.file);
  const world = connect(chosen.environment, {
    run: "locks",
    version: version(),
    clock: realClock,
    mask,
    variables: process.env,
  });
  try {
    return await work([lockStore(chosen.environment, world, realClock)], chosen.environment);
  } finally {
    await world.close();
  }
}

/** {@link recordsIn}, which also warns the user about locks held by another user. */
export async function heldLocks(stores: readonly LockStore[]): Promise<{ store: LockStore; record: LockRecord }[]> {
  for (const store of stores) {
    const others = store.others?.();
    if (others) process.stderr.write(`${others.says}\n`);
  }
  return recordsIn(stores);
}

/** The locks among these that somebody holds. */
export async function recordsIn(stores: readonly LockStore[]): Promise<{ store: LockStore; record: LockRecord }[]> {
  const read = await Promise.all(stores.map(async (store) => ({ store, record: await store.read() })));
  return read.flatMap(({ store, record }) => (record ? [{ store, record }] : []));
}

/** The locks among these whose environment is on hold. */
export async function holdsIn(stores: readonly LockStore[]): Promise<{ store: LockStore; hold: Hold }[]> {
  const read = await Promise.all(stores.map(async (store) => ({ store, hold: await store.readHold() })));
  return read.flatMap(({ store, hold }) => (hold ? [{ store, hold }] : []));
}
