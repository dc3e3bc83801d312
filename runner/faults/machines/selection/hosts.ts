/** Whether a fault inside a machine leaves the pods and tasks there running. In doubt, it doesn't. */
import type { FaultPlan, Inventory, Target } from "../../../core/index.ts";
import { nodeOfTarget } from "../../../kinds/index.ts";
import type { Chosen } from "./targets.ts";

type HostEffect = Pick<FaultPlan, "sparesHosts" | "podsHit">;

/** The agents, runtimes and network daemons of nodes. They may run in a container, or listen on a port of their own. */
const hostServices =
  /^(kube(let|lite|-proxy|-router)|k3s|k0s|rke2|containerd$|dockerd|crio|cri-dockerd|amazon-ecs|systemd|cilium|calico|flanneld|aws-k8s-agent|ovs|ovn|ztunnel|tailscaled)/;

/** The ports of DNS, the API server and the kubelet. A proxy or a cache on a node may listen on the first three. */
const hostServicePorts = [53, 6443, 8443, 10250];
/** A node also needs HTTPS, for a hosted API server, and the ports of BGP, VXLAN, Geneve and WireGuard, for its pods. */
const hostTrafficPorts = [...hostServicePorts, 443, 179, 4789, 8472, 6081, 51820, 51871];

/**
 * The effect of a fault on these processes. A machine can do without one that belongs to a pod, and without a server
 * such as etcd or PostgreSQL. What else it needs can't be known.
 */
export function effectOfProcesses({ places, targets }: Chosen, { kubernetes }: Inventory): HostEffect {
  const pods = new Set<string>();
  for (const { target, processes, cgroups, footprint } of places) {
    if (processes.some((one) => hostServices.test(one.split(" ").slice(2).join(" ")))) return {};
    // Nothing here says which of its machine's tasks a container of ECS belongs to.
    if (cgroups.some((path) => /\/ecs(\/|tasks)/.test(path))) return {};
    // The systemd cgroup driver writes a uid with underscores.
    const uids = cgroups.flatMap((path) => /.*pod([\da-f_-]{32,36})/.exec(path)?.[1]?.replaceAll("_", "-") ?? []);
    const own = kubernetes?.pods.filter(({ uid, staticUid = uid }) => uids.includes(staticUid)) ?? [];
    const isServer = footprint.ports.length > 0 && !footprint.ports.some((port) => hostServicePorts.includes(port));
    const isInPods = own.length > 0 && cgroups.every((path) => path.includes("pod"));
    const isMember = targets.some(({ id, etcdMember }) => id === target && etcdMember !== undefined);
    if (!isInPods && !isServer && !isMember) return {};
    for (const { uid } of own) pods.add(uid);
  }
  return sparing([...pods]);
}

/** The effect of a fault on these ports of whole machines. It includes their containers' traffic. */
export function effectOnPorts(
  ports: readonly number[],
  machines: readonly Target[],
  { kubernetes }: Inventory,
): HostEffect {
  if (ports.some((port) => hostTrafficPorts.includes(port))) return {};
  const nodes = new Set(machines.flatMap((machine) => nodeOfTarget(machine, kubernetes?.nodes)?.name ?? []));
  const pods = (kubernetes?.pods ?? []).filter(
    ({ node = "", healthChecks = [] }) => nodes.has(node) && healthChecks.some(({ port }) => ports.includes(port)),
  );
  return sparing(pods.map(({ uid }) => uid));
}

function sparing(podsHit: readonly string[]): HostEffect {
  return { sparesHosts: true, ...(podsHit.length > 0 && { podsHit }) };
}
