import { createClient, nodes, pods, startInformer, type Client } from "../../lab/kubernetes/client/index.ts";
import type { Pod } from "../../lab/kubernetes/objects.ts";
import { sharedApiServer, type LocalApiServer } from "./local-api-server.ts";
import type { ControllerFlags } from "../control-plane.ts";

/** A real control plane with fake kubelets: pods are ready once scheduled, and gone once deleted. */
export interface LocalCluster extends Pick<LocalApiServer, "kubectl"> {
  readonly api: LocalApiServer;
  readonly client: Client;
  close(): Promise<void>;
}

/** The pod controllers, none of which needs node heartbeats. */
const controllers = "deployment,replicaset,daemonset,disruption,endpointslice";

interface Options extends ControllerFlags {
  /** The caller closes it. By default, the shared one. */
  readonly api?: LocalApiServer;
}

/** @param zones by node name */
export async function startLocalCluster(
  zones: Readonly<Record<string, string>>,
  options: Options = {},
): Promise<LocalCluster> {
  const api = options.api ?? (await sharedApiServer());
  api.startControllers({ ...options, controllerManager: { controllers, ...options.controllerManager } });
  // A long timeout, as the machine may be busy with other tests.
  const client = createClient({ server: api.url, token: api.adminToken, ca: api.ca, timeoutMs: 60_000 });
  for (const [name, zone] of Object.entries(zones)) {
    const capacity = { cpu: "4", memory: "4Gi", pods: "20" };
    await client.create(nodes, {
      metadata: { name, labels: { "kubernetes.io/hostname": name, "topology.kubernetes.io/zone": zone } },
      spec: { providerID: `aws:///${zone}/i-${name}` },
    });
    await client.patch(
      nodes,
      { name },
      "merge",
      { status: { capacity, allocatable: capacity, conditions: [holds("Ready")] } },
      "status",
    );
  }
  const stopKubelets = playKubelets(client);
  return {
    api,
    client,
    kubectl: (args, input) => api.kubectl(args, input),
    async close() {
      stopKubelets();
      client.close();
      await api.stopControllers();
    },
  };
}

const holds = (type: string) => ({ type, status: "True", lastTransitionTime: new Date().toISOString() });

function playKubelets(client: Client): () => void {
  let addresses = 0;
  const follow = async ({
    metadata: { name, namespace, uid, deletionTimestamp },
    spec,
    status,
  }: Pod): Promise<void> => {
    if (spec.nodeName === undefined) return;
    if (deletionTimestamp !== undefined)
      return void (await client.delete(pods, { name, namespace }, { gracePeriodSeconds: 0, preconditions: { uid } }));
    if (status?.phase !== "Pending") return;
    addresses += 1;
    const podIP = `10.21.${addresses >> 8}.${addresses % 256}`;
    const conditions = ["PodScheduled", "Initialized", "Ready", "ContainersReady"].map(holds);
    const containerStatuses = spec.containers.map(({ name, image = "" }) => ({
      name,
      image,
      imageID: image,
      ready: true,
      restartCount: 0,
      started: true,
      state: { running: { startedAt: new Date().toISOString() } },
    }));
    await client.patch(
      pods,
      { name, namespace },
      "merge",
      {
        metadata: { uid },
        status: {
          phase: "Running",
          conditions,
          containerStatuses,
          startTime: new Date().toISOString(),
          podIP,
          podIPs: [{ ip: podIP }],
        },
      },
      "status",
    );
  };
  // A pod may be gone before its turn comes.
  const take = (pod: Pod): void =>
    void follow(pod).catch((error: unknown) => process.env["DEBUG_CLUSTER"] && console.error(error));
  const informer = startInformer(client, pods);
  informer.on({ added: take, changed: take });
  return () => informer.close();
}
