// A namespace whose workloads KEDA scales: `web` on its real request rate, and `worker` on its backlog in NATS.
import { cpSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { join } from "node:path";
import { parse } from "yaml";
import { usualEnvironmentFile } from "../../../cli/options.ts";
import { findProgram } from "../../../lab/programs.ts";
import { addImages, api, createNamespace, newUser, until, workload } from "../../kubelets/cluster/index.ts";
import type { Raw } from "../../raw.ts";
import { afterTest, textAt } from "../../scratch.ts";

const [image, natsImage] = ["docker.io/test/keda-shop:1", "docker.io/test/nats:1"];
/** A pod of `web` serves 8 requests a second, and KEDA aims at 6. */
const [capacity, targetRate] = [8, 6];

export const addShopImages = (): Promise<void> =>
  addImages(
    {
      name: image,
      programs: [process.execPath],
      files: { "app.mjs": stripTypeScriptTypes(textAt(import.meta.dirname, "program.ts")) },
      entrypoint: ["node", "/app.mjs"],
    },
    { name: natsImage, programs: [findProgram("nats-server")!], entrypoint: ["nats-server"] },
  );

function nats(): object[] {
  const readinessProbe = { httpGet: { path: "/healthz", port: 8222 }, periodSeconds: 2, timeoutSeconds: 5 };
  const args = ["--jetstream", "--store_dir=/tmp", "--http_port=8222"];
  const [deployment, service] = workload("nats", {
    replicas: 1,
    args,
    container: { image: natsImage, readinessProbe },
  });
  const ports = [4222, 8222].map((port) => ({ name: `tcp-${port}`, port }));
  return [deployment, { ...service, spec: { ...service.spec, ports } }];
}

export async function createShop(prefix: string) {
  const shop = await createNamespace(prefix, { labels: { drills: "allowed" } });
  const hostOf = (service: string): string => `${service}.${shop.name}.svc.cluster.local`;
  const deploy = (role: string, replicas = 1) =>
    shop.deploy(role, { replicas, args: [role, `${capacity}`], container: { image } });
  const get = (path: string, name = ""): Promise<Raw> =>
    api(`/apis/${path.replace(/\w+$/, `namespaces/${shop.name}/$&`)}/${name}`);
  await shop.apply({
    apiVersion: "rbac.authorization.k8s.io/v1",
    kind: "ClusterRole",
    metadata: { name: "keda-users", labels: { "rbac.authorization.k8s.io/aggregate-to-admin": "true" } },
    rules: [{ apiGroups: ["keda.sh"], resources: ["scaledobjects"], verbs: ["*"] }],
  });

  /** With another `valueLocation`, it finds no metric. */
  const rateTrigger = (valueLocation = "rate") => ({
    type: "metrics-api",
    metadata: { url: `http://${hostOf("metrics")}/`, valueLocation, targetValue: `${targetRate}` },
  });

  /** From 1 to 4 pods, unless `spec` says otherwise. */
  async function autoscale(name: string, spec: object): Promise<void> {
    await shop.apply({
      apiVersion: "keda.sh/v1alpha1",
      kind: "ScaledObject",
      metadata: { name },
      spec: { scaleTargetRef: { name }, minReplicaCount: 1, maxReplicaCount: 4, pollingInterval: 2, ...spec },
    });
    await until(`the autoscaler of ${name} to have run`, async () => {
      const { items } = await get("autoscaling/v2/horizontalpodautoscalers");
      return items[0]?.status?.conditions?.length > 0;
    });
  }

  async function startWeb(spec: object = {}, replicas = 1): Promise<void> {
    const [, service] = workload("hub");
    const ports = [{ port: 80, targetPort: 9090 }];
    await shop.apply({ ...service, metadata: { name: "metrics" }, spec: { ...service.spec, ports } });
    await Promise.all([deploy("hub"), deploy("web", replicas)]);
    await autoscale("web", { triggers: [rateTrigger()], ...spec });
  }

  async function startWorker(spec: object = {}): Promise<void> {
    await shop.apply(...nats());
    await shop.rolledOut("nats");
    await deploy("worker");
    const metadata = {
      ...{ natsServerMonitoringEndpoint: `${hostOf("nats")}:8222`, account: "$G" },
      ...{ stream: "payments", consumer: "ledger", lagThreshold: "100" },
    };
    await autoscale("worker", { triggers: [{ type: "nats-jetstream", metadata }], ...spec });
  }

  const untilCondition = (name: string, type: string) =>
    until(`the condition ${type} of ${name}`, async () => {
      const { status } = await get("keda.sh/v1alpha1/scaledobjects", name);
      return status.conditions.some((one: Raw) => one.type === type && one.status === "True");
    });

  /** The namespace's admin, or with `namespaces` the cluster's. FIREDRILL_TEST_KEEP=<folder> keeps their runs. */
  async function initUser({ namespaces, edit }: { namespaces?: string[]; edit?: (environment: Raw) => void } = {}) {
    const user = newUser({ place: "inside", ...(!namespaces && { kubeconfig: await shop.admin() }) });
    const scope = [shop.name, ...(namespaces ?? [])].map((name) => `--namespace=${name}`);
    await user.expectExit(0, "init", "--name", shop.name, ...scope);
    const environment = parse(textAt(user.folder, usualEnvironmentFile));
    environment.limits.podsOfWorkload = "all";
    edit?.(environment);
    user.write(usualEnvironmentFile, environment);
    const keep = process.env["FIREDRILL_TEST_KEEP"];
    if (keep) afterTest(() => cpSync(user.folder, join(keep, shop.name), { recursive: true }));
    return user;
  }

  return { ...shop, image, startWeb, startWorker, rateTrigger, untilCondition, initUser };
}

export type Shop = Awaited<ReturnType<typeof createShop>>;
