import { isDeepStrictEqual } from "node:util";
import { formatDuration } from "../../../../scenarios/duration.ts";
import type { FaultSpec } from "../../../../scenarios/schema.ts";
import { byName, ExpectedError, listed, NothingSelected, type ClusterWatch } from "../../../core/index.ts";
import {
  clusterOf,
  findService,
  pickWorkloads,
  podsBehind,
  readBackends,
  servicesOfWorkload,
  workloadTarget,
  type FoundService,
  type PlanContext,
  type PrepareContext,
} from "../../../kinds/index.ts";
import {
  meshFacts,
  resources,
  routeKinds,
  shrinkers,
  waypointLabel,
  type KubernetesClient,
  type V1Service,
} from "../../../platform/index.ts";
import { findRoutes } from "./find-routes.ts";
import { requestsPerSecond } from "./helper-script.ts";
import { defaultStartMs, propagationMs, type HelperPlan, type RouteState } from "./helper.ts";
import { fitToLinkerd } from "./linkerd.ts";
import { editsOf, slowUpstreams, type RouteRecord } from "./record.ts";
import { errorStatus } from "./rules.ts";

interface RouteSettings {
  readonly share: string;
  /** Milliseconds. */
  readonly delay?: number | undefined;
  readonly service?: string | undefined;
  readonly port?: number | undefined;
  readonly path?: string | undefined;
}

/** The limits of an HTTPRoute's rule. */
const max = { backends: 16, weight: 1_000_000 };

export async function prepareRoutes(spec: FaultSpec & RouteSettings, context: PrepareContext): Promise<RouteState> {
  const { world, inventory } = context;
  const client = await world.kubernetes();
  const { service, workloads } = await serviceOf(spec, client, context);
  const { namespace, name, port, mesh } = service;
  if (!mesh) {
    const reason = `the pods of Service ${name} are in neither Linkerd 2 nor Istio; use network-slow or network-deny, or mesh-latency for linkerd 1.x`;
    throw NothingSelected.ofFault(spec.id, reason);
  }
  const object = (await client.find<V1Service>({ resource: resources.services, namespace, name }))!;
  const { routes, annotated, objections } = await findRoutes(client, {
    namespace,
    name,
    port,
    mesh: mesh.kind,
    object,
  });
  const record: RouteRecord = {
    namespace,
    service: name,
    port,
    mesh: mesh.kind,
    percent: Number.parseFloat(spec.share),
    ...(spec.delay !== undefined && { delayMs: spec.delay }),
    routes,
  };
  const { selector = {}, ports = [] } = object.spec!;
  const plain = {
    path: spec.path ?? service.readiness?.path ?? "/",
    mesh,
    direct: { selector, ports: ports.map(({ nodePort: _nodePort, ...one }) => one) },
  } satisfies HelperPlan;
  const home = clusterOf(inventory, spec.id).namespaces.find((one) => one.name === namespace);
  const waypoint = { ...home?.labels, ...object.metadata?.labels }[waypointLabel];
  const obstacles = [...serviceObjections(service, spec, waypoint), ...objections, ...ruleObjections(record)];
  // Nobody should change a policy for a fault that is refused anyway.
  const { helper, unverified, ...advice } =
    mesh.kind === "linkerd" && obstacles.length === 0
      ? await fitToLinkerd(
          { record, helper: plain, service, annotated, upstreams: await findUpstreams(record, client) },
          world,
        )
      : { helper: plain, unverified: [], objections: obstacles };
  context.plan({
    targets: workloads.map((one) => ({ ...workloadTarget(one, 0), survives: true })),
    says: describe(record, helper),
    how: `${record.percent}% of them, ${record.delayMs === undefined ? `with status ${errorStatus}` : `by ${formatDuration(record.delayMs)}`}`,
    hitsWholeService: true,
    waitsMs: (world.environment.observers?.startWithin ?? defaultStartMs) + propagationMs + (spec.delay ?? 0),
    ...advice,
  });
  return { ...record, helper, unverified, serviceUid: object.metadata?.uid };
}

function backendsIn(namespace: string, client: KubernetesClient) {
  const list: ClusterWatch["list"] = ({ collection }) =>
    client.all(resources[collection], { namespace }, shrinkers[collection]);
  return readBackends({ list }, namespace);
}

