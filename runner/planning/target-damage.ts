/** The permanent damage that follows from what a fault hits, whatever its kind. */
import { hasKind, listed, parseRef, type Damage, type FaultPlan, type Inventory, type Target } from "../core/index.ts";
import { corruptionDamage, resources, unlessForbidden, type V1Job, type World } from "../platform/index.ts";

interface Context {
  readonly world: World;
  readonly inventory: Inventory;
  readonly signal?: AbortSignal | undefined;
}

/** Kubernetes' default for a Job's `backoffLimit`. */
const defaultRetries = 6;

/** The plan, with that damage added to what its kind has declared. */
export async function withTargetDamage(plan: FaultPlan, context: Context): Promise<FaultPlan> {
  // An operator replaces the pods of etcd members, whether or not it owns them.
  const killed = plan.maySurvive
    ? []
    : plan.targets.filter(({ kind, survives, etcdMember }) => kind === "pod" && !survives && etcdMember === undefined);
  const damage = [...ofEtcd(plan, context), ...ofBarePods(killed, context), ...(await ofJobs(killed, context))];
  return damage.length === 0 ? plan : { ...plan, damage: [...(plan.damage ?? []), ...damage] };
}

function ofEtcd({ targets }: FaultPlan, { world, inventory }: Context): Damage[] {
  if (!inventory.etcd || targets.every(({ etcdMember }) => etcdMember === undefined)) return [];
  const hasAuth = world.environment.etcd?.username !== undefined;
  return corruptionDamage("taking a member down", "outage", inventory.etcd, hasAuth);
}

/** A static pod has no controller either, but its kubelet starts it again. */
function ofBarePods(killed: readonly Target[], { inventory }: Context): Damage[] {
  const bare = killed.filter(({ workload }) => workload === undefined);
  return bare
    .filter(({ id }) => !inventory.kubernetes?.pods.some(({ uid, mirror }) => uid === id && mirror))
    .map(({ namespace, name }) => ({
      loss: `pod/${namespace}/${name}`,
      says: `no controller would recreate pod ${name} in ${namespace}`,
    }));
}

/** The loss is named after the namespace, because each Job of a CronJob has another name. */
async function ofJobs(killed: readonly Target[], { world, signal }: Context): Promise<Damage[]> {
  const ofJob = killed.filter(({ workload }) => hasKind(workload, "job"));
  const damage: Damage[] = [];
  for (const pods of Map.groupBy(ofJob, ({ namespace, workload }) => `${namespace} ${workload}`).values()) {
    const { namespace = "", workload } = pods[0]!;
    const ref = { resource: resources.jobs, namespace, name: parseRef(workload!).name };
    const reading = (await world.kubernetes()).find<V1Job>(ref, { signal });
    const read = await unlessForbidden(reading.then((job) => ({ job })));
    if (read && (!read.job || hasRetries(read.job, pods.length))) continue;
    const why = read ? "it has too few retries left" : "these credentials may not get jobs, to count its retries";
    const names = listed(
      pods.map(({ name }) => name),
      3,
    );
    damage.push({
      loss: `job/${namespace}`,
      says: `losing ${names} may make ${workload} in ${namespace} fail: ${why}`,
    });
  }
  return damage;
}

function hasRetries({ spec, status }: V1Job, pods: number): boolean {
  if (spec?.podFailurePolicy?.rules.some(({ action }) => action === "FailJob" || action === "FailIndex")) return false;
  return (status?.failed ?? 0) + pods <= (spec?.backoffLimitPerIndex ?? spec?.backoffLimit ?? defaultRetries);
}
