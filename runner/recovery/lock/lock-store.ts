import { hash } from "node:crypto";
import type { Clock } from "../../core/index.ts";
import { platformKey, storeBucket, type Environment } from "../../environment/index.ts";
import type { World } from "../../platform/index.ts";
import { fileStore } from "./file-store.ts";
import { allOf, onlyReleased } from "./hold.ts";
import { withInheritedHolds } from "./inherited-holds.ts";
import { leaseStore } from "./lease-store.ts";
import { lockName, machineStore } from "./machine-store.ts";
import { objectLockStore } from "./object-store.ts";
import type { LockStore } from "./record.ts";
import type { SharedLockStore } from "./shared-lock.ts";

type Reach = Pick<World, "kubernetes" | "variables" | "stores">;

/** Where the environment's lock is kept: where `lock` says, or else in its `store`, or else on this machine. */
export function lockStore(environment: Environment, world: Reach, clock: Clock): LockStore | SharedLockStore {
  const store = namedStore(environment, world, clock);
  const where = hasLocalLock(environment) ? undefined : store.where;
  return Object.assign(store, { hold: withInheritedHolds(store.hold, where, environment, world, clock) });
}

function namedStore(environment: Environment, world: Reach, clock: Clock): LockStore | SharedLockStore {
  const { lock, name } = environment;
  if (lock?.lease) return leaseStore(lock.lease, async () => (await world.kubernetes()).connection);
  if (lock?.file !== undefined) return fileStore(lock.file, clock);
  const local = machineStore(localLockName(environment), world.variables, clock);
  if (hasLocalLock(environment)) return local;
  const shared = objectLockStore((world.stores.lockHost ?? world.stores.shared)!, name, clock);
  // `stop --hold` without `--env` only knows the local one.
  return { ...shared, local, hold: allOf(() => [shared.hold, onlyReleased(local.hold)]) };
}

/** Whether its lock is the default one, which no other machine sees. */
export function hasLocalLock({ lock, store }: Pick<Environment, "lock" | "store">): boolean {
  return lock === undefined && store === undefined;
}

/** The file name of its default lock, or of the counterpart of its lock in a store. */
export function localLockName(environment: Environment): string {
  const { lock, store, name } = environment;
  const place = lock ? lock.ssh && [lock.ssh.host, lock.ssh.folder] : (storeBucket(environment)?.url ?? store);
  if (place === undefined) return lockName(platformKey(environment));
  return lockName(`${hash("sha256", JSON.stringify([place, name])).slice(0, 16)}.store`);
}

/** Whether one of this machine's locks is the counterpart of a lock in a store. */
export function isCounterpart({ where }: LockStore): boolean {
  return where.endsWith(".store.lock");
}
