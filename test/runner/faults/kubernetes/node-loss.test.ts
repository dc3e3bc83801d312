import assert from "node:assert/strict";
import nodeLoss from "../../../../runner/faults/kubernetes/node-loss/node-loss.ts";
import { FakeAws } from "../aws/fake-aws.ts";
import { planned, underTest } from "../fault-under-test.ts";

describe("node-loss", () => {
  it("terminates the instance that spec.providerID names, and takes the pods with it", async () => {
    const [one, plan] = await planned(nodeLoss, { select: { node: "node-5" } });
    assert.deepEqual(
      plan.targets.map(({ kind, name, id, node }) => [kind, name, id, node]),
      [
        ["instance", "peer-5", "i-5", "node-5"],
        ["pod", "agent-5", "uid-pods-agent-5", "node-5"],
        ["pod", "web-5", "uid-pods-web-5", "node-5"],
      ],
    );
    assert.equal(plan.targets[0]!.etcdMember, "555", "the quorum gate counts the member that it hosts");
    await one.inject(plan);
    assert.deepEqual(one.aws.changes, ["TerminateInstances i-5"]);
  });

  it("objects to a node without a machine, and to volumes that would go with it", async () => {
    const aws = new FakeAws();
    delete aws.kubernetes.get("nodes", "node-1").spec.providerID;
    aws.kubernetes.get("nodes", "node-2").spec.providerID = "aws:///eu-west-1a/i-0elsewhere";
    aws.instances.get("i-3")!.volumes = [{ id: "vol-3", device: "/dev/xvdf", deleteOnTermination: true }];
    const { objections } = await underTest(nodeLoss, aws).plan({ select: { zone: "eu-west-1a" } });
    assert.match(
      objections.join("\n"),
      /node-1 has no spec.providerID[^]*node-2 is instance i-0elsewhere, which EC2 does not list[^]*vol-3.*DeleteOnTermination/,
    );
  });
});
