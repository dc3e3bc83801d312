// Real Cluster Autoscaler with its kwok provider. It has a group `app` in each zone, and one for the pods of `batch`.
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { cpSync } from "node:fs";
import { basename, join } from "node:path";
import * as dns from "dns-packet";
import { settlesAt } from "../eventually.ts";
import { givenFolder } from "../given.ts";
import { watch } from "../kubelets/autoscaling/witness.ts";
import type { Command } from "../kubelets/cluster/processes.ts";
import { zoneKey, type Reconcile } from "../kwok/cloud.ts";
import { deployment, startKwokCluster } from "../kwok/cluster.ts";
import { optIn, zones } from "../moto/account.ts";
import type { Moto } from "../moto/moto.ts";
import { startService } from "../moto/surged-service.ts";
import type { Raw } from "../raw.ts";
import { afterTest } from "../scratch.ts";

const nodesPath = "/api/v1/nodes";
const clusterIP = "127.96.0.80";

function nodeTemplate(pool: string, zone: string): object {
  const group = `${pool}-${zone.at(-1)!}`;
  const resources = { cpu: "2", memory: "8Gi", pods: "110" };
  // Only the nodes of `app` have opted in, so no drill picks another.
  const labels = { group, pool, [zoneKey]: zone, "kubernetes.io/os": "linux", ...(pool === "app" && optIn) };
  const annotations = { "cluster-autoscaler.kwok.nodegroup/max-count": "4" };
  return {
    ...{ apiVersion: "v1", kind: "Node", metadata: { name: group, labels, annotations } },
    status: { capacity: resources, allocatable: resources },
  };
}

function providerSettings(): object[] {
  const configMap = (name: string, key: string, value: object) => ({
    ...{ apiVersion: "v1", kind: "ConfigMap", metadata: { name } },
    data: { [key]: JSON.stringify(value) },
  });
  const items = [...zones.map((zone) => nodeTemplate("app", zone)), nodeTemplate("batch", zones[0])];
  return [
    configMap("templates", "templates", { apiVersion: "v1", kind: "List", items }),
    configMap("kwok-provider-config", "config", {
      ...{ apiVersion: "v1alpha1", readNodesFrom: "configmap", configmap: { name: "templates" } },
      ...{ nodegroups: { fromNodeLabelKey: "group" }, nodes: { skipTaint: true } },
    }),
  ];
}

/** Each pod asks for more than half a node, unless `cpu` says otherwise. It is available 5 s after its start. */
function workload(name: string, pool: string, replicas: number, cpu = "1200m"): object {
  const containers = [{ name, image: name, resources: { requests: { cpu } } }];
  const object = deployment(name, replicas, { containers, nodeSelector: { pool } });
  return { ...object, spec: { ...object.spec, minReadySeconds: 5 } };
}

/** As on AWS, a lost instance takes its node with it, and a deleted node its instance. One that starts again rejoins. */
function matchNodesToInstances({ boto3 }: Moto): Reconcile {
  const joined = new Set<string>();
  const away = new Map<string, object>();
  return async (api, { running, lost }) => {
    for (const instance of running.filter((one) => away.has(one))) {
      await api.call("POST", nodesPath, away.get(instance));
      away.delete(instance);
    }
    const { items }: Raw = await api.call("GET", nodesPath);
    const nodes = new Map<string, Raw>(items.map((one: Raw) => [basename(one.spec.providerID), one]));
    for (const [instance, { metadata, spec, status }] of nodes) {
      joined.add(instance);
      if (!lost.includes(instance)) continue;
      const { name, labels, annotations } = metadata;
      const { capacity, allocatable } = status;
      away.set(instance, { metadata: { name, labels, annotations }, spec, status: { capacity, allocatable } });
      await api.call("DELETE", `${nodesPath}/${name}`);
      // Kubernetes would take over a minute to delete the pods of a node that is gone.
      const onNode = `fieldSelector=spec.nodeName%3D${name}&gracePeriodSeconds=0`;
      await api.call("DELETE", `/api/v1/namespaces/default/pods?${onNode}`);
    }
    const InstanceIds = running.filter((instance) => joined.has(instance) && !nodes.has(instance));
    if (InstanceIds.length > 0) await boto3("ec2", "terminate_instances", { InstanceIds });
  };
}

/** Stands in for the cluster's DNS, and only knows one name. @returns its address */
async function startNameServer(name: string, data: string): Promise<string> {
  const socket = createSocket("udp4").on("message", (bytes, from) => {
    const { id, questions = [] } = dns.decode(bytes);
    const answers = questions.flatMap((one) =>
      one.name === name && one.type === "A" ? { name, type: one.type, data } : [],
    );
    socket.send(dns.encode({ type: "response", id, questions, answers }), from.port, from.address);
  });
  await once(socket.bind(0, "127.0.0.1"), "listening");
  afterTest(() => socket.close());
  return `127.0.0.1:${socket.address().port}`;
}

interface Options {
  /** Of `web`. */
  readonly replicas: number;
  /** Adds the Deployment `batch`, with one pod on a node of its own. */
  readonly batch?: boolean;
  /** Adds the Deployment `metrics`, with one pod that fits on any node. */
  readonly metrics?: boolean;
  readonly maxNodes?: number;
}

