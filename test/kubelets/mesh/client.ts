// The independent client in a pod, where its requests pass the mesh like any caller's.
import type { V1PodSpec, V1Service } from "@kubernetes/client-node";
import { afterTest } from "../../scratch.ts";
import { apiText } from "../cluster/api.ts";
import type { Answer } from "../cluster/client-program.ts";
import { summarise, type ClientOptions } from "../cluster/client.ts";
import { api, images, until, type Namespace, type Seen } from "../cluster/index.ts";
import { commandOf, programsMount, programsVolume } from "./programs/model.ts";

export interface MeshedClient {
  readonly pod: string;
  /** The requests sent since a time. Default: since the first good answers. */
  seen(sinceMs?: number): Promise<Seen>;
  /** Waits for ten good answers in a row, from now on. */
  served(): Promise<void>;
}

interface MeshedClientOptions extends ClientOptions {
  readonly pod?: Partial<V1PodSpec>;
  /** Calls gRPC's health check, or sends Redis a PING, instead of asking for `path`. */
  readonly protocol?: "grpc" | "redis" | undefined;
}

/** The namespace has to be enrolled in a mesh. The pod is deleted after the test. */
export async function meshedClient(
  namespace: Namespace,
  service: string,
  { port, path = "/", perSecond = 5, timeoutMs = 2000, pod, protocol }: MeshedClientOptions = {},
): Promise<MeshedClient> {
  const base = `/api/v1/namespaces/${namespace.name}`;
  const { spec } = await api<V1Service>(`${base}/services/${service}`);
  const address = `${spec!.clusterIP}:${port ?? spec!.ports![0]!.port}`;
  const url = `${protocol ?? "http"}://${address}${protocol === "grpc" ? "/grpc.health.v1.Health/Check" : path}`;
  const command = commandOf("client-program", url, String(perSecond), String(timeoutMs));
  // A pod without a request is the first to starve on a busy node.
  const resources = { requests: { cpu: "200m" } };
  const {
    metadata: { name },
  } = await api<{ metadata: { name: string } }>(`${base}/pods`, "POST", {
    metadata: { generateName: "client-", labels: { app: "client" } },
    spec: {
      terminationGracePeriodSeconds: 1,
      containers: [
        { name: "client", image: images.app, command, resources, stdin: true, volumeMounts: [programsMount] },
      ],
      volumes: [programsVolume],
      ...pod,
    },
  });
  afterTest(() => api(`${base}/pods?fieldSelector=metadata.name=${name}`, "DELETE"));

  async function seen(sinceMs: number): Promise<Seen> {
    const log = await apiText(`${base}/pods/${name}/log?container=client&sinceTime=${new Date(sinceMs).toISOString()}`);
    return summarise(
      log
        .split("\n")
        .slice(0, -1)
        .map((line) => JSON.parse(line) as Answer),
      sinceMs,
    );
  }
  async function served(): Promise<void> {
    const sinceMs = Date.now();
    await until(`answers from ${service} through the mesh`, async () => {
      const { answers } = await seen(sinceMs);
      return answers.slice(-10).filter(({ outcome }) => outcome.startsWith("2")).length === 10;
    });
  }

  await namespace.kubectl("wait", `pod/${name}`, "--for=condition=Ready", "--timeout=2m");
  await served();
  const warmMs = Date.now();
  return { pod: name, seen: (sinceMs = warmMs) => seen(sinceMs), served };
}
