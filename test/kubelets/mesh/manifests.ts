// The control planes, with the names, labels and ports of the real ones.
import type { V1Container, V1LabelSelectorRequirement } from "@kubernetes/client-node";
import { routeDefinitions } from "./crds.ts";
import type { Roles } from "./programs/control-plane.ts";
import { commandOf, programsMount, programsVolume, type Installation, type Kind } from "./programs/model.ts";

export interface Part {
  readonly name: string;
  readonly container: string;
  readonly labels: Record<string, string>;
  readonly roles: Roles;
}

export type FailurePolicy = "Ignore" | "Fail";

const serviceAccountName = "mesh";

export function partsOf(kind: Kind, namespace: string, revision: string): Part[] {
  if (kind !== "linkerd") {
    const name = revision === "default" ? "istiod" : `istiod-${revision}`;
    const roles = { discovery: 15012, identity: 15012, injector: 15017, admin: 15014 };
    return [{ name, container: "discovery", labels: { app: "istiod", "istio.io/rev": revision }, roles }];
  }
  return Object.entries({
    destination: { discovery: 8086, admin: 9996 },
    identity: { identity: 8080, admin: 9990 },
    "proxy-injector": { injector: 8443, admin: 9995 },
  }).map(([container, roles]) => ({
    name: `linkerd-${container}`,
    container,
    labels: { "linkerd.io/control-plane-component": container, "linkerd.io/control-plane-ns": namespace },
    roles,
  }));
}

function podOf(mesh: Installation, container: V1Container, mountPath: string, volume: object) {
  const env = [
    { name: "MESH", value: JSON.stringify(mesh) },
    { name: "NODE_NAME", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } },
  ];
  // Without a request, a pod gets next to no CPU beside those that have one.
  const resources = { requests: { cpu: container.name === "istio-proxy" ? "200m" : "50m" } };
  const mount = { name: "own", mountPath, ...("hostPath" in volume && { mountPropagation: "HostToContainer" }) };
  return {
    serviceAccountName,
    containers: [{ image: mesh.images.distroless, env, resources, volumeMounts: [programsMount, mount], ...container }],
    volumes: [programsVolume, { name: mount.name, ...volume }],
  };
}

const readyAt = (path: string, port: number) => ({
  startupProbe: { httpGet: { path, port }, periodSeconds: 1, failureThreshold: 600 },
  readinessProbe: { httpGet: { path, port }, timeoutSeconds: 5 },
});

export function controlPlane(mesh: Installation, { name, container, labels, roles }: Part, replicas: number): object[] {
  const metadata = { name, namespace: mesh.namespace, labels };
  const ports = [...new Set(Object.values(roles))];
  const main = {
    name: container,
    command: commandOf("control-plane", JSON.stringify(roles)),
    ...(container === "identity" && { args: ["-identity-issuance-lifetime=24h0m0s"] }),
    ports: ports.map((containerPort) => ({ containerPort })),
    securityContext: { runAsUser: mesh.kind === "linkerd" ? 2103 : 1337 },
    ...readyAt("/ready", roles.admin),
  };
  const template = {
    metadata: { labels },
    spec: podOf(mesh, main, "/tls", { secret: { secretName: "injector-tls" } }),
  };
  const exposed = ports.map((port) => ({
    name: `tcp-${port}`,
    port: port === roles.injector ? 443 : port,
    targetPort: port,
  }));
  return [
    { apiVersion: "v1", kind: "Service", metadata, spec: { selector: labels, ports: exposed } },
    {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata,
      spec: { replicas, selector: { matchLabels: labels }, template },
    },
  ];
}

