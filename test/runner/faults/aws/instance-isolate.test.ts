import assert from "node:assert/strict";
import instanceIsolate from "../../../../runner/faults/aws/instance-isolate/instance-isolate.ts";
import { injected, selecting, underTest } from "../fault-under-test.ts";

const peer2 = selecting("peer-2");

describe("instance-isolate", () => {
  it("counts isolated machines as hit, though they keep running", async () => {
    const { targets, says } = await underTest(instanceIsolate).plan(peer2);
    assert.deepEqual(
      targets.map(({ etcdMember, survives }) => [etcdMember, survives]),
      [["222", true]],
    );
    assert.match(says, /open, tracked connections stay open/);
  });

  it("expects a terminated machine to have lost its interface, but not a running one", async () => {
    for (const [state, missed] of [
      ["terminated", []],
      ["running", ["peer-2 no longer has interface eni-2"]],
    ] as const) {
      const [one, plan] = await injected(instanceIsolate, peer2);
      one.aws.instances.get("i-2")!.state = state;
      one.aws.interfaces.delete("eni-2");
      assert.match(await one.undo(plan), /deleted our security group$/);
      assert.deepEqual(one.missed, missed);
    }
  });

  it("restores the remaining groups if someone deleted one, and says so", async () => {
    const one = underTest(instanceIsolate);
    one.aws.interfaces.get("eni-2")!.groups = ["sg-etcd", "sg-other"];
    const plan = await one.plan(peer2);
    await one.inject(plan);
    one.aws.securityGroups.delete("sg-other");
    const said = "restored the security groups of peer-2, except sg-other, which someone has deleted";
    assert.equal(await one.undo(plan), `${said}; deleted our security group`);
    assert.deepEqual([one.missed, one.aws.interfaces.get("eni-2")!.groups], [[said], ["sg-etcd"]]);
  });

  it("reports a machine as still cut off if all its groups were deleted", async () => {
    const [one, plan] = await injected(instanceIsolate, peer2);
    one.aws.securityGroups.delete("sg-etcd");
    await assert.rejects(
      one.undo(plan),
      /^Error: peer-2 is still cut off: someone has deleted all of its original security groups \(sg-etcd\); assign other groups to its interface eni-2$/,
    );
  });

  it("removes only its own group if someone added another, and reports that the originals aren't back", async () => {
    const [one, plan] = await injected(instanceIsolate, peer2);
    one.aws.interfaces.get("eni-2")!.groups = [...one.aws.interfaces.get("eni-2")!.groups, "sg-other"];
    await one.undo(plan);
    assert.deepEqual(one.missed, ["peer-2 keeps the groups that someone else assigned (sg-other), without our group"]);
    assert.deepEqual(one.aws.interfaces.get("eni-2")!.groups, ["sg-other"]);
  });
});
