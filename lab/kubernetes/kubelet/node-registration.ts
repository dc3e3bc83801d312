import { release } from "node:os";
import { messageOf } from "../../errors.ts";
import { pause, rfc3339 } from "../../time.ts";
import { isAlreadyExists, isConflict, isNotFound, leases, nodes, type Client } from "../client/index.ts";
import { imagesOnNode } from "../images.ts";
import { kubeletPort, leaseNamespace, type ClusterTiming } from "../names.ts";
import type { Condition, Lease, Node } from "../objects.ts";
import type { NodeIdentity } from "./context.ts";

interface RegistrationOptions {
  /** Times out sooner than the lease expires. */
  readonly client: Client;
  readonly node: NodeIdentity;
  readonly timing: Pick<ClusterTiming, "leaseRenewMs" | "leaseDurationSeconds" | "nodeStatusMs">;
  readonly log: (line: string) => void;
}

interface Registration {
  readonly registered: Promise<Node>;
  close(): void;
}

/** Even an unchanged status is written this often. */
const reportMs = 300_000;

const micros = (): string => new Date().toISOString().replace("Z", "000Z");

/** Registers the Node, renews its Lease, and keeps its status current. */
export function keepRegistered({ client, node, timing, log }: RegistrationOptions): Registration {
  const closing = new AbortController();
  const registered = Promise.withResolvers<Node>();
  let uid: string | undefined;
  let lease: Lease | undefined;
  let reportedMs = -Infinity;

  /**
   * A Node of this name from before, perhaps from an earlier run of this kubelet, is taken over: what others wrote
   * stays.
   */
  async function register(): Promise<Node> {
    const wanted = nodeObject(node, rfc3339());
    try {
      return await client.create(nodes, wanted);
    } catch (error) {
      if (!isAlreadyExists(error)) throw error;
      const { labels, annotations } = wanted.metadata;
      await client.patch(nodes, { name: node.name }, "merge", { metadata: { labels, annotations }, spec: wanted.spec });
      return await client.patch(nodes, { name: node.name }, "strategic", { status: wanted.status }, "status");
    }
  }

  async function report(): Promise<void> {
    try {
      const now = performance.now();
      const known = uid === undefined ? await register() : await client.get(nodes, { name: node.name });
      uid = known.metadata.uid;
      registered.resolve(known);
      if (isShownHealthy(known) && now - reportedMs < reportMs) return;
      const conditions = nodeConditions(known.status?.conditions, rfc3339());
      await client.patch(nodes, { name: node.name }, "strategic", { status: { conditions } }, "status");
      reportedMs = now;
    } catch (error) {
      // Deleted by somebody while it runs: it comes back as a new one.
      if (isNotFound(error)) [uid, lease] = [undefined, undefined];
      throw error;
    }
  }

  async function renew(): Promise<void> {
    const spec = { holderIdentity: node.name, leaseDurationSeconds: timing.leaseDurationSeconds, renewTime: micros() };
    const at = { namespace: leaseNamespace, name: node.name };
    const owner =
      uid === undefined ? {} : { ownerReferences: [{ apiVersion: "v1", kind: "Node", name: node.name, uid }] };
    try {
      if (lease) lease = await client.update(leases, { ...lease, spec: { ...lease.spec, ...spec } });
      else lease = await client.create(leases, { metadata: { ...at, ...owner }, spec });
    } catch (error) {
      lease = undefined;
      if (isAlreadyExists(error) || isConflict(error)) lease = await client.get(leases, at);
      else throw error;
    }
  }

  async function repeat(what: string, periodMs: number, work: () => Promise<void>): Promise<void> {
    while (!closing.signal.aborted) {
      const startedMs = performance.now();
      try {
        await work();
      } catch (error) {
        log(`${what}: ${messageOf(error)}`);
        // Retrying at once would only add to the server's trouble.
        await pause(Math.min(periodMs, 500), closing.signal);
        continue;
      }
      await pause(Math.max(periodMs - (performance.now() - startedMs), 0), closing.signal);
    }
  }

  const failed = (error: unknown): void => log(`the registration ended: ${String(error)}`);
  repeat("node status", timing.nodeStatusMs, report).catch(failed);
  registered.promise.then(() => repeat("lease", timing.leaseRenewMs, renew)).catch(failed);
  return { registered: registered.promise, close: () => closing.abort() };
}

