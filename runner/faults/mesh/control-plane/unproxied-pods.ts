/** Pods that were let in without their proxy while the injector was down: finding them, and replacing them. */
import { messageOf, type Cluster, type MeshKind, type Pod } from "../../../core/index.ts";
import type { Environment } from "../../../environment/index.ts";
import { isOwnPod, podTarget, workloadKey, type FaultContext } from "../../../kinds/index.ts";
import { isTerminalPhase } from "../../../kubernetes-model/index.ts";
import { mostDown, podLimitOf, targetPolicyRefusals, workloadSums } from "../../../planning/index.ts";
import {
  byHandText,
  deletePodsByHand,
  expectsSidecar,
  intercepts,
  isConflict,
  isGone,
  isPassing,
  KubernetesFailure,
  podMeshOf,
  resources,
  webhookSelects,
  type AdmissionWebhook,
  type KubernetesObject,
  type V1Pod,
} from "../../../platform/index.ts";
import { NeedsHuman, waitUntil } from "../../../undoing/index.ts";

export interface Injector {
  readonly kind: MeshKind;
  /** From {@link failingOpen}. */
  readonly webhooks: readonly AdmissionWebhook[];
}

interface UnproxiedPod {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** On the API server's clock. */
  readonly createdMs: number;
  /** It has finished, as a Job's pod does, or is being deleted. */
  readonly hasEnded: boolean;
}

/** How long a disruption budget, or a pod that isn't ready yet, may hold up one eviction. */
const evictionTimeoutMs = 120_000;

/** The webhooks that let pods in unchanged while they are down. */
export function failingOpen(webhooks: readonly AdmissionWebhook[]): AdmissionWebhook[] {
  return webhooks.filter((one) => one.failurePolicy === "Ignore" && intercepts(one, "CREATE", resources.pods));
}

/** The pods in all namespaces that this injector should have given a proxy, and that have none. */
export async function findUnproxied(
  { kind, webhooks }: Injector,
  { world, signal }: Pick<FaultContext, "world"> & { readonly signal?: AbortSignal | undefined },
): Promise<readonly UnproxiedPod[]> {
  const client = await world.kubernetes();
  const byName = ({ metadata }: KubernetesObject) => [metadata?.name, metadata] as const;
  const namespaces = new Map(await client.all(resources.namespaces, {}, byName, { signal }));
  const keep = (pod: V1Pod): UnproxiedPod | undefined => {
    const { namespace = "", name = "", uid = "", labels, creationTimestamp, deletionTimestamp } = pod.metadata ?? {};
    const hasEnded = deletionTimestamp !== undefined || isTerminalPhase(pod.status?.phase);
    if (podMeshOf(pod) || isOwnPod({ labels })) return undefined;
    const home = namespaces.get(namespace);
    // A workload that is meant to have no proxy must opt out in its pod template. Opting out only in the namespace
    // can go unnoticed.
    return webhooks.some((one) => webhookSelects(one, labels, home?.labels)) &&
      expectsSidecar(kind, pod, home?.annotations)
      ? { namespace, name, uid, createdMs: Date.parse(String(creationTimestamp)), hasEnded }
      : undefined;
  };
  return client.all(resources.pods, {}, keep, { signal });
}

/**
 * Evicts, one at a time, the pods without a proxy that were created during an outage of the injector.
 *
 * @param outage older pods are not our doing; a newer one shows that evicting doesn't help
 * @returns the names of the evicted pods
 * @throws NeedsHuman with the pods that stay, and the command that replaces them
 */
