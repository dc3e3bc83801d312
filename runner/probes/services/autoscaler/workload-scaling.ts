/** Follows a HorizontalPodAutoscaler and its pods with watches, and polls what can't be watched. */
import type { Select } from "../../../../scenarios/select.ts";
import {
  ExpectedError,
  formatRef,
  hasKind,
  isOwnedBy,
  listed,
  parseRef,
  type Answer,
  type AutoscalerState,
  type ClusterWatch,
  type Moment,
  type WatchedPod,
} from "../../../core/index.ts";
import { describeSelect, type OpenProbe, type ProbeContext } from "../../../kinds/index.ts";
import { isActivePod } from "../../../kubernetes-model/index.ts";
import {
  inFewWords,
  isForbidden,
  listPodRequests,
  listPodUsage,
  resources,
  unlessForbidden,
  unlessGone,
  type Amounts,
  type KubernetesClient,
  type KubernetesObject,
} from "../../../platform/index.ts";
import { scalingRecorder } from "./scaling.ts";
import { requireKubernetes, watchedStream } from "../../kubernetes/watching/watches.ts";
import { collectionsOf, ownerMatcher } from "../../kubernetes/watching/custom-workloads.ts";
import { scalingReadingOf, type UsageSample } from "./scaling-reading.ts";

const pollEveryMs = 1_000;

/** @throws ExpectedError unless exactly one of them scales what is selected */
export function selectedAutoscaler<T extends AutoscalerState>(all: readonly T[], select: Select, probe: string): T {
  const found = all.filter(({ workload }) => isOwnedBy({ workload }, select.owner));
  if (found.length === 1) return found[0]!;
  const names = listed(
    (found.length > 0 ? found : all).map(({ ref, workload }) => `${ref} scales ${workload}`),
    5,
  );
  const isShared = new Set(found.map(({ workload }) => workload)).size === 1;
  const remedy = isShared ? "they disable each other, so keep only one" : "select a workload that has one";
  const reason =
    found.length > 0
      ? `select ${describeSelect(select)} matches several autoscalers (${names}); ${remedy}`
      : `no HorizontalPodAutoscaler scales ${describeSelect(select)}; ${all.length > 0 ? names : "add one"}`;
  throw ExpectedError.ofProbe(probe, reason);
}

/** @throws ExpectedError if KEDA has paused the selected workload, and so deleted its HorizontalPodAutoscaler */
export async function refusePaused(
  cluster: Pick<ClusterWatch, "list">,
  { namespace, owner }: Select,
  probe: string,
): Promise<void> {
  const all = await unlessGone(unlessForbidden(cluster.list({ collection: "scaledobjects", namespace })));
  const paused = all?.find(({ workload, isPaused }) => isPaused && isOwnedBy({ workload }, owner));
  if (paused) {
    const reason = `${paused.ref} is paused, so nothing scales ${paused.workload}; remove its annotation autoscaling.keda.sh/paused or autoscaling.keda.sh/paused-replicas`;
    throw ExpectedError.ofProbe(probe, reason);
  }
}

