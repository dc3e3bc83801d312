import { journalWords } from "../../../../reports/words/endings.ts";
import {
  leasesOfNodes,
  type HitTarget,
  type OpenProbe,
  type Probe,
  type Transition,
} from "../../../../runner/kinds/index.ts";
import { watchCluster } from "../../../../runner/platform/kubernetes/watches.ts";
import { environmentSchema } from "../../../../runner/environment/environment.ts";
import { PodAsker } from "../../../../runner/execution/ask-pods.ts";
import { HealthChecker } from "../../../../runner/targets/index.ts";
import { followHeartbeats } from "../../../../runner/execution/heartbeats.ts";
import type { AskablePod, PodSays } from "../../../../runner/platform/kubernetes/pod-probing.ts";
import type { Target } from "../../../../runner/core/shapes.ts";
import type { World } from "../../../../runner/platform/world.ts";
import type { Select } from "../../../../scenarios/select.ts";
import { FakeKubernetesApi, rawPod } from "../../fake-kubernetes-api.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { askOnce, sampleContext, type Step } from "../aws/sample-fleet.ts";
import { sampleTarget } from "../../sample-platform.ts";

export const zones = ["eu-west-1a", "eu-west-1b", "eu-west-1c"];

export function rawNode(index: number, { ready = true, name = `node-${index}`, instance = `i-${index}` } = {}) {
  const uid = `uid-${name}`;
  return {
    metadata: { name, uid, labels: { "topology.kubernetes.io/zone": zones[(index - 1) % 3], role: "worker" } },
    spec: { providerID: `aws:///eu-west-1a/${instance}` },
    status: {
      conditions: [{ type: "Ready", status: ready ? "True" : "Unknown" }],
      addresses: [
        { type: "Hostname", address: name },
        { type: "InternalIP", address: `10.0.1.${index}` },
      ],
    },
  };
}

interface DeploymentSays {
  readonly ready?: number;
  readonly updated?: number;
  readonly all?: number;
  readonly available?: number;
  readonly generation?: number;
  readonly observed?: number;
}

export function rawDeployment(name: string, replicas: number, says: DeploymentSays = {}) {
  const {
    ready = replicas,
    updated = replicas,
    all = replicas,
    available = ready,
    generation = 1,
    observed = generation,
  } = says;
  return {
    metadata: { name, uid: `uid-deployment-${name}`, generation, labels: { app: name } },
    spec: { replicas, template: { metadata: { labels: { app: name } } } },
    status: {
      replicas: all,
      readyReplicas: ready,
      updatedReplicas: updated,
      availableReplicas: available,
      observedGeneration: observed,
    },
  };
}

export function rawSlice(service: string, pods: readonly { uid: string; ready?: boolean; node?: string }[]) {
  return {
    metadata: { name: `${service}-x`, uid: `uid-slice-${service}`, labels: { "kubernetes.io/service-name": service } },
    endpoints:
      pods.length === 0
        ? null
        : pods.map(({ uid, ready = true, node = "node-1" }, index) => ({
            addresses: [`10.0.0.${index}`],
            conditions: { ready },
            nodeName: node,
            targetRef: { uid },
          })),
  };
}

export const podTarget = (name: string, more: Partial<Target> = {}): Target =>
  sampleTarget("pod", name, { id: `uid-${name}`, namespace: "shop", ...more });

/** Three nodes, Deployment `web` of three pods, one on each, Service `web`. */
export function sampleClusterApi() {
  const clock = simulatedClock();
  const api = new FakeKubernetesApi(clock);
  for (let index = 1; index <= 3; index += 1) {
    api.put("nodes", rawNode(index));
    api.put("pods", rawPod(`web-${index}`, { node: `node-${index}` }));
  }
  api.put("deployments", rawDeployment("web", 3));
  api.put(
    "endpointslices",
    rawSlice(
      "web",
      [1, 2, 3].map((index) => ({ uid: `uid-web-${index}`, node: `node-${index}` })),
    ),
  );
  return { clock, api };
}

/** A node's lease, which its kubelet renews every ten seconds. */
export const rawLease = (node: string) => ({
  metadata: { name: node, uid: `uid-lease-${node}`, namespace: leasesOfNodes },
  spec: { leaseDurationSeconds: 40 },
});

