import assert from "node:assert/strict";
import instanceReboot from "../../../../runner/faults/aws/instance-reboot/instance-reboot.ts";
import { fakeEtcd } from "../../../contracts/fake-etcd.ts";
import { FakeAws } from "./fake-aws.ts";
import { selecting, underTest, type UnderTest } from "../fault-under-test.ts";

const two = selecting("peer-2", "peer-5");

describe("instance-reboot", () => {
  let aws: FakeAws;
  let one: UnderTest;
  beforeEach(() => {
    aws = new FakeAws();
    one = underTest(instanceReboot, aws, { ...aws.world(), etcd: async () => fakeEtcd(aws) });
  });

  it("reboots all in one call, and expects the same machines back", async () => {
    const plan = await one.plan(two);
    await one.inject(plan);
    assert.deepEqual(aws.changes, ["RebootInstances i-2 i-5"]);
    assert.deepEqual(
      plan.targets.map(({ name, survives }) => [name, survives]),
      [
        ["peer-2", true],
        ["peer-5", true],
      ],
    );
    assert.match(plan.says, /^reboot peer-2, peer-5 \(RebootInstances, not undone: they have to come back up\)$/);
  });

  it("is seen when an etcd member refuses connections, though EC2 says running", async () => {
    const plan = await one.plan(two);
    assert.deepEqual(await one.seen(plan), [
      [false, "peer-2 still accepts connections"],
      [false, "peer-5 still accepts connections"],
    ]);
    await one.inject(plan);
    assert.equal(aws.instances.get("i-2")!.state, "running");
    assert.deepEqual(await one.seen(plan), [
      [true, "peer-2 accepted no connections while it restarted"],
      [true, "peer-5 accepted no connections while it restarted"],
    ]);
  });

  it("doesn't mistake a terminated machine for a rebooting one", async () => {
    const plan = await one.plan(two);
    await one.inject(plan);
    aws.instances.get("i-2")!.state = "terminated";
    assert.deepEqual(
      (await one.observe(plan)).map(({ id, took, says }) => [id, took, says]),
      [["i-2", false, "peer-2 is terminated"]],
    );
  });

  it("is seen by a new boot id, if the harness reaches no member there", async () => {
    const other = underTest(instanceReboot);
    other.aws.machines.bootOf = (id) => `${id} ${other.aws.rebooting.has(id) ? "second" : "first"}`;
    const plan = await other.plan(two);
    assert.deepEqual(await other.seen(plan), [
      [false, "peer-2 has not restarted"],
      [false, "peer-5 has not restarted"],
    ]);
    await other.inject(plan);
    assert.deepEqual(await other.seen(plan), [
      [true, "peer-2 has restarted"],
      [true, "peer-5 has restarted"],
    ]);
  });

  it("is declared unobservable if neither is available", async () => {
    assert.match(
      (await underTest(instanceReboot).plan(two)).unobservable!,
      /^nothing .* show that the machines restart; give the fault a port/,
    );
  });
});
