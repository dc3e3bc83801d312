import { emptySnapshot, type Snapshot } from "../../../runner/forecast/snapshot.ts";
import { forecast, type Forecast } from "../../../runner/forecast/report.ts";

export const zones = ["eu-west-1a", "eu-west-1b", "eu-west-1c"] as const;
const gib = 1024 ** 3;

/** A platform without risks: five etcd members, two nodes in each of three zones, and a service on three of them. */
export function soundPlatform(): Snapshot {
  const zone = (index: number): string => zones[index % zones.length]!;
  const peers = [0, 1, 2, 3, 4].map((index) => ({
    id: `i-${index}`,
    name: `peer-${index}`,
    zone: zone(index),
    group: `peer-${index}`,
    roles: ["etcd"],
    diesWithIt: [],
  }));
  const workers = [0, 1, 2, 3, 4, 5].map((index) => ({
    id: `i-w${index}`,
    name: `worker (i-w${index})`,
    zone: zone(index),
    group: "worker",
    roles: ["worker"],
    diesWithIt: [],
  }));
  return {
    ...emptySnapshot,
    environment: "staging",
    seenAt: "2026-12-20T10:00:00.000Z",
    machines: [...peers, ...workers],
    groups: [
      ...peers.map(({ id, name, zone: own }) => ({
        name,
        min: 1,
        max: 1,
        desired: 1,
        zones: [own],
        suspended: [],
        machines: [id],
      })),
      {
        name: "worker",
        min: 3,
        max: 9,
        desired: 6,
        zones: [...zones],
        suspended: [],
        machines: workers.map(({ id }) => id),
      },
    ],
    etcd: {
      members: peers.map(({ id, name }) => ({
        id: `m-${name}`,
        name,
        learner: false,
        healthy: true,
        on: id,
        version: "3.5.9",
        dbSizeBytes: 1_000_000,
        alarms: [],
      })),
    },
    nodes: workers.map(({ id, zone: own }, index) => ({
      name: `node-${index}`,
      zone: own,
      ready: true,
      cordoned: false,
      machine: id,
      labels: {},
      taints: [],
      cpuMilli: 4_000,
      memoryBytes: 16 * gib,
      pods: 30,
    })),
    needs: [
      {
        cpuMilli: 500,
        memoryBytes: gib,
        priority: 0,
        selector: {},
        tolerations: [{ key: "node.kubernetes.io/unreachable", operator: "Exists", effect: "NoExecute", seconds: 300 }],
      },
    ],
    workloads: [
      { namespace: "bank", ref: "deployment/payments", wants: 3, checked: true, asksItsNode: false, hostPort: false },
    ],
    pods: [0, 1, 2].map((index) => ({
      namespace: "bank",
      name: `payments-${index}`,
      workload: "deployment/payments",
      node: `node-${index}`,
      ready: true,
      needs: 0,
    })),
    services: [{ namespace: "bank", name: "payments", ready: 3, workloads: ["deployment/payments"] }],
    budgets: [
      {
        namespace: "bank",
        name: "payments",
        says: "minAvailable: 2",
        minAvailable: "2",
        pods: 3,
        healthy: 3,
        allowed: 1,
      },
    ],
  };
}

export function platformWith(change: (snapshot: Snapshot) => void): Snapshot {
  const snapshot = structuredClone(soundPlatform());
  change(snapshot);
  return snapshot;
}

export function forecastWith(change: (snapshot: Snapshot) => void): Forecast {
  return forecast(platformWith(change));
}

/** Adds the cluster's DNS, with a pod on each of these nodes. */
export function addNameServer({ workloads, pods, services }: Snapshot, ...nodes: string[]): void {
  const [namespace, ref] = ["kube-system", "deployment/coredns"];
  workloads.push({ ...workloads[0]!, namespace, ref, wants: nodes.length });
  for (const node of nodes) pods.push({ ...pods[0]!, namespace, name: `coredns-${node}`, workload: ref, node });
  services.push({ namespace, name: "kube-dns", ready: nodes.length, workloads: [ref] });
}
