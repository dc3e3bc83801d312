import { z } from "zod";
import type { Select } from "../../../../scenarios/select.ts";
import { ExpectedError, type Answer, type Endpoint, type WatchedSlice, type WatchScope } from "../../../core/index.ts";
import {
  cannotTell,
  defineProbe,
  describeSelect,
  heartbeatRule,
  inNamespaces,
  podNodesRule,
  requireServicesOf,
  throughServices,
  unrelatedServices,
} from "../../../kinds/index.ts";
import { namesOf, worstOf } from "../../counts.ts";
import { mostServing, whereServing } from "../../lost-zones.ts";
import { answerOf, countOf, Standings, type Standing } from "../watching/standing.ts";
import { podsIfAllowed, requireKubernetes, watchedStream } from "../watching/watches.ts";
import { selectedPods } from "../../affected-by.ts";

export default defineProbe<{ atLeast: number }>({
  summary: "checks that Services have enough ready addresses",
  description:
    "Addresses of killed pods never count, nor do those that are only ready because of `publishNotReadyAddresses`. The result is also bad while the Service lists a pod as ready although the pod doesn't answer, for example because a fault has frozen it. Without `select.names`, it needs `select.namespace` and `select.owner`, and watches the first Service of that workload. If several namespaces have a Service with a selected name when the run begins, each is judged by itself.",
  example: { atLeast: 2, select: { namespace: "shop", names: ["web"] } },
  schema: z.strictObject({
    atLeast: z.int().min(1).default(1).describe("How many ready addresses each Service must have"),
  }),
  involves: ({ select = {} }) => (select.names ?? ["*"]).map((service) => ({ ...select, service })),
  selects: ["namespace", "names", "owner"],
  permissions: {
    iam: [],
    rbac: [inNamespaces("discovery.k8s.io", ["endpointslices"], ["list", "watch"]), podNodesRule],
    optionalRbac: [heartbeatRule, inNamespaces("", ["pods"], ["list", "watch"])],
  },
  needs: ["kubernetes"],
  traits: { wording: { failed: "Services were short of endpoints", still: "Services were still short of endpoints" } },
  checksPodsDirectly: true,
  defaults: { everyMs: 500, timeoutMs: 3000 },

  affectedBy({ select: { namespace, names, owner } = {} }, context) {
    if (namespace === undefined) return cannotTell;
    return names ? throughServices(namespace, names, context) : selectedPods({ select: { namespace, owner } }, context);
  },

  async resolve(spec, { backends, hit }) {
    const { namespace, names = [], owner } = spec.select ?? {};
    if (namespace === undefined) return { spec };
    if (names.length > 0) {
      // Where no pod is hit, the drill may have no right to list them.
      const isNearby = hit.some((target) => target.namespace === namespace);
      return { spec, warnings: isNearby ? unrelatedServices(names, hit, await backends(namespace)) : [] };
    }
    if (owner === undefined) return { spec };
    const [service = ""] = requireServicesOf(owner, await backends(namespace));
    return {
      spec: { ...spec, select: { namespace, names: [service] } },
      says: `the endpoints of Service ${service}, which selects the pods of ${owner}`,
    };
  },

  async preflight({ select = {} }, { name, kubernetes }) {
    const services = servicesOf(select, name);
    requireSlices(await kubernetes!.list(scopeOf(services, select)), services, select, name);
  },

  async open({ atLeast, ...spec }, context) {
    const { name, clock, timeoutMs, hit } = context;
    const cluster = requireKubernetes(context);
    const select: Select = spec.select ?? {};
    const services = servicesOf(select, name);
    const slices = await cluster.open(scopeOf(services, select));
    requireSlices([...slices.items.values()], services, select, name);
    // Fixed now, so that a Service whose slices are deleted is still missed.
    const watched = services.flatMap((service) => inEachNamespace(service, [...slices.items.values()]));
    const nodes = await cluster.open({ collection: "nodes" });
    const { heartbeats, answers } = context;
    const endpoints = (): Endpoint[] => [...slices.items.values()].flatMap((slice) => slice.endpoints);
    const standings = new Standings(context, nodes.items, (its) =>
      endpoints().flatMap(({ node, podUid }) => (podUid !== undefined && node === its ? [podUid] : [])),
    );
    const there = answers && (await podsIfAllowed(context, select.namespace));
    if (there) {
      const uids = new Set(endpoints().map(({ podUid }) => podUid));
      // Their replacements are behind the Service too.
      const workloads = new Set(
        [...there.pods.items.values()].flatMap(({ uid, workload }) =>
          workload !== undefined && uids.has(uid) ? [workload] : [],
        ),
      );
      answers.ask(name, there.pods, ({ uid, workload = "" }) => uids.has(uid) || workloads.has(workload));
    }

    const judge = () => {
      standings.takeHits();
      return worstOf(
        watched.map((service) => {
          const answer = judged(readyOf(service, slices.items.values(), standings), atLeast, standings.why);
          return answer.value === "bad" ? { ...answer, why: `${service.says}: ${answer.why}` } : answer;
        }),
      );
    };
    const collections = [slices, nodes, ...[heartbeats, answers].filter((one) => one !== undefined)];
    return { streams: [watchedStream({ name, clock, timeoutMs, collections, judge, hit })], close: async () => {} };
  },
});

