import { z } from "zod";
import { observersSchema, placesOf } from "../../../../scenarios/observers.ts";
import type { ProbeSpec } from "../../../../scenarios/schema.ts";
import {
  goesThroughProxy,
  headHasNoBody,
  isReadOnly,
  notThroughProxy,
  readsBody,
  requestSchema,
  requestShape,
} from "../../../../scenarios/traffic.ts";
import { percentage, rate } from "../../../../scenarios/values.ts";
import { ExpectedError, portNumber, type Answer } from "../../../core/index.ts";
import {
  cannotTell,
  defineProbe,
  httpService,
  inCluster,
  matchesNode,
  requireRequests,
  routeOf,
  vantageSchema,
  withService,
} from "../../../kinds/index.ts";
import {
  hostsOfRequest,
  requestWarnings,
  slowEveryMs,
  valueOfWindow,
  type PerPod,
  type RequestWindow,
  type Sender,
} from "../../../platform/index.ts";
import { matchingNodes } from "../../kubernetes/watching/watches.ts";
import { nodeSenders } from "./node-proxies.ts";
import { hitsEveryNodeProxy, throughNodeProxies } from "./node-reach.ts";

const schema = z.strictObject({
  ...requestShape,
  connection: requestShape.connection.describe(
    `${requestShape.connection.description}. With \`service\`, \`mixed\` acts like \`close\`, unless \`perPod\` is set`,
  ),
  rate: rate
    .prefault("10/s")
    .describe(
      "The request rate, such as `50/s` or `30/m`, shared by its observers. Each observer has to send at least one request in each window, so at low rates `every` defaults to a longer time",
    ),
  badAbove: percentage
    .prefault("0%")
    .describe(
      "The share of failed requests above which a window is bad. To tolerate one dead address out of three, use `40%`, with a `rate` that sends at least ten requests in each window",
    ),
  via: z
    .enum(["direct", "node-local"])
    .default("direct")
    .describe(
      "`node-local` sends the requests through the mesh proxy that runs on each selected node, such as linkerd 1.x. If a node is killed or deleted, another one takes over its requests. An observer uses the proxy of the node that it runs on",
    ),
  proxyPort: portNumber.default(4140).describe("The port of the proxies, with `via: node-local`"),
  observers: observersSchema,
  from: vantageSchema
    .default("outside")
    .describe(
      "Tells firedrill where you run it: in a zone (`{ zone: eu-west-1a }`), on a node (`{ node: worker-1 }`), or `outside` the platform. `plan` and `run` warn if a fault targets a machine in that zone, or if a Kubernetes fault such as `node-loss` targets that node",
    ),
});
type Spec = z.output<typeof schema>;

const defaults = { everyMs: 100, timeoutMs: 1000 };

