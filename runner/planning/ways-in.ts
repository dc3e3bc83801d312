/** Decides which of a Service's ways in a probe asks, and why it can't ask the others. Touches nothing. */
import { networkInterfaces } from "node:os";
import { placesOf } from "../../scenarios/observers.ts";
import type { ProbeSpec } from "../../scenarios/schema.ts";
import { withDeadline } from "../core/index.ts";
import {
  hasDefaultInterval,
  type FoundService,
  type PlannedWays,
  type ResolveContext,
  type ServiceRoute,
  type WayIn,
} from "../kinds/index.ts";
import { askOnce, knock, resources, type PodAddress, type V1Pod } from "../platform/index.ts";

export interface Asking {
  readonly written: ProbeSpec;
  /** As it will run, with the observers that its route needs. */
  readonly spec: ProbeSpec;
  /** Its `host` is the name by which the probe reaches it. */
  readonly service: FoundService;
  readonly route: Omit<ServiceRoute, "service">;
}

type Untested = NonNullable<PlannedWays["untested"]>[number];
type Direct = Extract<WayIn, { pod: string }>;

/** Each way is asked at least once per second, and planning has to try each. */
const maxAsked = 20;
const knockWithinMs = 1_500;
/** Each is a pod. Eight leave one of three pods without a client in 4% of the runs. */
const maxSources = 8;
/** Each source needs a request in each interval, so more of them would blur the outages. */
const maxSourceIntervalMs = 500;
const turnedOff = "the probe has waysIn: false";

export async function planWays(asking: Asking, context: ResolveContext): Promise<PlannedWays | undefined> {
  const { service, route, written } = asking;
  const isHit = ({ pod }: Direct): boolean =>
    context.hit.some(({ namespace, name }) => namespace === service.namespace && name === pod);
  const nameOf = (way: Direct): string =>
    way.kind === "pod-name" ? `${way.hostname}.${service.name}` : `${way.node}:${way.port}`;
  const direct = service.ways
    .filter((way) => "pod" in way)
    .sort((a, b) => Number(isHit(b)) - Number(isHit(a)) || nameOf(a).localeCompare(nameOf(b), "en", { numeric: true }));
  let room = Math.min(maxAsked, Math.max(3, Math.floor(rateOf(asking.spec)) - 1));
  const tooMany = room === maxAsked ? `a probe asks at most ${maxAsked} ways in` : "the probe's rate is too low";
  const tried = await Promise.all(
    direct.map(async (way): Promise<PodAddress | Untested> => {
      const why = whyNotAsked(way, asking, context) ?? (room-- > 0 ? undefined : tooMany);
      return { name: nameOf(way), ...(why === undefined ? await locate(way, service, context) : { why }) };
    }),
  );
  const asked = tried.filter((one) => "address" in one);
  const untested = tried.filter((one) => "why" in one);
  let extraSources = 0;
  for (const way of service.ways) {
    if (way.kind === "load-balancer")
      untested.push({ name: "the load balancer", why: "only a probe with its address goes through it" });
    // With connections to each pod, it doesn't matter where kube-proxy would send them.
    if (!("setting" in way) || route.pods) continue;
    if (way.kind === "source") {
      const { sources, why } = await planSources(asking, context);
      extraSources = sources - 1;
      untested.push({ name: "other source addresses", why });
    } else if (way.kind === "source-node")
      untested.push({ name: "other nodes", why: `${way.setting} keeps each client on its node` });
    else if (!placesOf(written).includes("each-zone"))
      untested.push({
        name: "other zones",
        why: `${way.setting} keeps each client in its zone; give the probe observers: each-zone`,
      });
  }
  if (asked.length + untested.length === 0) return undefined;
  return {
    ...(asked.length > 0 && { asked }),
    ...(extraSources > 0 && { extraSources }),
    ...(untested.length > 0 && { untested }),
  };
}

function rateOf({ rate, every }: ProbeSpec): number {
  return typeof rate === "number" ? rate : 1_000 / every!;
}

function whyNotAsked(way: Direct, { written, spec, service, route }: Asking, { world, hit }: ResolveContext) {
  if (written["waysIn"] === false) return turnedOff;
  if (route.pods) return "perPod only asks the pods' addresses";
  // An HTTP request keeps its URL, but a check would lose the certificate's name and the host's credentials.
  const hasLogin = Object.keys(world.environment.credentials ?? {}).some((key) => /\*|\.svc/.test(key));
  if (!("url" in spec) && (spec["tls"] || hasLogin)) return "TLS and credentials only apply to the Service's name";
  if (way.kind === "pod-name") return undefined;
  // The clients of a node that is lost or drained have to go elsewhere, and its port may never come back.
  if (hit.some(({ kind, name, node }) => kind !== "pod" && (kind === "node" ? name : node) === way.node))
    return "the drill hits that node itself";
  if (service.mesh) return "a node's port is outside the mesh";
  // kube-proxy sends a pod's connection to a node port to any of the pods, whatever the policy says.
  const isInPod = way.kind === "node-port" && world.ownPlace !== undefined;
  return placesOf(spec).length > 0 || isInPod
    ? "a node's port is only asked from a machine outside the cluster that reaches the Service"
    : undefined;
}

async function locate(
  way: Direct,
  { namespace, host, port }: FoundService,
  { world, clock }: ResolveContext,
): Promise<Omit<PodAddress, "name"> | Omit<Untested, "name">> {
  if (way.kind === "pod-name") return { address: `${way.hostname}.${host}`, port };
  // Unlike the node, its pod can be read with the rights of one namespace.
  const pod = await (await world.kubernetes()).find<V1Pod>({ resource: resources.pods, namespace, name: way.pod });
  const address = pod?.status?.hostIP;
  if (address === undefined) return { why: "the node's address is unknown" };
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

/**
 * kube-proxy draws a pod for each source address, so no number of sources is sure to include the pod that is hit.
 *
 * @returns how many observers to use in place of the route's single one, and what that leaves untested
 */
async function planSources({ written, spec, service, route }: Asking, { world }: ResolveContext) {
  const one = (why: string) => ({ sources: 1, why: `sessionAffinity keeps each client with one pod; ${why}` });
  if (written["waysIn"] === false) return one(turnedOff);
  if (placesOf(written).length > 0) return one("the probe's observers may have missed a pod");
  // Only requests with a rate share it among their observers.
  if (route.namespace === undefined || route.mesh || typeof spec["rate"] !== "number")
    return one(`give the probe observers: { pods: ${maxSources} }`);
  const intervalMs = hasDefaultInterval(written) ? maxSourceIntervalMs : spec.every!;
  const sources = Math.min(maxSources, Math.floor((rateOf(spec) * intervalMs) / 1_000));
  if (sources < 2) return one("the probe's rate is too low for several sources");
  if (await (await world.observers()).mayHaveQuota(route.namespace))
    return one(`if the namespace's quotas allow it, give the probe observers: { pods: ${sources} }`);
  const pods = Math.max(2, service.pods.length);
  const chance = Math.max(1, Math.round(100 * (1 - 1 / pods) ** sources));
  return { sources, why: `with sessionAffinity, ${sources} sources miss a given pod in about ${chance}% of runs` };
}