function servicesOf(select: Select | undefined, probe: string): string[] {
  const services = [...new Set(select?.names)];
  if (services.length === 0) {
    const reason = "select.names must list the Services to watch, unless select has a namespace and an owner";
    throw ExpectedError.ofProbe(probe, reason);
  }
  return services;
}

interface WatchedService extends Pick<WatchedSlice, "namespace" | "service"> {
  /** `web`, or `web in shop` if several namespaces have one. */
  readonly says: string;
}

function inEachNamespace(service: string, slices: readonly WatchedSlice[]): WatchedService[] {
  const namespaces = new Set(slices.filter((slice) => slice.service === service).map(({ namespace }) => namespace));
  return [...namespaces].map((namespace) => ({
    namespace,
    service,
    says: namespaces.size > 1 ? `${service} in ${namespace}` : service,
  }));
}

function scopeOf(services: readonly string[], { namespace }: Select): WatchScope<"endpointslices"> {
  return {
    collection: "endpointslices",
    namespace,
    labelSelector: `kubernetes.io/service-name in (${services.join(",")})`,
  };
}

function requireSlices(
  slices: readonly WatchedSlice[],
  services: readonly string[],
  select: Select,
  probe: string,
): void {
  const missing = services.filter((service) => !slices.some((slice) => slice.service === service));
  if (missing.length === 0) return;
  const reason = `select ${describeSelect(select)}: there is no EndpointSlice for ${namesOf(missing)}: create a Service with a selector`;
  throw ExpectedError.ofProbe(probe, reason);
}

/** The standing of each endpoint that gets requests. Deduplicated, since a dual-stack pod is in two slices. */
function readyOf(
  { namespace, service }: WatchedService,
  slices: Iterable<WatchedSlice>,
  standings: Standings,
): Standing[] {
  const ready = new Map<string, Standing>();
  for (const slice of slices) {
    if (slice.service !== service || slice.namespace !== namespace) continue;
    for (const { address, podUid, node, ready: isReady } of slice.endpoints) {
      if (isReady)
        ready.set(
          podUid ?? address,
          podUid === undefined ? "ready" : standings.pod({ uid: podUid, node, ready: true }),
        );
    }
  }
  return [...ready.values()];
}

function judged(all: readonly Standing[], atLeast: number, whyUnknown: string): Answer {
  const lost = all.filter((one) => one === "silent" || one === "away").length;
  if (lost > 0) return { value: "bad", why: `${lost} of ${all.length} ready endpoints do not answer` };
  const counted = countOf(all);
  const answer = answerOf(counted, atLeast, "ready", whyUnknown);
  // A Service doesn't say how many addresses it should have, so there is only the threshold to compare with.
  if (answer.value === "bad")
    return {
      ...answer,
      why: mostServing(counted, (most) => `${most} ${whereServing(counted, "ready")} (${atLeast} needed)`),
    };
  if (all.includes("late")) return { value: "unknown", why: "firedrill's health checks of a ready endpoint timed out" };
  return answer.value === "good" && all.includes("suspect") ? { value: "unknown", why: whyUnknown } : answer;
}
