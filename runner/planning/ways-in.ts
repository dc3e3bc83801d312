/** Decides which of a Service's ways in a probe asks, and why it can't ask the others. Touches nothing. */
import { networkInterfaces } from "node:os";
import { placesOf } from "../../scenarios/observers.ts";
import type { ProbeSpec } from "../../scenarios/schema.ts";
import { matchesPatterns, withDeadline } from "../core/index.ts";
import {
  clientsOf,
  hasDefaultInterval,
  type FoundService,
  type PlannedWays,
  type ResolveContext,
  type ServiceRoute,
  type WayIn,
} from "../kinds/index.ts";
import { askOnce, knock, resources, type PodAddress, type V1Node, type V1Pod } from "../platform/index.ts";
import { nodesOf } from "./observers.ts";

export interface Asking {
  readonly written: ProbeSpec;
  /** As it will run, with the observers that its route needs. */
  readonly spec: ProbeSpec;
  /** Its `host` is the name by which the probe reaches it. */
  readonly service: FoundService;
  readonly route: Omit<ServiceRoute, "service">;
  readonly nodes: readonly ClientNode[];
}

/** A node whose clients only get its own pods. */
interface ClientNode {
  readonly node: string;
  /** Why it can have no observer. */
  readonly why?: string | undefined;
}

type Untested = NonNullable<PlannedWays["untested"]>[number];
type Direct = Extract<WayIn, { kind: "pod-name" | "node-port" | "host-port" }>;

/** Each way is asked at least once per second, and planning has to try each. */
const maxAsked = 20;
const knockWithinMs = 1_500;
/** Each is a pod. Eight leave one of three pods without a client in 4% of the runs. */
const maxSources = 8;
/** Each source needs a request in each interval, so more of them would blur the outages. */
const maxSourceIntervalMs = 500;
const turnedOff = "the probe has waysIn: false";
/** The clients of a node that is lost or drained go elsewhere, and the node may never come back. */
const nodeIsHit = "the drill hits that node itself";

export async function planWays(asking: Asking, context: ResolveContext): Promise<PlannedWays | undefined> {
  const { service, route, written } = asking;
  const isHit = ({ pod }: Direct): boolean =>
    context.hit.some(({ namespace, name }) => namespace === service.namespace && name === pod);
  const nameOf = (way: Direct): string =>
    way.kind === "pod-name" ? `${way.hostname}.${service.name}` : `${way.node}:${way.port}`;
  const direct = service.ways
    .filter((way) => "hostname" in way || "port" in way)
    .sort((a, b) => Number(isHit(b)) - Number(isHit(a)) || nameOf(a).localeCompare(nameOf(b), "en", { numeric: true }));
  let room = Math.min(maxAsked, Math.max(3, Math.floor(rateOf(asking.spec)) - 1));
  const tooMany = room === maxAsked ? `a probe asks at most ${maxAsked} ways in` : "the probe's rate is too low";
  const tried = await Promise.all(
    direct.map(async (way): Promise<PodAddress | Untested> => {
      const why = whyNotAsked(way, asking, context) ?? (room-- > 0 ? undefined : tooMany);
      return { name: nameOf(way), ...(why === undefined ? await locate(way, asking, context) : { why }) };
    }),
  );
  const asked = tried.filter((one) => "address" in one);
  const untested = tried.filter((one) => "why" in one);
  // kube-proxy exempts what it recognises as a pod's connection, so only a failure on such a port proves something.
  if (
    isInCluster(asking, context) &&
    direct.some((way) => way.kind === "node-port" && asked.some(({ name }) => name === nameOf(way)))
  )
    untested.push({
      name: "its node ports from outside the cluster",
      why: "a pod's connections may be exempt from externalTrafficPolicy; run firedrill on a machine outside that reaches the Service",
    });
  // With connections to each pod, it doesn't matter where kube-proxy would send them.
  const nodes = route.pods ? [] : await withinLimits(asking, context);
  const fromNodes = nodes.flatMap(({ node, why }) => (why === undefined ? node : []));
  untested.push(...nodes.flatMap(({ node, why }) => (why === undefined ? [] : { name: clientsOf(node), why })));
  let extraSources = 0;
  for (const way of service.ways) {
    if (way.kind === "load-balancer")
      untested.push({ name: "the load balancer", why: "only a probe with its address goes through it" });
    if (!("setting" in way) || route.pods) continue;
    if (way.kind === "source") {
      const { sources, why } = await planSources(asking, fromNodes.length > 0, context);
      extraSources = sources - 1;
      untested.push({ name: "other source addresses", why });
    } else if (!placesOf(written).includes("each-zone"))
      untested.push({
        name: "other zones",
        why: `${way.setting} keeps each client in its zone; give the probe observers: each-zone`,
      });
  }
  if (asked.length + fromNodes.length + untested.length === 0) return undefined;
  return {
    ...(asked.length > 0 && { asked }),
    ...(extraSources > 0 && { extraSources }),
    ...(fromNodes.length > 0 && { fromNodes }),
    ...(untested.length > 0 && { untested }),
  };
}

