import { isIP } from "node:net";
import { pathAndQuery } from "../../scenarios/placeholders.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import type { Load } from "../../scenarios/traffic.ts";
import { formatRate } from "../../scenarios/values.ts";
import { advice, matchesPattern, observersOf, peakFactor, rounded, time, type Plan } from "../core/index.ts";
import { maxEtcdRate, type Environment } from "../environment/index.ts";
import { routeOf, serviceNamedBy, type Kinds, type TrafficDemand } from "../kinds/index.ts";
import { hostsOfRequest, requestWarnings, type RequestSpec, type World } from "../platform/index.ts";

const lessOr = "send less, or raise the limit";

/**
 * Why these requests must not be sent.
 *
 * @param takesMs the longest the drill may take; undefined if unknown, in which case any count is too many
 */
export function trafficRefusals(
  demands: readonly TrafficDemand[],
  { name, traffic }: Pick<Environment, "name" | "traffic">,
  takesMs: number | undefined,
): string[] {
  if (demands.length === 0) return [];
  if (!traffic) {
    return demands.map(
      ({ who, hosts }) =>
        `${who} would send requests to ${hosts.join(", ")}, but environment ${name} allows no requests; list the allowed hosts in its traffic.hosts, with traffic.maxRate and traffic.maxRequests`,
    );
  }
  const notListed = demands.flatMap(({ who, hosts }) =>
    hosts
      .filter((host) => !traffic.hosts.some((pattern) => matchesHost(host, pattern)))
      .map(
        (host) =>
          `${who} would send requests to ${host}, which is not among the traffic.hosts of environment ${name} (${traffic.hosts.join(", ")}); add it there, or use another host`,
      ),
  );
  const perSecond = demands.reduce((sum, demand) => sum + demand.perSecond, 0);
  const who = demands.map((demand) => demand.who).join(", ");
  const tooFast =
    perSecond > traffic.maxRate
      ? [
          `${who} would send ${formatRate(perSecond)}${demands.length > 1 ? " together" : ""}, but traffic.maxRate of environment ${name} is ${formatRate(traffic.maxRate)}; ${lessOr}`,
        ]
      : [];
  return [...notListed, ...tooFast, ...tooMany(who, perSecond, traffic.maxRequests, name, takesMs)];
}

function tooMany(who: string, perSecond: number, most: number, name: string, takesMs: number | undefined): string[] {
  if (takesMs === undefined)
    return [
      `cannot tell how many requests ${who} would send, and traffic.maxRequests of environment ${name} is ${most}; look again: ${advice("plan")}`,
    ];
  const count = Math.ceil((perSecond * takesMs) / 1_000);
  if (count <= most) return [];
  const longest = `${time(takesMs, "up")}, with every wait as long as the drill allows`;
  return [
    `${who} would send up to ${count} requests in ${longest}, but traffic.maxRequests of environment ${name} is ${most}; send less, shorten baseline.within and recovery.timeout, or raise the limit`,
  ];
}

/** A pattern without a port matches any port, and one for a Service also matches its full name. */
export function matchesHost(host: string, pattern: string): boolean {
  const name = /:\d+$/.test(pattern) ? host : host.replace(/:\d+$/, "");
  return [name, name.replace(/\.svc\.cluster\.local(?=:|$)/, ".svc")].some((one) => matchesPattern(one, pattern));
}

/** Everything a drill would send, listed per probe and per load. */
export function demandsOf(
  { probes, load = {} }: Pick<Scenario, "probes" | "load">,
  kinds: Kinds,
  plan: Partial<Plan> = {},
): TrafficDemand[] {
  const ofProbes = Object.entries(probes).flatMap(([name, spec]) => {
    const traffic = kinds.probes[spec.kind]?.traffic?.(spec, observersOf(name, plan).length);
    if (!traffic) return [];
    // The limits are checked as if a surge's peak lasted for the whole run.
    const factor = peakFactor(name, plan.faults?.map(({ surge }) => surge) ?? []);
    if (factor === 1) return { who: `probe ${name}`, ...traffic };
    return { ...traffic, who: `probe ${name} at its peak`, perSecond: rounded(factor * traffic.perSecond, 6) };
  });
  const ofLoads = Object.entries(load).map(([name, one]) => {
    const parts = partsOf(name, one);
    return {
      who: `load ${name}`,
      hosts: [
        ...new Set([
          ...parts.flatMap(({ spec }) => hostsOfRequest(spec)),
          ...parts.flatMap(({ copy }) => (copy ? hostsOfRequest(copy) : [])),
        ]),
      ],
      perSecond: one.rate + parts.reduce((sum, { copy, perSecond }) => sum + (copy ? perSecond : 0), 0),
    };
  });
  return [...ofProbes, ...ofLoads];
}

/** Multiplies each rate that is per address by the addresses that its name has now, as this machine resolves it. */
export function forAllAddresses(demands: readonly TrafficDemand[], world: World): Promise<TrafficDemand[]> {
  const allowed = world.environment.traffic?.hosts ?? [];
  return Promise.all(
    demands.map(async (demand) => {
      const [host = ""] = demand.hosts;
      const [, name] = /^([^:]+):\d+$/.exec(host) ?? [];
      if (!demand.isPerAddress || !name || isIP(name) || !allowed.some((one) => matchesHost(host, one))) return demand;
      // The probe itself reports a name that doesn't resolve.
      const addresses = await (await world.dns()).addresses(name).catch(() => []);
      // localhost is one server.
      const { length } = addresses.filter((address) => address !== "::1");
      return length > 1
        ? { ...demand, who: `${demand.who} (${length} addresses)`, perSecond: length * demand.perSecond }
        : demand;
    }),
  );
}

