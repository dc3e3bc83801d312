/** The outages that a fault on a mesh will probably cause, and the settings that prevent them. */
import type { FaultSpec } from "../../../../scenarios/schema.ts";
import type { Pod, Remedy, Workload } from "../../../core/index.ts";
import type { Environment } from "../../../environment/index.ts";
import { workloadKey, type PlanContext, type PlanDetails } from "../../../kinds/index.ts";
import { serviceSelects } from "../../../kubernetes-model/index.ts";
import {
  defaultPolicyAnnotation,
  kubectl,
  meshFacts,
  resources,
  servicePortsOf,
  unlessForbidden,
  type V1Pod,
  type V1Service,
} from "../../../platform/index.ts";
import { containerOf } from "../../kubernetes/objects/pods.ts";
import { takenAtOnce, type Live } from "../../kubernetes/workloads/update-strategy.ts";
import { retryRemedies } from "../routes/remedies.ts";

type Part = NonNullable<NonNullable<FaultSpec["select"]>["mesh"]>;

interface Subject {
  readonly part: Part;
  readonly workload: Workload;
  readonly live: Live | undefined;
  /** One of its pods. */
  readonly pod: V1Pod | undefined;
  readonly services: readonly V1Service[];
  /** The variables of that pod's proxy; undefined unless it is Linkerd's. */
  readonly linkerd: ReadonlyMap<string, string | undefined> | undefined;
  readonly environment: Environment;
}

interface Weakness extends Omit<Remedy, "symptom"> {
  /** When the workload will be down, if that can be foreseen. */
  readonly outage?: string;
}

const maxWorkloads = 3;

/** Adds warnings and remedies to a plan. @param pods the pods that the drill is about */
export async function withAdvice(
  plan: PlanDetails,
  part: Part,
  pods: readonly Pod[],
  context: PlanContext,
): Promise<PlanDetails> {
  const samples = [...Map.groupBy(pods, workloadKey).values()].slice(0, maxWorkloads);
  const subjects = (await Promise.all(samples.map(([pod]) => read(pod!, part, context)))).flat();
  const weaknesses = subjects.flatMap((subject) => {
    const outages = [singleReplica, stopsAllPods, outrunsDiscovery].flatMap((check) => check(subject) ?? []);
    // No retry gets through an outage.
    if (outages.length > 0) return outages;
    return part === "proxy" && !plan.isIrreversible ? slowReadiness(subject) : noRetries(subject);
  });
  return {
    ...plan,
    warnings: [
      ...weaknesses.flatMap(({ outage, cause }) =>
        outage === undefined ? [] : `expect an outage ${outage}: ${cause}`,
      ),
      ...subjects.slice(0, 1).flatMap(idleCallers),
    ],
    remedies: [
      ...(plan.remedies ?? []),
      ...weaknesses.map(({ outage: _outage, ...remedy }) => ({ symptom: "failed-requests" as const, ...remedy })),
    ],
  };
}

/** Advice needs no rights of its own: what can't be read is left out. */
async function read(sample: Pod, part: Part, { world, inventory, signal }: PlanContext): Promise<Subject[]> {
  const { namespace, name, labels } = sample;
  const workload = inventory.kubernetes!.workloads.find(
    (one) => one.namespace === namespace && one.ref === sample.workload,
  );
  if (!workload) return [];
  const client = await world.kubernetes();
  const ifOwn = (service: V1Service) =>
    service.spec?.clusterIP !== "None" && serviceSelects(service.spec, labels) ? service : undefined;
  const own = { resource: resources[`${workload.kind}s`], namespace, name: workload.name };
  const [pod, live, services = []] = await Promise.all([
    unlessForbidden(client.find<V1Pod>({ resource: resources.pods, namespace, name }, { signal })),
    unlessForbidden(client.find<Live>(own, { signal })),
    unlessForbidden(client.all(resources.services, { namespace }, ifOwn, { signal })),
  ]);
  const proxy = pod && containerOf(pod, meshFacts.linkerd.proxy);
  return [
    {
      part,
      workload,
      live,
      pod,
      services,
      linkerd: proxy && new Map(proxy.env?.map((variable) => [variable.name, variable.value])),
      environment: world.environment,
    },
  ];
}

/** These parts are tested by a rollout, the others by the loss of one pod. */
const needsRollout = (part: Part): boolean => part === "discovery" || part === "control-plane";

function patch({ workload: { namespace, ref }, environment }: Subject, spec: object): string {
  return kubectl(environment, "-n", namespace, "patch", ref, "--type=merge", "-p", JSON.stringify({ spec }));
}

