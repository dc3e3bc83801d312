// What some built-in drills need and the simulated platform lacks. It only has to exist and be healthy: a fault that
// does nothing, or that hits a bystander, gives it nothing to react to.
import type { Clock, MeshKind } from "../../runner/core/index.ts";
import type { PostgresClient } from "../../runner/platform/postgres/client.ts";
import type { World } from "../../runner/platform/world.ts";
import type { Raw } from "../raw.ts";
import { choreCommands } from "../runner/faults/etcd/fake-chores.ts";
import type { FakeKubernetes } from "../runner/faults/kubernetes/fake-kubernetes.ts";
import { enrol, injectorWebhook } from "../runner/faults/mesh/fake-mesh.ts";
import { zones } from "../runner/sample-platform.ts";
import { brokerSet } from "./events/event-log.ts";
import type { DrawnLife, DrawnPlatform } from "./life.ts";
import type { SimulatedPlatform } from "./platform.ts";
import { Scene, type Actor } from "./scene.ts";
import { database } from "./services.ts";
import { workerRole } from "./workers.ts";

type Settings = Readonly<Record<string, unknown>>;

export interface Backdrop {
  readonly drills: RegExp;
  readonly parameters?: Settings;
  readonly platform?: Partial<DrawnPlatform>;
  /** Sections of the environment file. */
  readonly environment?: Settings;
  /** Adds objects to the platform before the drill is planned. */
  add?(platform: SimulatedPlatform, clock: Clock): void;
  /** Replaces some clients. */
  clients?(world: World, platform: SimulatedPlatform): Partial<World>;
  /** The keys of `select` that aim its faults at a bystander, if the usual ones don't do. */
  readonly bystander?: Settings;
}

export const topic = "orders.placed";
const web = { namespace: "shop", workload: "deployment/web", service: "web" };
const pots = { namespace: "bank", owner: "deployment/pots" };
/** The fake managed services have this tag. */
const optIn = { chaos: "allowed" };
const withoutAws = { aws: undefined, roles: undefined };
const postgres = {
  ledger: { url: "postgres://ledger.c9akciq32.eu-west-1.rds.amazonaws.com/drills", username: "firedrill" },
};

/** The first that matches a drill's name applies. */
export const backdrops: readonly Backdrop[] = [
  { drills: /^mesh-/, parameters: web, add: addMeshes, bystander: pots },
  { drills: /^(capacity-loss-under-load|traffic-surge)/, parameters: web, add: addAutoscaler, bystander: pots },
  {
    drills: /^primary-pod-/,
    environment: {
      postgres,
      roleLookups: {
        primary: { among: { namespace: "shop", owner: "statefulset/db" }, label: { role: "primary" } },
        other: { among: { namespace: "shop", owner: "statefulset/cache" }, label: { role: "primary" } },
      },
    },
    add: (platform) => ["db", "cache"].forEach((name) => addReplicated(platform, name)),
    clients: withPostgres,
    bystander: { role: "other" },
  },
  {
    drills: /^primary-/,
    platform: {
      lateEffects: {
        database: { failoverMs: 5_000, stepsDownMs: 0, rejoinsMs: 0, isSynchronous: true, hasHealthCheck: false },
      },
    },
    environment: { postgres },
    clients: withPostgres,
  },
  {
    drills: /^broker-(cut-off|frozen|kill)$/,
    parameters: { port: database.port },
    environment: { roleLookups: { "topic-leader": { among: { role: workerRole }, broker: "leader", topic } } },
    clients: withBrokersOnWorkers,
  },
  {
    drills: /^(ecs-task-stop|elasticache-failover|rds-failover)$/,
    parameters: { database: "ledger" },
    environment: { postgres },
    add: ({ aws }) => void aws.managed.populate(),
    clients: withPostgres,
    // The simulated URL is served by pods, which use none of them.
    bystander: { names: ["orders", "sessions", "web"] },
  },
  {
    drills: /^aws-zone-loss$/,
    parameters: { zone: zones[1] },
    environment: { optIn: { tags: optIn } },
    add({ aws: { managed, instances, groups } }) {
      managed.populate();
      for (const { tags } of [...instances.values(), ...groups.values()]) Object.assign(tags, optIn);
    },
  },
  {
    drills: /^etcd-(defrag|member-add|member-replace|restore)$/,
    environment: { commands: choreCommands },
    clients: withFragmentedEtcd,
  },
  {
    drills: /^pods\/etcd-quorum-loss$/,
    environment: withoutAws,
    add: addEtcdPods,
    bystander: { ...pots, etcdMember: undefined, pick: 1 },
  },
  {
    drills: /^pods\//,
    environment: withoutAws,
    add: addEtcdPods,
    bystander: { names: ["pots-abc-1"], leader: undefined, follower: undefined },
  },
  {
    drills: /^survey-machines-lost$/,
    parameters: { "auto-scaling-group": `${workerRole}-${zones[0]}` },
    bystander: { tags: { "aws:autoscaling:groupName": `${workerRole}-${zones[1]}` } },
  },
  {
    drills: /^hosts\/node-loss$/,
    environment: {
      ...withoutAws,
      etcd: undefined,
      reach: { ssh: { user: "drills" } },
      // A listed host's name is its id, by which the simulated workers are reached.
      machines: [1, 2, 3, 4, 5, 6].map((n) => ({ name: `i-w${n}`, address: `10.200.2.${n}`, tags: optIn })),
    },
  },
];

