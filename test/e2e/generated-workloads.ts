/** Nodes that differ in everything the scheduler looks at, and seeded workloads for them. */
import type { Rng } from "../../runner/core/index.ts";
import type { V1PodSpec } from "../../runner/platform/index.ts";

const [zone, hostname] = ["topology.kubernetes.io/zone", "kubernetes.io/hostname"];
const required = "requiredDuringSchedulingIgnoredDuringExecution";
const cordon = { key: "node.kubernetes.io/unschedulable", effect: "NoSchedule" };
const tainted = (effect: string) => ({ taints: [{ key: "team", value: "data", effect }] });

export const variedNodes = [
  { labels: { [zone]: "a", rack: "1" } },
  { labels: { [zone]: "b", rack: "1", disk: "ssd" } },
  { labels: { [zone]: "c", rack: "2" } },
  { labels: { [zone]: "a", disk: "hdd" }, cpu: "100m" },
  { labels: { [zone]: "b", rack: "2" }, spec: tainted("PreferNoSchedule") },
  { labels: { rack: "3", disk: "ssd" } },
  { labels: { [zone]: "d", disk: "ssd" }, spec: tainted("NoSchedule") },
  { labels: { [zone]: "c", rack: "3" }, spec: tainted("NoExecute") },
  { labels: { [zone]: "a", rack: "2" }, spec: { unschedulable: true, taints: [cordon] } },
].map(({ labels, spec, cpu = "4" }, index) => ({
  metadata: { name: `node-${index}`, labels: { ...labels, [hostname]: `node-${index}`, rank: String(index) } },
  spec,
  status: { capacity: { cpu, memory: "4Gi", pods: "500" }, conditions: [{ type: "Ready", status: "True" }] },
}));

export const plainPod = { containers: [{ name: "app", image: "app" }] };

export function workload(kind: string, name: string, pod: V1PodSpec, spec: object = {}, more: object = {}) {
  const template = { metadata: { labels: { name, ...more } }, spec: pod };
  return { kind, metadata: { name }, spec: { selector: { matchLabels: { name } }, template, ...spec } };
}

const onFirst = (nodes: number) => ({
  nodeAffinity: {
    [required]: {
      nodeSelectorTerms: [{ matchExpressions: [{ key: "rank", operator: "Lt", values: [String(nodes)] }] }],
    },
  },
});

