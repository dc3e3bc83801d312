import assert from "node:assert/strict";
import asgLaunchFailure from "../../../../runner/faults/aws/asg-launch-failure/asg-launch-failure.ts";
import fisExperiment from "../../../../runner/faults/aws/fis-experiment/fis-experiment.ts";
import instanceStop from "../../../../runner/faults/aws/instance-stop/instance-stop.ts";
import instanceTerminate from "../../../../runner/faults/aws/instance-terminate/instance-terminate.ts";
import zonePowerLoss from "../../../../runner/faults/aws/zone-power-loss/zone-power-loss.ts";
import etcdMemberKill from "../../../../runner/faults/etcd/etcd-member-kill/etcd-member-kill.ts";
import nodeLoss from "../../../../runner/faults/kubernetes/node-loss/node-loss.ts";
import type { Fault } from "../../../../runner/kinds/index.ts";
import { allowLossSchema } from "../../../../runner/environment/loss-settings.ts";
import { selecting, underTest } from "../fault-under-test.ts";
import type { FakeAws } from "./fake-aws.ts";
import { sampleTemplate } from "./fake-fis.ts";

const root = { id: "vol-root", device: "/dev/xvda", deleteOnTermination: true, isRoot: true } as const;
const fromImage = { id: "vol-image", device: "/dev/xvdb", deleteOnTermination: true, isFromLaunch: true } as const;
const peer5 = selecting("peer-5");
const itsZone = { select: { role: "etcd", zone: "eu-west-1b" } };

/** The names of what the plan may destroy, if peer-5 has a disk from its image and instance store. */
async function losses(fault: Fault, spec: Record<string, unknown>, change?: (aws: FakeAws) => unknown) {
  const { aws, plan } = underTest(fault);
  Object.assign(aws.instances.get("i-5")!, { volumes: [root, fromImage], hasInstanceStore: true });
  change?.(aws);
  const names = ((await plan(spec)).damage ?? []).map(({ loss }) => loss);
  return allowLossSchema.parse(names);
}

describe("the disks that go with a machine", () => {
  const kills: readonly [Fault, Record<string, unknown>][] = [
    [instanceTerminate, peer5],
    [instanceStop, peer5],
    [etcdMemberKill, peer5],
    [nodeLoss, { select: { node: "node-5" } }],
    [zonePowerLoss, itsZone],
    [fisExperiment, { template: sampleTemplate.id, for: 60_000 }],
  ];
  for (const [fault, spec] of kills)
    it(`need consent with ${fault.name}`, async () =>
      assert.deepEqual(await losses(fault, spec), ["disk/peer-5/xvdb", "instance-store/peer-5"]));

  it("are only its instance store if it is stopped and started again", async () => {
    assert.deepEqual(await losses(zonePowerLoss, { ...itsZone, machines: "stop" }), ["instance-store/peer-5"]);
  });

  it("include the root disk if nothing replaces the machine", async () => {
    const alone = (aws: FakeAws): void => {
      aws.groups.delete("peer-5");
      aws.instances.get("i-5")!.tags = {};
    };
    assert.deepEqual(await losses(instanceTerminate, peer5, alone), ["disk/i-5/xvda", "instance-store/i-5"]);
  });

  it("are named after the pool of a machine without a group", async () => {
    const found = await losses(instanceTerminate, peer5, (aws) => {
      aws.groups.delete("peer-5");
      aws.instances.get("i-5")!.tags = { "karpenter.sh/nodepool": "web nodes" };
    });
    assert.deepEqual(found, ["disk/web_nodes/xvdb", "instance-store/web_nodes"]);
  });

  it("need consent in the other zones, where a group terminates machines as it rebalances", async () => {
    const spread = (suspended: string[]) => (aws: FakeAws) => {
      aws.setPlacement("peer-5", "subnets", ["subnet-a", "subnet-b"]);
      aws.groups.get("peer-5")!.suspended = suspended;
    };
    const spec = { select: { names: ["peer-5"], zone: "eu-west-1a" } };
    assert.deepEqual(await losses(asgLaunchFailure, spec, spread([])), ["disk/peer-5/xvdb", "instance-store/peer-5"]);
    assert.deepEqual(await losses(asgLaunchFailure, spec, spread(["AZRebalance"])), []);
  });
});
