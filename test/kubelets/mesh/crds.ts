// The meshes' routes and policies, with their real names and versions. They validate nothing.
function definition(group: string, kind: string, versions: readonly string[]) {
  const plural = `${kind.toLowerCase().replace(/y$/, "ie")}s`;
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}`, annotations: { "api-approved.kubernetes.io": "unapproved, a stand-in" } },
    spec: {
      group,
      scope: "Namespaced",
      names: { kind, plural },
      versions: versions.map((name, index) => ({ name, served: true, storage: index === 0, schema })),
    },
  };
}

export const routeDefinitions = [
  definition("gateway.networking.k8s.io", "HTTPRoute", ["v1", "v1beta1"]),
  definition("policy.linkerd.io", "HTTPRoute", ["v1beta3"]),
  definition("policy.linkerd.io", "Server", ["v1beta3"]),
  definition("policy.linkerd.io", "AuthorizationPolicy", ["v1alpha1"]),
  definition("linkerd.io", "ServiceProfile", ["v1alpha2"]),
  definition("networking.istio.io", "VirtualService", ["v1", "v1beta1"]),
];
