// A hold is kept beside the lock, but must not end because the environment file names another lock.
import { hash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { writtenIn } from "../../../scenarios/schema.ts";
import { hasCode, ignoreError, ownFolder, privateFolder, type Clock } from "../../core/index.ts";
import { platformIdentities, type Environment } from "../../environment/index.ts";
import { StoreUnavailable, type World } from "../../platform/index.ts";
import { holdFile } from "./file-store.ts";
import { allOf, joined, onlyReleased, separate, type Hold, type HoldPlace } from "./hold.ts";
import { formerKeys, holdOnFile, lockName, lockNameOf, machineHold } from "./machine-store.ts";
import { objectLockStore, storedLockNames } from "./object-store.ts";

/** A store that only keeps runs must not delay one for long. */
const storeDeadlineMs = 3_000;

/** The lock that an environment has now. */
interface CurrentLock {
  /** Its first place; undefined if that is one of this machine's own files. */
  readonly where: string | undefined;
  /** See `EnvironmentLock.key`. */
  readonly key: string;
  /** The files on this machine that are among its places. */
  readonly names: readonly string[];
}

/**
 * Adds to a lock's own holds those of the platform's other locks: the ones on this machine, the store's, and any in
 * which this machine last saw a hold. A hold that was set while the environment file was unreadable counts too.
 */
export function withInheritedHolds(
  own: HoldPlace,
  { where, key, names }: CurrentLock,
  environment: Environment,
  { variables, stores }: Pick<World, "variables" | "stores">,
  clock: Clock,
): HoldPlace {
  const keys = formerKeys(environment);
  const identities = platformIdentities(environment).map(lockNameOf);
  const onMachine = [...identities, ...keys.map(lockName)].filter((name) => !names.includes(name));
  const inStore = environment.lock && stores.shared ? [...storedLockNames(environment), environment.name] : [];
  const file = writtenIn(environment.limits);
  const fixed = [
    ...(file === undefined ? [] : [holdOnFile(file, variables, clock)]),
    ...onMachine.map((name) => machineHold(name, variables, clock)),
    ...[...new Set(inStore)].map((name) =>
      whileHeld(objectLockStore(stores.shared!, name, clock, storeDeadlineMs).hold),
    ),
  ];
  return allOf(() => {
    const state = ownFolder("state", variables);
    if (state === undefined) return [own, ...fixed.map(inherited)];
    const folderOf = (name: string): string => join(state, "holds", name);
    const ownCopies =
      where === undefined
        ? []
        : [
            join(folderOf(keys[0]!), hash("sha256", where)),
            ...identities.map((name) => join(folderOf(name), hash("sha256", key))),
          ];
    const copies = [...keys, ...identities].flatMap((name) => copiesIn(folderOf(name)));
    const others = [
      ...fixed,
      ...copies.filter((path) => !ownCopies.includes(path)).map((path) => holdFile(path, clock)),
    ];
    return [ownCopies.reduce((place, path) => copiedTo(path, place, clock), own), ...others.map(inherited)];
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
