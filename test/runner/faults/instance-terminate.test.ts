import assert from "node:assert/strict";
import instanceStop from "../../../runner/faults/instance-stop.ts";
import instanceTerminate from "../../../runner/faults/instance-terminate.ts";
import { underTest } from "./fault-under-test.ts";

const peer2 = { select: { names: ["peer-2"] } };

describe("instance-terminate", () => {
  it("crashes an instance, or ends it in the way that its group knows of", async () => {
    const crash = underTest(instanceTerminate);
    await crash.inject(await crash.plan(peer2));
    assert.deepEqual(crash.aws.changes, ["TerminateInstances i-2"]);

    const orderly = underTest(instanceTerminate);
    const plan = await orderly.plan({ ...peer2, how: "orderly" });
    await orderly.inject(plan);
    assert.match(
      plan.says,
      /kill peer-2 \(TerminateInstanceInAutoScalingGroup, not undone: its Auto Scaling Group replaces it/,
    );
    assert.deepEqual(orderly.aws.changes, ["TerminateInstanceInAutoScalingGroup i-2"]);
  });

  it("shuts the system down first where it is asked to", async () => {
    const one = underTest(instanceTerminate);
    const plan = await one.plan({ ...peer2, how: "shutdown" });
    await one.inject(plan);
    assert.match(plan.says, /TerminateInstances after an OS shutdown/);
    assert.deepEqual(one.aws.changes, ["TerminateInstances i-2 after a shutdown"]);
  });

  it("says that nothing replaces a machine whose group launches none", async () => {
    const one = underTest(instanceTerminate);
    one.aws.groups.set("peer-2", { ...one.aws.groups.get("peer-2")!, suspended: ["AZRebalance", "Launch"] });
    assert.match(
      (await one.plan({ select: { names: ["peer-1", "peer-2"] } })).says,
      /not undone: nothing replaces peer-2 while Launch of its Auto Scaling Group is suspended\)$/,
    );
  });

  it("says which machine it is where others have the same name", async () => {
    const one = underTest(instanceTerminate);
    for (const id of ["i-1", "i-2"]) one.aws.instances.set(id, { ...one.aws.instances.get(id)!, name: "web" });
    assert.match((await one.plan({ select: { names: ["i-2"] } })).says, /^kill web i-2 \(/);
  });

  it("objects to machines that are protected from termination", async () => {
    const one = underTest(instanceTerminate);
    one.aws.protected.add("i-2");
    assert.match(
      (await one.plan(peer2)).objections.join(),
      /^peer-2 is protected from termination; select other instances, or remove the protection with: aws ec2 modify-instance-attribute --instance-id i-2 /,
    );
  });

  it("objects to machines that are protected from being stopped, as that keeps them from being terminated, too", async () => {
    const one = underTest(instanceTerminate);
    one.aws.unstoppable.add("i-2");
    const refusal =
      "peer-2 is protected from being stopped, and so from termination; select other instances, or remove the protection with: aws ec2 modify-instance-attribute --instance-id i-2 --no-disable-api-stop";
    assert.deepEqual((await one.plan(peer2)).objections, [refusal]);
    assert.deepEqual((await underTest(instanceStop, one.aws).plan(peer2)).objections, [refusal]);
  });

  it("spares a machine that was protected since, and kills the others, those of its zone too", async () => {
    const one = underTest(instanceTerminate);
    const plan = await one.plan({ select: { names: ["peer-1", "peer-2", "peer-4"] } });
    one.aws.protected.add("i-2");
    await one.inject(plan);
    assert.deepEqual(one.spared, ["i-2"]);
    assert.deepEqual(
      ["i-1", "i-2", "i-4"].map((id) => one.aws.instances.get(id)!.state),
      ["terminated", "running", "terminated"],
    );
  });

  it("spares in order, too, what was protected since and what its group has lost, and ends the others", async () => {
    const one = underTest(instanceTerminate);
    const plan = await one.plan({ select: { names: ["peer-1", "peer-2", "peer-3", "peer-4"] }, how: "orderly" });
    one.aws.protected.add("i-2");
    one.aws.groups.delete("peer-3");
    await one.inject(plan);
    assert.deepEqual(
      [one.spared, one.struck],
      [
        ["i-2", "i-3"],
        ["i-1", "i-4"],
      ],
    );
    assert.deepEqual(
      ["i-1", "i-2", "i-3", "i-4"].map((id) => one.aws.instances.get(id)!.state),
      ["terminated", "running", "running", "terminated"],
    );
  });

  it("objects to ending in order what has no group", async () => {
    const one = underTest(instanceTerminate);
    one.aws.groups.delete("peer-2");
    assert.match(
      (await one.plan({ ...peer2, how: "orderly" })).objections.join(),
      /peer-2 is not in an Auto Scaling Group/,
    );
    assert.deepEqual((await one.plan(peer2)).objections, []);
  });
});
