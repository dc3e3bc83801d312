/** The rows for Kubernetes workloads. */
import { formatDuration, parseDuration } from "../../../../scenarios/duration.ts";
import {
  count,
  formatWorkloadId,
  isDaemon,
  ownerRefsOf,
  parseRef,
  parseWorkloadId,
  type CustomResource,
  type Labels,
  type Pod,
  type Workload,
} from "../../../core/index.ts";
import { takenByRollout, whyNothingRestarts } from "../../../faults/index.ts";
import { isOwnPod, podTarget, workloadTarget, type Backends } from "../../../kinds/index.ts";
import {
  blocksEvictions,
  budgetOf,
  budgetSelects,
  isActivePod,
  podNeedsOf,
  toleratesCordon,
} from "../../../kubernetes-model/index.ts";
import { mostDown, podLimitOf } from "../../../planning/index.ts";
import { isProxyContainer, type V1Deployment, type V1PodSpec } from "../../../platform/index.ts";
import type { FailureId, ForecastOutage, SkipReason, WorkloadService } from "../result.ts";
import { measurementOf, requestParameters, type Measurement } from "./endpoint.ts";
import { entryUrlsOf } from "./entry-urls.ts";
import { exemptionsAmong, type Place } from "./exemptions.ts";
import type { Platform } from "./read.ts";
import {
  bothRates,
  limitReason,
  maxPerZone,
  minRatePerReplica,
  policyReason,
  requestRate,
  zoneOutage,
  zonesOf,
  type Candidate,
  type DraftCell,
  type Row,
} from "./row.ts";
import type { Settings } from "./settings.ts";
import { stuckRolloutWarning } from "./stuck-rollout.ts";
import { autoscalerOf, surgeCell } from "./surge.ts";
import { freezeMs, runOverheadMs, startMs, stopMs } from "./timing.ts";

interface Found {
  readonly namespace: string;
  readonly ref: string;
  /** Undefined if a custom resource owns the pods itself. */
  readonly workload: Workload | undefined;
  readonly object: V1Deployment | undefined;
  readonly podSpec: V1PodSpec | undefined;
  readonly pods: readonly Pod[];
  readonly desired: number;
}

/** Whatever keeps pods running. Jobs, bare pods and firedrill's own are no services. */
export function findWorkloads(platform: Platform): Candidate[] {
  const { pods: all = [], workloads = [], customResources = [] } = platform.inventory.kubernetes ?? {};
  const live = all.filter(isActivePod);
  const podsOf = Map.groupBy(
    live.filter(({ workload, apart }) => workload !== undefined && !apart),
    ({ namespace, workload }) => formatWorkloadId(namespace, workload),
  );
  const byKey = new Map(workloads.map((one) => [formatWorkloadId(one.namespace, one.ref), one]));
  const customByKey = Map.groupBy(customResources, (one) => formatWorkloadId(one.namespace, one.ref));
  const backendsOf = backendsIndex(live, platform);
  return [...new Set([...byKey.keys(), ...podsOf.keys()])].flatMap((key): Candidate[] => {
    const { namespace, ref, kind, name } = parseWorkloadId(key);
    const [workload, pods = [], sample] = [byKey.get(key), podsOf.get(key), platform.samples.get(key)];
    if (!platform.namespaces.includes(namespace) || isOwnPod(pods[0] ?? {})) return [];
    const object = platform.objects.get(workload?.uid ?? "");
    const podSpec = object?.spec?.template.spec ?? sample?.spec;
    const desired = workload?.desired ?? pods.length;
    const found = { namespace, ref, workload, object, podSpec, pods, desired };
    const refs = new Set([...ownerRefsOf(workload ?? {}), ...pods.flatMap(ownerRefsOf)]);
    const owners = [...refs].flatMap((owner) => customByKey.get(formatWorkloadId(namespace, owner)) ?? []);
    // One resource may own several services, which other settings, such as a port, wouldn't all fit.
    const inherited = Object.fromEntries(owners.flatMap(({ annotations }) => exemptionsAmong(annotations)));
    return [
      {
        names: [name, `${name}.${namespace}`, `${name}.${namespace}.${kind}`],
        marks: { ...sample?.metadata?.annotations, ...inherited, ...workload?.annotations },
        nearby: placesNear(found, owners, backendsOf(found), platform),
        plan: async (id, settings) =>
          rowOf(id, found, await measurementOf(ref, backendsOf(found), settings, platform), settings, platform),
      },
    ];
  });
}

