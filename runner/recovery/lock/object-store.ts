import { randomUUID } from "node:crypto";
import { z } from "zod";
import { jsonOf, type Clock } from "../../core/index.ts";
import { platformIdentities, type Environment } from "../../environment/index.ts";
import { Objects, StoreUnavailable, type Store } from "../../platform/index.ts";
import { compareAndSwap, type Versioned } from "./compare-and-swap.ts";
import { holdIn, type Hold } from "./hold.ts";
import { lockRecord, type LockRecord, type LockStore } from "./record.ts";

/** The first call also logs in, or fetches credentials. */
const defaultDeadlineMs = 15_000;
const rememberedWrites = 16;

/** It is never deleted: few servers can delete on a condition, and so nobody needs the right to. */
const lockObject = z.object({
  lock: lockRecord.nullable(),
  /** The ids of the latest writes. They tell a writer whose answer was lost, and keep a version from recurring. */
  writes: z.array(z.string()),
});
const released = { released: true };
const lineOf = (value: object): string => `${JSON.stringify(value)}\n`;

/**
 * An environment's lock and hold, as two objects under `locks/` in a store.
 *
 * @param name one of {@link storedLockNames}
 */
export function objectLockStore(store: Store, name: string, clock: Clock, deadlineMs = defaultDeadlineMs): LockStore {
  const keys = lockKeys(name);
  const objects = new Objects(store, { clock, deadlineMs });
  const lock = lockAt(objects, keys.lock);
  const hold = compareAndSwap(holdAt(objects, keys.hold));
  return { where: lock.where, lookEveryMs: 1_000, ...compareAndSwap(lock), hold };
}

/** An environment has a lock in its store for each of its platforms, and one under its name if it identifies none. */
export function storedLockNames(environment: Environment): string[] {
  const identities = platformIdentities(environment);
  return identities.length > 0 ? identities : [environment.name];
}

export function lockKeys(name: string): { readonly lock: string; readonly hold: string } {
  // In an IAM policy, a star would match other environments.
  const base = `locks/${encodeURIComponent(name).replaceAll("*", "%2A")}`;
  return { lock: `${base}.json`, hold: `${base}.hold` };
}

/**
 * Shows that lock and hold can be read and written, by creating each as free unless it exists.
 *
 * @throws StoreUnavailable
 */
export async function checkLockAccess(store: Store, name: string, clock: Clock): Promise<void> {
  const objects = new Objects(store, { clock, deadlineMs: defaultDeadlineMs });
  const { lock, hold } = lockKeys(name);
  await lockAt(objects, lock).read();
  await objects.get(hold);
  await objects.put(lock, lineOf({ lock: null, writes: [] }), undefined);
  await objects.put(hold, lineOf(released), undefined);
}

function lockAt(
  objects: Objects<Store>,
  key: string,
): Versioned<LockRecord | undefined, { readonly stored?: string; readonly writes: readonly string[] }> {
  const read: ReturnType<typeof lockAt>["read"] = async () => {
    const found = await objects.get(key);
    if (!found) return { value: undefined, version: { writes: [] } };
    const { data } = lockObject.safeParse(jsonOf(found.body.toString()));
    if (data) return { value: data.lock ?? undefined, version: { stored: found.version, writes: data.writes } };
    throw new StoreUnavailable(
      `${objects.where}/${key} is not a firedrill lock; use another store, or delete it when no drill is running`,
    );
  };
  return {
    where: `lock ${objects.where}/${key}`,
    read,
    async write(record, { stored, writes }) {
      const id = randomUUID();
      const text = lineOf({ lock: record ?? null, writes: [...writes, id].slice(-rememberedWrites) });
      const hasArrived = async (): Promise<boolean> => (await read()).version.writes.includes(id);
      try {
        return (await objects.put(key, text, stored)) || (await hasArrived());
      } catch (error) {
        if (await hasArrived()) return true;
        throw error;
      }
    },
  };
}

/** Apart from the lock, so that any tool can write one without overwriting a run's record. */
function holdAt(objects: Objects<Store>, key: string): Versioned<Hold | undefined, string | undefined> {
  return {
    where: `hold ${objects.where}/${key}`,
    async read() {
      const found = await objects.get(key);
      const text = found?.body.toString().trim();
      const isFree = text === undefined || text === JSON.stringify(released);
      return { value: isFree ? undefined : holdIn(text, { by: "somebody" }), version: found?.version };
    },
    write: (hold, version) => objects.put(key, lineOf(hold ?? released), version),
  };
}