function singleReplica({ part, workload: { ref, desired } }: Subject): Weakness | undefined {
  if (desired !== 1 || needsRollout(part)) return undefined;
  return {
    outage: part === "proxy" ? "until the proxy is back" : "if its pod is replaced meanwhile",
    cause: `${ref} has only one pod`,
    change: "replicas: 2, unless it holds state",
  };
}

function stopsAllPods(subject: Subject): Weakness | undefined {
  const { part, workload, live } = subject;
  if (!needsRollout(part) || workload.kind !== "deployment" || !live) return undefined;
  if (takenAtOnce(workload, live) < workload.desired) return undefined;
  return {
    outage: "during a rollout",
    cause: `${workload.ref} stops all its pods before a new one is ready`,
    change: "a rolling update with maxUnavailable: 0, if old and new pods may run side by side",
    command: patch(subject, { strategy: { type: "RollingUpdate", rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } } }),
  };
}

/** A proxy pauses for up to a minute, and a tenth more, before it asks discovery again. */
const minReadySeconds = 70;

/** Callers need the old pods until they have heard of the new ones. */
function outrunsDiscovery(subject: Subject): Weakness | undefined {
  const { part, workload, live, linkerd } = subject;
  if (part !== "discovery" || !linkerd) return undefined;
  const pace = (live?.spec?.minReadySeconds ?? 0) < minReadySeconds ? { minReadySeconds } : undefined;
  const slower = `minReadySeconds: ${minReadySeconds}, which keeps old pods until callers have reconnected`;
  // A new proxy applies its default policy until discovery has told it better, even to the kubelet's probes.
  const policy = linkerd.get("LINKERD2_PROXY_INBOUND_DEFAULT_POLICY") ?? "all-unauthenticated";
  if (!/unauthenticated|audit/.test(policy))
    return (
      pace && {
        outage: "for some callers once discovery is back",
        cause: `a rollout of ${workload.ref} can end before proxies reconnect to discovery, which takes them up to a minute`,
        change: slower,
        command: patch(subject, pace),
      }
    );
  const annotations = { [defaultPolicyAnnotation]: "all-authenticated" };
  return {
    outage: "during a rollout",
    cause: `new pods of ${workload.ref} get ready without discovery, while its callers keep the addresses of the old ones`,
    change: `the default inbound policy all-authenticated, with which new pods wait for discovery${pace ? `, and ${slower}` : ""}; first authorize any callers outside the mesh`,
    command: patch(subject, { ...pace, template: { metadata: { annotations } } }),
  };
}

/** On Linkerd, the application's HTTP and gRPC probes pass through the proxy, so they notice when it hangs. */
function slowReadiness({ workload, pod, linkerd }: Subject): Weakness[] {
  const isQuick = pod?.spec?.containers.some(({ readinessProbe = {} }) => {
    const { httpGet, grpc, periodSeconds = 10, timeoutSeconds = 1, failureThreshold = 3 } = readinessProbe;
    return (httpGet ?? grpc) !== undefined && Math.max(periodSeconds, timeoutSeconds) * failureThreshold <= 3;
  });
  if (!linkerd || isQuick) return [];
  return [
    {
      cause: `a pod of ${workload.ref} stays ready for too long while its proxy hangs`,
      change:
        "an HTTP or gRPC readiness probe on the application with periodSeconds: 1, if it reliably answers within a second",
    },
  ];
}

function noRetries({ workload: { namespace }, services, pod, linkerd, environment }: Subject): Weakness[] {
  return (linkerd ? services : []).flatMap((service) => {
    const { name = "", annotations = {} } = service.metadata ?? {};
    const speaksHttp = servicePortsOf(service, pod).some(
      ({ isAuxiliary, protocol = "http" }) => !isAuxiliary && (protocol === "http" || protocol === "h2c"),
    );
    const annotated = new Map([[`service/${name}`, annotations]]);
    return speaksHttp ? retryRemedies({ namespace, service: name }, annotated, environment) : [];
  });
}

function idleCallers({ part, linkerd }: Subject): string[] {
  if (part !== "discovery" || !linkerd) return [];
  const timeout = linkerd.get("LINKERD2_PROXY_OUTBOUND_DISCOVERY_IDLE_TIMEOUT") ?? "5s";
  return [
    `expect failures in the whole mesh: without discovery, a proxy can't reach a Service that it hasn't called within ${timeout} (proxy.outboundDiscoveryCacheUnusedTimeout)`,
  ];
}
