// What AWS does and the kwok providers don't: each node has an instance, here in moto.
import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalApiServer } from "../e2e/local-api-server.ts";
import { tagsFor, type Moto } from "../moto/moto.ts";
import type { Raw } from "../raw.ts";
import { afterTest } from "../scratch.ts";

export const zoneKey = "topology.kubernetes.io/zone";
export const instanceTypeName = "m5.large";

/** Serves JSON to the API server until the test ends. */
export async function serve(api: LocalApiServer, answer: (url: string, body: Raw) => Promise<object> | object) {
  const server = createServer(await api.issue("CN=test", ["127.0.0.1"]), (request, response) => {
    Promise.resolve(request.method === "POST" ? json(request) : undefined)
      .then((body) => answer(request.url!, body))
      .then(
        (body) => response.setHeader("content-type", "application/json").end(JSON.stringify(body)),
        (error: unknown) => response.writeHead(500).end(String(error)),
      );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  afterTest(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

/** What a cloud provider's controller does every 2 s, given the ids of the instances. */
export type Reconcile = (api: LocalApiServer, instances: { running: string[]; lost: string[] }) => Promise<void>;

export async function startCloud(api: LocalApiServer, { boto3 }: Moto, reconcile: Reconcile) {
  /** No new machine there ever joins the cluster. */
  const deadZones = new Set<string>();
  const instances = new Map<string, Promise<string>>();
  const launch = async (labels: Raw): Promise<string> => {
    const pool = labels["karpenter.sh/nodepool"];
    const Tags = [...tagsFor("app"), ...(pool ? [{ Key: "karpenter.sh/nodepool", Value: pool }] : [])];
    const { Instances } = await boto3<Raw>("ec2", "run_instances", {
      ImageId: "ami-12345678",
      InstanceType: instanceTypeName,
      MinCount: 1,
      MaxCount: 1,
      Placement: { AvailabilityZone: labels[zoneKey] },
      TagSpecifications: [{ ResourceType: "instance", Tags }],
    });
    return Instances[0].InstanceId;
  };
  /** Appends the instance's id to the provider id. */
  const admit = async (object: Raw): Promise<object> => {
    const { labels } = object.metadata;
    const part = object.kind === "Node" ? "spec" : "status";
    const id: string | undefined = object[part]?.providerID;
    if (!id || id.includes("/i-")) return { allowed: true };
    if (object.kind === "Node" && deadZones.has(labels[zoneKey])) return { allowed: false };
    if (!instances.has(id)) instances.set(id, launch(labels));
    const patch = [{ op: "replace", path: `/${part}/providerID`, value: `${id}/${await instances.get(id)}` }];
    return { allowed: true, patchType: "JSONPatch", patch: btoa(JSON.stringify(patch)) };
  };
  const port = await serve(api, async (_, { apiVersion, kind, request }) => ({
    apiVersion,
    kind,
    response: { uid: request.uid, ...(await admit(request.object)) },
  }));
  await api.call("POST", "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations", {
    metadata: { name: "instances" },
    webhooks: [
      {
        name: "instances.firedrill.test",
        admissionReviewVersions: ["v1"],
        sideEffects: "NoneOnDryRun",
        timeoutSeconds: 30,
        clientConfig: { url: `https://127.0.0.1:${port}`, caBundle: btoa(api.ca) },
        rules: [
          { apiGroups: [""], apiVersions: ["v1"], resources: ["nodes"], operations: ["CREATE"] },
          {
            apiGroups: ["karpenter.sh"],
            apiVersions: ["v1"],
            resources: ["nodeclaims/status"],
            operations: ["UPDATE"],
          },
        ],
      },
    ],
  });

  let isOver = false;
  const control = async (): Promise<void> => {
    for (; ; await sleep(2_000)) {
      if (isOver) return;
      const { Reservations } = await boto3<Raw>("ec2", "describe_instances");
      const idsIn = (...states: string[]): string[] =>
        Reservations.flatMap(({ Instances: [one] }: Raw) => (states.includes(one.State.Name) ? one.InstanceId : []));
      await reconcile(api, { running: idsIn("running"), lost: idsIn("stopped", "terminated") });
    }
  };
  const running = control();
  afterTest(() => ((isOver = true), running));
  return { deadZones };
}
