// Reads what `pod-starts` is to start, and refuses what isn't safe.
import type { ProbeSpec } from "../../../../scenarios/schema.ts";
import { exitCodes, ExpectedError, parseRef, type Pod, type PodMesh } from "../../../core/index.ts";
import { matchPods, podTarget, type ProbeContext } from "../../../kinds/index.ts";
import { matchesSelector, policyIsolates, serviceSelects } from "../../../kubernetes-model/index.ts";
import { targetPolicyRefusals } from "../../../planning/index.ts";
import {
  asksForMesh,
  resources,
  withResources,
  type KubernetesClient,
  type KubernetesObject,
  type V1NetworkPolicy,
  type V1Pod,
  type V1PodDisruptionBudget,
  type V1Service,
} from "../../../platform/index.ts";
import { denial } from "../../../undoing/index.ts";
import { copyOf, placeholderOf, trialLabelsOf, whyNotCopied, type Template } from "./trial-pod.ts";

export interface TrialSettings {
  readonly start: "placeholder" | "copy";
  readonly alwaysPull?: boolean;
  readonly reach?: boolean;
}

export interface TrialPlan {
  readonly namespace: string;
  /** Why its pods aren't sent a request; undefined if they are. */
  readonly unreached: string | undefined;
  /** The next pod, from the current template, and the mesh that it has to be in. */
  next(signal?: AbortSignal): Promise<{ readonly template: object; readonly mesh: PodMesh | undefined }>;
}

/** @throws ExpectedError if there is nothing to start, or it must not be started */
export async function planTrials(
  { select: { namespace = "", owner } = {}, start, alwaysPull, reach = true }: ProbeSpec & TrialSettings,
  { name, world }: Pick<ProbeContext, "name" | "world">,
): Promise<TrialPlan> {
  const { environment } = world;
  const client = await world.kubernetes();
  const who = `probe ${name} would start pods in ${namespace}`;
  const refused = (why: string) => new ExpectedError(why, exitCodes.refused);
  if (namespace === "") throw new ExpectedError(`probe ${name} needs a namespace; give select.namespace`);
  if (environment.kubernetes?.namespaces?.includes(namespace) === false)
    throw refused(`${who}, which environment ${environment.name} doesn't list under kubernetes.namespaces`);

  const cluster = await client.cluster({ namespaces: [namespace] });
  const home = await client.find({ resource: resources.namespaces, name: namespace });
  if (!home) throw ExpectedError.ofProbe(name, `there is no namespace ${namespace}`);
  const denied = denial(environment, { namespace, labels: [home.metadata?.labels] });
  if (denied) throw refused(`${who}, ${denied}`);

  const pods = matchPods(cluster, { namespace, ...(owner && { owner }) });
  if (owner !== undefined && new Set(pods.map(({ workload }) => workload)).size !== 1) {
    const there = new Set(matchPods(cluster, { namespace }).flatMap(({ workload }) => workload ?? []));
    const reason = `select.owner is ${owner}; give one workload that has pods in ${namespace}: ${[...there].join(", ") || "there is none"}`;
    throw ExpectedError.ofProbe(name, reason);
  }
  const source = owner === undefined ? undefined : await templateSource(client, pods[0]!);
  const read = async (signal?: AbortSignal): Promise<Template> => {
    const template = (await source?.read(signal)) ?? {};
    if (start !== "copy") return template;
    if (!source) throw new ExpectedError(`probe ${name} has no workload to copy; give select.owner`);
    const why = source.isReplica ? whyNotCopied(template.spec!) : "only the pods of a ReplicaSet are interchangeable";
    if (why) throw refused(`probe ${name} won't start a copy of ${owner}: ${why}; use start: placeholder`);
    return template;
  };
  const labels = trialLabelsOf(await read());
  if (start === "copy") {
    const [refusal] = targetPolicyRefusals(
      { id: name, kind: "", when: "", says: "", undo: null, objections: [], targets: [podTarget(pods[0]!)] },
      environment,
      { instances: [], groups: [], volumes: [], etcd: undefined, kubernetes: cluster },
      `probe ${name} would copy`,
    );
    if (refusal) throw refused(refusal);
  }

  const first = async <T extends KubernetesObject>(kind: keyof typeof resources, has: (one: T) => unknown) =>
    (await client.all(resources[kind], { namespace }, (one: T) => (has(one) ? one.metadata?.name : undefined)))[0];
  const [service, budget, policy] = await Promise.all([
    first("services", ({ spec }: V1Service) => serviceSelects(spec, labels)),
    first(
      "poddisruptionbudgets",
      ({ spec }: V1PodDisruptionBudget) => spec?.selector && matchesSelector(spec.selector, labels),
    ),
    first("networkpolicies", ({ spec }: V1NetworkPolicy) => policyIsolates(spec, "Ingress", labels)),
  ]);
  if (service) throw refused(`${who}, and Service ${service} would send them traffic; narrow its selector`);
  if (budget) throw refused(`${who}, and disruption budget ${budget} would count them; narrow its selector`);

  const whyUnreached = async (): Promise<string | undefined> => {
    if (!reach) return "it says reach: false";
    if (policy) return `network policy ${policy} covers them`;
    return (await (await world.pods()).hasProxy(namespace)) ? undefined : "these credentials may not get pods/proxy";
  };
  const settings = await withResources(environment.observers ?? {}, client, namespace);
  const known = pods.find(({ mesh }) => mesh && (source ?? asksForMesh(mesh.kind, home.metadata)))?.mesh;
  return {
    namespace,
    unreached: await whyUnreached(),
    async next(signal) {
      const template = await read(signal);
      const mesh = known && asksForMesh(known.kind, template.metadata) !== false ? known : undefined;
      const { metadata, spec } = start === "copy" ? copyOf(template) : placeholderOf(template, mesh, settings);
      const containers = spec.containers.map((one) => (alwaysPull ? { ...one, imagePullPolicy: "Always" } : one));
      return { template: { metadata, spec: { ...spec, containers } }, mesh };
    },
  };
}

const withTemplates = ["deployments", "statefulsets", "daemonsets", "replicasets"] as const;

/** Where a pod's template is: in its workload, else in its controller. An operator's pod stands for itself. */
async function templateSource(client: KubernetesClient, { namespace, name, workload = "" }: Pod) {
  const pod = await client.find<V1Pod>({ resource: resources.pods, namespace, name });
  const controller = pod?.metadata?.ownerReferences?.find((one) => one.controller);
  const [ref] = [parseRef(workload), ...(controller ? [controller] : [])].flatMap(({ kind, name: own }) =>
    withTemplates.flatMap((one) =>
      one === `${kind.toLowerCase()}s` ? { resource: resources[one], namespace, name: own } : [],
    ),
  );
  return {
    isReplica: ref?.resource === resources.deployments || ref?.resource === resources.replicasets,
    async read(signal?: AbortSignal): Promise<Template> {
      type Owner = KubernetesObject & { readonly spec?: { readonly template?: Template } };
      const template = ref ? (await client.find<Owner>(ref, { signal }))?.spec?.template : pod;
      if (!template) throw new ExpectedError(`${workload} no longer exists in ${namespace}`);
      return template;
    },
  };
}
