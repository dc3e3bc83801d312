import { ExpectedError, matchesPatterns, time, type Clock, type Node } from "../../core/index.ts";
import type { ObserversSettings } from "../../environment/index.ts";
import {
  deleteJob,
  KubernetesFailure,
  meshFacts,
  podMeshOf,
  requestFor,
  resources,
  type KubernetesClient,
  type KubernetesObject,
  type V1Job,
  type V1Pod,
} from "../kubernetes/index.ts";
import { podSettings } from "./admission.ts";
import {
  containerName,
  environmentAnnotation,
  folders,
  groupLabel,
  observersJob,
  runLabel,
  untilAnnotation,
  type Group,
} from "./job.ts";
import { unreachableRemedy } from "./policies.ts";
import {
  keyOf,
  observerPort,
  programFile,
  startWithinMs,
  type Delivery,
  type LeftObservers,
  type ObserverLine,
} from "./way.ts";

export interface Cluster {
  readonly client: KubernetesClient;
  readonly clock: Clock;
  readonly namespace: string;
}

const lookEveryMs = 500;

export async function createJob(
  group: Group,
  delivery: Delivery,
  settings: ObserversSettings,
  cluster: Cluster,
): Promise<V1Job> {
  const { client, clock, namespace } = cluster;
  const { signal, files } = delivery;
  const job = observersJob(group, delivery, await podSettings({ ...group, namespace }, settings, client), clock.wall());
  const { name, labels } = job.metadata;
  const create = <T extends KubernetesObject>(kind: "jobs" | "secrets", object: object): Promise<T> =>
    client.create<T>(resources[kind], namespace, object, { signal }).catch((error: unknown) => {
      if (!(error instanceof KubernetesFailure) || error.status === 0) throw error;
      throw new ExpectedError(`${error.message}; check observers.namespace in the environment file, and its quotas`);
    });
  const created = await create<V1Job>("jobs", job);
  const { uid } = created.metadata!;
  // Owned from the start, so that they go with the Job whatever happens to this process.
  const ownerReferences = [{ apiVersion: job.apiVersion, kind: job.kind, name, uid }];
  const { [programFile]: program, ...orders } = files;
  for (const folder of folders) {
    const metadata = { name: `${name}-${folder}`, labels, ownerReferences };
    const stringData = folder === "orders" ? orders : { [programFile]: program };
    await create("secrets", { apiVersion: "v1", kind: "Secret", metadata, immutable: true, stringData });
  }
  return created;
}

/** Waits until each pod of the Job runs. */
export async function linesTo(
  job: V1Job,
  group: Group,
  signal: AbortSignal,
  settings: ObserversSettings,
  cluster: Cluster,
): Promise<ObserverLine[]> {
  const { client, clock, namespace } = cluster;
  const { name, uid } = job.metadata!;
  const seesNodes = !(await client.connection.limitedTo?.());
  let nodes = seesNodes ? await client.nodes({ signal }) : [];
  const list = () =>
    client.all(resources.pods, { namespace, labelSelector: `${groupLabel}=${name!}` }, (pod: V1Pod) => pod);
  let running = runningAmong(await list(), group);
  const { startWithin = startWithinMs } = settings;
  const fits =
    !seesNodes || nodes.some((node) => matchesPatterns(node.labels, job.spec!.template.spec!.nodeSelector ?? {}));
  for (const untilMs = clock.now() + startWithin; running.size < group.names.length;) {
    await clock.sleep(lookEveryMs, signal);
    const pods = await list();
    running = runningAmong(pods, group);
    const isLate = clock.now() > untilMs;
    const obstacle =
      pods.map((pod) => obstacleOf(pod, namespace, isLate || !fits) ?? outsideMesh(pod, group, isLate)).find(Boolean) ??
      (pods.length < group.names.length ? await notCreated(uid!, cluster) : undefined);
    if (obstacle !== undefined) throw new ExpectedError(obstacle);
    if (isLate && running.size < group.names.length)
      throw new ExpectedError(
        `their pods were not running after ${time(startWithin)}; see the events in namespace ${namespace}, or raise observers.startWithin`,
      );
  }

  let listedMs = clock.now();
  /** One list serves all observers that are looked for at about the same time. */
  const lookAgain = async (): Promise<void> => {
    if (clock.now() - listedMs < 4 * lookEveryMs) return;
    listedMs = clock.now();
    const now = runningAmong(await list(), group);
    if (seesNodes && [...now.values()].some((pod) => !nodeOf(pod, nodes))) nodes = await client.nodes();
    running = now;
  };
  return group.names.map((_, index): ObserverLine => {
    let pod = running.get(index)!;
    return {
      async call(body, late) {
        const gone = !running.has(index);
        pod = running.get(index) ?? pod;
        const ref = { resource: resources.pods, namespace, name: `${pod.metadata!.name!}:${observerPort}` };
        try {
          if (gone) throw new Error("its pod is gone");
          return await client.connection.request(
            { ...requestFor("create", ref, "proxy"), body, isProbing: true },
            { signal: late },
          );
        } catch (error) {
          // If that fails too, the next call tries the same pod, and reports why.
          lookAgain().catch(() => undefined);
          throw error;
        }
      },
      place() {
        const { name: node = pod.spec!.nodeName!, zone, instanceId } = nodeOf(pod, nodes) ?? {};
        return { node, ...(zone && { zone }), ...(instanceId && { machine: instanceId }) };
      },
      isGone: () => !running.has(index),
      remedy: unreachableRemedy(namespace),
      deadlineMs: 3_000,
      mostBytes: 1_000_000,
    };
  });
}

