import { randomUUID } from "node:crypto";
import { basename, dirname } from "node:path";
import type { KubernetesObject, V1Pod, V1ServiceAccountList } from "@kubernetes/client-node";
import { afterTest, put } from "../../scratch.ts";
import { api, apply, kubeconfigWith, kubectl, podsIn, rolledOut, until } from "./api.ts";
import { startClient, type Client, type ClientOptions } from "./client.ts";
import { inState } from "./layout.ts";
import { workload, type WorkloadOptions } from "./manifests.ts";

export interface Namespace {
  readonly name: string;
  apply(...objects: object[]): Promise<void>;
  /** Applies `workload(name, options)`, and waits for its rollout. */
  deploy(name: string, options?: WorkloadOptions): Promise<void>;
  rolledOut(deployment: string): Promise<void>;
  pods(selector?: string): Promise<V1Pod[]>;
  /** Of all objects of these types, such as `pods` or `batch/v1/jobs`. For polling, where `kubectl` costs too much. */
  names(...types: string[]): Promise<string[]>;
  kubectl(...args: string[]): Promise<string>;
  /** The path of a kubeconfig with the built-in `admin` role here, and no other rights. */
  admin(): Promise<string>;
  client(service: string, options?: ClientOptions): Promise<Client>;
}

/** Its name gets a random suffix. It is deleted after the test, or after all tests if a `before` hook made it. */
export async function createNamespace(
  prefix: string,
  metadata: { labels?: Record<string, string>; annotations?: Record<string, string> } = {},
): Promise<Namespace> {
  const name = `${prefix}-${randomUUID().slice(0, 5)}`;
  const path = `/api/v1/namespaces/${name}`;
  await api("/api/v1/namespaces", "POST", { metadata: { ...metadata, name } });
  afterTest(() => kubectl("delete", "namespace", name, "--wait=false", "--ignore-not-found"));
  await until(
    "the default service account",
    async () => (await api<V1ServiceAccountList>(`${path}/serviceaccounts`)).items.length > 0,
  );
  return namespaceNamed(name);
}

export function namespaceNamed(name: string): Namespace {
  return {
    name,
    apply: (...objects) => apply(objects, name),
    async deploy(deployment, options) {
      await apply(workload(deployment, options), name);
      await rolledOut(name, deployment);
    },
    rolledOut: (deployment) => rolledOut(name, deployment),
    pods: (selector) => podsIn(name, selector),
    names: async (...types) => (await Promise.all(types.map((type) => namesIn(name, type)))).flat(),
    kubectl: (...args) => kubectl(`--namespace=${name}`, ...args),
    admin: () => namespaceAdmin(name),
    client: (service, options) => startClient(name, service, options),
  };
}

async function namesIn(namespace: string, type: string): Promise<string[]> {
  const group = type.includes("/") ? `apis/${dirname(type)}` : "api/v1";
  const { items } = await api<{ items: KubernetesObject[] }>(`/${group}/namespaces/${namespace}/${basename(type)}`);
  return items.map(({ metadata }) => metadata!.name!);
}

/** Gives the service account `team` the built-in `admin` role. @returns the path of its kubeconfig */
export async function namespaceAdmin(namespace: string): Promise<string> {
  const metadata = { name: "team", namespace };
  await apply([
    { apiVersion: "v1", kind: "ServiceAccount", metadata },
    {
      apiVersion: "rbac.authorization.k8s.io/v1",
      kind: "RoleBinding",
      metadata,
      roleRef: { kind: "ClusterRole", name: "admin" },
      subjects: [{ kind: "ServiceAccount", ...metadata }],
    },
  ]);
  const token = await kubectl("create", "token", metadata.name, `--namespace=${namespace}`, "--duration=24h");
  return put(inState("admins"), `${namespace}.kubeconfig`, kubeconfigWith(token.trim(), namespace), 0o600);
}