/** The data that a drill's probes write if it takes this long, one line each. */
export function footprints(
  { probes }: Pick<Scenario, "probes">,
  kinds: Kinds,
  environment: Environment,
  takesMs: number,
): { writes?: string[] } {
  const writes = Object.entries(probes).flatMap(([name, spec]) => {
    const footprint = kinds.probes[spec.kind]?.footprint?.(spec, environment, takesMs);
    return footprint === undefined ? [] : [`${name}: ${footprint}`];
  });
  return writes.length > 0 ? { writes } : {};
}

/** Likely mistakes in the requests of a drill's loads. */
export function loadWarnings({ load = {} }: Pick<Scenario, "load">): string[] {
  return Object.entries(load).flatMap(([name, { endpoints }]) =>
    Object.entries(endpoints).flatMap(([endpoint, spec]) => {
      const { caveats, warnings } = requestWarnings(spec);
      return [...caveats, ...warnings].map((warning) => `load ${name}/${endpoint} ${warning}`);
    }),
  );
}

/** The allowed `host:port`s that a drill's requests connect to. With a proxy, that is the proxy's. */
export function hostsToConnectTo(
  { probes, load = {} }: Pick<Scenario, "probes" | "load">,
  kinds: Kinds,
  { traffic }: Pick<Environment, "traffic">,
): string[] {
  const firstHop = (spec: object, hosts: readonly string[] = []): readonly string[] => {
    // A probe is a request, or has some as its keys.
    const proxies = [spec, ...Object.values(spec)].flatMap((one?: { proxy?: unknown }) =>
      typeof one?.proxy === "string" ? [one.proxy] : [],
    );
    return proxies.length > 0 ? proxies : hosts;
  };
  const requests = Object.entries(load)
    .flatMap(([name, one]) => partsOf(name, one))
    .flatMap(({ spec, copy }) => (copy ? [spec, copy] : [spec]));
  return [
    // The route to a Service is already known, and a node's proxy resolves the name itself.
    ...Object.values(probes)
      .filter(
        (spec) => spec["via"] !== "node-local" && !routeOf(spec) && !serviceNamedBy(spec, kinds.probes[spec.kind]),
      )
      .flatMap((spec) => firstHop(spec, kinds.probes[spec.kind]?.traffic?.(spec)?.hosts)),
    ...requests.flatMap((spec) => firstHop(spec, hostsOfRequest(spec))),
  ].filter((host) => traffic?.hosts.some((pattern) => matchesHost(host, pattern)));
}

export interface LoadPart {
  readonly load: string;
  readonly endpoint: string;
  readonly spec: RequestSpec;
  readonly perSecond: number;
  readonly rampMs: number;
  readonly timeoutMs: number;
  /** The same request to the second target, where the load shadows it. */
  readonly copy: RequestSpec | undefined;
  /** What is removed from both bodies before they are compared. */
  readonly normalise: readonly string[];
}

/** Each endpoint gets its share of the rate, by weight. */
export function partsOf(load: string, { rate, ramp = 0, timeout, endpoints, shadow }: Load): LoadPart[] {
  const weights = Object.values(endpoints).reduce((sum, { weight }) => sum + weight, 0);
  return Object.entries(endpoints).map(([endpoint, { weight, ...spec }]) => ({
    load,
    endpoint,
    spec,
    perSecond: (rate * weight) / weights,
    rampMs: ramp,
    timeoutMs: timeout,
    copy: shadow?.of.includes(endpoint) ? copyOf(spec, shadow.to) : undefined,
    normalise: shadow?.normalise ?? [],
  }));
}

/** The same request to another address, without the original's Host header and TLS server name. */
function copyOf({ serverName: _, ...spec }: RequestSpec, to: string): RequestSpec {
  const headers = Object.fromEntries(Object.entries(spec.headers).filter(([name]) => name.toLowerCase() !== "host"));
  return { ...spec, url: `${to.replace(/\/$/, "")}${pathAndQuery(spec.url)}`, headers };
}

export interface EtcdDemand {
  /** `probe consistency`. */
  readonly who: string;
  readonly perSecond: number;
}

export function etcdDemandsOf(
  { probes }: Pick<Scenario, "probes">,
  kinds: Kinds,
  plan: Partial<Plan> = {},
): EtcdDemand[] {
  return Object.entries(probes).flatMap(([name, spec]) => {
    const perSecond = kinds.probes[spec.kind]?.etcdRate?.(
      spec,
      observersOf(name, plan).length,
      plan.quorum?.voters ?? 1,
    );
    return perSecond === undefined ? [] : [{ who: `probe ${name}`, perSecond }];
  });
}

/** The operations per second that the drill's probes leave of the environment's limit. */
export function spareEtcdRate(scenario: Scenario, kinds: Kinds, plan: Plan, environment: Environment): number {
  const used = etcdDemandsOf(scenario, kinds, plan).reduce((sum, { perSecond }) => sum + perSecond, 0);
  return Math.max(0, maxEtcdRate(environment) - used);
}

export function etcdRateRefusal(
  demands: readonly EtcdDemand[],
  { name, etcd }: Pick<Environment, "name" | "etcd">,
): string | undefined {
  const perSecond = demands.reduce((sum, demand) => sum + demand.perSecond, 0);
  const most = maxEtcdRate({ etcd });
  if (perSecond <= most) return undefined;
  const together = demands.length > 1 ? " together" : "";
  return `${demands.map(({ who }) => who).join(", ")} would query etcd at ${formatRate(perSecond)}${together}, but etcd.maxRate of environment ${name} is ${formatRate(most)}; give a lower rate, or raise the limit`;
}
