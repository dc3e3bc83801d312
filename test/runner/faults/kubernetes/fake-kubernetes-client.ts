import type { ObjectRef, Resource, Scope } from "../../../../runner/platform/kubernetes/api.ts";
import { refusal } from "../../../../runner/platform/kubernetes/failure.ts";
import type { KubernetesClient, KubernetesObject } from "../../../../runner/platform/kubernetes/client.ts";
import { copyOf } from "../../copy-of.ts";
import type { Raw } from "../../../raw.ts";
import { failure, keyOf, type Change, type FakeKubernetes } from "./fake-kubernetes.ts";
import { isNetworkHelper } from "../services/fake-network-helpers.ts";

/** In the API server's words. */
const twoBudgets = JSON.stringify({
  kind: "Status",
  apiVersion: "v1",
  metadata: {},
  status: "Failure",
  message: "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.",
  code: 500,
});

export function clientOf(cluster: FakeKubernetes, change: Change): KubernetesClient {
  const answered = async <T>(work: () => T | Promise<T>): Promise<T> => {
    const error = cluster.answers.shift() ?? cluster.down;
    if (error) throw error;
    return work();
  };
  const found = (ref: { resource: string; namespace?: string | undefined; name: string }): Raw => {
    const object = cluster.objects.get(keyOf(ref));
    if (!object) throw failure(404, "NotFound");
    return object;
  };
  const same = (object: Raw, { uid, resourceVersion }: { uid?: string; resourceVersion?: string }): Raw => {
    if (uid !== undefined && object.metadata.uid !== uid) throw failure(409, "Conflict");
    if (resourceVersion !== undefined && object.metadata.resourceVersion !== resourceVersion)
      throw failure(409, "Conflict");
    return object;
  };
  const placeOf = ({ resource, namespace, name }: ObjectRef) => ({ resource: resource.name, namespace, name });
  const request = async ({ verb, resource, namespace, name, query, body }: Raw): Promise<unknown> => {
    if (resource === "pods/proxy") return answered(() => cluster.routes.samples(query.via));
    if (resource === "") return { resources: [{ name: "servers" }] };
    if (verb === "delete")
      return client.remove!(
        { resource: { base: "", name: resource }, namespace, name },
        found({ resource, namespace, name }).metadata.uid,
      );
    if (resource !== "selfsubjectaccessreviews") throw new Error(`${verb} ${resource} is not faked`);
    const asked = body.spec.resourceAttributes;
    return { status: { allowed: !cluster.routes.denied.has(`${asked.verb} ${asked.resource}`) } };
  };
  const client: Partial<KubernetesClient> = {
    connection: { request, server: "https://api.example.com" } as KubernetesClient["connection"],
    nodes: async () => answered(() => cluster.cluster().nodes),
    cluster: async () => answered(() => cluster.cluster()),
    clusterUid: async () => answered(() => "cluster-1"),
    namespaces: async () => answered(() => cluster.cluster().namespaces),
    find: async <T extends KubernetesObject>(ref: ObjectRef) =>
      answered(() => {
        cluster.reads.push(`get ${ref.resource.name}`);
        return copyOf(cluster.objects.get(keyOf(placeOf(ref)))) as T | undefined;
      }),
    all: async <T extends KubernetesObject, Kept>(
      resource: Resource,
      { namespace, labelSelector }: Scope,
      keep: (object: T) => Kept | undefined,
    ) =>
      answered(() => {
        if (resource.name !== "nodes" && cluster.readable && !cluster.readable.includes(namespace ?? ""))
          throw failure(403, "Forbidden");
        if (cluster.unlisted.has(resource.name)) throw failure(403, "Forbidden");
        const job = labelSelector?.split("job-name=")[1];
        if (job) return cluster.routes.podsOf(job).flatMap((pod) => keep(pod) ?? []);
        return [...cluster.objects].flatMap(([key, object]) => {
          // Two API groups have HTTPRoutes.
          if (object.kind === "HTTPRoute" && !resource.base.endsWith(object.apiVersion)) return [];
          const kept = key.startsWith(`${resource.name} ${namespace === undefined ? "" : `${namespace}/`}`)
            ? keep(copyOf(object) as T)
            : undefined;
          return kept === undefined ? [] : [kept];
        });
      }),
    merge: async <T extends KubernetesObject>(ref: ObjectRef, patch: Raw, { dryRun = false } = {}) =>
      answered(async () => {
        same(found(placeOf(ref)), patch.metadata ?? {});
        const wanted = mergePatch(copyOf(found(placeOf(ref))), patch);
        if (!cluster.admits(wanted)) throw failure(422, "Invalid");
        if (dryRun) return wanted as T;
        let merged: Raw;
        await change(`patch ${ref.resource.name} ${ref.name}`, () => {
          merged = mergePatch(copyOf(found(placeOf(ref))), patch);
          cluster.put(ref.resource.name, merged);
        });
        return copyOf(merged) as T;
      }),
    create: async <T extends KubernetesObject>(
      resource: { name: string },
      namespace: string | undefined,
      object: Raw,
      { dryRun = false } = {},
    ) =>
      answered(async () => {
        const made = { ...copyOf(object), metadata: { ...object.metadata, namespace } };
        if (cluster.objects.has(keyOf({ resource: resource.name, namespace, name: object.metadata.name })))
          throw failure(409, "AlreadyExists");
        if (dryRun && !cluster.admits(made)) throw failure(422, "Invalid");
        if (dryRun) return made as T;
        await change(`create ${resource.name} ${object.metadata.name}`, () => void cluster.put(resource.name, made));
        return made as T;
      }),
    remove: async (ref, uid) =>
      answered(() => {
        same(found(placeOf(ref)), { uid });
        const object = found(placeOf(ref));
        if (!cluster.admits(object)) throw failure(422, "Invalid");
        // An object with a finalizer goes when its controller releases it.
        const end = (): void =>
          void (object.metadata.finalizers
            ? cluster.put(ref.resource.name, {
                ...object,
                metadata: { ...object.metadata, deletionTimestamp: "2026-01-02T03:04:05Z" },
              })
            : cluster.drop(ref.resource.name, object));
        return change(`delete ${ref.resource.name} ${ref.name}`, end);
      }),
    podUid: async ({ namespace, name }) =>
      answered(() => {
        cluster.reads.push("get pods");
        return found({ resource: "pods", namespace, name }).metadata.uid as string;
      }),
    deletePod: async ({ namespace, name, uid }, { graceSeconds, dryRun = false } = {}) =>
      answered(async () => {
        const place = { resource: "pods", namespace, name };
        const pod = same(found(place), { uid });
        if (dryRun && !cluster.admits(pod)) throw failure(422, "Invalid");
        if (dryRun) return;
        await change(`delete pods ${name}${graceSeconds === undefined ? "" : ` grace ${graceSeconds}`}`, () =>
          endPod(cluster, pod, graceSeconds),
        );
        loseAnswer(cluster);
      }),
    evictPod: async ({ namespace, name, uid }, { dryRun = false } = {}) =>
      answered(async () => {
        const place = { resource: "pods", namespace, name };
        const pod = same(found(place), { uid });
        cluster.reads.push("create pods/eviction");
        if (cluster.twoBudgets.has(name))
          throw refusal(500, twoBudgets, { verb: "create", resource: "pods/eviction", namespace, name }, "staging");
        const refusals = cluster.budgetRefusals.get(name) ?? 0;
        cluster.budgetRefusals.set(name, refusals - 1);
        if (refusals > 0 || !cluster.letsGo(pod)) throw failure(429, "DisruptionBudget");
        if (dryRun) return;
        await change(`create pods/eviction ${name}`, () => endPod(cluster, pod));
        loseAnswer(cluster);
      }),
    resizePod: async (
      { namespace, name, uid, resourceVersion },
      container,
      { limit, request },
      { dryRun = false } = {},
    ) =>
      answered(async () => {
        const pod: Raw = copyOf(found({ resource: "pods", namespace, name }));
        const refusal = cluster.resizeRefusals.shift();
        if (refusal) throw refusal;
        same(pod, { uid, ...(resourceVersion === undefined ? {} : { resourceVersion }) });
        const { resources } = pod.spec.containers.find((each: Raw) => each.name === container);
        resources.limits.cpu = limit;
        if (request !== undefined) resources.requests.cpu = request;
        if (!cluster.admits(pod)) throw failure(422, "Invalid");
        if (dryRun) cluster.reads.push("patch pods/resize");
        else
          await change(
            `patch pods/resize ${name}`,
            () => void cluster.put("pods", seenByKubelet(cluster, pod, resources)),
          );
        return pod;
      }),
    addEphemeralContainer: async ({ namespace, name, uid }, container, { dryRun = false } = {}) =>
      answered(async () => {
        const pod = same(found({ resource: "pods", namespace, name }), { uid });
        if (!isNetworkHelper(container)) throw failure(422, "Invalid");
        if (!dryRun) await change(`patch pods/ephemeralcontainers ${name}`, () => cluster.helpers.add(pod, container));
      }),
    exec: async ({ namespace, pod: name, container, command }) =>
      answered(() => {
        const pod = found({ resource: "pods", namespace, name });
        return container?.startsWith("firedrill-net-")
          ? cluster.helpers.exec(pod, container, command[2]!, change)
          : cluster.exec(pod, command, change);
      }),
  };
  return client as KubernetesClient;
}