const nodeOf = ({ spec }: V1Pod, nodes: readonly Node[]): Node | undefined =>
  nodes.find(({ name }) => name === spec?.nodeName);

/** One that should be in a mesh and is not would miss its faults, so it never counts, even as a replacement. */
export function runningAmong(all: readonly V1Pod[], { mesh }: Pick<Group, "mesh">): Map<number, V1Pod> {
  const pods = all.filter((pod) => !mesh || podMeshOf(pod)?.kind === mesh.kind);
  const running = pods.filter(({ metadata, status }) => status?.phase === "Running" && !metadata?.deletionTimestamp);
  return new Map(
    running.map((pod) => [Number(pod.metadata?.annotations?.["batch.kubernetes.io/job-completion-index"]), pod]),
  );
}

/** A sidecar is there from the start, but a node's proxy only takes a pod in as it starts. */
function outsideMesh(pod: V1Pod, { mesh }: Group, isLate: boolean): string | undefined {
  if (!mesh || podMeshOf(pod)?.kind === mesh.kind) return undefined;
  if (!mesh.proxy && !(isLate && pod.status?.phase === "Running")) return undefined;
  return `${meshFacts[mesh.kind].title} gave pod ${pod.metadata!.name!} no proxy; check that the mesh takes in new pods of namespace ${pod.metadata!.namespace!}, or give the probe mesh: false`;
}

/** @param isHopeless an autoscaler won't add a node for it */
function obstacleOf({ status = {} }: V1Pod, namespace: string, isHopeless: boolean): string | undefined {
  const { waiting, terminated } = status.containerStatuses?.find(({ name }) => name === containerName)?.state ?? {};
  if (/Image/.test(waiting?.reason ?? ""))
    return `${waiting!.reason!}: ${waiting!.message ?? ""}; set observers.registry or observers.image in the environment file to one that the nodes can pull`;
  if (status.phase === "Failed")
    return `a pod failed (${status.message ?? terminated?.message ?? `exit code ${terminated?.exitCode}`}); the image needs Node 22.19 or newer, and namespace ${namespace} has to let it run`;
  const unplaced = status.conditions?.find(({ reason }) => reason === "Unschedulable");
  return isHopeless && unplaced
    ? `${unplaced.message?.replace(/\.? preemption:.*|\.$/s, "")}; check observers.nodeSelector and observers.resources in the environment file`
    : undefined;
}

/** Quotas and admission policies refuse the pods of a Job, not the Job. */
async function notCreated(job: string, { client, namespace }: Cluster): Promise<string | undefined> {
  const scope = { namespace, fieldSelector: `involvedObject.uid=${job},reason=FailedCreate` };
  const [message] = await client.all(
    resources.events,
    scope,
    (event: KubernetesObject & { message?: string }) => event.message,
  );
  return (
    message &&
    `${message}; make room in namespace ${namespace}, or change observers.resources or observers.namespace in the environment file`
  );
}

const goneWithinMs = 10_000;

export const removePods = (run: string, cluster: Cluster): Promise<void> =>
  removeJobs(`${runLabel}=${keyOf(run)}`, cluster);

export async function removeJobs(labelSelector: string, { client, clock, namespace }: Cluster): Promise<void> {
  const scope = { namespace, labelSelector };
  const namesOf = (kind: "jobs" | "pods") => client.all(resources[kind], scope, ({ metadata }) => metadata?.name);
  for (const name of await namesOf("jobs")) await deleteJob(client, { namespace, name });
  // A pod on a dead node lingers, so a timeout here isn't a failure.
  const untilMs = clock.now() + goneWithinMs;
  while (clock.now() < untilMs && (await namesOf("pods")).length > 0) await clock.sleep(lookEveryMs);
}

export async function leftPods({ client, namespace }: Cluster): Promise<LeftObservers[]> {
  const left = await client.all(resources.jobs, { namespace, labelSelector: runLabel }, ({ metadata }) => {
    const {
      [runLabel]: run,
      [environmentAnnotation]: environment = "",
      [untilAnnotation]: until = "",
    } = metadata?.annotations ?? {};
    return run === undefined ? undefined : { run, environment, namespace, until };
  });
  return [...new Map(left.map((one) => [one.run, one])).values()];
}
