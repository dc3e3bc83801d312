import { advice, exitCodes, ExpectedError, jsonOf, messageOf } from "../../core/index.ts";
import type { Environment, LeasePlace } from "../../environment/index.ts";
import {
  isConflict,
  isForbidden,
  isGone,
  kubernetesRefusals,
  requestFor,
  resources,
  unlessGone,
  type KubernetesConnection,
  type World,
} from "../../platform/index.ts";
import { compareAndSwap } from "./compare-and-swap.ts";
import { holdIn, type Hold } from "./hold.ts";
import { lockRecord, NoSuchPlace, type LockRecord, type LockStore } from "./record.ts";

const lockAnnotation = "firedrill.dev/lock";
const holdAnnotation = "firedrill.dev/hold";
const deadlineMs = 5_000;

interface Lease {
  readonly metadata: {
    readonly resourceVersion: string;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly managedFields?: readonly {
      readonly manager?: string;
      readonly time?: string;
      readonly fieldsV1?: object;
    }[];
  };
  readonly spec?: object;
}

interface Content {
  readonly record: LockRecord | undefined;
  /** The raw text of its annotation. */
  readonly hold: string | undefined;
}

/**
 * A lock in a Lease, visible from every machine that can reach the cluster. While the API is down nobody can take it,
 * and its holder keeps it.
 */
export function leaseStore(lease: LeasePlace, connect: () => Promise<KubernetesConnection>): LockStore {
  const where = `Lease ${lease.namespace}/${lease.name}`;
  const request = async <T>(verb: "get" | "create" | "update" | "delete", body?: object): Promise<T> =>
    (await connect())
      .request<T>(
        { ...requestFor(verb, { resource: resources.leases, ...lease }), ...(body && { body }), isProbing: true },
        { deadlineMs },
      )
      .catch((error: unknown) => Promise.reject(isForbidden(error) ? notAllowed(lease, error) : (error as Error)));
  const get = () => unlessGone(request<Lease>("get"));
  /** Writes lock and hold; a Lease that has neither is deleted. */
  const put = async ({ record, hold }: Content, before: Lease | undefined): Promise<void> => {
    const resourceVersion = before?.metadata.resourceVersion;
    if (!record && hold === undefined)
      return request("delete", { apiVersion: "v1", kind: "DeleteOptions", preconditions: { resourceVersion } });
    const annotations = {
      ...(record && { [lockAnnotation]: JSON.stringify(record) }),
      ...(hold !== undefined && { [holdAnnotation]: hold }),
    };
    const body = {
      apiVersion: "coordination.k8s.io/v1",
      kind: "Lease",
      metadata: { name: lease.name, namespace: lease.namespace, ...(before ? { resourceVersion } : {}), annotations },
      spec: record
        ? {
            holderIdentity: record.run,
            leaseDurationSeconds: Math.ceil(record.lastsMs / 1_000),
            acquireTime: micro(record.since),
            renewTime: micro(record.renewed),
          }
        : {},
    };
    await request(before ? "update" : "create", body);
  };
  /** Lock and hold are one object, so each is written with the other as it was read. */
  const part = <Value>(valueOf: (found: Lease | undefined) => Value, changed: (value: Value) => Partial<Content>) =>
    compareAndSwap<Value, Lease | undefined>({
      where,
      read: () => get().then((version) => ({ value: valueOf(version), version })),
      async write(value, before) {
        const content = { record: recordOf(before), hold: before?.metadata.annotations?.[holdAnnotation] };
        try {
          await put({ ...content, ...changed(value) }, before);
          return true;
        } catch (error) {
          if (isGone(error) && !before)
            throw new NoSuchPlace(
              `the lock is the ${where}, but that namespace doesn't exist; create it, or name another: lock: { lease: { namespace: <namespace> } }`,
              exitCodes.refused,
            );
          // Somebody else changed, created or deleted it first.
          if (isConflict(error) || isGone(error)) return false;
          throw error;
        }
      },
    });
  return {
    where,
    lookEveryMs: 1_000,
    isOnPlatform: true,
    ...part(recordOf, (record) => ({ record })),
    hold: part(holdOf, (hold) => ({ hold: hold && JSON.stringify(hold) })),
  };
}

/**
 * Connects to the environment's cluster, and checks once that it is the one that the file names: a lock or a hold in
 * any other would keep nobody out.
 */
export function verifiedCluster(
  environment: Environment,
  { kubernetes }: Pick<World, "kubernetes">,
): () => Promise<KubernetesConnection> {
  let isVerified = (environment.kubernetes?.clusterUid ?? environment.kubernetes?.namespaceUid) === undefined;
  return async () => {
    const client = await kubernetes();
    if (isVerified) return client.connection;
    const [refusal] = kubernetesRefusals(environment, { clusterUid: await client.clusterUid({ deadlineMs }) });
    if (refusal !== undefined) throw unavailable(refusal);
    isVerified = true;
    return client.connection;
  };
}

/** Unlike a `Refused`, it doesn't mean that another run is in the way, so it keeps no fault from being undone. */
function unavailable(why: string, cause?: unknown): ExpectedError {
  return new ExpectedError(`refused: ${why}`, exitCodes.refused, { cause });
}

function notAllowed({ namespace, name }: LeasePlace, error: unknown): ExpectedError {
  return unavailable(
    // Not about a run: its lock.
    [
      `the lock is the Lease ${namespace}/${name}, which you may not use (${messageOf(error)}). Add this rule to a Role of yours in namespace ${namespace}, as ${advice("permissions")} does:`,
      "  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create, delete, get, update] }",
      "or add another place to everybody's environment file:",
      "  lock: { lease: { namespace: <namespace> } }",
    ].join("\n"),
    error,
  );
}

/** A Lease that isn't ours (another tool's, with the same name) is neither read nor overwritten. */
function recordOf(lease: Lease | undefined): LockRecord | undefined {
  if (!lease) return undefined;
  const text = lease.metadata.annotations?.[lockAnnotation];
  // A Lease created only for a hold, or what is left once kubectl has removed the hold.
  if (text === undefined && Object.keys(lease.spec ?? {}).length === 0) return undefined;
  const read = lockRecord.safeParse(jsonOf(text));
  if (read.success) return read.data;
  throw new ExpectedError(
    "the Lease that is the environment's lock was not created by firedrill; choose another name under lock.lease",
  );
}

/** For a hold set by hand, the API server records which program set it, and when. */
function holdOf(lease: Lease | undefined): Hold | undefined {
  const text = lease?.metadata.annotations?.[holdAnnotation];
  if (text === undefined) return undefined;
  const writer = lease?.metadata.managedFields?.find(({ fieldsV1 }) =>
    JSON.stringify(fieldsV1 ?? {}).includes(`"f:${holdAnnotation}"`),
  );
  return holdIn(text, { by: writer?.manager ?? "somebody", since: writer?.time });
}

/** The API's MicroTime format. */
function micro(at: string): string {
  return at.replace("Z", "000Z");
}