export function generator(rng: Rng) {
  const pick = <T>(...from: T[]): T => rng.sample(from, 1)[0]!;
  const upTo = (max: number): number => 1 + Math.floor(rng.next() * max);
  const maybe = <T>(chance: number, make: () => T): T | undefined => (rng.next() < chance ? make() : undefined);
  const some = <T>(make: () => T): T[] => Array.from({ length: upTo(2) }, make);
  const amount = () => pick<number | string>(1, 2, 9, "10%", "25%", "34%", "50%", "60%", "75%", "100%");
  const labels = () => ({ app: pick("web", "db", "cache"), tier: pick("front", "back") });
  const selector = () =>
    pick<object | undefined>(
      ...[1, 2, 3].map(() => ({ matchLabels: { app: labels().app } })),
      { matchLabels: { tier: labels().tier } },
      { matchExpressions: [{ key: "app", operator: pick("In", "NotIn"), values: ["web", "db"] }] },
      pick({}, undefined),
    );
  const podTerms = () => ({
    [required]: some(() => ({ topologyKey: pick(zone, hostname, "rack"), labelSelector: selector() })),
  });
  const requirement = () =>
    pick<object>(
      { key: zone, operator: pick("In", "NotIn"), values: rng.sample(["a", "b", "c", "d"], 2) },
      { key: "disk", operator: pick("Exists", "DoesNotExist") },
      { key: "rack", operator: pick("Gt", "Lt"), values: ["2"] },
    );
  const ports = () => [{ containerPort: 80, hostPort: pick(80, 81), protocol: pick("TCP", "UDP") }];
  const container = (name: string) => ({
    name,
    image: "app",
    resources: maybe(0.4, () => ({
      [pick("requests", "limits")]: pick<object>({ cpu: pick("50m", "1", "2.5") }, { memory: pick("1Gi", "2500M") }),
    })),
  });

  return {
    labels,

    /** With any size and update strategy. */
    rolling(kind: string, name: string) {
      const [replicas, group] = [upTo(7), { group: `${kind === "DaemonSet" ? "daemons" : "apps"}-${upTo(10)}` }];
      const either = pick<object>({ maxUnavailable: amount(), maxSurge: 0 }, { maxUnavailable: 0, maxSurge: amount() });
      const strategy = (type: string, rollingUpdate: object) =>
        rng.next() < 0.2 ? pick({ type }, {}) : { rollingUpdate };
      if (kind === "DaemonSet")
        return workload(
          kind,
          name,
          { ...plainPod, affinity: onFirst(replicas + 2) },
          { updateStrategy: strategy("OnDelete", either) },
          group,
        );
      const spec =
        kind === "Deployment"
          ? { strategy: strategy("Recreate", pick(either, { maxUnavailable: amount(), maxSurge: amount() })) }
          : {
              podManagementPolicy: "Parallel",
              updateStrategy: strategy("OnDelete", { maxUnavailable: amount(), partition: maybe(0.3, () => upTo(4)) }),
            };
      return workload(kind, name, plainPod, { replicas, ...spec }, group);
    },

    budget(name: string, workloads: readonly string[]) {
      const matchLabels = pick<object>({ name: pick(...workloads) }, { group: `apps-${upTo(10)}` });
      const limit = maybe(0.95, () => ({ [pick("minAvailable", "maxUnavailable")]: maybe(0.9, amount) ?? 0 }));
      return { kind: "PodDisruptionBudget", metadata: { name }, spec: { selector: { matchLabels }, ...limit } };
    },

    /** One pod on a given node, whether or not it fits there. */
    resident(name: string) {
      const resources = { requests: { cpu: pick("100m", "400m"), memory: pick("64Mi", "512Mi") } };
      const pod = {
        nodeName: pick(...variedNodes).metadata.name,
        containers: [{ name: "app", image: "app", resources, ports: maybe(0.15, ports) }],
        affinity: maybe(0.1, () => ({ podAntiAffinity: podTerms() })),
      };
      return workload("Deployment", name, pod, {}, labels());
    },

    /** With any of the scheduler's filters. */
    demandingPod: () =>
      ({
        containers: [{ ...container("app"), ports: maybe(0.15, ports) }],
        initContainers: maybe(0.2, () =>
          ["first", "second"].map((name) => ({ ...container(name), restartPolicy: pick("Always", undefined) })),
        ),
        nodeSelector: maybe(0.1, () => ({ disk: "ssd" })),
        tolerations: maybe(0.5, () =>
          some(() =>
            pick<object>(
              { operator: "Exists" },
              cordon,
              { key: "team", value: pick("data", "web") },
              { key: "team", operator: "Exists", effect: pick("NoSchedule", "NoExecute") },
            ),
          ),
        ),
        affinity: {
          nodeAffinity: maybe(0.3, () => ({
            [required]: { nodeSelectorTerms: some(() => ({ matchExpressions: some(requirement) })) },
          })),
          podAffinity: maybe(0.25, podTerms),
          podAntiAffinity: maybe(0.25, podTerms),
        },
        topologySpreadConstraints: maybe(0.45, () =>
          rng.sample([zone, hostname, "rack"], upTo(2)).map((topologyKey) => ({
            topologyKey,
            maxSkew: upTo(2),
            labelSelector: selector(),
            nodeTaintsPolicy: pick("Honor", undefined),
            ...(maybe(0.1, () => ({ whenUnsatisfiable: "ScheduleAnyway" })) ?? {
              whenUnsatisfiable: "DoNotSchedule",
              minDomains: maybe(0.2, () => upTo(5)),
            }),
          })),
        ),
      }) as V1PodSpec,

    /** A Deployment whose pods exclude each other, on three nodes in three zones. */
    exclusive(name: string, hostPort: number) {
      const apart = {
        topologyKey: pick(zone, hostname),
        labelSelector: { matchLabels: { name } },
        matchLabelKeys: maybe(0.2, () => ["pod-template-hash"]),
      };
      const pod =
        rng.next() < 0.3
          ? {
              containers: [{ name: "app", image: "app", ports: [{ containerPort: 80, hostPort }] }],
              affinity: onFirst(3),
            }
          : { ...plainPod, affinity: { ...onFirst(3), podAntiAffinity: { [required]: [apart] } } };
      const rollingUpdate = { maxUnavailable: pick<number | string>(0, "25%", "25%", "34%") };
      return workload("Deployment", name, pod, { replicas: pick(2, 3, 3), strategy: { rollingUpdate } });
    },
  };
}
