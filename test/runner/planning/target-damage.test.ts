import assert from "node:assert/strict";
import type { Inventory, Target } from "../../../runner/core/index.ts";
import { withTargetDamage } from "../../../runner/planning/target-damage.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { failure } from "../faults/kubernetes/fake-kubernetes.ts";
import { samplePlatform } from "../sample-platform.ts";
import { faultOn, machinesOf, podsOf } from "./sample-plan.ts";

describe("the permanent damage to a fault's targets", () => {
  let aws: FakeAws;
  beforeEach(() => (aws = new FakeAws()));

  async function lossesOf(targets: readonly Target[], inventory: Inventory, world = aws.world()): Promise<string[]> {
    const { damage = [] } = await withTargetDamage(faultOn(targets), { world, inventory });
    return damage.map(({ loss }) => loss);
  }
  const cluster = (): Inventory => ({ ...samplePlatform(), kubernetes: aws.kubernetes.cluster() });
  const ofPods = (...names: string[]) => lossesOf(podsOf(cluster(), ...names), cluster());

  it("is a killed pod that no controller recreates, but not one that is replaced, static or only disturbed", async () => {
    aws.kubernetes.pod("by-hand", {}, 1);
    aws.kubernetes.pod("static", {}, 1, undefined, {
      metadata: { annotations: { "kubernetes.io/config.mirror": "1" } },
    });
    assert.deepEqual(await ofPods("by-hand", "static", "web-1"), ["pod/shop/by-hand"]);
    const frozen = podsOf(cluster(), "by-hand").map((pod) => ({ ...pod, survives: true as const }));
    assert.deepEqual(await lossesOf(frozen, cluster()), []);
  });

  describe("of a Job", () => {
    const job = (spec: object, failed: number) =>
      aws.kubernetes.put("jobs", { metadata: { namespace: "shop", name: "export" }, spec, status: { failed } });
    beforeEach(() => {
      for (const name of ["export-1", "export-2"]) aws.kubernetes.pod(name, {}, 1, { kind: "Job", name: "export" });
    });

    it("is the Job, once the kills would use up its retries", async () => {
      job({ backoffLimit: 3 }, 2);
      assert.deepEqual(await ofPods("export-1"), []);
      assert.deepEqual(await ofPods("export-1", "export-2"), ["job/shop"]);
    });

    it("is the Job too if its retries can't be read", async () => {
      job({}, 0);
      const find = () => Promise.reject(failure(403, "Forbidden"));
      const world = { ...aws.world(), kubernetes: async () => ({ find }) as never };
      assert.deepEqual(await lossesOf(podsOf(cluster(), "export-1"), cluster(), world), ["job/shop"]);
    });
  });

  it("is etcd's integrity on a release that a crash corrupts", async () => {
    const on = (version: string) => {
      const status = { leader: "111", term: 4, raftIndex: 1, dbSizeBytes: 1, version };
      const platform = samplePlatform({ member: () => ({ status }) });
      return lossesOf(machinesOf(platform, 1), platform);
    };
    assert.deepEqual([await on("3.5.2"), await on("3.5.3"), await on("3.4.23")], [["etcd-integrity"], [], []]);
  });
});
