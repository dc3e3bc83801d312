// Where an environment's lock is kept. Unless the file chooses a place, each platform that has one keeps its own, so
// that two files agree on it without knowing of each other.
import type { Environment } from "./environment.ts";
import { defaultLockFolder } from "./store-settings.ts";

type Chosen = NonNullable<Environment["lock"]>;
export type LeasePlace = NonNullable<Chosen["lease"]>;

type OptionalName = Pick<LeasePlace, "namespace"> & { readonly name?: string | undefined };
type Machine = Pick<NonNullable<Environment["machines"]>[number], "name" | "address">;

/** The keys of an environment that decide where its lock is. */
export interface LockSettings {
  readonly lock?:
    | { readonly lease?: OptionalName | undefined; readonly ssh?: unknown; readonly file?: string | undefined }
    | undefined;
  readonly machines?: readonly Machine[] | undefined;
  readonly kubernetes?: Pick<NonNullable<Environment["kubernetes"]>, "namespaces" | "namespaceUid"> | undefined;
  readonly reach?: { readonly ssh?: unknown } | undefined;
  readonly watchdog?: { readonly job?: { readonly namespace: string } | undefined } | undefined;
  readonly etcd?: unknown;
  readonly store?: unknown;
  readonly enter?: unknown;
}

/** Every cluster has this namespace, and unlike in kube-system, no controller's leadership depends on its Leases. */
const defaultLease: LeasePlace = { namespace: "default", name: "firedrill" };

/** A lab exists on one machine, so a file there is all that it needs. */
export function usesDefaultLock({ lock, store, enter }: LockSettings): boolean {
  return lock === undefined && store === undefined && enter === undefined;
}

/**
 * The Leases of the lock, in the order in which everybody takes them. By default there is one for the cluster, and one
 * in each of `kubernetes.namespaces`, which is all that people with rights in those namespaces can reach. The
 * namespace of the watchdog's Job has one too, as that is where the Helm chart and exported CronJobs of 0.5 keep theirs.
 */
export function lockLeases(environment: LockSettings): LeasePlace[] {
  const { lock, kubernetes, watchdog } = environment;
  if (lock?.lease) return [{ namespace: lock.lease.namespace, name: lock.lease.name ?? defaultLease.name }];
  if (!kubernetes || !usesDefaultLock(environment)) return [];
  const namespaces = [...(kubernetes.namespaces ?? []), ...(watchdog?.job ? [watchdog.job.namespace] : [])].toSorted();
  const hasDefault = kubernetes.namespaceUid === undefined || namespaces.includes(defaultLease.namespace);
  const ordered = new Set([...(hasDefault ? [defaultLease.namespace] : []), ...namespaces]);
  return [...ordered].map((namespace) => ({ ...defaultLease, namespace }));
}

export function hasLockInEtcd(environment: LockSettings): boolean {
  return environment.etcd !== undefined && usesDefaultLock(environment);
}

/** The host that keeps the lock: that of `lock.ssh`, or by default the listed machine whose address sorts first. */
export function lockHost(environment: Environment): Chosen["ssh"] {
  return environment.lock?.ssh ?? defaultLockHost(environment);
}

function defaultLockHost(environment: LockSettings): Chosen["ssh"] {
  const { machines = [], reach } = environment;
  if (!reach?.ssh || !usesDefaultLock(environment)) return undefined;
  const [first] = machines.toSorted((a, b) => (addressOf(a) < addressOf(b) ? -1 : 1));
  return first && { host: first.name, folder: defaultLockFolder };
}

/** Whether other machines are certain to see the lock. A `lock.file` may or may not be on a shared disk. */
export function hasSharedLock(environment: LockSettings): boolean {
  const { lock, store } = environment;
  if (lock) return lock.file === undefined;
  return (
    store !== undefined ||
    lockLeases(environment).length > 0 ||
    hasLockInEtcd(environment) ||
    !!defaultLockHost(environment)
  );
}

/** Whether its lock is on this machine, although nobody chose that. */
export function hasLocalLock(environment: LockSettings): boolean {
  return environment.lock === undefined && !hasSharedLock(environment);
}

/** The line that moves an environment's lock to a place that a team can share. */
export function sharedLockLine({ aws, reach }: Pick<LockSettings, "reach"> & { readonly aws?: unknown } = {}): string {
  return reach?.ssh && !aws ? "lock: { ssh: { host: <host> } }" : "store: s3://<bucket>/firedrill";
}

/**
 * What an environment has in common with every other one that describes the same cluster, account or machine, such as
 * `aws-123456789012-eu-west-1`. Empty if it identifies no platform.
 */
export function platformIdentities({ kubernetes, etcd, aws, machines = [], enter }: Environment): string[] {
  if (enter) return [`lab-${enter.pid}-${enter.startTime}`];
  const uid = kubernetes?.clusterUid ?? kubernetes?.namespaceUid;
  return [
    ...(uid === undefined ? [] : [`kubernetes-${uid}`]),
    ...(etcd ? [`etcd-${etcd.clusterId}`] : []),
    ...(aws ? [`aws-${aws.accountId}-${aws.region}`] : []),
    ...new Set(machines.map((machine) => `machine-${addressOf(machine)}`).toSorted()),
  ];
}

function addressOf({ name, address = name }: Machine): string {
  return address.toLowerCase();
}