/** A cluster for one test, whose Deployment `web` is ready. FIREDRILL_TEST_KEEP=<folder> keeps its user's runs. */
export async function startCluster(moto: Moto, { replicas, batch = false, metrics = false, maxNodes = 0 }: Options) {
  const given = givenFolder(
    "FIREDRILL_CLUSTER_AUTOSCALER",
    ["cluster-autoscaler", "kwok", "stage-fast.yaml"],
    "test/kwok/README.md",
  );
  const cluster = await startKwokCluster(moto, given, matchNodesToInstances(moto));
  const { api, access, create, get } = cluster;
  await create(
    ...providerSettings(),
    workload("web", "app", replicas),
    ...(metrics ? [workload("metrics", "app", 1, "0")] : []),
    ...(batch ? [workload("batch", "batch", 1)] : []),
  );
  const flags = {
    ...{ "cloud-provider": "kwok", kubeconfig: api.kubeconfig, "leader-elect": false, "max-nodes-total": maxNodes },
    ...{ "scan-interval": "2s", "unremovable-node-recheck-timeout": "2s" },
    ...{ "balance-similar-node-groups": true, "balancing-ignore-label": "group" },
    ...{ "scale-down-unneeded-time": "4s", "scale-down-delay-after-add": "0s", "node-delete-delay-after-taint": "1s" },
    // The provider doesn't know the instance's id that is added to each provider id, and waits for its own to show up.
    "max-node-provision-time": "1h",
  };
  await cluster.startAutoscaler(
    ...["env", "KWOK_PROVIDER_MODE=local", "POD_NAMESPACE=default", given("cluster-autoscaler")],
    ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
  );
  const unavailable = async (): Promise<string[]> =>
    (await get("/apis/apps/v1/deployments")).items.flatMap(({ metadata, spec, status }: Raw) =>
      status.availableReplicas === spec.replicas ? [] : metadata.name,
    );
  await settlesAt([], unavailable, 180_000);

  const witnessCommand = (...args: string[]): Command => ["kubectl", ...access, ...args];
  /** @returns how many ready pods kubectl last printed */
  async function watchReady(name: string): Promise<() => number> {
    const lines = await watch(witnessCommand, ["deployment", name], [".status.readyReplicas"]);
    return () => Number(lines.at(-1)!.fields[0]);
  }
  // Any pod carries any load, until a test lowers the capacity.
  const service = await startService(1_000, { host: clusterIP, replicas: await watchReady("web") });
  const spec = { clusterIP, selector: { app: "web" }, ports: [{ name: "http", port: service.port }] };
  await create({ apiVersion: "v1", kind: "Service", metadata: { name: "web" }, spec });

  const user = moto.newUser({
    ...cluster.environment,
    dns: { server: await startNameServer("web.default.svc", clusterIP) },
    traffic: { hosts: ["*.default.svc"], maxRate: "40/s", maxRequests: 100_000 },
    limits: { zones: 1, instances: 3, nodes: 2, pods: 99, podsOfWorkload: "all" },
  });
  const keep = process.env["FIREDRILL_TEST_KEEP"];
  if (keep) afterTest(() => cpSync(user.home, join(keep, basename(user.home)), { recursive: true }));

  /** Runs firedrill beside `kubectl get nodes --watch`. */
  async function runWitnessed(verb: string, ...args: string[]) {
    const paths = [".type", ".object.metadata.name", ".object.spec.taints[*].key"];
    const events = await watch(witnessCommand, ["nodes", "--output-watch-events"], paths);
    const old: string[] = (await get(nodesPath)).items.map(({ metadata }: Raw) => metadata.name);
    const { code, stdout, stderr } = await user.start(verb, "--env=env.yaml", ...args).ended;
    const named = (type: string, matches: (name: string, taints: string) => boolean): string[] =>
      events.flatMap(({ fields }) => (fields[0] === type && matches(fields[1]!, fields[2]!) ? fields[1]! : []));
    const isScaledIn = (taints: string): boolean => taints.includes("ToBeDeletedByClusterAutoscaler");
    const nodes = {
      added: named("ADDED", (name) => !old.includes(name)),
      scaledIn: named("DELETED", (_, taints) => isScaledIn(taints)),
      lost: named("DELETED", (_, taints) => !isScaledIn(taints)),
    };
    if (process.env["FIREDRILL_TEST_SHOW"]) console.log(stdout, stderr, `exit ${code}; kubectl:`, nodes);
    return { code, output: stdout + stderr, ...nodes };
  }

  /** Runs a drill of the catalogue. Each setting is a parameter, such as `rate=4/s`, or an option. */
  const run = (drill: string, ...settings: string[]) =>
    runWitnessed("run", drill, "--yes", ...settings.map((one) => (one.startsWith("--") ? one : `--set=${one}`)));

  return { ...cluster, user, service, watchReady, runWitnessed, run };
}

export type Cluster = Awaited<ReturnType<typeof startCluster>>;
