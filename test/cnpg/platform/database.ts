// A Cluster of CloudNativePG, on one local volume for each node, and a user who drills it.
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import type { V1Pod, V1Service } from "@kubernetes/client-node";
import { stringify } from "yaml";
import {
  api,
  apply,
  createNamespace,
  kubectl,
  newUser,
  nodes,
  onNode,
  run,
  until,
} from "../../kubelets/cluster/index.ts";
import type { Namespace, User } from "../../kubelets/cluster/index.ts";
import { afterTest } from "../../scratch.ts";
import { postgresImage } from "./operator.ts";

export interface Database {
  readonly namespace: Namespace;
  /** Leads to the primary, through the Service `db-rw`. */
  readonly url: string;
  instances(): Promise<V1Pod[]>;
  primary(): Promise<V1Pod>;
  /** A merge patch of the Cluster, or of its status. */
  patch(change: object, subresource?: "/status"): Promise<void>;
  /** Waits until all instances are ready, and the replicas are streaming. */
  healthy(): Promise<void>;
  /** Has run `init`, and added what the manual says. */
  newUser(): Promise<User>;
}

interface Cluster {
  readonly spec: { readonly instances: number };
  readonly status?: { readonly phase?: string; readonly readyInstances?: number };
}

export const password = "not-a-real-secret";
export const nameOf = ({ metadata }: V1Pod): string => metadata!.name!;

async function addVolumes(storageClassName: string): Promise<void> {
  const path = `/run/volumes/${storageClassName}`;
  for (const { name } of nodes) await run(onNode(name, "mkdir", "-p", "-m", "777", path));
  const volumes = nodes.map(({ name }) => ({
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: `${storageClassName}-${name}` },
    spec: {
      storageClassName,
      capacity: { storage: "1Gi" },
      accessModes: ["ReadWriteOnce"],
      hostPath: { path },
      nodeAffinity: {
        required: {
          nodeSelectorTerms: [
            { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: [name] }] },
          ],
        },
      },
    },
  }));
  await apply([
    ...volumes,
    {
      apiVersion: "storage.k8s.io/v1",
      kind: "StorageClass",
      metadata: { name: storageClassName },
      provisioner: "kubernetes.io/no-provisioner",
      volumeBindingMode: "WaitForFirstConsumer",
    },
  ]);
  const names = [`storageclass/${storageClassName}`, ...volumes.map(({ metadata }) => `pv/${metadata.name}`)];
  afterTest(() => kubectl("delete", "--wait=false", ...names));
}

/** Three instances with asynchronous replication. */
export async function createDatabase(): Promise<Database> {
  const namespace = await createNamespace("bank", { labels: { drills: "allowed" } });
  await addVolumes(namespace.name);
  await namespace.apply(
    {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "app" },
      type: "kubernetes.io/basic-auth",
      stringData: { username: "app", password },
    },
    {
      apiVersion: "postgresql.cnpg.io/v1",
      kind: "Cluster",
      metadata: { name: "db" },
      spec: {
        instances: 3,
        imageName: postgresImage,
        storage: { size: "1Gi", storageClass: namespace.name },
        bootstrap: { initdb: { database: "app", owner: "app", secret: { name: "app" }, walSegmentSize: 1 } },
        resources: { requests: { cpu: "200m" } },
        postgresql: { parameters: { shared_buffers: "16MB", jit: "off" } },
      },
    },
  );
  const service = `/api/v1/namespaces/${namespace.name}/services/db-rw`;
  await until("the Service db-rw", async () => (await namespace.names("services")).includes("db-rw"));
  const database = databaseIn(namespace, (await api<V1Service>(service)).spec!.clusterIP!);
  await database.healthy();
  return database;
}

export function databaseIn(namespace: Namespace, address: string): Database {
  const path = `/apis/postgresql.cnpg.io/v1/namespaces/${namespace.name}/clusters/db`;
  const url = `postgres://app@${address}:5432/app`;
  const primary = (): Promise<V1Pod> =>
    until("a primary", async () => (await namespace.pods("cnpg.io/instanceRole=primary"))[0]);
  async function isHealthy(): Promise<boolean> {
    const { spec, status } = await api<Cluster>(path);
    if (status?.phase !== "Cluster in healthy state" || status.readyInstances !== spec.instances) return false;
    const query = "select count(*) from pg_stat_replication where state = 'streaming'";
    const psql = ["--container=postgres", "--", "psql", "-XAtc", query];
    const streaming = await namespace.kubectl("exec", nameOf(await primary()), ...psql).catch(String);
    return Number(streaming) === spec.instances - 1;
  }
  return {
    namespace,
    url,
    instances: () => namespace.pods("cnpg.io/podRole=instance"),
    primary,
    patch: (change, subresource) => api(`${path}${subresource ?? ""}`, "PATCH", change),
    healthy: async () => void (await until("the database to be healthy", isHealthy, 400_000)),
    async newUser() {
      const user = newUser({ place: "inside" });
      await user.expectExit(0, "init", "--namespace", namespace.name);
      const among = { namespace: namespace.name, owner: "cluster/db" };
      const settings = {
        roleLookups: { primary: { among, label: { "cnpg.io/instanceRole": "primary" } } },
        postgres: { app: { url, tls: false, password: `\${file:${user.write("password", password)}}` } },
      };
      appendFileSync(join(user.folder, "environments/default.yaml"), stringify(settings));
      await user.expectExit(0, "trust", "environments/default.yaml", "--yes");
      return user;
    },
  };
}