/** Ambient's two DaemonSets. Both enter the network namespaces of their node's pods. */
export function nodeAgents(mesh: Installation) {
  const securityContext = { runAsUser: 0, runAsGroup: 1337, capabilities: { add: ["NET_ADMIN", "SYS_ADMIN"] } };
  const optOut = { "istio.io/dataplane-mode": "none", "sidecar.istio.io/inject": "false" };
  return Object.entries({
    ztunnel: {
      name: "istio-proxy",
      command: commandOf("ztunnel"),
      ports: [{ name: "ztunnel-stats", containerPort: 15020 }],
      ...readyAt("/healthz/ready", 15021),
    },
    "istio-cni-node": { name: "install-cni", image: mesh.images.shell, command: commandOf("cni") },
  }).map(([name, container]) => ({
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: {
      name,
      namespace: mesh.namespace,
      labels: { "app.kubernetes.io/name": name, "istio.io/rev": mesh.revision },
    },
    spec: {
      selector: { matchLabels: { app: name } },
      updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
      template: {
        metadata: { labels: { app: name, ...optOut } },
        spec: podOf(mesh, { ...container, securityContext }, "/host/netns", { hostPath: { path: "/run/netns" } }),
      },
    },
  }));
}

export function rights({ namespace, kind }: Installation, metadata: { name: string }): object[] {
  const rbac = { apiVersion: "rbac.authorization.k8s.io/v1", metadata };
  const account = { name: serviceAccountName, namespace };
  const verbs = ["get", "list", "watch"];
  const rules = [
    { apiGroups: [""], resources: ["namespaces", "services", "configmaps"], verbs },
    { apiGroups: [""], resources: ["pods"], verbs: kind === "istio-ambient" ? [...verbs, "patch"] : verbs },
    { apiGroups: ["discovery.k8s.io", ...routeDefinitions.map(({ spec }) => spec.group)], resources: ["*"], verbs },
  ];
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata: account },
    { ...rbac, kind: "ClusterRole", rules },
    {
      ...rbac,
      kind: "ClusterRoleBinding",
      roleRef: { kind: "ClusterRole", name: metadata.name },
      subjects: [{ kind: "ServiceAccount", ...account }],
    },
  ];
}

const is = (key: string, ...values: string[]) => ({ key, operator: "In", values });
const isNot = (key: string, ...values: string[]) => ({ key, operator: "NotIn", values });
const lacks = (key: string) => ({ key, operator: "DoesNotExist" });

/** By webhook: what a namespace and a pod must match for the injector to be called. */
function selectorsOf({
  kind,
  revision,
}: Installation): Record<string, [V1LabelSelectorRequirement[], V1LabelSelectorRequirement[]]> {
  if (kind === "linkerd") {
    return {
      "linkerd-proxy-injector.linkerd.io": [
        [isNot("config.linkerd.io/admission-webhooks", "disabled")],
        [lacks("linkerd.io/control-plane-component")],
      ],
    };
  }
  const [rev, injection, inject] = ["istio.io/rev", "istio-injection", "sidecar.istio.io/inject"];
  const unmarked = [lacks(rev), lacks(injection)];
  return {
    "rev.namespace.sidecar-injector.istio.io": [[is(rev, revision), lacks(injection)], [isNot(inject, "false")]],
    "rev.object.sidecar-injector.istio.io": [unmarked, [isNot(inject, "false"), is(rev, revision)]],
    ...(revision === "default" && {
      "namespace.sidecar-injector.istio.io": [[is(injection, "enabled")], [isNot(inject, "false")]],
      "object.sidecar-injector.istio.io": [unmarked, [is(inject, "true"), lacks(rev)]],
    }),
  };
}

/** They cover only the installation's namespaces, so several meshes can share a cluster. */
export function webhooks(mesh: Installation, service: string, ca: string, failurePolicy: FailurePolicy): object[] {
  return Object.entries(selectorsOf(mesh)).map(([name, [namespace, pod]]) => ({
    name,
    failurePolicy,
    sideEffects: "None",
    admissionReviewVersions: ["v1"],
    clientConfig: { service: { namespace: mesh.namespace, name: service, path: "/inject" }, caBundle: btoa(ca) },
    rules: [{ operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["pods"] }],
    namespaceSelector: { matchExpressions: [is("kubernetes.io/metadata.name", ...mesh.namespaces), ...namespace] },
    objectSelector: { matchExpressions: pod },
  }));
}