export async function replaceUnproxied(
  injector: Injector,
  outage: { readonly afterMs: number; readonly untilMs: number },
  context: FaultContext,
): Promise<string[]> {
  const { environment } = context.world;
  const evicted: string[] = [];
  const kept = new Map<string, string>();
  for (;;) {
    const all = (await findUnproxied(injector, context)).filter(({ createdMs }) => createdMs > outage.afterMs);
    for (const { namespace, name, hasEnded } of all)
      context.mesh?.lostProxy({ namespace, name, ...(hasEnded && { hasEnded }) });
    const pods = all.filter(({ hasEnded }) => !hasEnded);
    if (pods.length === 0) return evicted;
    const whyNoMore = pods.some(({ createdMs }) => createdMs > outage.untilMs)
      ? "the injector is back, but new pods still get none"
      : evicted.length >= (environment.limits.pods ?? Infinity)
        ? `limits.pods is ${environment.limits.pods}`
        : undefined;
    const names = pods.map(({ uid, name, namespace }) => {
      const why = kept.get(uid) ?? whyNoMore;
      return `pod ${name} in ${namespace} is running without its proxy${why === undefined ? "" : ` (${why})`}`;
    });
    const left = names.join("; ") + byHandText(environment, deletePodsByHand(environment, pods));
    const next = pods.find(({ uid }) => !kept.has(uid));
    if (!next || whyNoMore !== undefined) throw new NeedsHuman(left);
    context.awaits?.(left);
    const refusal = await evict(next, context);
    if (refusal !== undefined) kept.set(next.uid, refusal);
    else evicted.push(next.name);
  }
}

/** Evicts a pod once its workload can spare it, and waits until its replacement exists. Returns why not, if it can't. */
async function evict({ namespace, name, uid }: UnproxiedPod, context: FaultContext): Promise<string | undefined> {
  const { world, clock, signal } = context;
  const client = await world.kubernetes();
  const read = () => client.cluster({ namespaces: [namespace], signal });
  for (const untilMs = clock.now() + evictionTimeoutMs; ; await clock.sleep(1_000, signal)) {
    const cluster = await read();
    const pod = cluster.pods.find((one) => one.uid === uid);
    if (!pod) return undefined;
    const forbidden = whyForbidden(pod, cluster, world.environment);
    if (forbidden !== undefined) return forbidden;
    const { desired, down, taken, ...workload } = workloadSums([podTarget(pod)], cluster)[0]!;
    if (taken > mostDown(podLimitOf(world.environment, workload), desired))
      return `${pod.workload} has no pod to spare`;
    if (taken > 0 && down > 0) {
      if (clock.now() < untilMs) continue;
      return `other pods of ${pod.workload} are not ready`;
    }
    try {
      await client.evictPod({ namespace, name, uid }, { signal });
    } catch (error) {
      if (isGone(error) || isConflict(error)) return undefined;
      if (!(error instanceof KubernetesFailure)) throw error;
      if ((error.status === 429 || isPassing(error)) && clock.now() < untilMs) continue;
      return messageOf(error);
    }
    context.mesh?.lostProxy({ namespace, name, isEvicted: true });
    const known = new Set(cluster.pods.map((one) => one.uid));
    await waitUntil(context, evictionTimeoutMs, `nothing has replaced pod ${name} in ${namespace}`, async () => {
      const own = (await read()).pods.filter((one) => workloadKey(one) === workloadKey(pod) && !one.terminating);
      return own.length >= desired || own.some((one) => !known.has(one.uid));
    });
    return undefined;
  }
}

function whyForbidden(pod: Pod, kubernetes: Cluster, environment: Environment): string | undefined {
  if (pod.workload === undefined) return "nothing would replace it";
  if (pod.apart) return "evicting it would interrupt its work";
  const eviction = { id: "", kind: "", when: "", says: "", undo: null, objections: [], targets: [podTarget(pod)] };
  const inventory = { instances: [], groups: [], volumes: [], etcd: undefined, kubernetes };
  const isAllowed =
    (environment.kubernetes?.namespaces?.includes(pod.namespace) ?? true) &&
    targetPolicyRefusals(eviction, environment, inventory).length === 0;
  return isAllowed ? undefined : `environment ${environment.name} doesn't let firedrill evict it`;
}