/** Where each port of the slow backend leads, once for each workload there: their policies may differ. */
function findUpstreams(record: RouteRecord, client: KubernetesClient): Promise<FoundService[][]> {
  return Promise.all(
    slowUpstreams(record).map(async ({ name, namespace = record.namespace, port = record.port }) => {
      const backends = await backendsIn(namespace, client);
      const groups = Map.groupBy(podsBehind(name, backends), ({ workload }) => workload);
      return Promise.all(
        [...groups.values()].map((pods) => findService({ namespace, name, port }, { ...backends, pods }, client)),
      );
    }),
  );
}

/** The selected workload's Service, and every workload behind it. */
async function serviceOf(spec: FaultSpec & RouteSettings, client: KubernetesClient, context: PlanContext) {
  const picked = pickWorkloads(spec, context);
  if (picked.length > 1)
    throw new ExpectedError(`fault ${spec.id} selects ${picked.length} workloads; name one with select.owner`);
  const { namespace, ref } = picked[0]!;
  const backends = await backendsIn(namespace, client);
  const wanted = { namespace, workload: ref, name: spec.service, port: spec.port };
  const service = await findService(wanted, backends, client, ({ protocol }) => protocol === "http");
  const workloads = clusterOf(context.inventory, spec.id).workloads.filter(
    (one) => one.namespace === namespace && servicesOfWorkload(one.ref, backends).includes(service.name),
  );
  if (!workloads.some((one) => one.ref === ref))
    throw ExpectedError.ofFault(spec.id, `Service ${service.name} doesn't select the pods of ${ref}`);
  return { service, workloads: workloads.sort(byName) };
}

/** A fitting port would have been chosen, so naming another only helps if the drill names one. */
function serviceObjections(service: FoundService, given: RouteSettings, waypoint = "none") {
  const { name, port, protocol = "http", isHeadless, mesh } = service;
  return [
    isHeadless &&
      `Service ${name} is headless, and routes need a cluster IP; ${given.service === undefined ? "give the workload a Service that has one" : "name another with service"}`,
    protocol !== "http" &&
      `port ${port} of Service ${name} speaks ${protocol}, and the effect can only be seen with plain HTTP/1; ${given.port === undefined ? "" : "name another with port, or "}use the drill dependency-loss on a caller, which works with any protocol`,
    mesh?.kind === "istio-ambient" &&
      waypoint === "none" &&
      `Service ${name} has no waypoint, and ztunnel ignores routes; give it one, with the label ${waypointLabel}`,
  ].filter((one) => one !== false);
}

function ruleObjections(record: RouteRecord): string[] {
  const edits = editsOf(record, "firedrill");
  const upstreams = slowUpstreams(record);
  const titles = listed(edits.map(({ title }) => title));
  const isTooLarge = edits
    .flatMap(({ after }) => after)
    .some(
      ({ backendRefs = [] }) =>
        backendRefs.length > max.backends || backendRefs.some(({ weight = 1 }) => weight > max.weight),
    );
  return [
    edits.length > 0 &&
      edits.every(({ before, after }) => isDeepStrictEqual(before, after)) &&
      `no rule of ${titles} passes HTTP requests on to a backend`,
    isTooLarge && `${titles} would have more backends or higher weights than a rule allows`,
    // Sidecars route by the Host header, so they would send a delayed request to the slow backend again.
    upstreams.length > 0 &&
      record.mesh === "istio" &&
      `Istio's sidecars need a VirtualService for a delay, not ${titles}`,
    upstreams.some(({ kind = "Service" }) => kind !== "Service") && `a backend of ${titles} is not a Service`,
  ].filter((one) => one !== false);
}

function describe(record: RouteRecord, { path, answersErrors }: HelperPlan): string {
  const { namespace, service, port, percent, delayMs, routes } = record;
  const isNew = routes.every(({ uid }) => uid === undefined);
  const requests = `${percent}% of meshed callers' requests to Service ${service}${isNew ? `:${port}` : ""} in ${namespace}`;
  const what =
    delayMs === undefined
      ? `answer ${requests} with ${errorStatus}`
      : `delay ${requests} by ${formatDuration(delayMs)}`;
  const how = routes.map(({ type, name }) =>
    name ? `a change to ${routeKinds[type].kind} ${name}` : `a new ${routeKinds[type].kind}`,
  );
  const relays =
    slowUpstreams(record).length > 0
      ? "relays the delayed requests, and "
      : answersErrors
        ? "sends the errors, so that retries apply, and "
        : "";
  return `have ${meshFacts[record.mesh].title} ${what}, through ${listed(how)}; a helper pod ${relays}checks the effect with GET ${path} at up to ${requestsPerSecond}/s (undone by ${isNew ? "deleting both" : "restoring the rules and deleting the pod"})`;
}