export async function followWorkloadScaling(select: Select, context: ProbeContext): Promise<OpenProbe> {
  const { name, clock, timeoutMs } = context;
  const cluster = requireKubernetes(context);
  const autoscalers = await cluster.open({ collection: "horizontalpodautoscalers", namespace: select.namespace });
  const first = selectedAutoscaler([...autoscalers.items.values()], select, name);
  const { namespace, workload, ref } = first;
  const isKeda = hasKind(ref, "scaledobject");
  const [collection, ...others] = collectionsOf({ owner: workload });
  const [client, pods, nodes, isOwned, workloads, scaledObjects] = await Promise.all([
    context.world.kubernetes(),
    cluster.open({ collection: "pods", namespace }),
    unlessForbidden(cluster.open({ collection: "nodes" })),
    ownerMatcher(cluster, { namespace, owner: workload }),
    others.length > 0 ? undefined : unlessForbidden(cluster.open({ collection: collection!, namespace })),
    isKeda ? unlessForbidden(cluster.open({ collection: "scaledobjects", namespace })) : undefined,
  ]);
  const scaled = () => [...(workloads?.items.values() ?? [])].find((one) => one.ref === workload);
  const scaledObject = () => [...(scaledObjects?.items.values() ?? [])].find((one) => one.ref === ref);
  let latest: AutoscalerState = first;
  const reported = (): AutoscalerState | undefined => {
    const found = [...autoscalers.items.values()].find(
      (one) => one.namespace === namespace && one.workload === workload,
    );
    const { isPaused, isFallingBack } = scaledObject() ?? {};
    if (found) {
      latest = found;
      const metrics = found.metrics.filter(({ isResource }) => isResource);
      return isFallingBack ? { ...found, metrics, obstacle: { code: "fallback" } } : found;
    }
    if (!isPaused) return undefined;
    const { min, max, tolerance } = latest;
    const desired = scaled()?.desired ?? ownPods().filter(isActivePod).length;
    return { ref, workload, min, max, desired, tolerance, metrics: [], obstacle: { code: "paused" } };
  };
  const current = (): AutoscalerState | undefined => {
    const found = reported();
    // If a fault scales the workload down, the autoscaler's status doesn't show that.
    const replicas = scaled()?.desired;
    return found && replicas !== undefined ? { ...found, replicas, desired: Math.min(found.desired, replicas) } : found;
  };
  const ownPods = (): WatchedPod[] => [...pods.items.values()].filter(isOwned);
  const oldNodes = new Set(nodes?.items.keys());
  const recorder = scalingRecorder(context, { target: workload, namespace, autoscaler: ref });
  let samples: readonly UsageSample[] = [];
  let refusal: string | undefined;

  const record = (at: Pick<Moment, "notYetMs" | "seenMs">): void => {
    const [autoscaler, own, all] = [current(), ownPods(), [...(nodes?.items.values() ?? [])]];
    if (!autoscaler) return;
    const added = all.filter((one) => !oldNodes.has(one.uid) && own.some(({ node }) => node === one.name));
    const scaledBy = scaled()?.scaledBy;
    const reading = {
      ...scalingReadingOf({ autoscaler, pods: own, samples, refusal }),
      ...(scaledBy !== undefined && { scaledBy }),
      ...(all.length > 0 && { nodes: all.filter(({ ready }) => ready).length }),
      ...(added.length > 0 && { newNodes: added.map((one) => one.name) }),
    };
    recorder.record(reading, at);
  };
  const collections = [autoscalers, pods, nodes, workloads, scaledObjects].filter((one) => one !== undefined);
  const judge = (): Answer => {
    if (current()) return recorder.answer();
    // KEDA may delete it before it reports the pause, and creates it again afterwards.
    return isKeda && (!scaledObjects || scaledObject())
      ? { value: "unknown", why: `${ref} has no HorizontalPodAutoscaler, as when it is paused` }
      : { value: "bad", why: `${ref} is gone` };
  };
  record({ notYetMs: clock.now(), seenMs: clock.now() });
  const unsubscribes = collections.map((one) => one.onChange(record));

  const closed = new AbortController();
  const { signal } = closed;
  const sample = usageSampler(client, namespace, ownPods());
  const findRefusal = refusalFinder(client, namespace, workload);
  const polls = [
    poll(
      "the pods' usage",
      () => sample(ownPods(), signal),
      (found = [], at) => {
        samples = found;
        record(at);
      },
      { ...context, signal },
    ),
    poll(
      "events",
      () => findRefusal(ownPods(), current()?.desired ?? 0, signal),
      (found, at) => {
        refusal = found;
        record(at);
      },
      { ...context, signal },
    ),
  ];
  return {
    streams: [
      watchedStream({
        name,
        clock,
        timeoutMs,
        collections,
        judge,
      }),
    ],
    async close() {
      for (const unsubscribe of unsubscribes) unsubscribe();
      closed.abort();
      await Promise.all(polls);
    },
  };
}

