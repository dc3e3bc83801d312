import assert from "node:assert/strict";
import { ApiError, configMaps, type Client } from "../../../lab/kubernetes/client/index.ts";
import { makeSpecimens } from "../../../lab/kubernetes/cluster.ts";
import type { ConfigMap } from "../../../lab/kubernetes/objects.ts";
import { deployments } from "../../../lab/kubernetes/workloads.ts";
import { createSabotage, type SabotageName, type SabotageRegistry } from "../../../lab/sabotage.ts";
import { specimen, specimenWith } from "../../../lab/specimen/manifests.ts";
import type { Lab } from "../../../lab/world/lab.ts";
import { labRoutes } from "../../../lab/world/routes.ts";
import { followSpecimenSabotage, type SpecimenSabotage } from "../../../lab/world/specimen.ts";
import { createFakeClient, type FakeClient } from "../kubernetes/fake-client.ts";

describe("the sabotage of the specimen", () => {
  let fake: FakeClient;
  let sabotage: SabotageRegistry;
  let following: SpecimenSabotage;
  let refusals: number;
  beforeEach(async () => {
    fake = createFakeClient();
    await makeSpecimens(fake, specimen);
    sabotage = createSabotage();
    refusals = 0;
    const client: Client = {
      ...fake,
      patch: (...args) => {
        if (refusals-- > 0) throw new ApiError("PATCH", 503, { code: 503, message: "no etcd" });
        return fake.patch(...args);
      },
    };
    following = followSpecimenSabotage(sabotage, client, () => {});
  });

  const off = { "no-retries": "false", "crash-on-empty-endpoints": "false", "needs-dns": "false", "one-line": "false" };
  const config = async (): Promise<unknown> =>
    (await fake.get<ConfigMap>(configMaps, { namespace: "mesh", name: "linkerd-config" })).data;
  const gateways = async (): Promise<unknown> =>
    (await fake.get(deployments, { namespace: "bank", name: "api-gateway" })).spec.replicas;
  const turn = async (name: SabotageName, on: boolean): Promise<void> => {
    sabotage.set(name, on);
    await following.applied(5_000);
  };

  it("is written into the ConfigMap of the proxies, and taken out again", async () => {
    await turn("mesh-no-retries", true);
    assert.deepEqual(await config(), { ...off, "no-retries": "true" });
    await turn("mesh-crash-on-empty-endpoints", true);
    assert.deepEqual(await config(), { ...off, "no-retries": "true", "crash-on-empty-endpoints": "true" });
    sabotage.clear();
    await following.applied(5_000);
    assert.deepEqual(await config(), off);
  });

  it("scales the gateway to one replica, and back to three", async () => {
    await turn("gateway-single-replica", true);
    assert.equal(await gateways(), 1);
    await turn("gateway-single-replica", false);
    assert.equal(await gateways(), 3);
  });

  it("may be on before its objects exist", async () => {
    const [later, empty] = [createSabotage(), createFakeClient()];
    later.set("gateway-single-replica", true);
    const { applied } = followSpecimenSabotage(later, empty, () => {});
    await makeSpecimens(empty, specimen);
    await applied(5_000);
    assert.equal((await empty.get(deployments, { namespace: "bank", name: "api-gateway" })).spec.replicas, 1);
  });

  it("replaces the event pods with faulty ones", async () => {
    const client = createFakeClient();
    await makeSpecimens(client, specimenWith(true));
    const { applied } = followSpecimenSabotage(sabotage, client, () => {}, true);
    await applied(5_000);
    const wrong = async (name: string): Promise<unknown> =>
      (await client.get(deployments, { namespace: "bank", name })).spec.template.metadata?.annotations;
    sabotage.set("consumer-acks-early", true);
    sabotage.set("broker-unreplicated", true);
    await applied(5_000);
    for (const name of ["payments", "feed", "ledger", "notifications"])
      assert.deepEqual(await wrong(name), { "lab.example.com/wrong": "acks-early,unreplicated" });
    assert.equal(await wrong("accounts"), undefined);
  });

  it("waits until the last old pod has gone", async () => {
    const client = createFakeClient();
    await makeSpecimens(client, specimenWith(true));
    const { rolledOut } = followSpecimenSabotage(sabotage, client, () => {}, true);
    const told = async (surplus: number): Promise<void> => {
      for (const name of ["payments", "feed", "ledger", "notifications"]) {
        const { metadata, spec } = await client.get(deployments, { namespace: "bank", name });
        const { replicas = 1 } = spec;
        await client.patch(deployments, { namespace: "bank", name }, "merge", {
          status: {
            observedGeneration: metadata.generation,
            replicas: replicas + surplus,
            updatedReplicas: replicas,
            availableReplicas: replicas,
          },
        });
      }
    };
    await told(1);
    let isOver = false;
    const waiting = rolledOut("consumer-acks-early", 600_000).then(() => (isOver = true));
    await Promise.race([waiting, new Promise((resolve) => setTimeout(resolve, 700))]);
    assert.equal(isOver, false);
    await told(0);
    await waiting;
  });

  it("waits for an API that is down", async () => {
    refusals = 1;
    await turn("gateway-single-replica", true);
    assert.equal(await gateways(), 1);
  });

  it("recreates a deleted ConfigMap", async () => {
    await fake.delete(configMaps, { namespace: "mesh", name: "linkerd-config" });
    await turn("mesh-no-retries", true);
    assert.deepEqual(await config(), { ...off, "no-retries": "true" });
  });

  it("is refused without a specimen, and otherwise applied before the call returns", async () => {
    const lab = (parts: { kubernetes: boolean; specimen: boolean }): Lab =>
      ({
        config: { name: "lab", kubeAssets: null, ...parts },
        sabotage,
        kubernetes: { specimenSabotage: parts.specimen ? following : undefined },
      }) as unknown as Lab;
    const ask = async (where: Lab, name: string): Promise<unknown> =>
      labRoutes(where, { stay: () => {}, end: () => {} }).routes["/sabotage"]!(
        new URLSearchParams({ name, on: "true" }),
      );
    await assert.rejects(
      ask(lab({ kubernetes: true, specimen: false }), "mesh-no-retries"),
      /needs the specimen, and lab lab has none; start it with --specimen/,
    );
    await assert.rejects(
      ask(lab({ kubernetes: false, specimen: false }), "mesh-no-retries"),
      /start it with --kubernetes/,
    );
    await ask(lab({ kubernetes: true, specimen: true }), "gateway-single-replica");
    assert.equal(await gateways(), 1);
  });

  it("ignores other sabotages", async () => {
    const before = fake.requests.length;
    await turn("no-replacement", true);
    await turn("mesh-stale-endpoints", true);
    assert.deepEqual(fake.requests.slice(before), []);
  });
});
