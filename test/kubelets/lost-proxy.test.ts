// Pods that start without their proxy: after a crash, in other workloads, and under `during`.
import assert from "node:assert/strict";
import { verdictText } from "../verdict-text.ts";
import { createNamespace, images, kubectl, newUser, useCluster } from "./cluster/index.ts";
import { hasProxy, installMesh } from "./mesh/index.ts";

async function setUp() {
  const shop = await createNamespace("mesh");
  const mesh = await installMesh("istio", { namespaces: [shop.name], failurePolicy: "Ignore" });
  await kubectl("label", "namespace", shop.name, mesh.controlPlane.name, "drills=allowed");
  await shop.deploy("web", { replicas: 2 });
  const user = newUser();
  await user.expectExit(0, "init", "--namespace", shop.name);
  const unproxied = async () =>
    (await shop.pods()).flatMap((pod) => (hasProxy(pod) || pod.metadata!.deletionTimestamp ? [] : pod.metadata!.name!));
  return { shop, mesh, user, unproxied };
}

describe("a pod without its proxy", function () {
  this.timeout("10m");
  useCluster();

  it("is replaced by recover after SIGKILL, in any workload, or named if nothing would replace it", async () => {
    const { shop, user, unproxied } = await setUp();
    const select = { namespace: shop.name, owner: "deployment/web" };
    const drill = user.write("drill.yaml", {
      name: "injector",
      title: "Stop the injector",
      why: "Pods need their proxy.",
      probes: { pods: { kind: "pods-ready", select } },
      baseline: { for: "1s" },
      faults: [
        { id: "injector", kind: "deployment-scale", for: "5m", select: { ...select, mesh: "injector" } },
        { id: "pod", kind: "pod-kill", after: "injector", graceSeconds: 1, select: { ...select, pick: 1 } },
      ],
      slos: [{ name: "pods are ready", probe: "pods", recoversWithin: "6m" }],
      limits: { podsOfWorkload: "all" },
      recovery: { timeout: "7m", stableFor: "1s" },
    });
    const { child, ended, says } = user.start("run", drill, "--yes", "--no-watchdog");
    await says(/pod created/);
    await shop.deploy("cart", { replicas: 1 });
    await shop.kubectl("run", "bare", `--image=${images.pause}`);
    assert.equal((await unproxied()).length, 3);
    child.kill("SIGKILL");
    await ended;

    const { stdout, stderr } = await user.expectExit(6, "recover");
    assert.match(
      stdout + stderr,
      /pod bare in .* without its proxy \(nothing would replace it\).*\s+kubectl .* delete pod bare/,
    );
    assert.deepEqual(await unproxied(), ["bare"]);
    await shop.kubectl("delete", "pod", "bare", "--wait=false");
    await user.expectExit(0, "recover");
  });

  it("breaks during, whatever that watches", async () => {
    const { shop, mesh, user, unproxied } = await setUp();
    const script = `
        kubectl -n ${mesh.controlPlane.name} scale deployment ${mesh.deployments.injector} --replicas=0
        kubectl -n ${mesh.controlPlane.name} wait --for=delete pod --all --timeout=2m
        kubectl -n ${shop.name} scale deployment web --replicas=3
        kubectl -n ${shop.name} rollout status deployment/web`;
    await user.expectExit(1, "during", "--probe=nodes-ready", "--", "sh", "-c", script);
    assert.match(
      verdictText(user.report().verdict),
      new RegExp(
        `^Broken: Pods started without their mesh proxy[^]*pod ${(await unproxied()).join()} .* without its proxy.*\\s+kubectl .* delete pod web-`,
      ),
    );
  });
});
