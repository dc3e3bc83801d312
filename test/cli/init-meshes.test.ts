import assert from "node:assert/strict";
import { findMeshes } from "../../cli/init/meshes.ts";
import { FakeKubernetes } from "../runner/faults/kubernetes/fake-kubernetes.ts";
import { FakeMesh } from "../runner/faults/mesh/fake-mesh.ts";

describe("the workloads that init exempts from podsOfWorkload", () => {
  for (const [kind, names] of [
    ["linkerd", ["destination", "identity", "proxy-injector"]],
    ["istio", ["istiod"]],
    ["istio-ambient", ["istiod"]],
  ] as const)
    it(`are only those of the control plane of ${kind}`, () => {
      const fake = new FakeKubernetes();
      assert.deepEqual(findMeshes(fake.cluster(), ["shop"]).workloads, []);
      new FakeMesh(fake, kind);
      assert.deepEqual(
        findMeshes(fake.cluster(), ["shop"]).workloads,
        names.map((name) => `system/deployment/${name}`),
      );
    });
});
