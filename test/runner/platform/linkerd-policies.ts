// Policies for the pods of web, and what real Linkerd does with them: test/kubelets/mesh-policies.test.ts checks that.
const group = "policy.linkerd.io";
const object = (version: string, kind: string, name: string, spec: object) => ({
  apiVersion: version.includes("/") ? version : `${group}/${version}`,
  kind,
  metadata: { name, labels: { tier: "web" } },
  spec,
});
const ref = (kind: string, name: string) => ({ group, kind, name });

export const server = (name: string, spec = {}) =>
  object("v1beta3", "Server", name, { podSelector: { matchLabels: { app: name } }, port: "http", ...spec });
export const account = (name: string) => ({ kind: "ServiceAccount", name });
export const onServer = (name: string) => ref("Server", name);
export const policy = (name: string, targetRef: object, ...requiredAuthenticationRefs: object[]) =>
  object("v1alpha1", "AuthorizationPolicy", name, { targetRef, requiredAuthenticationRefs });
const route = (name: string, type: string, value: string, more = {}, version = "v1beta3") =>
  object(version, "HTTPRoute", name, {
    parentRefs: [onServer("web")],
    rules: [{ matches: [{ path: { type, value }, ...more }] }],
  });
const authenticated = (kind: string, spec: object, ...more: object[]) => [
  object("v1alpha1", kind, "clients", spec),
  policy("clients", onServer("web"), ref(kind, "clients"), ...more),
];
const tls = (spec: object) => authenticated("MeshTLSAuthentication", spec);
const network = (one: object, ...more: object[]) =>
  authenticated("NetworkAuthentication", { networks: [one] }, ...more);
const legacy = (selector: object, client: object) =>
  object("v1beta1", "ServerAuthorization", "old", { server: selector, client });

const web = server("web");
const front = policy("front", onServer("web"), account("front"));
const cart = route("cart", "PathPrefix", "/cart");
const frontToCart = policy("cart", ref("HTTPRoute", "cart"), account("front"));
const gateway = "gateway.networking.k8s.io";

/** Only front may ask for /cart, and anybody for the readiness path. */
export const byRoute = [
  web,
  cart,
  frontToCart,
  route("probe", "Exact", "/healthz"),
  policy("probe", ref("HTTPRoute", "probe")),
];

/** By service account; the last is outside the mesh. */
export const clients = ["front", "default", undefined] as const;
export const paths = ["/healthz", "/cart", "/cart/1"];

/** `answers` has a word for each client, and a sign for each path: `+` is allowed, `-` is 403, and `?` is 404. */
type Case = [name: string, answers: string, objects: ReturnType<typeof object>[], defaultPolicy?: string];

/** The default policy is `deny`, unless a case has another. */
export const policyCases = (namespace: string): Case[] => [
  ["deny", "+-- +-- +--", []],
  ["all-authenticated", "+++ +++ +--", [], "all-authenticated"],
  ["cluster-unauthenticated", "+++ +++ +++", [], "cluster-unauthenticated"],
  ["audit", "+++ +++ +++", [], "audit"],
  ["a Server alone", "+-- +-- +--", [web], "all-unauthenticated"],
  ["a Server of another port", "+++ +++ +++", [server("web", { port: 9000 })], "all-unauthenticated"],
  ["a Server that audits", "+++ +++ +++", [server("web", { accessPolicy: "audit" })]],
  ["a Server for the mesh", "+++ +++ +--", [server("web", { port: 8080, accessPolicy: "cluster-authenticated" })]],
  ["two Servers", "+++ +-- +--", [web, server("younger", { podSelector: {}, accessPolicy: "audit" }), front]],
  ["a service account", "+++ +-- +--", [web, front]],
  ["no authentication", "+++ +++ +++", [web, policy("all", onServer("web"))]],
  [
    "a policy on the namespace",
    "+++ +-- +--",
    [web, policy("all", { kind: "Namespace", name: namespace }, account("front"))],
  ],
  [
    "the same without a Server",
    "+++ +++ +--",
    [policy("all", { kind: "Namespace", name: namespace })],
    "all-authenticated",
  ],
  ["any identity", "+++ +++ +--", [web, ...tls({ identities: ["*"] })]],
  [
    "one identity",
    "+-- +++ +--",
    [web, ...tls({ identities: [`default.${namespace}.serviceaccount.identity.linkerd.cluster.local`] })],
  ],
  [
    "a namespace's identities",
    "+++ +++ +--",
    [web, ...tls({ identityRefs: [{ kind: "Namespace", name: namespace }] })],
  ],
  [
    "another's identities",
    "+++ +-- +--",
    [web, ...tls({ identityRefs: [{ kind: "Namespace", name: "other" }] }), front],
  ],
  ["a missing authentication", "+++ +-- +--", [web, tls({})[1]!, front]],
  ["a network", "+++ +++ +++", [web, ...network({ cidr: "10.0.0.0/8" })]],
  ["a network and an account", "+++ +-- +--", [web, ...network({ cidr: "10.0.0.0/8" }, account("front"))]],
  ["an excepted network", "+++ +-- +--", [web, ...network({ cidr: "0.0.0.0/0", except: ["10.0.0.0/8"] }), front]],
  [
    "a ServerAuthorization",
    "+++ +-- +--",
    [web, legacy({ name: "web" }, { meshTLS: { serviceAccounts: [{ name: "front" }] } })],
  ],
  [
    "one by labels",
    "+++ +++ +++",
    [web, legacy({ selector: { matchLabels: { tier: "web" } } }, { unauthenticated: true })],
  ],
  ["a route, which ends the probes' exemption", "?++ ?-- ?--", [web, cart, front]],
  ["policies on routes", "+++ +-- +--", byRoute],
  ["a longer match", "?+- ?-- ?--", [web, cart, frontToCart, route("one", "RegularExpression", "/cart/\\d+")]],
  ["another method", "?++ ?-- ?--", [web, cart, frontToCart, route("one", "Exact", "/cart/1", { method: "POST" })]],
  [
    "a route of the other group",
    "?-- ?++ ?--",
    [
      web,
      route("cart", "PathPrefix", "/cart", {}, `${gateway}/v1`),
      frontToCart,
      policy("default", { group: gateway, kind: "HTTPRoute", name: "cart" }, account("default")),
    ],
  ],
];
