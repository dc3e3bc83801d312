/** The custom resources by which meshes route requests. */
import type { Resource } from "./api.ts";
import type { KubernetesConnection } from "./connection.ts";
import { unlessGone } from "./failure.ts";

/** By the name that kubectl takes. Versions are tried in this order. */
export const routeKinds = {
  "httproutes.policy.linkerd.io": { kind: "HTTPRoute", versions: ["v1beta3"] },
  "httproutes.gateway.networking.k8s.io": { kind: "HTTPRoute", versions: ["v1", "v1beta1"] },
  "virtualservices.networking.istio.io": { kind: "VirtualService", versions: ["v1", "v1beta1"] },
  "grpcroutes.gateway.networking.k8s.io": { kind: "GRPCRoute", versions: ["v1", "v1alpha2"] },
  "serviceprofiles.linkerd.io": { kind: "ServiceProfile", versions: ["v1alpha2"] },
} as const;
export type RouteType = keyof typeof routeKinds;

/** Those that faults write; the others only get in their way. */
export const writtenRouteTypes = [
  "httproutes.policy.linkerd.io",
  "httproutes.gateway.networking.k8s.io",
  "virtualservices.networking.istio.io",
] as const;

export function routeResource(type: RouteType, version: string = routeKinds[type].versions[0]): Resource {
  const [name = "", ...group] = type.split(".");
  return { base: `/apis/${group.join(".")}/${version}`, name };
}

/** Whether the cluster has a type. A denied list doesn't tell, as one that doesn't exist is forbidden too. */
export async function isServed({ base, name }: Resource, connection: KubernetesConnection): Promise<boolean> {
  const served = await unlessGone(
    connection.request<{ resources: { name: string }[] }>({ verb: "get", resource: "", path: base }),
  );
  return served?.resources.some((one) => one.name === name) ?? false;
}
