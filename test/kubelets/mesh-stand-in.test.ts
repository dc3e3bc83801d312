// The stand-in meshes without firedrill: the drills' verdicts only mean something if these hurt as the real ones do.
import assert from "node:assert/strict";
import { createNamespace, images, until, useCluster, type Namespace } from "./cluster/index.ts";
import { installMesh, meshedClient, waitForZtunnel, type MeshedClient } from "./mesh/index.ts";

/** Waits until the last twenty requests had exactly these outcomes. */
async function sees(client: MeshedClient, ...expected: string[]): Promise<void> {
  const sinceMs = Date.now();
  await until(`answers of ${expected.join(" and ")}`, async () => {
    const last = (await client.seen(sinceMs)).answers.slice(-20).map(({ outcome }) => outcome);
    return last.length === 20 && [...new Set(last)].sort().join() === expected.join();
  });
}

/** The API server is a caller outside the mesh. */
const askDirectly = (shop: Namespace) =>
  shop.kubectl("get", `--raw=/api/v1/namespaces/${shop.name}/services/web:http/proxy/`);

describe("the stand-in mesh", function () {
  this.timeout("5m");
  useCluster();

  it("as Linkerd, rejects outside callers, and follows an HTTPRoute unless there is a ServiceProfile", async () => {
    const shop = await createNamespace("standin");
    await installMesh("linkerd", { namespaces: [shop.name], placement: "first", strict: true });
    await shop.deploy("web", { replicas: 1 });
    assert.equal((await shop.pods())[0]!.spec!.containers[0]!.name, "linkerd-proxy");
    const client = await meshedClient(shop, "web");
    await assert.rejects(askDirectly(shop), /Forbidden/);

    await shop.apply({
      apiVersion: "policy.linkerd.io/v1beta3",
      kind: "HTTPRoute",
      metadata: { name: "web" },
      spec: {
        parentRefs: [{ group: "core", kind: "Service", name: "web" }],
        rules: [{ backendRefs: ["web", "missing"].map((name) => ({ name, port: 80 })) }],
      },
    });
    await sees(client, "200", "500");
    await shop.apply({
      apiVersion: "linkerd.io/v1alpha2",
      kind: "ServiceProfile",
      metadata: { name: `web.${shop.name}.svc.cluster.local` },
    });
    await sees(client, "200");
  });

  it("as Istio, rewrites probes, and injects a VirtualService's fault for meshed callers only", async () => {
    const shop = await createNamespace("standin");
    await installMesh("istio", { namespaces: [shop.name], placement: "last" });
    await shop.deploy("web", { replicas: 1 });
    assert.equal((await shop.pods())[0]!.spec!.containers[0]!.readinessProbe!.httpGet!.port, 15020);
    const client = await meshedClient(shop, "web");

    const fault = { abort: { httpStatus: 418, percentage: { value: 100 } } };
    await shop.apply({
      apiVersion: "networking.istio.io/v1",
      kind: "VirtualService",
      metadata: { name: "web" },
      spec: { hosts: ["web"], http: [{ fault, route: [{ destination: { host: "web" } }] }] },
    });
    await sees(client, "418");
    assert.match(await askDirectly(shop), /^web-/);
  });

  it("as Istio ambient, cuts a pod off without its node's ztunnel, while it stays ready", async () => {
    const shop = await createNamespace("standin");
    const { controlPlane } = await installMesh("istio-ambient", { namespaces: [shop.name], strict: true });
    const on = (nodeName: string) => ({ pod: { nodeName, initContainers: [waitForZtunnel] } });
    await shop.deploy("web", { replicas: 1, ...on("node-a") });
    const client = await meshedClient(shop, "web", on("node-b"));
    await assert.rejects(askDirectly(shop));

    const ztunnel = (await controlPlane.pods("app=ztunnel")).find(({ spec }) => spec!.nodeName === "node-a")!;
    await controlPlane.kubectl("set", "image", `pod/${ztunnel.metadata!.name}`, `istio-proxy=${images.pause}`);
    await sees(client, "ECONNRESET");
    assert.equal((await shop.pods("app=web"))[0]!.status!.containerStatuses![0]!.ready, true);
    await controlPlane.kubectl("delete", "pod", ztunnel.metadata!.name!);
    await client.served();
  });
});
