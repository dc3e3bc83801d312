// What runs on the control plane and on each node, with its configuration.
import { randomUUID } from "node:crypto";
import { createClusterCertificates } from "../../../lab/kubernetes/certificates.ts";
import { put } from "../../scratch.ts";
import { kubeconfigWith } from "./api.ts";
import type { Machine } from "./boot.ts";
import { images } from "./images.ts";
import {
  apiPort,
  apiServiceAddress,
  apiSocket,
  clusterAdmin,
  controlPlaneAddress,
  dnsAddress,
  inPrograms,
  inState,
  nodes,
  podRange,
  serviceRange,
  stackedEtcd,
  type ClusterNode,
} from "./layout.ts";
import type { Command } from "./processes.ts";
import { defineControlPlane } from "../../control-plane.ts";

const etcd = "http://127.0.0.1:2379";

const kubeconfigOf = (name: string): string => inState(`${name}.kubeconfig`);
const kubeconfigFlag = (name: string): string => `--kubeconfig=${kubeconfigOf(name)}`;

/** Writes the credentials and the configuration files. */
export async function configureMachines(isStacked: boolean): Promise<Machine[]> {
  return [await controlPlane(isStacked), ...nodes.map(worker)];
}

async function writeCredentials() {
  const certificates = await createClusterCertificates([
    controlPlaneAddress,
    apiServiceAddress,
    "kubernetes.default.svc",
  ]);
  const frontProxy = await createClusterCertificates(["front-proxy"]);
  put(inState(), "ca.pem", certificates.ca);
  for (const part of ["ca", "cert", "key"] as const) put(inState(), `front-proxy-${part}.pem`, frontProxy[part]);
  const users = [
    { file: "admin", user: "admin", group: "system:masters" },
    ...["kube-controller-manager", "kube-scheduler", "kube-proxy"].map((file) => ({
      file,
      user: `system:${file}`,
      group: "system:masters",
    })),
    ...nodes.map(({ name }) => ({ file: name, user: `system:node:${name}`, group: "system:nodes" })),
  ].map((user) => ({ ...user, token: randomUUID() }));
  for (const { file, token } of users) put(inState(), `${file}.kubeconfig`, kubeconfigWith(token), 0o600);
  return { tls: certificates, users };
}

async function controlPlane(isStacked: boolean): Promise<Machine> {
  const { apiServer, controllers, signingKey } = defineControlPlane({
    ...(await writeCredentials()),
    folder: inState(),
    etcd: [isStacked ? stackedEtcd[0]! : etcd],
    address: controlPlaneAddress,
    port: apiPort,
    serviceRange,
    kubeconfigOf,
    apiServer: {
      "authorization-mode": "Node,RBAC",
      "enable-admission-plugins": "NodeRestriction",
      "allow-privileged": true,
      // API aggregation, for metrics-server.
      "proxy-client-cert-file": inState("front-proxy-cert.pem"),
      "proxy-client-key-file": inState("front-proxy-key.pem"),
      "requestheader-client-ca-file": inState("front-proxy-ca.pem"),
      "requestheader-allowed-names": "kube-apiserver",
      "requestheader-username-headers": "X-Remote-User",
      "requestheader-group-headers": "X-Remote-Group",
      "requestheader-extra-headers-prefix": "X-Remote-Extra-",
    },
  });
  const rateLimit = { "kube-api-qps": 200, "kube-api-burst": 400 };
  const ownEtcd: Command = [
    "etcd",
    "--data-dir=/run/etcd",
    `--listen-client-urls=${etcd}`,
    `--advertise-client-urls=${etcd}`,
  ];
  const daemons: Command[] = [
    ...(isStacked ? [] : [ownEtcd]),
    apiServer,
    ...controllers({
      scheduler: rateLimit,
      controllerManager: {
        ...rateLimit,
        "root-ca-file": inState("ca.pem"),
        "service-account-private-key-file": signingKey,
        "flex-volume-plugin-dir": "/var/lib/volume-plugins",
        // A busy machine must not look like lost nodes, except where nodes are lost on purpose.
        "node-monitor-grace-period": isStacked ? "50s" : "3m",
        "horizontal-pod-autoscaler-sync-period": "5s",
      },
    }),
    // For webhooks and for clients `inside`. It needs the name of some node.
    kubeProxy(nodes[0]!),
    // Lets tests reach the API from outside the cluster's network, without a process for each request.
    ["kubectl", "proxy", `--kubeconfig=${clusterAdmin}`, `--unix-socket=${apiSocket}`],
  ];
  return { name: "control-plane", daemons };
}

function kubeProxy({ name }: ClusterNode): Command {
  return [
    "kube-proxy",
    kubeconfigFlag("kube-proxy"),
    `--hostname-override=${name}`,
    "--proxy-mode=nftables",
    `--cluster-cidr=${podRange}`,
    "--oom-score-adj=0",
    // Zero leaves the kernel's settings alone.
    ...["max-per-core", "tcp-timeout-established", "tcp-timeout-close-wait"].map((key) => `--conntrack-${key}=0`),
  ];
}

function worker(node: ClusterNode): Machine {
  const kubelet: Command = [
    "kubelet",
    kubeconfigFlag(node.name),
    `--config=${kubeletConfig(node)}`,
    `--node-ip=${node.address}`,
    // Jitter may double it, and each of metrics-server's scrapes should find a new sample.
    "--housekeeping-interval=5s",
    `--node-labels=topology.kubernetes.io/zone=${node.zone}`,
  ];
  return { name: node.name, daemons: [["containerd", `--config=${containerdConfig(node)}`], kubelet, kubeProxy(node)] };
}

function containerdConfig(node: ClusterNode): string {
  const ipam = { type: "host-local", subnet: node.podRange, routes: [{ dst: "0.0.0.0/0" }] };
  put(
    inState(node.name),
    "cni/pods.conflist",
    JSON.stringify({ cniVersion: "1.0.0", name: "pods", plugins: [{ type: "ptp", ipam }] }),
  );
  const config = `version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${images.pause}"
restrict_oom_score_adj = true
disable_apparmor = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "${inPrograms("conda/lib/cni")}"
conf_dir = "${inState(node.name, "cni")}"
`;
  return put(inState(node.name), "containerd.toml", config);
}

function kubeletConfig({ name }: ClusterNode): string {
  const config = {
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    // The API server has no client certificate, and only the cluster's own network reaches a kubelet.
    authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
    authorization: { mode: "AlwaysAllow" },
    clusterDNS: [dnsAddress],
    clusterDomain: "cluster.local",
    resolvConf: "",
    staticPodPath: inState(name, "manifests"),
    failCgroupV1: false,
    failSwapOn: false,
    oomScoreAdj: 0,
    makeIPTablesUtilChains: false,
    volumePluginDir: "/var/lib/volume-plugins",
    // The disk is this machine's, however full, and an image that was collected can't be pulled again.
    evictionHard: { "memory.available": "100Mi" },
    imageGCHighThresholdPercent: 100,
  };
  return put(inState(name), "kubelet.json", JSON.stringify(config));
}