/** As the API server deletes it. */
function endPod(cluster: FakeKubernetes, pod: Raw, graceSeconds?: number): void {
  if (!cluster.keepsPods) return cluster.terminate(pod, graceSeconds);
  const status = { ...pod.status, conditions: [{ type: "Ready", status: "False" }] };
  cluster.put("pods", { ...pod, metadata: { ...pod.metadata, deletionTimestamp: "2026-01-02T03:04:05Z" }, status });
}

function loseAnswer(cluster: FakeKubernetes): void {
  const loses = cluster.losesAnswer;
  cluster.losesAnswer = false;
  if (loses) throw failure(0, "");
}

function seenByKubelet(cluster: FakeKubernetes, pod: Raw, resources: Raw): Raw {
  const { status } = pod;
  status.conditions = status.conditions.filter(({ type }: Raw) => type !== "PodResizePending");
  if (cluster.resizes === "done") status.containerStatuses[0].resources = copyOf(resources);
  else
    status.conditions.push({
      type: "PodResizePending",
      status: "True",
      reason: cluster.resizes,
      message: "not on this node",
    });
  return pod;
}

/** RFC 7386. */
function mergePatch(target: Raw, patch: Raw): Raw {
  if (typeof patch !== "object" || patch === null || Array.isArray(patch)) return patch;
  const into = typeof target === "object" && target !== null ? target : {};
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete into[key];
    else into[key] = mergePatch(into[key], value);
  }
  return into;
}
