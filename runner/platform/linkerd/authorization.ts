/** Whom Linkerd admits to a port of a pod, as its policy controller and its proxy decide. Pure. */
import { BlockList, isIPv6 } from "node:net";
import { matchesSelector, probePortOf } from "../../kubernetes-model/index.ts";
import { containersOf, meshFacts, type V1Pod } from "../kubernetes/index.ts";
import { isKind, referenceTo, type Network, type PolicyObject, type Reference } from "./policies.ts";
import { bestRoute, type InboundRequest } from "./route-matching.ts";

export type { InboundRequest };

export const defaultPolicyAnnotation = "config.linkerd.io/default-inbound-policy";

export interface Authorization {
  /** Undefined for a default policy. */
  readonly source?: PolicyObject | undefined;
  /** A name, `*.suffix` or `*`. Undefined admits clients outside the mesh too. */
  readonly identity?: string | undefined;
  /** Undefined admits the address of any pod. */
  readonly networks?: readonly Network[] | undefined;
}

export interface Inbound {
  readonly server: PolicyObject | undefined;
  /** The Server's `accessPolicy`, or else the pod's default policy. */
  readonly policy: string;
  /** For all routes. */
  readonly authorizations: readonly Authorization[];
  /** Oldest first. If there are any, a request has to match one. */
  readonly routes: readonly { readonly object: PolicyObject; readonly authorizations: readonly Authorization[] }[];
  /** Anybody may GET these. */
  readonly probePaths: readonly string[];
}

function proxyVariable({ spec }: V1Pod, name: string): string | undefined {
  const proxy = containersOf(spec).find((one) => one.name === meshFacts.linkerd.proxy);
  return proxy?.env?.find((one) => one.name === name)?.value;
}

/** @param meshed any pod of the same mesh */
export function identityOf(serviceAccount: string, namespace: string, meshed: V1Pod): string {
  const controlPlane = meshed.metadata?.labels?.["linkerd.io/control-plane-ns"] ?? "linkerd";
  const trustDomain = proxyVariable(meshed, "_l5d_trustdomain") ?? "cluster.local";
  return `${serviceAccount}.${namespace}.serviceaccount.identity.${controlPlane}.${trustDomain}`;
}

/** @param meshed another pod of the mesh, if `pod` has yet to get its proxy */
export function inboundOf(pod: V1Pod, port: number, policies: readonly PolicyObject[], meshed = pod): Inbound {
  const { namespace, labels = {}, annotations = {} } = pod.metadata ?? {};
  const lists = (key: string): boolean => hasPort(annotations[`config.linkerd.io/${key}`], port);
  if (lists("skip-inbound-ports"))
    return { server: undefined, policy: "all-unauthenticated", authorizations: [{}], routes: [], probePaths: [] };

  const age = ({ metadata }: PolicyObject): string => `${metadata.creationTimestamp} ${metadata.name}`;
  const own = policies
    .filter(({ metadata }) => metadata.namespace === namespace)
    .sort((a, b) => (age(a) < age(b) ? -1 : 1));
  const declared = containersOf(pod.spec).flatMap(({ ports = [] }) => ports);
  const server = own.find(
    ({ spec }) =>
      spec.podSelector &&
      matchesSelector(spec.podSelector, labels) &&
      (spec.port === port || declared.some(({ name, containerPort }) => name === spec.port && containerPort === port)),
  );
  // The injector copies a namespace's default to the pod, and the cluster's to its proxy.
  const policy = server
    ? (server.spec.accessPolicy ?? "deny")
    : (annotations[defaultPolicyAnnotation] ??
      proxyVariable(pod, "LINKERD2_PROXY_INBOUND_DEFAULT_POLICY") ??
      "all-unauthenticated");
  const needsIdentity = policy.endsWith("-authenticated") || (!server && lists("proxy-require-identity-inbound-ports"));
  const protocol = server ? server.spec.proxyProtocol : lists("opaque-ports") ? "opaque" : undefined;
  const routeKind =
    protocol === "gRPC" ? "GRPCRoute" : protocol === "opaque" || protocol === "TLS" ? undefined : "HTTPRoute";
  const routes = own.filter((one) => server && one.kind === routeKind && isAttached(one, server));
  const on = (target: PolicyObject) =>
    own.filter((one) => appliesTo(target, one)).flatMap((one) => authorizationsOf(one, policies, meshed));
  return {
    server,
    policy,
    authorizations: [
      ...(policy === "deny" ? [] : [{ source: server, identity: needsIdentity ? "*" : undefined }]),
      ...(server ? on(server) : []),
    ],
    routes: routes.map((object) => ({ object, authorizations: on(object) })),
    probePaths: routeKind === "HTTPRoute" && routes.length === 0 ? probePathsOf(pod, port) : [],
  };
}

/** @param list such as `25,8000-8010` */
function hasPort(list: string | undefined, port: number): boolean {
  const ranges = list?.split(",").map((range) => range.split("-").map(Number)) ?? [];
  return ranges.some(([from = 0, to = from]) => from <= port && port <= to);
}

