import { hash } from "node:crypto";
import { ExpectedError, ignoreError, messageOf, type Clock } from "../../core/index.ts";
import {
  hasLockInEtcd,
  hasSharedLock,
  lockHost,
  lockLeases,
  platformIdentities,
  platformKey,
  storeBucket,
  usesDefaultLock,
  type Environment,
} from "../../environment/index.ts";
import { etcdObjectStore, type Store, type World } from "../../platform/index.ts";
import { fileStore } from "./file-store.ts";
import { allOf, onlyReleased, type HoldPlace } from "./hold.ts";
import { withInheritedHolds } from "./inherited-holds.ts";
import { leaseStore, verifiedCluster } from "./lease-store.ts";
import { formerKeys, lockName, lockNameOf, machineStore } from "./machine-store.ts";
import { objectLockStore, storedLockNames } from "./object-store.ts";
import { asOneRecord, holdersOf, type EnvironmentLock } from "./places.ts";
import { NoSuchPlace, type LockStore } from "./record.ts";

type Reach = Pick<World, "kubernetes" | "etcd" | "variables" | "stores">;

/** A call to a platform that a drill has taken down must not hold up the release for long. */
const platformDeadlineMs = 5_000;
/** Well within the time after which a lock that isn't renewed ends its run. */
const maxLookEveryMs = 5_000;

/**
 * An environment's lock. It is kept where `lock` says, or else in the `store`, or else on each platform that has a
 * place for it. For the other platforms, it is kept on this machine.
 */
export function lockStore(environment: Environment, world: Reach, clock: Clock): EnvironmentLock {
  const onMachine = (name: string): LockStore => machineStore(name, world.variables, clock);
  const shared = sharedPlaces(environment, world, clock);
  const names = machineLockNames(environment);
  const [first, ...further] = [...shared, ...names.map(onMachine)] as [LockStore, ...LockStore[]];
  const key = localLockName(environment);
  const local = hasSharedLock(environment) ? onMachine(key) : undefined;
  const former = formerPlaces(environment, world, clock);

  // A hold that one person releases must be gone for everybody, so none is set on this machine if there is a shared place.
  for (const place of further)
    Object.assign(place, {
      hold: shared.length > 0 && !shared.includes(place) ? onlyReleased(place.hold) : unlessMissing(place.hold),
      // All further places together cost about as many calls as the first.
      lookEveryMs: Math.min(place.lookEveryMs * further.length, maxLookEveryMs),
    });
  const ownHold = first.hold;
  // `stop --hold` without `--env` only knows the counterpart, and other tools write to a store under the name.
  const released = [...(local ? [local] : []), ...(usesStore(environment) ? former : [])];
  const holds = allOf(() => [ownHold, ...released.map(({ hold }) => onlyReleased(hold))]);
  const where = shared.length > 0 ? first.where : undefined;
  Object.assign(first, { hold: withInheritedHolds(holds, { where, key, names }, environment, world, clock) });

  const places = [first, ...further];
  const lock: EnvironmentLock = {
    get where() {
      return first.where;
    },
    lookEveryMs: first.lookEveryMs,
    ...(first.isOnPlatform && { isOnPlatform: true }),
    read: async () => asOneRecord(await holdersOf(lock, clock), clock),
    change: first.change,
    others: () => places.map((place) => place.others?.()).find((one) => one !== undefined),
    hold: allOf(() => places.map(({ hold }) => hold)),
    places,
    key,
    formerPlaces: former,
    ...(local && { local }),
  };
  return lock;
}

function usesStore({ lock, store }: Environment): boolean {
  return lock ? lock.ssh !== undefined : store !== undefined;
}

/** The places other than this machine's own folders. */
function sharedPlaces(environment: Environment, world: Reach, clock: Clock): LockStore[] {
  const { lock, etcd } = environment;
  if (lock?.file !== undefined) return [fileStore(lock.file, clock)];
  if (usesStore(environment)) {
    const store = (world.stores.lockHost ?? world.stores.shared)!;
    return storedLockNames(environment).map((name) => objectLockStore(store, name, clock));
  }
  const cluster = verifiedCluster(environment, world);
  const objects = [
    ...(hasLockInEtcd(environment)
      ? [
          objectLockStore(
            etcdObjectStore(environment, world.etcd),
            `etcd-${etcd!.clusterId}`,
            clock,
            platformDeadlineMs,
          ),
        ]
      : []),
    ...(lockHost(environment) ? [objectLockStore(withRemedy(world.stores.lockHost!), lockOfHost, clock)] : []),
  ];
  return [
    ...lockLeases(environment).map((lease) => leaseStore(lease, cluster)),
    ...objects.map((place) => ({ ...place, isOnPlatform: true as const })),
  ];
}