function rateOf({ rate, every }: ProbeSpec): number {
  return typeof rate === "number" ? rate : 1_000 / every!;
}

function whyNotAsked(
  way: Direct,
  { written, spec, service, route }: Asking,
  { world, hit, bystanders }: ResolveContext,
) {
  if (written["waysIn"] === false) return turnedOff;
  if (route.pods) return "perPod only asks the pods' addresses";
  // An HTTP request keeps its URL, but a check would lose the certificate's name and the host's credentials.
  const hasLogin = Object.keys(world.environment.credentials ?? {}).some((key) => /\*|\.svc/.test(key));
  if (!("url" in spec) && (spec["tls"] || hasLogin)) return "TLS and credentials only apply to the Service's name";
  if (way.kind === "pod-name") return undefined;
  if (nodesOf(hit, bystanders).includes(way.node)) return nodeIsHit;
  if (service.mesh) return "a node's port is outside the mesh";
  return placesOf(written).length > 0 ? "the probe's own observers may not reach the nodes; remove them" : undefined;
}

function isInCluster({ route }: Asking, { world }: ResolveContext): boolean {
  return route.namespace !== undefined || world.ownPlace !== undefined;
}

async function locate(
  way: Direct,
  { service: { namespace, host, port }, route }: Asking,
  { world, clock }: ResolveContext,
): Promise<Omit<PodAddress, "name"> | Omit<Untested, "name">> {
  if (way.kind === "pod-name") return { address: `${way.hostname}.${host}`, port };
  // Unlike the node, its pod can be read with the rights of one namespace.
  const pod = await (await world.kubernetes()).find<V1Pod>({ resource: resources.pods, namespace, name: way.pod });
  const address = pod?.status?.hostIP;
  if (address === undefined) return { why: "the node's address is unknown" };
  if (route.namespace !== undefined) {
    // No observer runs yet that could try it, and a port that is closed to them would fail the baseline.
    const ports = pod!.spec?.containers.flatMap((container) => container.ports ?? []) ?? [];
    if (ports.some(({ hostPort, hostIP = "" }) => hostPort === way.port && /^(127\.|::1$)/.test(hostIP)))
      return { why: "it is only open on the node's loopback address" };
    const observers = await world.observers();
    for (const one of new Set([route.namespace, namespace]))
      if (await observers.mayHavePolicy(one))
        return { why: `a NetworkPolicy in namespace ${one} may keep observers from it; add a probe with its address` };
    return { address, port: way.port };
  }
  const isOwn = Object.values(networkInterfaces()).some((all) => all?.some((one) => one.address === address));
  if (isOwn && way.kind === "node-port") return { why: "a node's own connections ignore externalTrafficPolicy" };
  const isOpen = await askOnce(world, ["node in reach", address, way.port], () =>
    withDeadline(clock, knockWithinMs, address, (signal) => knock(address, way.port, signal)).then(
      () => true,
      () => false,
    ),
  );
  return isOpen ? { address, port: way.port } : { why: "this machine can't connect to it" };
}

/** The nodes whose clients only get the pods there, starting with those of the pods that are hit. */
export async function planNodes(
  written: ProbeSpec,
  service: FoundService,
  context: ResolveContext,
): Promise<ClientNode[]> {
  const { world, hit, bystanders } = context;
  if (written["perPod"]) return [];
  const isHit = (way: { node: string; pod: string }): boolean =>
    hit.some(({ namespace, name, node }) => namespace === service.namespace && (name === way.pod || node === way.node));
  const whyNot = async ({ node, pod }: { node: string; pod: string }): Promise<string | undefined> => {
    if (written["waysIn"] === false) return turnedOff;
    if (nodesOf(hit, bystanders).includes(node)) return nodeIsHit;
    if (!world.environment.observers) return "only a pod on that node can ask; add observers: {} to the environment";
    if (placesOf(written).length > 0) return "the probe's own observers may run elsewhere; remove them";
    return askOnce(world, ["fits on node", node, service.namespace, pod], () =>
      whyUnfit(node, service.namespace, pod, context),
    );
  };
  const ways = service.ways
    .filter((way) => way.kind === "source-node")
    .sort((a, b) => Number(isHit(b)) - Number(isHit(a)) || a.node.localeCompare(b.node, "en", { numeric: true }));
  const nodes: ClientNode[] = [];
  let room = maxSources;
  for (const way of ways) {
    const why = room > 0 ? await whyNot(way) : `a probe asks from at most ${maxSources} nodes`;
    if (why === undefined) room -= 1;
    nodes.push({ node: way.node, why });
  }
  return nodes;
}

