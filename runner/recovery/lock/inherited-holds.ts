// A hold is kept beside the lock, but must not end because the environment file names another lock.
import { hash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { writtenIn } from "../../../scenarios/schema.ts";
import { hasCode, ignoreError, ownFolder, privateFolder, type Clock } from "../../core/index.ts";
import { platformKey, type Environment } from "../../environment/index.ts";
import { StoreUnavailable, type World } from "../../platform/index.ts";
import { holdFile } from "./file-store.ts";
import { allOf, joined, onlyReleased, separate, type Hold, type HoldPlace } from "./hold.ts";
import { holdOnFile, lockName, machineHold } from "./machine-store.ts";
import { objectLockStore } from "./object-store.ts";

/** A store that only keeps runs must not delay one for long. */
const storeDeadlineMs = 3_000;

/**
 * Adds to a lock's own holds those of the platform's other locks: the default one, the store's, and any in which this
 * machine last saw a hold. A hold that was set while the environment file was unreadable counts too.
 *
 * @param where the place of the lock; undefined for the default one
 */
export function withInheritedHolds(
  own: HoldPlace,
  where: string | undefined,
  environment: Environment,
  { variables, stores }: Pick<World, "variables" | "stores">,
  clock: Clock,
): HoldPlace {
  const key = platformKey(environment);
  // A file may have got its `kubernetes` section for the sake of a Lease.
  const keys = [...new Set([key, platformKey({ ...environment, kubernetes: undefined })])];
  const defaults = keys.filter((one) => where !== undefined || one !== key);
  const store =
    environment.lock && stores.shared && objectLockStore(stores.shared, environment.name, clock, storeDeadlineMs);
  const file = writtenIn(environment.limits);
  const fixed = [
    ...(file === undefined ? [] : [holdOnFile(file, variables, clock)]),
    ...defaults.map((one) => machineHold(lockName(one), variables, clock)),
    ...(store ? [whileHeld(store.hold)] : []),
  ];
  return allOf(() => {
    const state = ownFolder("state", variables);
    if (state === undefined) return [own, ...fixed.map(inherited)];
    const copy = where === undefined ? undefined : join(state, "holds", key, hash("sha256", where));
    const copies = keys.flatMap((one) => copiesIn(join(state, "holds", one))).filter((path) => path !== copy);
    const others = [...fixed, ...copies.map((path) => holdFile(path, clock))];
    return [copy === undefined ? own : copiedTo(copy, own, clock), ...others.map(inherited)];
  });
}

function copiesIn(folder: string): string[] {
  const names = existsSync(folder) ? readdirSync(folder) : [];
  return names.filter((name) => /^[0-9a-f]{64}$/.test(name)).map((name) => join(folder, name));
}

function inherited(place: HoldPlace): HoldPlace {
  const marked = (hold: Hold | undefined) => joined(separate(hold).map((one) => ({ ...one, isInherited: true })));
  const { read, change } = onlyReleased(place);
  return { read: () => read().then(marked), change: (decide) => change(decide).then(marked) };
}

/** The copy only counts once the lock is another, so a colleague's release needn't reach it. */
function copiedTo(path: string, place: HoldPlace, clock: Clock): HoldPlace {
  const copied = async (hold: Hold | undefined): Promise<Hold | undefined> => {
    try {
      if (hold) mkdirSync(dirname(path), privateFolder);
      await holdFile(path, clock).change((old) => (JSON.stringify(old) === JSON.stringify(hold) ? old : hold));
    } catch (error) {
      // A full or read-only disk must not hide the hold itself.
      if (!hasCode((error as Error).cause ?? error, "ENOSPC", "EDQUOT", "EROFS", "EACCES")) throw error;
    }
    return hold;
  };
  return { read: () => place.read().then(copied), change: (decide) => place.change(decide).then(copied) };
}

/** Asks only until it has found no hold, or got no answer. */
function whileHeld(place: HoldPlace): HoldPlace {
  let mayBeHeld = true;
  const read = async (): Promise<Hold | undefined> => {
    if (!mayBeHeld) return undefined;
    const hold = await ignoreError((error) => error instanceof StoreUnavailable, place.read());
    mayBeHeld = hold !== undefined;
    return hold;
  };
  return { read, change: async (decide) => (await read()) && place.change(decide) };
}
