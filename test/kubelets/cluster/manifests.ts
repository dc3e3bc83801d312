import type { V1Container, V1Deployment, V1PodSpec, V1Service } from "@kubernetes/client-node";
import { images } from "./images.ts";
import { dnsAddress } from "./layout.ts";

export interface WorkloadOptions {
  /** Default: 2. */
  readonly replicas?: number;
  /** The flags of `app.ts`. */
  readonly args?: string[];
  /** With `false`, a pod is ready as soon as it runs. */
  readonly readinessProbe?: boolean;
  /** Of the pods, which the Service selects by them. Default: `app: <name>`. */
  readonly labels?: Record<string, string>;
  readonly annotations?: Record<string, string>;
  /** Replaces keys of the container `app`. */
  readonly container?: Partial<V1Container>;
  readonly sidecars?: V1Container[];
  /** Replaces keys of the pod's spec. */
  readonly pod?: Partial<V1PodSpec>;
}

/** A Deployment of `test/app`, sound unless the options give it a flaw, and its Service on port 80. */
export function workload(name: string, options: WorkloadOptions = {}): [V1Deployment, V1Service] {
  const {
    replicas = 2,
    args = [],
    readinessProbe = true,
    labels = { app: name },
    annotations = {},
    sidecars = [],
  } = options;
  const metadata = { name, labels };
  const container = {
    name: "app",
    image: images.app,
    args,
    ports: [{ name: "http", containerPort: 8080 }],
    ...(readinessProbe && {
      readinessProbe: { httpGet: { path: "/healthz", port: 8080 }, periodSeconds: 1, timeoutSeconds: 2 },
    }),
    ...options.container,
  };
  const spec = { terminationGracePeriodSeconds: 10, containers: [container, ...sidecars], ...options.pod };
  const template = { metadata: { labels, annotations }, spec };
  return [
    {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata,
      spec: { replicas, selector: { matchLabels: labels }, template },
    },
    {
      apiVersion: "v1",
      kind: "Service",
      metadata,
      spec: { selector: labels, ports: [{ name: "http", port: 80, targetPort: 8080 }] },
    },
  ];
}

/** CoreDNS for kube-system, with the names and labels that kubeadm gives it. */
export function clusterDns(): object[] {
  const [name, labels] = ["coredns", { "k8s-app": "kube-dns" }];
  const rbac = { apiVersion: "rbac.authorization.k8s.io/v1", metadata: { name } };
  const ports = [
    { name: "dns", protocol: "UDP", port: 53 },
    { name: "dns-tcp", protocol: "TCP", port: 53 },
  ];
  const [deployment] = workload(name, {
    labels,
    args: ["-conf", "/etc/coredns/Corefile"],
    container: {
      name,
      image: images.coredns,
      resources: { requests: { cpu: "100m" } },
      ports: ports.map(({ port, ...rest }) => ({ ...rest, containerPort: port })),
      readinessProbe: { httpGet: { path: "/ready", port: 8181 }, periodSeconds: 2, timeoutSeconds: 10 },
      volumeMounts: [{ name, mountPath: "/etc/coredns" }],
    },
    pod: { serviceAccountName: name, volumes: [{ name, configMap: { name } }] },
  });
  const Corefile = ".:53 {\n  ready\n  kubernetes cluster.local in-addr.arpa\n}\n";
  const resources = ["namespaces", "services", "endpoints", "endpointslices"];
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata: { name } },
    {
      ...rbac,
      kind: "ClusterRole",
      rules: [{ apiGroups: ["", "discovery.k8s.io"], resources, verbs: ["list", "watch"] }],
    },
    {
      ...rbac,
      kind: "ClusterRoleBinding",
      roleRef: { kind: "ClusterRole", name },
      subjects: [{ kind: "ServiceAccount", name, namespace: "kube-system" }],
    },
    { apiVersion: "v1", kind: "ConfigMap", metadata: { name }, data: { Corefile } },
    {
      apiVersion: "v1",
      kind: "Service",
      metadata: { name: "kube-dns", labels },
      spec: { clusterIP: dnsAddress, selector: labels, ports },
    },
    deployment,
  ];
}
