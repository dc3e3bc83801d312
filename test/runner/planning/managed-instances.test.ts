import assert from "node:assert/strict";
import { loadKinds } from "../../../runner/kinds/index.ts";
import { makePlan } from "../../../runner/planning/plan.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { names } from "../faults/fault-under-test.ts";
import { sampleScenario } from "../sample-scenario.ts";

const kinds = await loadKinds();
const zone = "eu-west-1b";
const refusal = /EKS Auto Mode manages (peer|node)-4.*use node-drain/;

async function plan(kind: string, select: object, managed: readonly number[], { isHidden = false } = {}) {
  const aws = new FakeAws();
  for (const n of managed) {
    Object.assign(aws.instances.get(`i-${n}`)!, { managedBy: "eks.amazonaws.com" });
    aws.kubernetes.get("nodes", `node-${n}`).metadata.labels!["eks.amazonaws.com/compute-type"] = "auto";
  }
  const inventory = aws.inventory();
  if (isHidden) inventory.instances = inventory.instances.filter(({ managedBy }) => managedBy === undefined);
  const scenario = sampleScenario({ faults: [{ id: "f", kind, select, ...kinds.faults[kind]!.schema.parse({}) }] });
  return (await makePlan({ scenario, world: aws.world(), kinds, inventory, seed: 1 })).faults[0]!;
}

describe("nodes of EKS Auto Mode", () => {
  for (const kind of [
    "instance-terminate",
    "instance-stop",
    "instance-reboot",
    "instance-isolate",
    "volume-detach",
    "zone-power-loss",
  ])
    it(`are refused by ${kind}, whether or not EC2 hides them`, async () => {
      assert.match((await plan(kind, { zone }, [4])).objections.join(), refusal);
      await assert.rejects(plan(kind, { zone }, [4, 5, 6], { isHidden: true }), { exitCode: 3, message: refusal });
    });

  for (const isHidden of [false, true]) {
    const which = isHidden ? "hidden" : "visible";
    for (const kind of ["node-loss", "zone-power-loss"])
      it(`are refused by ${kind} when a ${which} one is among other machines`, async () => {
        assert.match((await plan(kind, { zone }, [4], { isHidden })).objections.join(), refusal);
      });

    it(`are left out by select.optedIn when they are ${which}`, async () => {
      const fault = await plan("zone-power-loss", { zone, optedIn: true }, [4], { isHidden });
      assert.deepEqual([names(fault), fault.objections], [["peer-5", "peer-6"], []]);
    });
  }

  it("are named by zone-partition when EC2 hides them", async () => {
    await assert.rejects(plan("zone-partition", { zone }, [4, 5, 6], { isHidden: true }), { message: refusal });
  });

  it("aren't blamed for a mistyped selection", async () => {
    await assert.rejects(plan("instance-stop", { role: "ectd" }, [4], { isHidden: true }), { exitCode: 2 });
  });
});