/** Long enough for the pods that a backdrop adds to get ready. */
const settlesMs = 5_000;

export async function sceneWith(life: DrawnLife, backdrop: Backdrop): Promise<Scene> {
  const scene = new (class extends Scene {
    override begin(...args: Parameters<Scene["begin"]>): Actor {
      const actor = super.begin(...args);
      // In place, as some of its clients use the others.
      Object.assign(actor.world, backdrop.clients?.({ ...actor.world }, this.platform));
      return actor;
    }
  })(life);
  backdrop.add?.(scene.platform, scene.clock);
  scene.platform.changed();
  await scene.clock.advance(settlesMs);
  return scene;
}

function addDeployment(fake: FakeKubernetes, namespace: string, name: string, labels: object = {}): void {
  fake.put("deployments", {
    metadata: { name, namespace, labels: { app: name, ...labels } },
    spec: { replicas: 1, template: { metadata: { labels: { app: name } } } },
    status: {},
  });
}

/** Deployment web is in Linkerd. Deployment pots is in Istio, so that it has a control plane of its own. */
function addMeshes({ aws: { kubernetes: fake } }: SimulatedPlatform, clock: Clock): void {
  fake.get("namespaces", "shop", "").metadata.annotations = { "linkerd.io/inject": "enabled" };
  for (const name of ["destination", "identity", "proxy-injector"])
    addDeployment(fake, "system", name, { "linkerd.io/control-plane-component": name });
  addDeployment(fake, "istio-system", "istiod");
  for (const [namespace, name] of Object.entries({ system: "proxy-injector", "istio-system": "istiod" })) {
    const webhook = { ...injectorWebhook, clientConfig: { service: { namespace, name } } };
    fake.put("namespaces", { metadata: { name: namespace, labels: { "control-plane": "true", ...optIn } } });
    fake.put("services", { metadata: { name, namespace }, spec: { selector: { app: name } } });
    // Istio's webhook is only called for the pods that ask for it.
    const objectSelector = name === "istiod" ? { matchLabels: { app: "pots" } } : undefined;
    fake.put("mutatingwebhookconfigurations", { metadata: { name }, webhooks: [{ ...webhook, objectSelector }] });
  }
  for (const service of [fake.get("services", "web"), fake.get("services", "pots", "bank")])
    Object.assign(service.spec, { clusterIP: "10.96.0.7", ports: [{ name: "http", port: 80, targetPort: 8080 }] });

  const meshes: Readonly<Record<string, MeshKind>> = { web: "linkerd", pots: "istio" };
  onEachPod(fake, (pod) => {
    const { metadata, spec, status } = pod;
    const now = new Date(clock.wall()).toISOString();
    status.conditions[0].lastTransitionTime ??= now;
    if (metadata.creationTimestamp !== undefined) return;
    metadata.creationTimestamp = now;
    const { template } = fake.get("deployments", metadata.labels.app, metadata.namespace)?.spec ?? {};
    metadata.annotations = { ...metadata.annotations, ...template?.metadata.annotations };
    const kind = meshes[metadata.labels.app];
    if (!kind) return;
    enrol(pod, kind);
    // The simulation looks after a pod's first container, which is now the proxy.
    const [app] = status.containerStatuses;
    app.state = { running: {} };
    status.containerStatuses.unshift({ ...app, name: spec.containers[0].name, containerID: "containerd://proxy" });
    spec.containers[0].resources = spec.containers[1].resources;
  });
}

