// Where the cluster's parts are, on disk and in its network.
import { join, resolve } from "node:path";

/** Outside the checkout, so that all checkouts share one cluster. Nodes hide /run, /var/lib and /var/log. */
export const home = resolve(process.env.FIREDRILL_KUBELETS || "/var/cache/firedrill-kubelets");
/** Downloads, which outlast the cluster. */
export const inPrograms = (...path: string[]): string => join(home, "programs", ...path);
/** Everything else, which is removed with it. */
export const inState = (...path: string[]): string => join(home, "state", ...path);

export const programPath = [
  ...["conda/bin", "debian/usr/bin"].map((folder) => inPrograms(folder)),
  ...["/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"],
].join(":");

export const controlPlaneAddress = "10.88.0.1";
export const apiPort = 6443;
export const podRange = "10.89.0.0/16";
export const serviceRange = "10.96.0.0/16";
export const apiServiceAddress = "10.96.0.1";
export const dnsAddress = "10.96.0.10";

export const nodes = ["a", "b", "c"].map((letter, index) => ({
  name: `node-${letter}`,
  zone: `zone-${letter}`,
  address: `10.88.0.${11 + index}`,
  podRange: `10.89.${1 + index}.0/24`,
}));
export type ClusterNode = (typeof nodes)[number];

/** With kubeadm's stacked etcd: a static pod on each node. The API server then uses the member on the first node. */
export const stackedEtcd = nodes.map(({ address }) => `http://${address}:2379`);

/** A kubeconfig with all rights. */
export const clusterAdmin = inState("admin.kubeconfig");
export const apiSocket = inState("api.sock");
