// What dead runs leave besides faults: their probes' Leases, Jobs and keys, their watchdogs' Secrets, and pods on nodes.
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { matchesPatterns, messageOf } from "../core/index.ts";
import { lockLeases, type Environment } from "../environment/index.ts";
import {
  anyMember,
  deleteJob,
  etcdctl,
  isForbidden,
  resources,
  unlessGone,
  wayLabels,
  wayOwnerKeys,
  type KubernetesObject,
  type World,
} from "../platform/index.ts";
import { annotationOf, environmentKey, listReadable, ownershipTagKeys, type Found } from "../undoing/index.ts";
import { environmentIn, secretPrefix } from "./watchdog/secret.ts";

interface LeftObject {
  readonly name: string;
  readonly namespace: string;
  readonly run: string;
  /** Why it could not be deleted; undefined when it was. */
  readonly failure?: string;
}

export interface LeftLeases {
  readonly leases: readonly LeftObject[];
  /** The namespaces that were searched; omitted if all were. */
  readonly only?: readonly string[];
}

interface Lease extends KubernetesObject {
  readonly spec?: { readonly renewTime?: string };
}

function withOutcome(left: LeftObject, deletion: Promise<unknown>): Promise<LeftObject> {
  return deletion.then(
    () => left,
    (error: unknown) => ({ ...left, failure: messageOf(error) }),
  );
}

/** How long a Lease that doesn't name its environment must go unrenewed to count as abandoned. */
const abandonedMs = 60 * 60_000;

/**
 * Deletes the Leases left by the probes of dead runs. The caller holds the environment's lock, so none of its runs is
 * alive.
 *
 * @param nowMs UTC
 * @returns the reason, if these credentials may not list them
 */
export async function deleteLeftLeases(world: World, nowMs: number): Promise<LeftLeases | string> {
  const { kubernetes, name: environment } = world.environment;
  if (!kubernetes) return { leases: [] };
  const client = await world.kubernetes();
  const keep = ({ metadata = {}, spec }: Lease): LeftObject | undefined => {
    const { name = "", namespace = "", annotations = {} } = metadata;
    const run = annotations[annotationOf(ownershipTagKeys.run)];
    const its = annotations[environmentKey];
    const isLeft = its === undefined ? nowMs - Date.parse(spec?.renewTime ?? "") > abandonedMs : its === environment;
    return run !== undefined && name.startsWith("firedrill-") && isLeft ? { name, namespace, run } : undefined;
  };
  let look: Found<LeftObject>;
  try {
    look = await listReadable(world, resources.leases, keep);
  } catch (error) {
    return messageOf(error);
  }
  const remove = async ({ namespace, name }: LeftObject): Promise<void> => {
    const ref = { resource: resources.leases, namespace, name };
    const object = await client.find<Lease>(ref);
    if (object) await client.remove(ref, object.metadata?.uid ?? "");
  };
  const leases = await Promise.all(look.found.map((lease) => withOutcome(lease, remove(lease))));
  return { leases, ...(look.only && { only: look.only }) };
}

/**
 * The same for the Jobs of their probes. Credentials that may not list Jobs can't have run such a probe.
 *
 * @returns the reason, if they can't be listed
 */
export async function deleteLeftJobs(world: World): Promise<readonly LeftObject[] | string> {
  if (!world.environment.kubernetes) return [];
  const keep = ({ metadata: { name = "", namespace = "", annotations = {} } = {} }: KubernetesObject) => {
    const run = annotations[annotationOf(ownershipTagKeys.run)];
    const isOurs = name.startsWith("firedrill-start-") && annotations[environmentKey] === world.environment.name;
    return run !== undefined && isOurs ? { name, namespace, run } : undefined;
  };
  try {
    const client = await world.kubernetes();
    const { found } = await listReadable(world, resources.jobs, keep);
    return await Promise.all(found.map((job) => withOutcome(job, deleteJob(client, job))));
  } catch (error) {
    return isForbidden(error) ? [] : messageOf(error);
  }
}

/**
 * The same for the privileged pods through which `reach.kubernetes` gets onto nodes. A `plan` holds no lock, so one
 * that is under way may fail to reach a node.
 *
 * @param sweep the id of this sweep, whose own pods are still in use
 */