/** Nobody has chosen the default host, so a failure there says how to choose another. */
function withRemedy(store: Store): Store {
  const explain = (error: unknown): never => {
    throw new ExpectedError(
      `${messageOf(error)}; to keep the lock on another host, add this to everybody's environment file: lock: { ssh: { host: <host> } }`,
      undefined,
      { cause: error },
    );
  };
  return {
    ...store,
    get: (...args) => store.get(...args).catch(explain),
    put: (...args) => store.put(...args).catch(explain),
  };
}

/** The name of the default lock on a machine, which two files may call by different names and addresses. */
export const lockOfHost = "this-machine";

/** The files on this machine that are places of the lock. */
function machineLockNames(environment: Environment): string[] {
  if (environment.lock !== undefined || environment.store !== undefined) return [];
  const identities = platformIdentities(environment);
  const names = identities.filter((one) => !/^(kubernetes|etcd)-/.test(one)).map(lockNameOf);
  // Commands and traffic alone identify no platform, which leaves only the name.
  return names.length > 0 || hasSharedLock(environment) ? names : [lockName(platformKey(environment))];
}

function formerPlaces(environment: Environment, world: Reach, clock: Clock): LockStore[] {
  const { lock, name } = environment;
  const onMachine = (one: string): LockStore => machineStore(one, world.variables, clock);
  if (!usesStore(environment)) {
    const current = machineLockNames(environment);
    return lock
      ? []
      : formerKeys(environment)
          .map(lockName)
          .filter((one) => !current.includes(one))
          .map(onMachine);
  }
  if (storedLockNames(environment).includes(name)) return [];
  const store = (world.stores.lockHost ?? world.stores.shared)!;
  return [objectLockStore(store, name, clock), onMachine(counterpartName(storePlace(environment), name))];
}

/** A namespace that doesn't exist has no hold, and nobody who would look for one. */
function unlessMissing({ read, change }: HoldPlace): HoldPlace {
  const isMissing = (error: unknown): boolean => error instanceof NoSuchPlace;
  return { read: () => ignoreError(isMissing, read()), change: (decide) => ignoreError(isMissing, change(decide)) };
}

/** The file name of the lock's first place if that is on this machine, and otherwise of its counterpart here. */
export function localLockName(environment: Environment): string {
  const { kubernetes, lock } = environment;
  if (usesStore(environment)) return counterpartName(storePlace(environment), storedLockNames(environment)[0]!);
  const [lease] = lockLeases(environment);
  const cluster = kubernetes?.clusterUid ?? kubernetes?.namespaceUid ?? kubernetes?.context;
  if (lease) return counterpartName(cluster, `${lease.namespace}/${lease.name}`);
  if (lock) return counterpartName("file", lock.file!);
  if (usesDefaultLock(environment) && hasSharedLock(environment))
    return counterpartName(
      "platform",
      platformIdentities(environment).find((one) => !one.startsWith("aws-"))!,
    );
  return machineLockNames(environment)[0]!;
}

/** File names for all places of the lock, as on this machine. Environments that have one in common share a lock. */
export function lockIdentities(environment: Environment): string[] {
  const isDefault = environment.lock === undefined && !usesStore(environment);
  const names = usesStore(environment)
    ? storedLockNames(environment).map((name) => counterpartName(storePlace(environment), name))
    : [];
  return [localLockName(environment), ...names, ...(isDefault ? platformIdentities(environment).map(lockNameOf) : [])];
}

function storePlace(environment: Environment): unknown {
  const { ssh } = environment.lock ?? {};
  return ssh ? [ssh.host, ssh.folder] : (storeBucket(environment)?.url ?? environment.store);
}

function counterpartName(place: unknown, name: string): string {
  return lockName(`${hash("sha256", JSON.stringify([place, name])).slice(0, 16)}.store`);
}

/** Whether one of this machine's locks is the counterpart of a lock that is kept elsewhere. */
export function isCounterpart({ where }: LockStore): boolean {
  return where.endsWith(".store.lock");
}