const probe = defineProbe<Spec>({
  summary: "sends HTTP requests at a constant rate",
  description:
    "It groups the requests into windows of length `every`. A window is bad if more than `badAbove` of its requests failed.",
  example: { url: "http://shop.example.com/health", rate: "50/s" },
  schema,
  isClient: true,
  canSurge: true,
  traits: {
    wording: {
      failed: "requests failed",
      stalled: "requests stalled",
      still: "requests were still failing",
      fine: "no request failed",
    },
    countsRequests: true,
  },
  affectedBy: ({ via, select = {} }, { inventory }) =>
    via === "node-local" ? throughNodeProxies(select, inventory) : cannotTell,
  needsTargets: ({ via, select = {} }, hits) => via === "node-local" && hitsEveryNodeProxy(select, hits),
  selects: ["names", "labels", "zone", "notZone"],
  requirements: ({ via, observers }) =>
    via === "node-local" && !observers
      ? { needs: ["kubernetes"], permissions: { iam: [], rbac: [inCluster("", ["nodes"], ["list", "watch"])] } }
      : {},
  traffic: (spec) => ({
    hosts: hostsOfRequest(spec, spec.via === "node-local" || spec.proxy !== undefined),
    perSecond: spec.rate,
  }),
  requests: (spec) => [spec],
  sideEffect: ({ method }) => (isReadOnly(method) ? undefined : `sends ${method} requests`),
  defaults,
  address: ({ url }) => url,
  streamRate(spec, { kubernetes }) {
    const { via, observers, select = {} } = spec;
    const nodes = via === "node-local" && !observers ? (kubernetes?.nodes ?? []) : [];
    return countedRate(spec) / Math.max(1, nodes.filter((node) => matchesNode(node, select)).length);
  },

  preflight(spec, { name, inventory }) {
    check(spec, name);
    const nodes =
      spec.via === "node-local" && !spec.observers && inventory.kubernetes
        ? matchingNodes(inventory.kubernetes.nodes, spec.select ?? {}, name).length
        : 1;
    share(spec, nodes, name);
    return requestWarnings(spec);
  },

  async open(spec, context) {
    check(spec, context.name);
    const http = await context.world.http();
    const shape = requestSchema.keyof().options;
    const request = Object.fromEntries(shape.map((key) => [key, spec[key]])) as z.output<typeof requestSchema>;
    const routed = { perPod: perPodOf(spec), waysIn: routeOf(spec)?.ways?.asked };
    const through = (proxy: string | undefined): Sender => http.sender({ ...request, proxy, ...routed });
    const { hostAddress = "localhost" } = context;
    const ownProxy = `${hostAddress.includes(":") ? `[${hostAddress}]` : hostAddress}:${spec.proxyPort}`;
    const senders =
      spec.via === "node-local" && !spec.observers
        ? await nodeSenders({ ...spec, through }, context)
        : [{ name: context.name, sender: through(spec.via === "node-local" ? ownProxy : spec.proxy) }];
    const perSecond = share(spec, senders.length, context.name);
    for (const { sender } of senders) await sender.ready?.();
    const answerOf = (window: RequestWindow): Answer => valueOfWindow(window, spec.badAbove);
    return { streams: [], requests: senders.map((each) => ({ ...each, perSecond, answerOf })), close: async () => {} };
  },
});

export default withService(probe, httpService);

function perPodOf(spec: ProbeSpec & Spec): PerPod | undefined {
  const pods = routeOf(spec)?.pods;
  return pods && { pods, perSecond: spec.rate };
}

/** What the slow requests to its pods leave of the rate. Those only count if they are lost. */
function countedRate(spec: ProbeSpec & Spec): number {
  const perPod = perPodOf(spec);
  return spec.rate - (perPod ? (1_000 * perPod.pods.length) / slowEveryMs(perPod) : 0);
}

/** The request rate per node; throws if some windows would have no request. */
function share(spec: ProbeSpec & Spec, nodes: number, name: string): number {
  const { every: everyMs = defaults.everyMs } = spec;
  const perSecond = countedRate(spec) / nodes;
  requireRequests(name, perSecond, everyMs, nodes > 1 ? ` for each of ${nodes} nodes` : "");
  return perSecond;
}

function check(spec: Spec & { select?: object | undefined }, name: string): void {
  const { url, via, proxy, select, observers } = spec;
  if (via === "node-local" && observers && (select !== undefined || placesOf(spec).includes("here"))) {
    const reason = `with via: node-local, each observer uses the proxy of its own node; remove ${select ? "select" : "here from observers"}`;
    throw ExpectedError.ofProbe(name, reason);
  }
  if (spec.method === "HEAD" && readsBody(spec.expect)) throw ExpectedError.ofProbe(name, headHasNoBody);
  const proxied = via === "node-local" || proxy !== undefined;
  if (proxied && !goesThroughProxy(url))
    throw ExpectedError.ofProbe(name, `${notThroughProxy}; use http, or remove via and proxy`);
  if (via === "node-local" && proxy !== undefined)
    throw ExpectedError.ofProbe(name, "via: node-local already uses each node's proxy; remove proxy");
  if (via !== "node-local" && select !== undefined)
    throw ExpectedError.ofProbe(name, "select only chooses the nodes for via: node-local; add that, or remove select");
}