/** The sample cluster's pods, with a readiness probe on a port; all answer except these pods, or `pod/container`s. */
export interface Listening {
  readonly silent: Set<string>;
  /** The API server forwards no request to them. */
  isTunnelDown?: boolean;
  /** What their checks result in. Default: `silent`. */
  readonly as?: PodSays;
}

export const httpCheck = { httpGet: { path: "/health", port: 8080 }, periodSeconds: 10, failureThreshold: 3 };

interface OpenOptions {
  readonly timeoutMs?: number;
  readonly world?: Partial<World>;
  readonly before?: (api: FakeKubernetesApi) => void;
  /** Pods are checked directly, and nodes have leases. */
  readonly listening?: Listening;
}

/** Opens a probe on the sample cluster. */
export async function openOnCluster<P extends object>(
  probe: Probe<P>,
  spec: { select?: Select } & Record<string, unknown> = {},
  { timeoutMs = 3_000, world = {}, before = () => {}, listening }: OpenOptions = {},
) {
  const { clock, api } = sampleClusterApi();
  if (listening) {
    for (const index of [1, 2, 3]) {
      api.put("pods", rawPod(`web-${index}`, { node: `node-${index}`, check: httpCheck }));
      api.put("leases", rawLease(`node-${index}`));
    }
  }
  before(api);
  const kubernetes = watchCluster({ api: async () => api, clock, note: (text) => context.notes.push(text) });
  const heartbeats = listening && (await clock.until(followHeartbeats(kubernetes, clock)));
  const client = {
    async ask({ name, healthChecks }: AskablePod): Promise<PodSays> {
      if (listening?.isTunnelDown) return "unsure";
      const names = [name, ...healthChecks.map(({ container }) => `${name}/${container}`)];
      return names.some((one) => listening?.silent.has(one)) ? (listening?.as ?? "silent") : "answers";
    },
    hasProxy: async () => false,
  };
  const answers =
    listening &&
    new PodAsker({
      healthChecker: new HealthChecker({ pods: async () => client }),
      clock,
      nodes: await clock.until(kubernetes.list({ collection: "nodes" })),
      planned: [],
      note: (fact) => context.notes.push(journalWords.note(fact)),
    });
  const sample = { ...sampleContext(clock, { kubernetes, timeoutMs }), heartbeats, answers };
  const environment = environmentSchema.parse({
    name: "sample",
    kubernetes: { kubeconfig: "/k", context: "c", namespaces: ["shop"] },
  });
  const context = {
    ...sample,
    world: { environment, kubernetes: async () => ({ connection: api }), ...world } as unknown as World,
  };
  const parsed = {
    kind: "x",
    ...probe.schema.parse(Object.fromEntries(Object.entries(spec).filter(([key]) => key !== "select"))),
    ...(spec.select ? { select: spec.select } : {}),
  };
  const open: OpenProbe = await clock.until(probe.open(parsed as never, context));
  const turns: Transition[] = [];
  const ends = open.streams.map((stream) => stream.subscribe?.((turn) => turns.push(turn)));
  await clock.advance(listening ? 1_500 : 20);
  const asked = answers?.begin();
  return {
    asked,
    clock,
    api,
    context,
    open,
    turns,
    ask: () => askOnce(open, clock),
    close: async (): Promise<void> => {
      for (const end of ends) end?.();
      await clock.until(open.close());
      answers?.close();
      heartbeats?.close();
      await clock.until(kubernetes.close());
    },
  };
}

export type OnCluster = Awaited<ReturnType<typeof openOnCluster>>;

/** Steps that change the cluster, or what the faults have hit. */
export const put =
  (...args: Parameters<FakeKubernetesApi["put"]>): Step<OnCluster> =>
  ({ api, clock }) => (api.put(...args), clock.advance(1));
export const remove =
  (name: string): Step<OnCluster> =>
  ({ api, clock }) => (api.remove(`uid-${name}`), clock.advance(1));
export const hit =
  (name: string, more: Partial<HitTarget> = {}): Step<OnCluster> =>
  ({ context }) =>
    context.hits.push({ ...podTarget(name), ...more });
