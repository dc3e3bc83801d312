import { Agent } from "node:http";
import type { Duplex } from "node:stream";
import { exitCodes, type Inventory } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { connect } from "./clients.ts";
import type { EtcdFleet } from "./etcd/index.ts";
import { clientOn, KubernetesFailure, type KubernetesConnection, type KubernetesRequest } from "./kubernetes/index.ts";
import type { MachinesClient } from "./machines/index.ts";
import { takeInventory, withInstances } from "./discovery.ts";
import type { World } from "./world.ts";

/** A healthy platform that exists only as data. */
export interface Description {
  /** Opens an HTTP connection to its AWS, in memory. */
  dialAws(): Duplex;
  /** etcd's members; the first one leads. */
  readonly members: readonly { readonly name: string; readonly clientUrl: string }[];
  /** Its Kubernetes objects by resource, such as `pods`. */
  readonly objects: Readonly<Partial<Record<string, readonly Listed[]>>>;
  /** The address of each Service by its host name. All of them accept connections. */
  readonly serviceAddresses: Readonly<Record<string, string>>;
}

interface Listed {
  readonly metadata: { readonly name: string; readonly namespace?: string | undefined };
  readonly spec?: unknown;
}

/** A check that needs a running platform. */
export interface SkippedCheck {
  readonly what: string;
  /** It was answered with a failure, so the objections of the fault that made it prove nothing. */
  readonly causesObjections?: true;
}

/**
 * A platform that answers from its description, for planning. It opens no socket and starts no program.
 *
 * @param skipped called for each check that needs a running platform
 */
export async function connectDescribed(
  environment: Environment,
  { dialAws, members, objects, serviceAddresses }: Description,
  options: Parameters<typeof connect>[1],
  skipped: (check: SkippedCheck) => void,
): Promise<{ world: World; inventory: Inventory }> {
  const { kubernetes, etcd, reach: _, traffic: _traffic, events: _events, ...rest } = environment;
  const httpAgent = Object.assign(new Agent(), { createConnection: dialAws });
  const requestHandler = { connectionTimeout: 0, requestTimeout: 0, throwOnRequestTimeout: true as const, httpAgent };
  const link = { requestHandler, credentials: { accessKeyId: "described", secretAccessKey: "described" } };
  // Any other client refuses to connect, as its part of the environment is missing.
  const onlyAws = connect(rest, { ...options, links: { aws: async () => link } });
  const hosts = members
    .map(({ clientUrl }) => new URL(clientUrl))
    .map(({ hostname, port }) => ({ host: hostname, port: Number(port) }));
  const skipConnecting = (): never => {
    const check = "connecting to its machines";
    skipped({ what: check });
    throw new Error(check);
  };
  const world: World = {
    ...onlyAws,
    environment,
    written: { kubernetes: async () => undefined, etcd: async () => undefined },
    etcd: async () => ({ members: hosts, statuses: async () => [] }) as unknown as EtcdFleet,
    machines: async () =>
      ({
        async run() {
          skipped({ what: "looking at the processes, disks and tools of its machines" });
          return { exitCode: 0, output: "" };
        },
      }) as unknown as MachinesClient,
    dns: async () => ({ addresses: async (name) => [serviceAddresses[name] ?? []].flat() }),
    tcp: async () => ({
      dial: async (host) => (Object.values(serviceAddresses).includes(host) ? "open" : skipConnecting()),
      sourceAddress: async () => skipConnecting(),
    }),
    kubernetes: () => clientOn(apiOf(objects, skipped)),
  };
  const found = await takeInventory(
    { ...world, environment: { ...environment, etcd: undefined } },
    { kubernetes: kubernetes !== undefined },
  );
  const status = { leader: "1", term: 1, raftIndex: 0, dbSizeBytes: 0, version: "" };
  const listed = members.map(({ name, clientUrl }, index) => ({
    id: String(index + 1),
    name,
    clientUrls: [clientUrl],
    learner: false,
    status,
    silence: undefined,
    instanceId: undefined,
  }));
  return {
    world,
    inventory: {
      ...found,
      etcd: etcd && { clusterId: etcd.clusterId, members: withInstances(listed, found.instances) },
    },
  };
}

function apiOf(objects: Description["objects"], skipped: (check: SkippedCheck) => void): KubernetesConnection {
  function answer({ verb, resource, namespace, name, query }: KubernetesRequest): object {
    if (verb !== "get" && verb !== "list") {
      skipped({ what: `asking Kubernetes for a dry run on ${resource}` });
      return {};
    }
    const node = /^spec\.nodeName=(.+)$/.exec(String(query?.["fieldSelector"]))?.[1];
    const items = (objects[resource] ?? [])
      .filter(({ metadata }) => namespace === undefined || metadata.namespace === namespace)
      .filter(({ spec }) => node === undefined || (spec as { nodeName?: string }).nodeName === node);
    const found = verb === "list" ? { items } : items.find(({ metadata }) => metadata.name === name);
    if (found) return found;
    throw new KubernetesFailure(`${resource} ${name} not found`, {
      status: 404,
      reason: "NotFound",
      exitCode: exitCodes.badInput,
    });
  }
  return {
    request: async (request: KubernetesRequest) => answer(request),
    async exec() {
      const output = "running a command in its containers";
      skipped({ what: output, causesObjections: true });
      return { exitCode: 127, output };
    },
  } as unknown as KubernetesConnection;
}