function placesNear(
  { namespace, workload, object, pods }: Found,
  owners: readonly CustomResource[],
  { slices }: Backends<Pod>,
  platform: Platform,
): Place[] {
  const both = (what: string, metadata: Partial<Record<"labels" | "annotations", Labels>> | undefined): Place[] => [
    { where: `an annotation of ${what}`, marks: metadata?.annotations },
    { where: `a label of ${what}`, marks: metadata?.labels },
  ];
  return [
    ...both("the workload", workload),
    ...owners.flatMap((owner) => both(owner.ref, owner)),
    ...both("its pod template", object?.spec?.template.metadata),
    ...pods.flatMap(({ name, uid }) => both(`pod ${name}`, platform.exempting.get(uid))),
    ...slices.flatMap(({ service }) =>
      both(`Service ${service}`, platform.services.get(`${namespace}/${service}`)?.metadata),
    ),
    ...both(`namespace ${namespace}`, platform.namespaceMarks.get(namespace)),
  ];
}

/** Searching the whole namespace for each workload would take quadratic time. */
function backendsIndex(all: readonly Pod[], platform: Platform): (found: Found) => Backends<Pod> {
  const byUid = new Map<string | undefined, Pod>(all.map((pod) => [pod.uid, pod]));
  const services = [...Map.groupBy(platform.slices, ({ namespace, service }) => `${namespace}/${service}`).values()];
  const links = services.flatMap((slices) => {
    const pods = slices.flatMap(({ endpoints }) => endpoints.flatMap(({ podUid }) => byUid.get(podUid) ?? []));
    return [...new Set(pods.map((pod) => formatWorkloadId(pod.namespace, pod.workload)))].map((key) => ({
      key,
      slices,
      pods,
    }));
  });
  const byWorkload = Map.groupBy(links, ({ key }) => key);
  return ({ namespace, ref, pods }) => {
    const own = byWorkload.get(formatWorkloadId(namespace, ref)) ?? [];
    return {
      namespace,
      slices: own.flatMap(({ slices }) => slices),
      pods: [...new Set([...pods, ...own.flatMap((one) => one.pods)])],
    };
  };
}

interface Subject extends Found, Measurement {
  readonly serving: readonly Pod[];
  readonly settings: Settings;
  readonly platform: Platform;
}

/** What differs between the cells of a row. */
interface Failure extends Omit<DraftCell, "failure" | "drill"> {
  /** How many pods are down at once. */
  readonly takes: number;
}

