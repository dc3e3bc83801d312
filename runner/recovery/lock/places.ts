// An environment's lock has one or more places, and a run holds them all. Two environments exclude each other if they
// have any place in common.
import { withDeadline, type Clock } from "../../core/index.ts";
import { isAlive, isOver } from "./holder.ts";
import { NoSuchPlace, type LockRecord, type LockStore } from "./record.ts";

/** Reading it gives the holder of any place. Changing it changes the first place. */
export interface EnvironmentLock extends LockStore {
  /** In the order in which they are taken. The first decides whether a dead run has been dealt with. */
  readonly places?: readonly LockStore[];
  /** Identifies the first place, on every machine. */
  readonly key?: string;
  /** Where 0.5 and older kept the lock. These are only taken if something was left there. */
  readonly formerPlaces?: readonly LockStore[];
  /** The counterpart on this machine, which lets `stop`, the watchdog and `recover` work while a place is down. */
  readonly local?: LockStore;
}

export interface Held {
  readonly store: LockStore;
  readonly record: LockRecord;
}

/** The longest that anything urgent waits for a place. */
const graceMs = 2_000;

/** Waits for a call, but not for long. @returns why it failed or wasn't awaited; undefined if it succeeded */
export function briefly(call: Promise<unknown>, clock: Clock): Promise<unknown> {
  return withDeadline(clock, graceMs, "the store", () => call).then(
    () => undefined,
    (error: unknown) => error,
  );
}

export function placesOf(lock: EnvironmentLock): readonly LockStore[] {
  return lock.places ?? [lock];
}

/** With the former ones. */
export function allPlacesOf(lock: EnvironmentLock): readonly LockStore[] {
  return [...placesOf(lock), ...(lock.formerPlaces ?? [])];
}

/** Its counterpart on this machine, if it is kept elsewhere. */
export function localLockOf(lock: EnvironmentLock): LockStore | undefined {
  return lock.local;
}

/** Whether a record in a further place is left from a run that took the same first place, which alone counts then. */
export function isRemnant(record: LockRecord, { key }: EnvironmentLock, clock: Clock): boolean {
  return key !== undefined && record.firstPlace === key && !isAlive(record, clock);
}

/**
 * One record for each run that holds any of the places. Once a holder is found, a place that is down isn't waited for.
 *
 * @throws ExpectedError if a place can't be read, and no other has a holder
 */
export async function holdersOf(lock: EnvironmentLock, clock: Clock): Promise<Held[]> {
  const places = allPlacesOf(lock);
  const records = new Map<LockStore, LockRecord | undefined>();
  const errors: unknown[] = [];
  const hasHolder = Promise.withResolvers<void>();
  const reads = Promise.all(
    places.map(async (place, index) => {
      try {
        const record = await place.read();
        records.set(place, record);
        if (record && !record.vacant && (index === 0 || !isRemnant(record, lock, clock))) hasHolder.resolve();
      } catch (error) {
        if (index === 0 || !(error instanceof NoSuchPlace)) errors.push(error);
      }
    }),
  );
  await Promise.race([reads, hasHolder.promise.then(() => briefly(reads, clock))]);
  const held = places.flatMap((store, index) => {
    const record = records.get(store);
    const isLeftOver = record && index > 0 && records.has(places[0]!) && isRemnant(record, lock, clock);
    return record && !isLeftOver ? [{ store, record }] : [];
  });
  if (errors.length > 0 && held.every(({ record }) => record.vacant)) throw errors[0];
  return oneForEachRun(held);
}

export function oneForEachRun<T extends Pick<Held, "record">>(held: readonly T[]): T[] {
  const idOf = ({ record }: T): string => record.campaign?.run ?? record.run;
  return held.filter(
    (one, index) => one.record.vacant || held.findIndex((other) => idOf(other) === idOf(one)) === index,
  );
}

/** The holders as one record: the one that is most in the way, with any dead ones behind it as displaced. */
export function asOneRecord(held: readonly Held[], clock: Clock): LockRecord | undefined {
  const records = held.map(({ record }) => record);
  const first = records.find((one) => !isOver(one, clock)) ?? records.find(({ vacant }) => !vacant) ?? records[0];
  const dead = records.filter((one) => one !== first && !one.vacant && isOver(one, clock));
  return first && dead.reduce(withDisplaced, first);
}

function withDisplaced(record: LockRecord, dead: LockRecord): LockRecord {
  return { ...record, displaced: record.displaced ? withDisplaced(record.displaced, dead) : dead };
}