/** Reads until the signal aborts or the API forbids it. A failure is passed on as undefined, and the first is noted. */
async function poll<T>(
  what: string,
  read: () => Promise<T>,
  use: (found: T | undefined, at: Pick<Moment, "notYetMs" | "seenMs">) => void,
  { name, clock, note, signal }: Pick<ProbeContext, "name" | "clock" | "note"> & { readonly signal: AbortSignal },
): Promise<void> {
  let notYetMs = clock.now();
  let failure: unknown;
  for (let pauseMs = 0; !isForbidden(failure); pauseMs = pollEveryMs) {
    try {
      await clock.sleep(pauseMs, signal);
      const askedMs = clock.now();
      use(await read(), { notYetMs, seenMs: clock.now() });
      notYetMs = askedMs;
    } catch (error) {
      if (signal.aborted) return;
      if (failure === undefined) note(`probe ${name} could not read ${what}: ${inFewWords(error)}`);
      failure = error;
      use(undefined, { notYetMs, seenMs: clock.now() });
    }
  }
}

function usageSampler(client: KubernetesClient, namespace: string, atFirst: readonly WatchedPod[]) {
  const old = new Set(atFirst.map(({ uid }) => uid));
  /** By uid: the samples since the pod was ready. The first may be older than that, and the second may begin earlier. */
  const timestamps = new Map<string, Set<string | undefined>>();
  let requests: ReadonlyMap<string, Amounts> = new Map();
  return async (pods: readonly WatchedPod[], signal: AbortSignal): Promise<UsageSample[]> => {
    const ready = pods.filter((pod) => pod.ready && isActivePod(pod));
    if (ready.length === 0) return [];
    const shared = Object.entries(ready[0]!.labels).filter(([key, value]) =>
      ready.every(({ labels }) => labels[key] === value),
    );
    const scope = { namespace, labelSelector: shared.map((pair) => pair.join("=")).join() };
    const usage = await listPodUsage(client, scope, signal);
    if (ready.some(({ name }) => !requests.has(name))) requests = await listPodRequests(client, scope, signal);
    return ready.flatMap(({ uid, name }) => {
      const found = usage.get(name);
      const seen = (timestamps.get(uid) ?? new Set()).add(found?.timestamp);
      timestamps.set(uid, seen);
      return found
        ? { used: found.used, requested: requests.get(name), isNew: !old.has(uid), isWarm: seen.size > 2 }
        : [];
    });
  };
}

interface FailedCreate extends KubernetesObject {
  readonly involvedObject: { readonly kind: string; readonly name: string };
  readonly message?: string;
  readonly lastTimestamp?: string;
}

/** Only events say why a StatefulSet gets no pod. They outlast their cause, so pods have to be missing for some time. */
function refusalFinder(client: KubernetesClient, namespace: string, workload: string) {
  let shortPolls = 0;
  const isOwn = ({ involvedObject: { kind, name } }: FailedCreate): boolean =>
    formatRef({ kind, name }) === workload ||
    (kind === "ReplicaSet" && name.replace(/-\w+$/, "") === parseRef(workload).name);
  return async (pods: readonly WatchedPod[], desired: number, signal: AbortSignal): Promise<string | undefined> => {
    const waitsForTurn = hasKind(workload, "statefulset") && pods.some(({ ready }) => !ready);
    shortPolls = pods.filter(isActivePod).length < desired && !waitsForTurn ? shortPolls + 1 : 0;
    if (shortPolls < 3) return undefined;
    const scope = { namespace, fieldSelector: "reason=FailedCreate" };
    const events = await client.all(resources.events, scope, (one: FailedCreate) => (isOwn(one) ? one : undefined), {
      signal,
    });
    const last = events.toSorted((a, b) => (a.lastTimestamp ?? "").localeCompare(b.lastTimestamp ?? "")).at(-1);
    return last?.message;
  };
}
