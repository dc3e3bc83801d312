import assert from "node:assert/strict";
import zonalShift from "../../../../runner/faults/aws/zonal-shift/zonal-shift.ts";
import { front } from "./fake-shifts.ts";
import { injected, planned, selecting, underTest } from "../fault-under-test.ts";

const spec = { select: { names: ["front"], zone: "eu-west-1b" }, for: 60_000 };

describe("zonal-shift", () => {
  it("shifts traffic by zone id, and takes effect once DNS no longer points there", async () => {
    const [one, plan] = await planned(zonalShift, spec);
    assert.equal(
      plan.says,
      "move traffic of load balancer front away from eu-west-1b (StartZonalShift, undone by CancelZonalShift, which can't be tested in advance; it expires after 16 min)",
    );
    assert.deepEqual(await one.seen(plan), [
      [false, "the name of load balancer front still resolves to an address in eu-west-1b"],
    ]);
    await one.inject(plan);
    assert.deepEqual(
      one.aws.shifts.inForce().map(({ resource, awayFrom, comment }) => [resource, awayFrom, comment]),
      [[front.arn, "euw1-az2", "firedrill run-1 f staging k d"]],
    );
    assert.deepEqual(await one.seen(plan), [
      [true, "the name of load balancer front no longer resolves to an address in eu-west-1b"],
    ]);
    assert.equal(await one.undo(plan), "traffic of load balancer front may go to eu-west-1b again");
    assert.deepEqual([one.aws.shifts.inForce(), one.missed], [[], []]);
  });

  it("doesn't take AWS's word that it is active", async () => {
    const one = underTest(zonalShift);
    one.aws.shifts.isIgnored = true;
    const plan = await one.plan(spec);
    await one.inject(plan);
    assert.deepEqual(await one.took(plan), [false]);
  });

  it("objects if shifts aren't allowed, or one is already active", async () => {
    const one = underTest(zonalShift);
    await one.inject(await one.plan({ ...spec, select: { zone: "eu-west-1a" } }), "another-run");
    assert.match(
      (await one.plan(spec)).objections.join(),
      /^traffic of load balancer front is already shifted away from euw1-az1; cancel that shift first/,
    );
    one.aws.shifts.closed.add(front.arn);
    assert.deepEqual((await one.plan(spec)).objections, [
      "load balancer front does not allow zonal shifts; set its attribute zonal_shift.config.enabled to true",
    ]);
  });

  it("needs a zone, and lists the load balancers when none has that name", async () => {
    await assert.rejects(
      underTest(zonalShift).plan(selecting("front")),
      /response f: select\.zone is missing; give the zone to move traffic away from, such as \$zone/,
    );
    await assert.rejects(
      underTest(zonalShift).plan({ select: { names: ["back"], zone: "eu-west-1b" } }),
      /matches no load balancer in eu-west-1b; there are front/,
    );
  });

  it("recognises its own shift when the answer to the start was lost", async () => {
    const [one, plan] = await planned(zonalShift, spec);
    one.aws.fails = { at: 0, when: "after" };
    await assert.rejects(one.inject(plan), /was answered by nobody/);
    // The SDK retries, and AWS reports a conflict.
    await one.inject(plan);
    await one.undo(plan);
    assert.deepEqual(one.aws.shifts.inForce(), []);
  });

  it("leaves a shift that someone else started meanwhile, and says so", async () => {
    const [one, plan] = await injected(zonalShift, spec);
    const client = one.aws.shifts.client();
    await client.cancel(one.aws.shifts.inForce()[0]!.id);
    await client.start({ resource: front.arn, awayFrom: "euw1-az3", comment: "by hand", minutes: 60 });
    assert.equal(await one.undo(plan), "nothing to undo: the shift had already ended");
    assert.deepEqual(one.missed, [
      "someone else has shifted traffic of load balancer front away from euw1-az3 in the meantime",
    ]);
    assert.equal(one.aws.shifts.inForce().length, 1);
  });
});
