/** The Ingresses and HTTPRoutes that lead users to Services, as the requests that arrive there. */
import type { V1Ingress } from "@kubernetes/client-node";
import { isSecretName } from "../../../scenarios/passwords.ts";
import { ingressBackends, serviceBackends } from "../../kubernetes-model/index.ts";
import { resources, type Resource } from "./api.ts";
import type { KubernetesClient, KubernetesObject } from "./client.ts";
import { isForbidden, unlessForbidden, unlessGone } from "./failure.ts";
import { isServed, routeKinds, routeResource } from "./routes.ts";

/** One rule's way to one port of a Service. */
export type IngressRoute = {
  readonly kind: "Ingress" | "HTTPRoute";
  /** `shop/storefront` */
  readonly name: string;
  /** `shop/web` */
  readonly service: string;
  readonly port: number | string | undefined;
} & Arrival;

type Arrival =
  | {
      /** As the Service gets them, after any rewrite. */
      readonly host: string | undefined;
      readonly path: string;
      readonly headers: Readonly<Record<string, string>>;
      /** The host is made up to fit a wildcard. */
      readonly isWildcard: boolean;
      /** The rule names this very path, not only a prefix. */
      readonly isExact: boolean;
      readonly unusable?: undefined;
    }
  /** `method`: it only takes others than GET. `pattern`: a regular expression that gives no example. */
  | { readonly unusable: "method" | "pattern" | "secret-header" | "not-http" };

interface Match {
  readonly type?: string;
  readonly name: string;
  readonly value: string;
}

interface Filter {
  readonly urlRewrite?: { hostname?: string; path?: { replaceFullPath?: string; replacePrefixMatch?: string } };
}

interface HttpRule {
  readonly matches?: {
    path?: { type?: string; value?: string };
    method?: string;
    headers?: Match[];
    queryParams?: Match[];
  }[];
  readonly filters?: Filter[];
  readonly backendRefs?: {
    kind?: string;
    name: string;
    namespace?: string;
    port?: number;
    weight?: number;
    filters?: Filter[];
  }[];
}

export interface HttpRoute extends KubernetesObject {
  readonly spec?: { parentRefs?: { kind?: string }[]; hostnames?: string[]; rules?: HttpRule[] };
  readonly status?: { parents?: { conditions?: { type: string; status: string }[] }[] };
}

const httpRouteType = "httproutes.gateway.networking.k8s.io";

/**
 * @param namespaces of the Services; all by default. HTTPRoutes are read everywhere if that is allowed, as they may
 *   lead to other namespaces
 * @returns as `denied`, the resources that the cluster has, but that may not be listed
 */
export async function readIngressRoutes(
  client: KubernetesClient,
  namespaces: readonly string[] | undefined,
  signal: AbortSignal,
): Promise<{ routes: IngressRoute[]; denied: string[] }> {
  const scopes = namespaces?.map((namespace) => ({ namespace })) ?? [{}];
  const denied = new Set<string>();
  const list = (resource: Resource, routesOf: (object: never) => IngressRoute[], scope: object) =>
    unlessGone(client.all(resource, scope, routesOf, { signal })).then((found = []) => found.flat());
  const listInScopes = async (resource: Resource, routesOf: (object: never) => IngressRoute[]) => {
    const found = await Promise.all(scopes.map((scope) => unlessForbidden(list(resource, routesOf, scope))));
    if (found.includes(undefined)) denied.add(resource.name);
    return found.flatMap((routes) => routes ?? []);
  };
  const ofGateways = async (): Promise<IngressRoute[]> => {
    for (const version of routeKinds[httpRouteType].versions) {
      const resource = routeResource(httpRouteType, version);
      if (!(await unlessForbidden(isServed(resource, client.connection)))) continue;
      return list(resource, routesOfHttpRoute, {}).catch((error: unknown) => {
        if (!isForbidden(error)) throw error;
        return listInScopes(resource, routesOfHttpRoute);
      });
    }
    return [];
  };
  const routes = await Promise.all([listInScopes(resources.ingresses, routesOfIngress), ofGateways()]);
  return { routes: routes.flat(), denied: [...denied].sort() };
}

