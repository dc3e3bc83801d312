import assert from "node:assert/strict";
import instanceIsolate from "../../../runner/faults/instance-isolate.ts";
import { injected, underTest } from "./fault-under-test.ts";

const peer2 = { select: { names: ["peer-2"] } };

describe("instance-isolate", () => {
  it("counts the isolated as taken, though they live", async () => {
    const { targets, says } = await underTest(instanceIsolate).plan(peer2);
    assert.deepEqual(
      targets.map(({ etcdMember, survives }) => [etcdMember, survives]),
      [["222", true]],
    );
    assert.match(says, /open, tracked connections stay open/);
  });

  it("gives back what is left of the groups where somebody has deleted one meanwhile, and says so", async () => {
    const one = underTest(instanceIsolate);
    one.aws.interfaces.get("eni-2")!.groups = ["sg-etcd", "sg-other"];
    const plan = await one.plan(peer2);
    await one.inject(plan);
    one.aws.securityGroups.delete("sg-other");
    const said = "restored the security groups of peer-2, except sg-other, which someone has deleted";
    assert.equal(await one.undo(plan), `${said}; deleted our security group`);
    assert.deepEqual([one.missed, one.aws.interfaces.get("eni-2")!.groups], [[said], ["sg-etcd"]]);
  });

  it("says that a machine is still cut off where somebody has deleted all of its groups", async () => {
    const [one, plan] = await injected(instanceIsolate, peer2);
    one.aws.securityGroups.delete("sg-etcd");
    await assert.rejects(
      one.undo(plan),
      /^Error: peer-2 is still cut off: someone has deleted all of its original security groups \(sg-etcd\); assign other groups to its interface eni-2$/,
    );
  });

  it("removes only its own group where someone else has added one, and reports that the originals are not back", async () => {
    const [one, plan] = await injected(instanceIsolate, peer2);
    one.aws.interfaces.get("eni-2")!.groups = [...one.aws.interfaces.get("eni-2")!.groups, "sg-other"];
    await one.undo(plan);
    assert.deepEqual(one.missed, ["peer-2 keeps the groups that someone else assigned (sg-other), without our group"]);
    assert.deepEqual(one.aws.interfaces.get("eni-2")!.groups, ["sg-other"]);
  });
});
