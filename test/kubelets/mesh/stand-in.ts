// A stand-in for Linkerd 2, Istio with sidecars and Istio ambient, which shares no code with firedrill.
// Webhook, redirect and proxies are real. There is no TLS between proxies, they have no metrics and route only
// HTTP/1, the control plane isn't meshed itself, and ambient enrols a pod just after its start instead of before.
import { createHash } from "node:crypto";
import type { V1Namespace } from "@kubernetes/client-node";
import { createAuthority } from "../../e2e/certificates.ts";
import { api, apply, createNamespace, images, until } from "../cluster/index.ts";
import { buildPrograms } from "./build.ts";
import { routeDefinitions } from "./crds.ts";
import { controlPlane, nodeAgents, partsOf, rights, webhooks } from "./manifests.ts";
import { injects, type Mesh, type MeshOptions, type MeshSettings } from "./mesh.ts";
import { programsVolume, type Installation, type Kind, type Settings } from "./programs/model.ts";

const defaults: Settings = {
  placement: "native",
  strict: false,
  retries: true,
  outlierDetection: false,
  reconnects: true,
  issuerTtlSeconds: 365 * 86_400,
};

const configMap = (namespace: string, name: string, contents: object) => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { namespace, name },
  ...contents,
});

/** It is removed with its control plane's namespace: after the test, or after all if a `before` hook installed it. */
export async function installStandIn(kind: Kind, options: MeshOptions): Promise<Mesh> {
  const { namespaces, enrol = true, production = false, trustRootDays = 365, revision: given, ...installed } = options;
  const linkerd = kind === "linkerd";
  const own = await createNamespace(`${namespaces[0]}-${kind}`, {
    labels: linkerd
      ? { "linkerd.io/is-control-plane": "true", "config.linkerd.io/admission-webhooks": "disabled" }
      : {},
  });
  const namespace = own.name;
  const revision = given ?? `r${namespace.slice(-5)}`;
  const parts = partsOf(kind, namespace, revision);
  const partFor = (role: keyof Mesh["deployments"]) => parts.find(({ roles }) => role in roles)!;
  const urlOf = (role: "discovery" | "identity") =>
    `http://${partFor(role).name}.${namespace}.svc.cluster.local.:${partFor(role).roles[role]}`;
  const injector = partFor("injector").name;
  const trustRoot = (await createAuthority([Math.min(trustRootDays, 0) - 1, trustRootDays])).ca;
  const authority = await createAuthority([-1, 365]);
  const { cert, key } = await authority.issue("CN=injector", [`${injector}.${namespace}.svc`], [-1, 365]);
  const mesh: Installation = {
    kind,
    namespace,
    namespaces,
    revision,
    discoveryUrl: `${urlOf("discovery")}/discover`,
    identityUrl: `${urlOf("identity")}/certify`,
    trustRootSha256: createHash("sha256").update(trustRoot).digest("hex"),
    images: { shell: images.node, distroless: images.app },
  };
  const { uid } = (await api<V1Namespace>(`/api/v1/namespaces/${namespace}`)).metadata!;
  const owned = { name: namespace, ownerReferences: [{ apiVersion: "v1", kind: "Namespace", name: namespace, uid }] };
  const agents = kind === "istio-ambient" ? nodeAgents(mesh) : [];

  function configuration(changes: MeshSettings = {}): [object, object] {
    const { failurePolicy = linkerd && !production ? "Ignore" : "Fail", ...settings } = {
      ...defaults,
      ...installed,
      ...changes,
    };
    return [
      configMap(namespace, "mesh-settings", { data: { settings: JSON.stringify(settings) } }),
      {
        apiVersion: "admissionregistration.k8s.io/v1",
        kind: "MutatingWebhookConfiguration",
        metadata: owned,
        webhooks: webhooks(mesh, injector, authority.ca, failurePolicy),
      },
    ];
  }

  async function ready(): Promise<void> {
    for (const { name } of parts) await own.rolledOut(name);
    for (const { metadata } of agents)
      await own.kubectl("rollout", "status", `daemonset/${metadata.name}`, "--timeout=2m");
    await until("the injector", () => injects(namespaces[0]!, revision));
  }

  const programs = await buildPrograms();
  const everywhere = [namespace, ...namespaces];
  await apply([
    ...routeDefinitions,
    ...rights(mesh, owned),
    ...everywhere.map((one) => configMap(one, programsVolume.name, programs)),
    ...(linkerd
      ? [configMap(namespace, "linkerd-identity-trust-roots", { data: { "ca-bundle.crt": trustRoot } })]
      : everywhere.map((one) => configMap(one, "istio-ca-root-cert", { data: { "root-cert.pem": trustRoot } }))),
    {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { namespace, name: "injector-tls" },
      stringData: { "tls.crt": cert, "tls.key": key },
    },
    ...configuration(),
    ...parts.flatMap((part) => controlPlane(mesh, part, production ? 3 : 1)),
    ...agents,
  ]);
  if (enrol)
    for (const name of namespaces)
      await api(`/api/v1/namespaces/${name}`, "PATCH", { metadata: optIn(mesh, production) });
  await ready();
  return {
    controlPlane: own,
    revision,
    deployments: { discovery: partFor("discovery").name, identity: partFor("identity").name, injector },
    async configure(changes) {
      const [settings, webhook] = configuration(changes);
      await api(`/api/v1/namespaces/${namespace}/configmaps/mesh-settings`, "PATCH", settings);
      await api(`/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/${namespace}`, "PATCH", webhook);
    },
    ready,
  };
}

function optIn({ kind, revision }: Installation, production: boolean): object {
  if (kind === "linkerd")
    return {
      annotations: {
        "linkerd.io/inject": "enabled",
        ...(production && { "config.linkerd.io/default-inbound-policy": "deny" }),
      },
    };
  if (kind === "istio-ambient") return { labels: { "istio.io/dataplane-mode": "ambient" } };
  return { labels: revision === "default" ? { "istio-injection": "enabled" } : { "istio.io/rev": revision } };
}
