import { configMaps, defineResource, isNotFound, serviceAccounts, type Client } from "../client/index.ts";
import type { KubeObject, Pod } from "../objects.ts";
import type { ContainerSpec } from "./spec.ts";

export interface PodFacts {
  readonly podIp: string;
  readonly hostIp: string;
  readonly node: string;
  readonly zone: string;
}

export type DataSource = (kind: "ConfigMap" | "Secret", name: string) => Promise<Record<string, string> | undefined>;

export class ConfigError extends Error {
  override readonly name = "ConfigError";
}

/** @throws ConfigError if a variable refers to something missing */
export async function environmentOf(
  pod: Pod,
  container: ContainerSpec,
  facts: PodFacts,
  read: DataSource,
): Promise<Record<string, string>> {
  const env: Record<string, string> = {};
  for (const { prefix = "", configMapRef, secretRef } of container.envFrom ?? []) {
    const [kind, from] = configMapRef ? (["ConfigMap", configMapRef] as const) : (["Secret", secretRef!] as const);
    const data = await read(kind, from.name);
    if (data === undefined && !from.optional) throw new ConfigError(`${kind.toLowerCase()} "${from.name}" not found`);
    for (const [key, value] of Object.entries(data ?? {})) env[prefix + key] = value;
  }
  for (const { name, value, valueFrom } of container.env ?? []) {
    if (valueFrom === undefined || valueFrom === null) env[name] = expand(value ?? "", env);
    else {
      const found = await valueOf(pod, valueFrom, facts, read);
      if (found !== undefined) env[name] = found;
    }
  }
  return env;
}

type ValueSource = NonNullable<NonNullable<ContainerSpec["env"]>[number]["valueFrom"]>;
interface KeySelector {
  name: string;
  key: string;
  optional?: boolean;
}

async function valueOf(pod: Pod, source: ValueSource, facts: PodFacts, read: DataSource): Promise<string | undefined> {
  if (source.fieldRef) return fieldOf(pod, source.fieldRef.fieldPath, facts);
  const selector = source.configMapKeyRef as KeySelector | undefined;
  if (selector) {
    const data = await read("ConfigMap", selector.name);
    const value = data?.[selector.key];
    if (value !== undefined || selector.optional) return value;
    throw new ConfigError(
      data === undefined
        ? `configmap "${selector.name}" not found`
        : `couldn't find key ${selector.key} in ConfigMap ${pod.metadata.namespace}/${selector.name}`,
    );
  }
  throw new ConfigError(`this node can't take a value from ${Object.keys(source).join(", ")}`);
}

export function fieldOf(pod: Pod, path: string, facts: PodFacts): string {
  const { metadata, spec } = pod;
  const entry = /^metadata\.(labels|annotations)\['(.+)'\]$/.exec(path);
  if (entry) {
    const value = metadata[entry[1] as "labels" | "annotations"]?.[entry[2]!];
    // Since 1.35 the binding copies the node's zone into this label; older servers leave it unset.
    return value ?? (entry[2] === "topology.kubernetes.io/zone" ? facts.zone : "");
  }
  const fields: Record<string, string | undefined> = {
    "metadata.name": metadata.name,
    "metadata.namespace": metadata.namespace,
    "metadata.uid": metadata.uid,
    "spec.nodeName": facts.node,
    "spec.serviceAccountName": spec.serviceAccountName ?? "default",
    "status.hostIP": facts.hostIp,
    "status.podIP": facts.podIp,
  };
  const value = Object.hasOwn(fields, path) ? fields[path] : undefined;
  if (value === undefined) throw new ConfigError(`the field path "${path}" is not supported`);
  return value;
}

/** `$(NAME)` is the value of a variable, `$$` a dollar; an unknown name stays as it is. */
export function expand(text: string, env: Readonly<Record<string, string>>): string {
  return text.replace(/\$\$|\$\(([^)]+)\)/g, (found, name: string | undefined) =>
    name === undefined ? "$" : Object.hasOwn(env, name) ? env[name]! : found,
  );
}

interface Secret extends KubeObject {
  /** Base64. */
  data?: Record<string, string>;
}
const secrets = defineResource<Secret>("v1", "Secret", "secrets");

export function dataSource(client: Client, namespace: string): DataSource {
  return async (kind, name) => {
    try {
      if (kind === "ConfigMap") return (await client.get(configMaps, { namespace, name })).data ?? {};
      const { data = {} } = await client.get(secrets, { namespace, name });
      return Object.fromEntries(
        Object.entries(data).map(([key, value]) => [key, Buffer.from(value, "base64").toString()]),
      );
    } catch (error) {
      if (isNotFound(error)) return undefined;
      throw error;
    }
  };
}

export async function serviceAccountToken(
  client: Client,
  pod: Pod,
  audience?: string,
  expirationSeconds = 3_607,
): Promise<string> {
  const { name, namespace, uid } = pod.metadata;
  const request = {
    apiVersion: "authentication.k8s.io/v1",
    kind: "TokenRequest",
    spec: {
      audiences: audience === undefined ? [] : [audience],
      expirationSeconds,
      boundObjectRef: { apiVersion: "v1", kind: "Pod", name, uid },
    },
  };
  const at = { namespace, name: pod.spec.serviceAccountName ?? "default" };
  const answer = (await client.createSubresource(serviceAccounts, at, "token", request)) as {
    status?: { token?: string };
  };
  return answer.status?.token ?? "";
}
