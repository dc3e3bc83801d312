/** What HTTPRoutes and VirtualServices do to a request, in the caller's proxy. */
import type { IncomingMessage } from "node:http";
import type { Destination, Resource, Snapshot } from "./model.ts";

type Request = Pick<IncomingMessage, "url" | "method" | "headers">;
/** A status is answered by the proxy itself. */
export type Decision = { readonly delayMs?: number; readonly to: Destination | number };

type Reference = { group?: string; kind?: string; namespace?: string; name: string; port?: number; weight?: number };
type Pair = { name: string; value: string };
type RouteMatch = { path?: { type?: string; value?: string }; method?: string; headers?: Pair[]; queryParams?: Pair[] };
type HttpRoute = { parentRefs?: Reference[]; rules?: { matches?: RouteMatch[]; backendRefs?: Reference[] }[] };

type TextMatch = { exact?: string; prefix?: string; regex?: string };
type Share = { percentage?: { value?: number } };
type VirtualService = {
  hosts?: string[];
  gateways?: string[];
  http?: {
    match?: { port?: number; uri?: TextMatch; method?: TextMatch; headers?: Record<string, TextMatch> }[];
    fault?: { abort?: Share & { httpStatus: number }; delay?: Share & { fixedDelay: string } };
    route?: { weight?: number; destination: { host: string; port?: { number: number } } }[];
  }[];
};

const fullName = ({ name, namespace }: Destination) => `${name}.${namespace}.svc.cluster.local`;

export function route(request: Request, service: Destination, snapshot: Snapshot): Decision {
  if (snapshot.serviceProfiles.some(({ metadata }) => metadata.name === fullName(service))) return { to: service };
  return byHttpRoute(request, service, snapshot) ?? byVirtualService(request, service, snapshot) ?? { to: service };
}

/** A Service's retry annotations. Linkerd applies them to its routes too, and picks a backend for each attempt. */
export function retriesOf(annotations: Destination["annotations"] = {}) {
  const [http, limit, timeout] = ["http", "limit", "timeout"].map((key) => annotations[`retry.linkerd.io/${key}`]);
  const conditions = http?.replace("gateway-error", "502,503,504").split(",") ?? [];
  return {
    limit: Number(limit ?? ((http ?? timeout) ? 1 : 0)),
    timeoutMs: timeout === undefined ? undefined : parseFloat(timeout) * (timeout.endsWith("ms") ? 1 : 1000),
    covers: (status: number) => conditions.includes(String(status)) || (status >= 500 && conditions.includes("5xx")),
  };
}

function byHttpRoute(request: Request, service: Destination, snapshot: Snapshot): Decision | undefined {
  const refersTo = (reference: Reference, { namespace, name, port }: Destination) =>
    reference.name === name &&
    (reference.namespace ?? service.namespace) === namespace &&
    (reference.port ?? port) === port;
  // A parent's default group is the Gateway API's, which has no Services.
  const isParent = (one: Reference) =>
    one.kind === "Service" && (one.group === "" || one.group === "core") && refersTo(one, service);
  const attached = oldestFirst<HttpRoute>(snapshot.httpRoutes).filter(
    ({ metadata, spec }) => metadata.namespace === service.namespace && spec.parentRefs?.some(isParent),
  );
  if (attached.length === 0) return undefined;
  const [best] = attached
    .flatMap(({ spec }) => spec.rules ?? [{}])
    .flatMap((rule) =>
      (rule.matches?.length ? rule.matches : [{}]).map((match) => ({ rule, rank: rankOf(match, request) })),
    )
    .filter(({ rank }) => rank >= 0)
    .toSorted((one, other) => other.rank - one.rank);
  if (!best) return { to: 404 };
  if (!best.rule.backendRefs?.length) return { to: service };
  const backend = pickWeighted(best.rule.backendRefs);
  return { to: (backend && snapshot.destinations.find((one) => refersTo(backend, one))) ?? 500 };
}

/** The Gateway API's precedence: exact path, longest prefix, method, most headers, most parameters. -1 for no match. */
function rankOf({ path = {}, method, headers = [], queryParams = [] }: RouteMatch, request: Request): number {
  const { pathname, searchParams } = new URL(request.url!, "http://service");
  const { type = "PathPrefix", value = "/" } = path;
  const matches =
    (type === "PathPrefix"
      ? `${pathname}/`.startsWith(value.replace(/\/?$/, "/"))
      : textMatches(type === "Exact" ? { exact: value } : { regex: value }, pathname)) &&
    (method ?? request.method) === request.method &&
    headers.every((one) => request.headers[one.name.toLowerCase()] === one.value) &&
    queryParams.every((one) => searchParams.get(one.name) === one.value);
  const digits = [
    Number(type === "Exact"),
    value.length,
    Number(method !== undefined),
    headers.length,
    queryParams.length,
  ];
  return matches ? digits.reduce((rank, digit) => rank * 2048 + digit) : -1;
}

function byVirtualService(request: Request, service: Destination, snapshot: Snapshot): Decision | undefined {
  const expand = (host: string, { metadata }: Resource) =>
    host.includes(".") ? host : `${host}.${metadata.namespace}.svc.cluster.local`;
  // Sidecars don't merge the VirtualServices of a host: the oldest wins.
  const winner = oldestFirst<VirtualService>(snapshot.virtualServices).find(
    (one) =>
      (one.spec.gateways?.includes("mesh") ?? true) &&
      one.spec.hosts?.some((host) => expand(host, one) === fullName(service)),
  );
  if (!winner?.spec.http) return undefined;
  const rule = winner.spec.http.find(({ match = [{}] }) =>
    match.some(
      ({ port = service.port, uri = {}, method = {}, headers = {} }) =>
        port === service.port &&
        textMatches(uri, request.url!.split("?")[0]) &&
        textMatches(method, request.method) &&
        Object.entries(headers).every(([name, text]) => textMatches(text, request.headers[name]?.toString())),
    ),
  );
  if (!rule) return { to: 404 };
  const { abort, delay } = rule.fault ?? {};
  const hits = ({ percentage }: Share) => Math.random() * 100 < (percentage?.value ?? 0);
  const delayMs =
    delay && hits(delay) ? parseFloat(delay.fixedDelay) * (delay.fixedDelay.endsWith("ms") ? 1 : 1000) : 0;
  if (abort && hits(abort)) return { delayMs, to: abort.httpStatus };
  const { host = "", port } = pickWeighted(rule.route ?? [])?.destination ?? {};
  const to = snapshot.destinations.find(
    (one) => fullName(one) === expand(host, winner) && one.port === (port?.number ?? service.port),
  );
  return { delayMs, to: to ?? 503 };
}

function textMatches({ exact, prefix = "", regex = ".*" }: TextMatch, text: string | undefined): boolean {
  return (
    text !== undefined && (exact ?? text) === text && text.startsWith(prefix) && new RegExp(`^(?:${regex})$`).test(text)
  );
}

function oldestFirst<Spec>(resources: readonly Resource[]): Resource<Spec>[] {
  const key = ({ metadata }: Resource) => `${metadata.creationTimestamp} ${metadata.namespace}/${metadata.name}`;
  return resources.toSorted((one, other) => (key(one) < key(other) ? -1 : 1)) as Resource<Spec>[];
}

function pickWeighted<T extends { weight?: number }>(choices: readonly T[]): T | undefined {
  let left = Math.random() * choices.reduce((sum, { weight = 1 }) => sum + weight, 0);
  return choices.find(({ weight = 1 }) => (left -= weight) < 0);
}