/** As a webhook does, and to the pods that are already there. */
function onEachPod(fake: FakeKubernetes, mutate: (pod: Raw) => void): void {
  const { onChange } = fake;
  fake.onChange = (resource, object, isGone) => {
    if (resource === "pods") mutate(object);
    onChange(resource, object, isGone);
  };
  for (const pod of fake.all("pods")) fake.put("pods", pod);
}

/** It is content with the pods that Deployment web has. */
function addAutoscaler({ aws: { kubernetes: fake } }: SimulatedPlatform): void {
  const { replicas } = fake.get("deployments", "web").spec;
  const cpu = { type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 60 } } };
  addDeployment(fake, "kube-system", "metrics-server");
  fake.put("horizontalpodautoscalers", {
    metadata: { name: "web", namespace: "shop" },
    spec: { scaleTargetRef: { kind: "Deployment", name: "web" }, maxReplicas: 2 * replicas, metrics: [cpu] },
    status: {
      currentReplicas: replicas,
      desiredReplicas: replicas,
      currentMetrics: [{ type: "Resource", resource: { name: "cpu", current: { averageUtilization: 55 } } }],
      conditions: ["AbleToScale", "ScalingActive"].map((type) => ({ type, status: "True" })),
    },
  });
}

/** A StatefulSet whose first pod is labelled as the primary. */
function addReplicated({ aws: { kubernetes: fake } }: SimulatedPlatform, name: string): void {
  fake.put("statefulsets", {
    metadata: { name, namespace: "shop", labels: { app: name } },
    spec: { replicas: 3, updateStrategy: { type: "RollingUpdate" }, template: { metadata: {} } },
    status: {},
  });
  onEachPod(fake, ({ metadata }) => {
    if (metadata.labels.app === name) metadata.labels.role = metadata.name === `${name}-0` ? "primary" : "replica";
  });
}

/** A pod for each member, which has its name. */
function addEtcdPods({ aws: { kubernetes: fake, instances } }: SimulatedPlatform): void {
  const members = [...instances.values()].filter(({ name }) => name.startsWith("peer-"));
  members.forEach(({ name }, index) => {
    const pod = fake.pod(name.split(".")[0]!, { app: "etcd" }, (index % 6) + 1, { kind: "EtcdCluster", name: "peer" });
    pod.status.containerStatuses[0].state = { running: {} };
  });
}

/** Only a database with free pages shows whether it was defragmented. */
function withFragmentedEtcd(world: World): Partial<World> {
  const sizes = { dbSizeBytes: 9e6, dbSizeInUseBytes: 1e6 };
  return {
    async etcd() {
      const fleet = await world.etcd();
      return {
        ...fleet,
        statuses: async (...timeouts) =>
          (await fleet.statuses(...timeouts)).map((one) => (one instanceof Error ? one : { ...one, ...sizes })),
      };
    },
  };
}

/** A database that commits every row. */
function withPostgres(): Partial<World> {
  const rows = new Set<string>();
  const client: PostgresClient = {
    database: async () => ({
      check: async () => {},
      table: () => ({
        name: "public.firedrill",
        create: async () => {},
        insert: async (id) => void rows.add(id),
        find: async (ids) => ids.filter((id) => rows.has(id)),
        drop: async () => "ours",
      }),
      tableOwners: async () => [],
    }),
    close: () => {},
  };
  return { postgres: async () => client };
}

/** The brokers' host names lead to one worker in each zone. */
function withBrokersOnWorkers(world: World, { aws }: SimulatedPlatform): Partial<World> {
  return {
    async dns() {
      const dns = await world.dns();
      return {
        ...dns,
        async addresses(name: string) {
          const [set, index] = name.split("-");
          return set === brokerSet.name
            ? [aws.instances.get(`i-w${2 * Number(index) + 1}`)!.address!]
            : dns.addresses(name);
        },
      };
    },
  };
}
