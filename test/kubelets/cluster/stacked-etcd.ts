// etcd as kubeadm runs it: a static pod on each node, in the node's network.
import { existsSync } from "node:fs";
import { findProgram } from "../../../lab/programs.ts";
import { put } from "../../scratch.ts";
import { until } from "./api.ts";
import { addImages, pauseImage } from "./images.ts";
import { inState, nodes, type ClusterNode } from "./layout.ts";
import { pidOf } from "./processes.ts";

const image = "docker.io/test/etcd:1";

export const hasStackedEtcd = (): boolean => existsSync(inState(nodes[0]!.name, "manifests/etcd.json"));

/** Kubelets start static pods without an API server. */
export async function startStackedEtcd(): Promise<void> {
  await until("containerd to listen", () =>
    nodes.every(({ name }) => existsSync(`/proc/${pidOf(name)}/root/run/containerd/containerd.sock`)),
  );
  await addImages(pauseImage, { name: image, programs: [findProgram("etcd")!], entrypoint: ["etcd"] });
  for (const node of nodes) put(inState(node.name), "manifests/etcd.json", JSON.stringify(memberOn(node)));
}

function memberOn({ name, address }: ClusterNode): object {
  const flags = {
    name,
    "data-dir": "/data",
    "listen-client-urls": `http://${address}:2379`,
    "advertise-client-urls": `http://${address}:2379`,
    "listen-peer-urls": `http://${address}:2380`,
    "initial-advertise-peer-urls": `http://${address}:2380`,
    "initial-cluster": nodes.map((one) => `${one.name}=http://${one.address}:2380`).join(),
    "pre-vote": true,
  };
  const container = {
    name: "etcd",
    image,
    args: Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`),
    resources: { requests: { cpu: "500m" } },
    livenessProbe: {
      httpGet: { host: address, port: 2379, path: "/version" },
      timeoutSeconds: 15,
      failureThreshold: 8,
    },
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "etcd", namespace: "kube-system", labels: { component: "etcd", tier: "control-plane" } },
    spec: {
      hostNetwork: true,
      containers: [container],
      volumes: [{ name: "data", hostPath: { path: "/run/etcd", type: "DirectoryOrCreate" } }],
    },
  };
}
