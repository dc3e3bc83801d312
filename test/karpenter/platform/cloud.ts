// What Karpenter's AWS provider does and its kwok provider doesn't: each node has an instance, here in moto, and the
// claim of one that has stopped is deleted.
import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalApiServer } from "../../e2e/local-api-server.ts";
import { tagsFor, zones, type Moto } from "../../moto/moto.ts";
import type { Raw } from "../../raw.ts";
import { afterTest } from "../../scratch.ts";

export const zoneKey = "topology.kubernetes.io/zone";
export const zoneIdKey = "topology.k8s.aws/zone-id";
export const zoneIds = zones.map((_, index) => `euw1-az${index + 1}`);
export const claimsPath = "/apis/karpenter.sh/v1/nodeclaims";

/** As on AWS, each offering has its zone's name and id. The first zone is the cheapest. */
export const instanceType = {
  name: "m5.large",
  architecture: "amd64",
  operatingSystems: ["linux"],
  resources: { cpu: "2", memory: "8Gi" },
  offerings: zones.map((zone, index) => ({
    Price: 1 + index,
    Requirements: Object.entries({
      "karpenter.sh/capacity-type": "on-demand",
      [zoneKey]: zone,
      [zoneIdKey]: zoneIds[index],
    }).map(([key, value]) => ({ key, operator: "In", values: [value] })),
  })),
};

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

export async function startCloud(api: LocalApiServer, { boto3 }: Moto) {
  /** No machine there ever joins the cluster. */
  const deadZones = new Set<string>();
  const instances = new Map<string, Promise<string>>();
  const launch = async (labels: Raw): Promise<string> => {
    const Tags = [...tagsFor("app"), { Key: "karpenter.sh/nodepool", Value: labels["karpenter.sh/nodepool"] }];
    const { Instances } = await boto3<Raw>("ec2", "run_instances", {
      ImageId: "ami-12345678",
      InstanceType: instanceType.name,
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
    if (object.kind === "Node" && deadZones.has(labels[zoneKey])) return { allowed: false };
    const part = object.kind === "Node" ? "spec" : "status";
    const id: string | undefined = object[part]?.providerID;
    if (!id || id.includes("/i-")) return { allowed: true };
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
  const interruptions = async (): Promise<void> => {
    for (; ; await sleep(2_000)) {
      if (isOver) return;
      const Filters = [{ Name: "instance-state-name", Values: ["stopped", "terminated"] }];
      const { Reservations } = await boto3<Raw>("ec2", "describe_instances", { Filters });
      const lost = Reservations.map(({ Instances }: Raw) => Instances[0].InstanceId);
      if (lost.length === 0) continue;
      const claims: Raw = await api.call("GET", claimsPath);
      for (const { metadata, status } of claims.items)
        if (!metadata.deletionTimestamp && lost.includes(status?.providerID?.split("/").at(-1)))
          await api.call("DELETE", `${claimsPath}/${metadata.name}`);
    }
  };
  const running = interruptions();
  afterTest(() => ((isOver = true), running));
  return { deadZones };
}
