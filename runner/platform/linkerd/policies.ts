import type { V1LabelSelector } from "@kubernetes/client-node";
import type { Labels } from "../../core/index.ts";
import { isServed, mayWe, routeKinds, unlessGone, type KubernetesClient } from "../kubernetes/index.ts";

export interface Reference {
  readonly group?: string;
  readonly kind?: string;
  readonly namespace?: string;
  readonly name: string;
}

export interface Network {
  readonly cidr: string;
  readonly except?: readonly string[];
}

export interface TextMatch {
  readonly type?: string;
  readonly name?: string;
  readonly value?: string;
}

export interface RouteMatch {
  readonly path?: TextMatch;
  /** An object in a GRPCRoute. */
  readonly method?: string | { readonly service?: string; readonly method?: string };
  readonly headers?: readonly TextMatch[];
  readonly queryParams?: readonly TextMatch[];
}

/** Of any of {@link policyTypes}. */
export interface PolicyObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { name: string; namespace: string; labels?: Labels; creationTimestamp?: string };
  readonly spec: {
    // Server
    readonly podSelector?: V1LabelSelector;
    readonly port?: number | string;
    readonly proxyProtocol?: string;
    readonly accessPolicy?: string;
    // ServerAuthorization
    readonly server?: { name?: string; selector?: V1LabelSelector };
    readonly client?: {
      networks?: Network[];
      unauthenticated?: boolean;
      meshTLS?: { unauthenticatedTLS?: boolean; identities?: string[]; serviceAccounts?: Reference[] };
    };
    // AuthorizationPolicy, and its authentications
    readonly targetRef?: Reference;
    readonly requiredAuthenticationRefs?: readonly Reference[];
    readonly identities?: readonly string[];
    readonly identityRefs?: readonly Reference[];
    readonly networks?: readonly Network[];
    // Routes
    readonly parentRefs?: readonly Reference[];
    readonly hostnames?: readonly string[];
    readonly rules?: readonly { matches?: readonly RouteMatch[] }[];
  };
  readonly status?: { parents?: { parentRef: Reference; conditions?: { type: string; status: string }[] }[] };
}

export const policyGroup = "policy.linkerd.io";
const gatewayGroup = "gateway.networking.k8s.io";

/** Versions are tried in this order. */
export const policyTypes = [
  { group: policyGroup, name: "servers", kind: "Server", versions: ["v1beta3", "v1beta2", "v1beta1"] },
  { group: policyGroup, name: "serverauthorizations", kind: "ServerAuthorization", versions: ["v1beta1"] },
  { group: policyGroup, name: "authorizationpolicies", kind: "AuthorizationPolicy", versions: ["v1alpha1"] },
  { group: policyGroup, name: "meshtlsauthentications", kind: "MeshTLSAuthentication", versions: ["v1alpha1"] },
  { group: policyGroup, name: "networkauthentications", kind: "NetworkAuthentication", versions: ["v1alpha1"] },
  { group: policyGroup, name: "httproutes", ...routeKinds["httproutes.policy.linkerd.io"] },
  { group: gatewayGroup, name: "httproutes", ...routeKinds["httproutes.gateway.networking.k8s.io"] },
  { group: gatewayGroup, name: "grpcroutes", ...routeKinds["grpcroutes.gateway.networking.k8s.io"] },
] as const;

/**
 * A namespace's policies, with the authentications that they refer to elsewhere.
 *
 * @returns `unread`: what these credentials may not list, such as `servers.policy.linkerd.io in shop`
 */
export async function readPolicies(client: KubernetesClient, namespace: string) {
  const unread: string[] = [];
  async function list({ group, name, versions }: (typeof policyTypes)[number], where = namespace) {
    const isAllowed = await mayWe(
      { apiGroup: group, resource: name, verb: "list", namespace: where },
      client.connection,
    );
    for (const version of versions) {
      const resource = { base: `/apis/${group}/${version}`, name };
      if (isAllowed) {
        const found = await unlessGone(client.all(resource, { namespace: where }, (one: PolicyObject) => one));
        if (found) return found;
      } else if (await isServed(resource, client.connection)) {
        unread.push(`${name}.${group} in ${where}`);
        break;
      }
    }
    return [];
  }
  const [servers, ...others] = policyTypes;
  const objects = [...(await list(servers))];
  // The others only apply through a Server.
  if (objects.length > 0) objects.push(...(await Promise.all(others.map((type) => list(type)))).flat());
  const refs = objects.flatMap(({ spec }) => spec.requiredAuthenticationRefs ?? []);
  for (const type of others)
    for (const where of new Set(refs.filter((ref) => isKind(ref, type.kind)).map((ref) => ref.namespace ?? namespace)))
      if (where !== namespace) objects.push(...(await list(type, where)));
  return { objects, unread: unread.sort() };
}

/** Linkerd ignores the case of a kind. */
export function isKind({ kind = "" }: Pick<Reference, "kind">, wanted: string): boolean {
  return kind.toLowerCase() === wanted.toLowerCase();
}

export function referenceTo({ apiVersion, kind, metadata }: PolicyObject): Reference {
  return { group: apiVersion.split("/")[0]!, kind, name: metadata.name };
}

export const titleOf = ({ kind, metadata }: PolicyObject): string => `${kind} ${metadata.name}`;