/** An observer that can't be scheduled would keep the whole drill from starting. */
async function whyUnfit(name: string, namespace: string, pod: string, { world, inventory }: ResolveContext) {
  const { nodeSelector = {} } = world.environment.observers!;
  const client = await world.kubernetes();
  if (inventory.kubernetes?.nodes.some((node) => node.name === name)) {
    // firedrill's role may list nodes, but not get one.
    const [node] = await client.all(resources.nodes, { fieldSelector: `metadata.name=${name}` }, (one: V1Node) => one);
    const { metadata, spec } = node ?? {};
    if (!matchesPatterns(metadata?.labels ?? {}, nodeSelector)) return "observers.nodeSelector excludes that node";
    const isClosed = spec?.unschedulable || spec?.taints?.some(({ effect }) => effect !== "PreferNoSchedule");
    return isClosed ? "that node is cordoned or tainted" : undefined;
  }
  const { spec } = (await client.find<V1Pod>({ resource: resources.pods, namespace, name: pod })) ?? {};
  // Kubernetes gives pods the tolerations for a node's conditions by itself.
  const mayBeTainted = spec?.tolerations?.some(({ key }) => !key?.startsWith("node.kubernetes.io/"));
  return mayBeTainted || !matchesPatterns(spec?.nodeSelector ?? {}, nodeSelector)
    ? "that node's taints or labels may keep an observer off it; allow firedrill to read nodes"
    : undefined;
}

/** Leaves as many nodes with an observer as the probe's rate and the quotas allow. The first replaces the usual one. */
async function withinLimits(asking: Asking, context: ResolveContext): Promise<readonly ClientNode[]> {
  const { nodes, route } = asking;
  if (nodes.every(({ why }) => why !== undefined)) return nodes;
  const hasQuota = await (await context.world.observers()).mayHaveQuota(route.namespace!);
  const tooMany = hasQuota
    ? `a quota in namespace ${route.namespace!} may not allow more observers; set observers.namespace to one without quotas`
    : typeof asking.spec["rate"] === "number"
      ? "the probe's rate is too low"
      : "traffic.maxRate is too low for more observers";
  let room = hasQuota ? 1 : Math.max(1, mostObservers(asking, context));
  return nodes.map((one) => (one.why !== undefined || room-- > 0 ? one : { ...one, why: tooMany }));
}

/** Requests share their rate among the observers. Checks are made by each, and leave half of the limit to other probes. */
function mostObservers({ written, spec }: Asking, { world }: ResolveContext): number {
  const intervalMs = hasDefaultInterval(written) ? maxSourceIntervalMs : spec.every!;
  const most =
    typeof spec["rate"] === "number"
      ? (rateOf(spec) * intervalMs) / 1_000
      : world.environment.traffic!.maxRate / 2 / rateOf(spec);
  return Math.min(maxSources, Math.floor(most));
}

/**
 * kube-proxy draws a pod for each source address, so no number of sources is sure to include the pod that is hit.
 *
 * @returns how many observers to use in place of the route's single one, and what that leaves untested
 */
async function planSources(asking: Asking, isFromNodes: boolean, context: ResolveContext) {
  const { written, spec, service, route } = asking;
  const one = (why: string) => ({ sources: 1, why: `sessionAffinity keeps each client with one pod; ${why}` });
  if (written["waysIn"] === false) return one(turnedOff);
  if (placesOf(written).length > 0 || isFromNodes) return one("the probe's observers may have missed a pod");
  // Only requests with a rate share it among their observers.
  if (route.namespace === undefined || route.mesh || typeof spec["rate"] !== "number")
    return one(`give the probe observers: { pods: ${maxSources} }`);
  const sources = mostObservers(asking, context);
  if (sources < 2) return one("the probe's rate is too low for several sources");
  if (await (await context.world.observers()).mayHaveQuota(route.namespace))
    return one(`if the namespace's quotas allow it, give the probe observers: { pods: ${sources} }`);
  const pods = Math.max(2, service.pods.length);
  const chance = Math.max(1, Math.round(100 * (1 - 1 / pods) ** sources));
  return { sources, why: `with sessionAffinity, ${sources} sources miss a given pod in about ${chance}% of runs` };
}