export async function deleteLeftPods(world: World, sweep: string): Promise<readonly LeftObject[] | string> {
  const { reach, name: environment } = world.environment;
  if (!reach?.kubernetes) return [];
  const { namespace } = reach.kubernetes;
  const keep = ({ metadata: { name = "", uid = "", labels = {}, annotations = {} } = {} }: KubernetesObject) => {
    const run = annotations[wayOwnerKeys.run] ?? "";
    const isOurs = matchesPatterns(labels, wayLabels) && annotations[wayOwnerKeys.environment] === environment;
    return isOurs && run !== sweep ? { name, namespace, uid, run } : undefined;
  };
  try {
    const client = await world.kubernetes();
    return await Promise.all(
      (await client.all(resources.pods, { namespace }, keep)).map(({ uid, ...pod }) =>
        withOutcome(pod, unlessGone(client.deletePod({ ...pod, uid }, { graceSeconds: 0 }))),
      ),
    );
  } catch (error) {
    return messageOf(error);
  }
}

interface Secret extends KubernetesObject {
  readonly data?: Readonly<Record<string, string>>;
}

const sharedSchema = z.object({
  name: z.string(),
  lock: z.object({ lease: z.object({ namespace: z.string(), name: z.string() }) }).optional(),
  kubernetes: z.object({ namespaces: z.array(z.string()).optional(), namespaceUid: z.string().optional() }).optional(),
  watchdog: z.object({ job: z.object({ namespace: z.string() }) }).optional(),
});

/**
 * Deletes the Secrets that in-cluster watchdogs shared with dead harnesses. The caller holds the Lease named in them,
 * which proves the harnesses dead, and has undone all faults, since the Secrets hold the undo records.
 *
 * @returns the reason, if these credentials may not list them
 */
export async function deleteLeftSecrets(world: World): Promise<readonly LeftObject[] | string> {
  const { environment } = world;
  const { namespace } = environment.watchdog?.job ?? {};
  if (namespace === undefined) return [];
  const client = await world.kubernetes();
  const keep = ({ metadata: { name = "", uid = "", annotations = {} } = {}, data = {} }: Secret) => {
    const run = annotations[annotationOf(ownershipTagKeys.run)];
    return run !== undefined && name.startsWith(secretPrefix) && isOfOurs(environmentIn(data), environment)
      ? { namespace, name, run, uid }
      : undefined;
  };
  try {
    const deletions = (await client.all(resources.secrets, { namespace }, keep)).map(({ uid, ...left }) =>
      withOutcome(left, client.remove({ resource: resources.secrets, namespace, name: left.name }, uid)),
    );
    return await Promise.all(deletions);
  } catch (error) {
    return messageOf(error);
  }
}

function isOfOurs(shared: unknown, environment: Environment): boolean {
  const its = sharedSchema.safeParse(shared).data;
  const [lease] = its ? lockLeases(its) : [];
  return its?.name === environment.name && lockLeases(environment).some((one) => isDeepStrictEqual(one, lease));
}

const etcdTimeoutMs = 5_000;

interface LeftKeys {
  readonly run: string;
  readonly count: number;
  readonly todo: string;
}

/**
 * Finds the keys that probes left in etcd, by run. The keys don't name their environment, and others may use this etcd
 * with the same prefix, so only a human can tell whether the run is dead.
 *
 * @throws Error when etcd can't be queried
 */
export async function findLeftKeys({ environment, etcd }: Pick<World, "environment" | "etcd">): Promise<LeftKeys[]> {
  const { prefix } = environment.etcd ?? {};
  if (prefix === undefined) return [];
  const keys = await anyMember(await etcd(), (member) => member.keys(prefix, etcdTimeoutMs));
  // Each probe of a run has its own folder; the alarms of all runs share one.
  const runs = keys.flatMap((key) => /^([^/]+)\/[^/]+\//.exec(key.slice(prefix.length))?.[1] ?? []);
  return [...Map.groupBy(runs, (run) => run)].map(([run, { length }]) => ({
    run,
    count: length,
    todo: etcdctl(environment, "del", "--prefix", `${prefix}${run}/`),
  }));
}