function probePathsOf({ spec }: V1Pod, port: number): string[] {
  return containersOf(spec).flatMap((container) =>
    [container.readinessProbe, container.livenessProbe, container.startupProbe].flatMap((probe) =>
      probe?.httpGet && probePortOf(probe, container) === port ? (probe.httpGet.path ?? "/").split("?")[0]! : [],
    ),
  );
}

function isAttached({ spec, status }: PolicyObject, { metadata }: PolicyObject): boolean {
  const isServer = (ref: Reference): boolean => isKind(ref, "Server") && ref.name === metadata.name;
  const conditions = status?.parents?.find(({ parentRef }) => isServer(parentRef))?.conditions ?? [];
  const isRejected = conditions.some((one) => one.type === "Accepted" && one.status === "False");
  return !isRejected && (spec.parentRefs ?? []).some(isServer);
}

function appliesTo(target: PolicyObject, { spec: { server, targetRef } }: PolicyObject): boolean {
  const { group, name } = referenceTo(target);
  const isServer = target.kind === "Server";
  if (server)
    return (
      isServer && (server.name ? server.name === name : matchesSelector(server.selector, target.metadata.labels ?? {}))
    );
  if (!targetRef) return false;
  if (isKind(targetRef, "Namespace")) return isServer;
  return isKind(targetRef, target.kind) && targetRef.group === group && targetRef.name === name;
}

/** One for each identity that a ServerAuthorization or an AuthorizationPolicy admits. */
function authorizationsOf(source: PolicyObject, policies: readonly PolicyObject[], meshed: V1Pod): Authorization[] {
  const namesOf = (refs: readonly Reference[] = [], { metadata } = source): string[] =>
    refs.map((ref) =>
      isKind(ref, "Namespace")
        ? identityOf("*", ref.name, meshed)
        : identityOf(ref.name, ref.namespace ?? metadata.namespace, meshed),
    );
  const { client, requiredAuthenticationRefs = [] } = source.spec;
  let identities: readonly (string | undefined)[] = [undefined];
  let networks: readonly Network[] = client?.networks ?? [];
  if (client && !client.unauthenticated) {
    const { unauthenticatedTLS, identities: names = [], serviceAccounts } = client.meshTLS ?? {};
    identities = unauthenticatedTLS ? ["*"] : [...names, ...namesOf(serviceAccounts)];
  }
  for (const ref of requiredAuthenticationRefs) {
    const { name, namespace = source.metadata.namespace } = ref;
    const found = policies.find(
      ({ kind, metadata }) => isKind(ref, kind) && metadata.name === name && metadata.namespace === namespace,
    );
    if (isKind(ref, "ServiceAccount")) identities = namesOf([ref]);
    else if (!found) return [];
    else if (found.spec.networks) networks = found.spec.networks;
    else identities = [...(found.spec.identities ?? []), ...namesOf(found.spec.identityRefs, found)];
  }
  const everywhere = isIPv6(meshed.status?.podIP ?? "") ? "::/0" : "0.0.0.0/0";
  const isAny = networks.length === 0 || networks.some(({ cidr, except }) => cidr === everywhere && !except?.length);
  return identities.map((identity) => ({ source, identity, networks: isAny ? undefined : networks }));
}

/** Whether a pattern includes an identity, or all of another pattern. */
export function includesIdentity(pattern: string | undefined, identity: string | undefined): boolean {
  if (pattern === undefined || pattern === identity) return true;
  return identity !== undefined && /^\*(\.|$)/.test(pattern) && identity.endsWith(pattern.slice(1));
}

function includesAddress(cidr: string, address: string): boolean {
  const familyOf = (one: string) => (isIPv6(one) ? "ipv6" : "ipv4");
  const [network = "", bits = isIPv6(network) ? 128 : 32] = cidr.split("/");
  const list = new BlockList();
  list.addSubnet(network, Number(bits), familyOf(network));
  return familyOf(network) === familyOf(address) && list.check(address, familyOf(address));
}

export interface Decision {
  /** The proxy answers `denied` with 403, and `no-route` with 404. */
  readonly outcome: "allowed" | "denied" | "no-route";
  readonly route?: PolicyObject | undefined;
}

/** @param request undefined for a connection that isn't HTTP */
export function authorize(
  { authorizations, routes, probePaths }: Inbound,
  client: { readonly identity: string | undefined; readonly address: string },
  request: InboundRequest | undefined,
): Decision {
  // This assumes Linkerd's default `probeNetworks`, which lets any address request the path of a kubelet's probe.
  if (request?.method === "GET" && probePaths.includes(new URL(request.url).pathname)) return { outcome: "allowed" };
  const route = request && bestRoute(routes, request);
  if (request && routes.length > 0 && !route) return { outcome: "no-route" };
  const has = (cidr: string): boolean => includesAddress(cidr, client.address);
  const isAllowed = [...authorizations, ...(route?.authorizations ?? [])].some(
    ({ identity, networks }) =>
      includesIdentity(identity, client.identity) &&
      (networks?.some(({ cidr, except }) => has(cidr) && !except?.some(has)) ?? true),
  );
  return { outcome: isAllowed ? "allowed" : "denied", route: route?.object };
}