/** An instance type's resources. It fits as many pods as its first interface has addresses. */
interface Capacity {
  readonly cpu: number;
  readonly memoryGib: number;
  readonly pods: number;
}

const capacities: Readonly<Record<string, Capacity>> = {
  "m4.large": { cpu: 2, memoryGib: 8, pods: 9 },
  "m4.xlarge": { cpu: 4, memoryGib: 16, pods: 14 },
  "m4.4xlarge": { cpu: 16, memoryGib: 64, pods: 29 },
};
const usual: Capacity = { cpu: 2, memoryGib: 8, pods: 9 };

const kubeletVersion = "v1.36.2";

export function nodeObject(node: NodeIdentity, now: string): Node {
  const { cpu, memoryGib, pods } = capacities[node.instanceType] ?? usual;
  const resources = {
    "ephemeral-storage": "104845292Ki",
    "hugepages-1Gi": "0",
    "hugepages-2Mi": "0",
    pods: String(pods),
  };
  const memoryKib = memoryGib * 1024 * 1024;
  return {
    apiVersion: "v1",
    kind: "Node",
    metadata: {
      name: node.name,
      labels: {
        "beta.kubernetes.io/arch": "amd64",
        "beta.kubernetes.io/instance-type": node.instanceType,
        "beta.kubernetes.io/os": "linux",
        "failure-domain.beta.kubernetes.io/region": node.region,
        "failure-domain.beta.kubernetes.io/zone": node.zone,
        "kubernetes.io/arch": "amd64",
        "kubernetes.io/hostname": node.name,
        "kubernetes.io/os": "linux",
        "node.kubernetes.io/instance-type": node.instanceType,
        "topology.kubernetes.io/region": node.region,
        "topology.kubernetes.io/zone": node.zone,
      },
      annotations: {
        "node.alpha.kubernetes.io/ttl": "0",
        "volumes.kubernetes.io/controller-managed-attach-detach": "true",
      },
    },
    spec: { providerID: `aws:///${node.zone}/${node.instanceId}` },
    status: {
      capacity: { cpu: String(cpu), memory: `${memoryKib}Ki`, ...resources },
      // A kubelet keeps a tenth of a core and 100 MiB for itself.
      allocatable: { cpu: `${cpu * 1000 - 100}m`, memory: `${memoryKib - 102_400}Ki`, ...resources },
      conditions: nodeConditions(undefined, now),
      addresses: [
        { type: "InternalIP", address: node.address },
        { type: "InternalDNS", address: node.name },
        { type: "Hostname", address: node.name },
      ],
      daemonEndpoints: { kubeletEndpoint: { Port: kubeletPort } },
      nodeInfo: {
        machineID: node.instanceId.replace(/^i-/, "").padStart(32, "0"),
        systemUUID: `ec2${node.instanceId.replace(/^i-/, "").slice(0, 5)}-0000-0000-0000-${node.instanceId.slice(-12)}`,
        bootID: node.instanceId.replace(/^i-/, "").padEnd(32, "0"),
        kernelVersion: release(),
        osImage: "firedrill lab",
        containerRuntimeVersion: "containerd://2.1.9",
        kubeletVersion,
        kubeProxyVersion: "",
        operatingSystem: "linux",
        architecture: "amd64",
      },
      images: imagesOnNode(),
    },
  };
}

const healthy = [
  ["MemoryPressure", "False", "KubeletHasSufficientMemory", "kubelet has sufficient memory available"],
  ["DiskPressure", "False", "KubeletHasNoDiskPressure", "kubelet has no disk pressure"],
  ["PIDPressure", "False", "KubeletHasSufficientPID", "kubelet has sufficient PID available"],
  ["Ready", "True", "KubeletReady", "kubelet is posting ready status"],
] as const;

/** The conditions of a healthy node; an unchanged condition keeps its transition time. */
function nodeConditions(before: readonly Condition[] | undefined, now: string): Condition[] {
  return healthy.map(([type, status, reason, message]) => {
    const old = before?.find((each) => each.type === type);
    const lastTransitionTime = old?.status === status ? (old.lastTransitionTime ?? now) : now;
    return { type, status, lastHeartbeatTime: now, lastTransitionTime, reason, message };
  });
}

const isShownHealthy = (node: Node): boolean =>
  healthy.every(([type, status]) =>
    node.status?.conditions?.some((each) => each.type === type && each.status === status),
  );