export function routesOfIngress({ metadata: { namespace, name, annotations = {} } = {}, spec }: V1Ingress) {
  const nginx = (key: string): string | undefined => annotations[`nginx.ingress.kubernetes.io/${key}`];
  const isHttp = /^(auto_)?http$/i.test(nginx("backend-protocol") ?? "http") && nginx("ssl-passthrough") !== "true";
  const rewrite = nginx("rewrite-target");
  const arrivalOf = (host: string | undefined, written: string, pathType: string, service: string): Arrival => {
    if (!isHttp) return { unusable: "not-http" };
    const isRegex = nginx("use-regex") === "true" || rewrite !== undefined;
    const isPattern = isRegex || (pathType === "ImplementationSpecific" && /[([$^\\|+?]|\.\*/.test(written));
    // The load balancers of AWS and Google take /shop/* for a prefix.
    const match = isPattern ? exampleOf(written, false) : [written.replace(/\*$/, "")];
    if (!match) return { unusable: "pattern" };
    const path = rewrite?.replace(/\$(\d)/g, (_, group: string) => match[Number(group)] ?? "") ?? match[0]!;
    const vhost = nginx("upstream-vhost")
      ?.replace(/\$service_name\b/g, service)
      .replace(/\$namespace\b/g, namespace!);
    return arrival(vhost && !vhost.includes("$") ? vhost : host, path, pathType === "Exact");
  };
  return ingressBackends(spec).map(({ host, path, pathType, name: service, port }): IngressRoute => ({
    kind: "Ingress",
    name: `${namespace}/${name}`,
    service: `${namespace}/${service}`,
    port,
    ...arrivalOf(host, path, pathType, service),
  }));
}

export function routesOfHttpRoute({ metadata: { namespace, name } = {}, spec = {}, status }: HttpRoute) {
  const { parentRefs = [], hostnames = [], rules = [] } = spec;
  const parents = status?.parents ?? [];
  const fails = (type: string): boolean =>
    parents.length > 0 &&
    parents.every(({ conditions = [] }) => conditions.some((one) => one.type === type && one.status === "False"));
  // A route whose parents are Services is a mesh's.
  if (parentRefs.every(({ kind }) => kind === "Service") || fails("Accepted")) return [];
  const host = hostnames.find((one) => !one.startsWith("*")) ?? hostnames[0];
  return rules.flatMap(({ matches = [], filters = [], backendRefs = [] }) =>
    serviceBackends(backendRefs)
      // Another namespace has to grant the reference.
      .filter((backend) => (backend.namespace ?? namespace) === namespace || !fails("ResolvedRefs"))
      .flatMap((backend) =>
        (matches.length > 0 ? matches : [{}]).map((match): IngressRoute => ({
          kind: "HTTPRoute",
          name: `${namespace}/${name}`,
          service: `${backend.namespace ?? namespace}/${backend.name}`,
          port: backend.port,
          ...arrivalOfMatch(host, match, [...filters, ...(backend.filters ?? [])]),
        })),
      ),
  );
}

function arrivalOfMatch(
  host: string | undefined,
  {
    path: { type, value = "/" } = {},
    method = "GET",
    headers = [],
    queryParams = [],
  }: NonNullable<HttpRule["matches"]>[0],
  filters: readonly Filter[],
): Arrival {
  if (method !== "GET") return { unusable: "method" };
  if ([...headers, ...queryParams].some(({ name }) => isSecretName(name))) return { unusable: "secret-header" };
  const matched = type === "RegularExpression" ? exampleOf(value, true)?.[0] : value;
  if (matched === undefined || [...headers, ...queryParams].some((one) => one.type === "RegularExpression"))
    return { unusable: "pattern" };
  const { hostname = host, path: rewrite } = filters.findLast(({ urlRewrite }) => urlRewrite)?.urlRewrite ?? {};
  const path = rewrite?.replaceFullPath ?? rewrite?.replacePrefixMatch ?? matched;
  const query = new URLSearchParams(queryParams.map((one): [string, string] => [one.name, one.value])).toString();
  const isExact = type === "Exact" || rewrite?.replaceFullPath !== undefined;
  const sent = Object.fromEntries(headers.map((one) => [one.name.toLowerCase(), one.value]));
  return arrival(hostname, query ? `${path}?${query}` : path, isExact, sent);
}

function arrival(host: string | undefined, path: string, isExact: boolean, headers = {}): Arrival {
  if (/[\s{}]/.test(path)) return { unusable: "pattern" };
  const isWildcard = host?.startsWith("*") ?? false;
  return { host: host?.replace(/^\*/, "www"), path: path.replace(/^\/?/, "/"), headers, isWildcard, isExact };
}

/** A path that a regular expression matches, with its groups: its literal start, if that is enough. */
function exampleOf(pattern: string, isAnchored: boolean): readonly (string | undefined)[] | undefined {
  const start = /^\^?((?:[\w/~%-]|\\[./-]|\.(?![*+?{]))*)/.exec(pattern)![1]!.replaceAll("\\", "");
  try {
    const regex = new RegExp(`^(?:${pattern})${isAnchored ? "$" : ""}`);
    return regex.exec(start) ?? regex.exec(`${start}/`) ?? undefined;
  } catch (error) {
    // The controller's dialect may have more than JavaScript's.
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
