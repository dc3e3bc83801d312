import { emptySnapshot, type PodNeeds, type Snapshot } from "../../../runner/forecast/snapshot.ts";
import type { Rng } from "../../../runner/core/rng.ts";

const usual: PodNeeds = { cpuMilli: 100, memoryBytes: 1_000, priority: 0, selector: {}, tolerations: [] };

/** A small random cluster: up to three zones, workloads of all sizes, etcd on its own machines or on the nodes. */
export function drawPlatform(rng: Rng): Snapshot {
  const below = (limit: number): number => Math.floor(rng.next() * limit);
  const happens = (share: number): boolean => rng.next() < share;
  const zones = ["a", "b", "c"].slice(0, below(4));
  const zone = (): string => zones[below(zones.length)] ?? "";
  const nodes = Array.from({ length: 1 + below(7) }, (_, index): Snapshot["nodes"][number] => ({
    name: `node-${index}`,
    zone: zone(),
    ready: true,
    cordoned: happens(0.1),
    labels: { pool: happens(0.3) ? "special" : "usual" },
    taints: happens(0.1) ? [{ key: "own", value: "", effect: "NoSchedule" }] : [],
    cpuMilli: 1_000 + 100 * below(10),
    memoryBytes: 10_000 + 1_000 * below(10),
    pods: 12,
  }));
  const needs = [
    usual,
    { ...usual, cpuMilli: 400 },
    { ...usual, memoryBytes: 4_000, selector: { pool: "special" } },
    { ...usual, tolerations: [{ operator: "Exists", effect: "NoSchedule" }], cpuMilli: 50 },
  ];
  const free = new Map(nodes.map(({ name, cpuMilli, memoryBytes, pods }) => [name, { cpuMilli, memoryBytes, pods }]));
  const workloads: Snapshot["workloads"] = [];
  const pods: Snapshot["pods"] = [];
  for (let index = 0; index < 1 + below(6); index += 1) {
    const wants = 1 + below(5);
    const own = below(needs.length);
    const { cpuMilli, memoryBytes } = needs[own]!;
    workloads.push({
      namespace: "shop",
      ref: `deployment/w-${index}`,
      wants,
      checked: true,
      asksItsNode: false,
      hostPort: false,
    });
    for (let pod = 0; pod < wants; pod += 1) {
      const node = nodes[below(nodes.length)]!;
      const room = free.get(node.name)!;
      const fits = room.cpuMilli >= cpuMilli && room.memoryBytes >= memoryBytes && room.pods > 0;
      if (fits)
        Object.assign(room, {
          cpuMilli: room.cpuMilli - cpuMilli,
          memoryBytes: room.memoryBytes - memoryBytes,
          pods: room.pods - 1,
        });
      pods.push({
        namespace: "shop",
        name: `w-${index}-${pod}`,
        workload: `deployment/w-${index}`,
        needs: own,
        ready: fits && happens(0.9),
        ...(fits ? { node: node.name } : {}),
      });
    }
  }
  const machines = Array.from({ length: below(6) }, (_, index) => ({
    id: `i-${index}`,
    name: `peer-${index}`,
    zone: zone(),
    roles: ["etcd"],
    diesWithIt: [],
  }));
  const places = [...machines.map(({ id }) => id), ...nodes.map(({ name }) => name)];
  const members = Array.from({ length: below(8) }, (_, index) => ({
    id: String(index),
    name: `member-${index}`,
    learner: happens(0.1),
    healthy: happens(0.9),
    on: places[below(places.length)]!,
    alarms: [],
  }));
  return {
    ...emptySnapshot,
    nodes,
    needs,
    workloads,
    pods,
    machines,
    ...(members.length > 0 ? { etcd: { members } } : {}),
  };
}