function rowOf(id: string, found: Found, measurement: Measurement, settings: Settings, platform: Platform): Row {
  const { namespace, ref, workload, pods, desired } = found;
  const { serving = pods, container, partial, problem, ...measured } = measurement;
  const { environment, inventory } = platform;
  const subject: Subject = { ...found, ...measured, serving, container, settings, platform };
  const kubernetes = { ...inventory.kubernetes!, pods, workloads: workload ? [workload] : [] };
  const view = { environment, inventory: { ...inventory, kubernetes } };
  const podPolicy = policyReason(pods.map(podTarget), view);
  const { rate } = requestRate(settings, serving.length, environment);
  const common = {
    namespace,
    workload: ref,
    service: measured.endpoint?.service ?? "",
    ...(measured.endpoint && { ...requestParameters({ ...measured, settings }), timeout: settings.timeout, rate }),
    "recovers-within": settings["recovers-within"],
  };
  // Without requests or a readiness probe, only time shows whether a new pod works.
  const isUnchecked = !measured.endpoint && !found.podSpec?.containers.every(({ readinessProbe }) => readinessProbe);
  const stableFor = settings["stable-for"] ?? (isUnchecked ? "30s" : outlasting(settings.timeout));
  const maxDown = mostDown(podLimitOf(environment, { namespace, ref }), desired);
  const refusal: SkipReason | undefined = problem === undefined ? undefined : { code: "refused", detail: problem };
  const cellOf = (
    failure: FailureId,
    { takes, set, estimatedMs, excluded, forecast, obstacle, warning }: Failure,
  ): DraftCell => {
    const isRollout = failure === "rollout";
    const watchFor = failure === "pod-frozen" ? undefined : stableFor;
    const policy = isRollout && workload ? policyReason([workloadTarget(workload, takes)], view) : podPolicy;
    const minRate = failure === "pod-frozen" ? minRatePerReplica * serving.length : 0;
    // A TCP connection that is closed between two queries has lost none.
    const rates = measured.measures === "requests" && bothRates(settings, serving.length, environment, minRate);
    return {
      failure,
      drill: `survey-${failure}`,
      set: { ...common, ...rates, ...set, "stable-for": watchFor, ...(takes >= desired && { "max-down": "all" }) },
      estimatedMs: runOverheadMs + estimatedMs + (parseDuration(watchFor ?? "") ?? 0),
      excluded: policy ?? refusal ?? excluded,
      forecast,
      warning,
      obstacle:
        obstacle ??
        notApplicable(isRollout || takes >= desired ? undefined : partial) ??
        limitReason(environment, "podsOfWorkload", takes, count(desired, "pod"), maxDown) ??
        limitReason(environment, "pods", takes, count(desired, "pod")),
    };
  };
  const service: WorkloadService = {
    id,
    kind: "workload",
    name: parseRef(ref).name,
    namespace,
    workload: ref,
    replicas: desired,
    zones: zonesOf(pods),
    ...measured,
    ...autoscalerOf(namespace, ref, platform),
    settings,
  };
  return {
    service,
    ready: pods.filter(({ ready }) => ready).length,
    ignoresCordons: isDaemon({ ref }) || toleratesCordon(podNeedsOf({ spec: found.podSpec })),
    cells: [
      cellOf("evicted", evicted(subject)),
      cellOf("rollout", rollout(subject)),
      cellOf("pod-killed", killed(subject)),
      cellOf("pod-frozen", frozen(subject)),
      cellOf("zone-lost", zoneLost(subject)),
      surgeCell(service, podPolicy ?? refusal, platform),
    ],
  };
}

/** A request that an old pod has left hanging only fails at its timeout. The drills' default covers 2 s. */
function outlasting(timeout: string | undefined): string | undefined {
  const timeoutMs = parseDuration(timeout ?? "") ?? 0;
  return timeoutMs > 2_000 ? formatDuration(timeoutMs + 1_000) : undefined;
}

function notApplicable(detail: string | undefined): SkipReason | undefined {
  return detail === undefined ? undefined : { code: "not-applicable", detail };
}

/** A canary's only pod is not its Service's only one, and a surplus pod of a rollout is about to go. */
function replicasServing({ desired, serving, ref }: Subject): number {
  return desired + serving.filter(({ workload }) => workload !== ref).length;
}

function onePodOutage(subject: Subject): ForecastOutage | undefined {
  return replicasServing(subject) === 1 ? { code: "one-replica" } : undefined;
}

function gracefulLimit({ availability }: Settings): DraftCell["set"] {
  return availability === undefined ? {} : { "no-failures": "", availability };
}

function evicted(subject: Subject): Failure {
  const { namespace, pods, podSpec, object, settings, platform } = subject;
  const budget = platform.budgets
    .filter(
      ({ metadata, spec }) =>
        metadata?.namespace === namespace && pods.every(({ labels }) => budgetSelects(spec, labels)),
    )
    .map(budgetOf)
    .find(blocksEvictions);
  return {
    takes: 1,
    set: gracefulLimit(settings),
    estimatedMs: Math.max(startMs(podSpec, object), stopMs(podSpec)),
    excluded: budget && { code: "budget-blocks", budget: budget.name, says: budget.says },
    forecast: onePodOutage(subject),
  };
}

/** As in the drill. */
const rolloutLimitMs = 900_000;

function rollout(subject: Subject): Failure {
  const { ref, workload, object, podSpec, desired, settings } = subject;
  // An operator would undo the restart of what it has created.
  if (!workload || workload.kind === "replicaset" || (workload.kind !== "rollout" && workload.owners)) {
    const excluded = notApplicable(`there is no standard way to restart ${workload?.owners?.at(-1) ?? ref}`);
    return { takes: 0, set: {}, estimatedMs: 0, excluded };
  }
  const takes = takenByRollout(workload, object);
  const estimatedMs =
    workload.kind === "deployment"
      ? Math.ceil(desired / (takes + 1)) * startMs(podSpec, object) + stopMs(podSpec)
      : Math.ceil(desired / Math.max(1, takes)) * (startMs(podSpec, object) + stopMs(podSpec));
  const isLong = 3 * estimatedMs > rolloutLimitMs && settings["recovers-within"] === undefined;
  const code = desired === 1 && object?.spec?.strategy?.type !== "Recreate" ? "one-replica" : "recreate";
  const excluded = notApplicable(whyNothingRestarts(workload, object));
  return {
    takes,
    set: { ...gracefulLimit(settings), ...(isLong && { "recovers-within": formatDuration(3 * estimatedMs) }) },
    estimatedMs,
    excluded,
    forecast: !excluded && takes >= replicasServing(subject) ? { code } : undefined,
    warning: stuckRolloutWarning(workload, subject.pods, subject.platform),
  };
}

function killed(subject: Subject): Failure {
  return {
    takes: 1,
    set: { "served-again-within": subject.settings["failover-within"] },
    estimatedMs: startMs(subject.podSpec, subject.object),
    forecast: onePodOutage(subject),
  };
}

function frozen(subject: Subject): Failure {
  const { namespace, ref, podSpec, serving, measures, endpoint, settings, platform } = subject;
  const applications = podSpec?.containers.filter(({ name }) => !isProxyContainer(name)) ?? [];
  const onlyContainer = applications.length === 1 ? applications[0]!.name : undefined;
  const { container = subject.container ?? onlyContainer, "frozen-failover-within": limit } = settings;
  const hasRequests = measures === "requests";
  const limitMs = parseDuration(limit ?? "15s")!;
  const forecast = onePodOutage(subject);
  const ignoresReadiness = platform.services.get(`${namespace}/${endpoint?.service}`)?.spec?.publishNotReadyAddresses;
  // Readiness says nothing about the connections that the callers behind an entry URL keep.
  const mayLag = settings.timeout !== undefined || entryUrlsOf(platform.environment).length > 0;
  const lastsMs = forecast || ignoresReadiness ? undefined : freezeMs(podSpec, container, limitMs, mayLag);
  const minRate = minRatePerReplica * serving.length;
  const detail = `noticing one frozen pod among ${serving.length} takes ${minRate} requests a second; raise its rate, or traffic.maxRate`;
  const isTooSparse = requestRate(settings, serving.length, platform.environment).perSecond < minRate;
  const obstacleOf = (): SkipReason | undefined => {
    // The kernel accepts connections for a frozen process.
    if (!hasRequests && entryUrlsOf(platform.environment).length === 0) return { code: "needs-requests" };
    // A frozen sidecar would pass for a service that survives a hang.
    if (container === undefined)
      return {
        code: "refused",
        detail: endpoint
          ? `no container of ${ref} declares its Service's port; set container to the one that serves it`
          : `${ref} has several containers; set container to the one to freeze`,
      };
    return hasRequests && isTooSparse ? { code: "over-limits", detail } : undefined;
  };
  return {
    takes: 1,
    set: {
      ...(!hasRequests && { service: "" }),
      container,
      "served-again-within": limit,
      "frozen-for": lastsMs && formatDuration(lastsMs),
    },
    estimatedMs: lastsMs ?? limitMs,
    forecast,
    obstacle: obstacleOf(),
  };
}

/** The run chooses the zone, since earlier cells move the pods. */
function zoneLost(subject: Subject): Failure {
  const { pods, serving, platform } = subject;
  const { namespaced, nodes } = platform.inventory.kubernetes!;
  const mayHaveZones = namespaced ?? nodes.some(({ zone }) => zone !== "");
  return {
    ...killed(subject),
    takes: maxPerZone(pods),
    forecast: mayHaveZones ? zoneOutage([...new Set([...pods, ...serving])]) : undefined,
    obstacle: pods.every(({ zone }) => zone !== "")
      ? undefined
      : { code: namespaced ? "nodes-unreadable" : "no-zones" },
  };
}
