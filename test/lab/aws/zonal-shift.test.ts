import assert from "node:assert/strict";
import type { NodeSettings } from "../../../lab/aws/load-balancing/node/settings.ts";
import type { ZonalShiftClient } from "../../../runner/platform/aws/zonal-shift.ts";
import type { World } from "../../../runner/platform/world.ts";
import { eventually } from "../../eventually.ts";
import { worldFor } from "../../world.ts";
import { startAwsWithBalancer, zones, type AwsUnderTest } from "./aws-under-test.ts";

/** Through the SDK, as the product calls it. */
describe("lab AWS: zonal shifts", () => {
  let lab: AwsUnderTest;
  let world: World;
  let client: ZonalShiftClient;
  let resource: string;
  const told = new Map<string, NodeSettings>();
  beforeEach(async () => {
    lab = await startAwsWithBalancer(told, zones);
    world = worldFor({ aws: lab.settings() });
    client = await world.zonalShift();
    resource = (await (await world.loadBalancing()).balancers())[0]!.arn;
  });
  afterEach(() => world.close());

  const begin = (more: object = {}): Promise<string> =>
    client.start({ resource, awayFrom: "euw1-az2", comment: "a try", minutes: 5, ...more });
  const addresses = (): string[] => lab.aws.balancerAddresses("web")!;

  it("removes the zone's address from DNS, and its targets from other nodes, until cancelled", async () => {
    const nodes = await (await world.ec2()).balancerAddresses(resource);
    assert.deepEqual(nodes.map(({ zone }) => zone).sort(), ["eu-west-1a", "eu-west-1b", "eu-west-1c"]);
    const inZone = nodes.find(({ zone }) => zone === "eu-west-1b")!.address;
    assert.ok(addresses().includes(inZone));
    const id = await begin();
    assert.deepEqual(await client.movedFrom(resource), ["euw1-az2"]);
    assert.deepEqual(
      (await client.active(resource)).map(({ awayFrom, comment }) => [awayFrom, comment]),
      [["euw1-az2", "a try"]],
    );
    assert.equal(addresses().length, 2);
    assert.ok(!addresses().includes(inZone));
    const awayFrom = (): string[] =>
      [...told.values()].map((settings) => `${settings.zone} ${settings.awayFrom ?? "all"}`).sort();
    await eventually(
      "the other nodes to know",
      () => awayFrom().join() === "eu-west-1a eu-west-1b,eu-west-1b all,eu-west-1c eu-west-1b",
    );
    assert.equal(await client.cancel(id), true);
    assert.deepEqual([await client.active(), await client.movedFrom(resource), addresses().length], [[], [], 3]);
    assert.equal(await client.cancel(id), false, "it is not active any more");
  });

  it("refuses with AWS's errors", async () => {
    await assert.rejects(begin({ minutes: 5_000 }), { name: "ValidationException" });
    await assert.rejects(begin({ awayFrom: "eu-west-1b" }), { name: "ValidationException" });
    await assert.rejects(client.cancel("4f13291479326662"), { name: "ResourceNotFoundException" });
    await begin();
    await assert.rejects(begin({ awayFrom: "euw1-az1" }), { name: "ConflictException" });
    assert.equal(await client.movedFrom(`${resource}0`), undefined);
    lab.denied.add("arc-zonal-shift:ListZonalShifts");
    await assert.rejects(client.active(), /AWS ListZonalShifts is not allowed for these credentials/);
  });

  it("is cleared by a reset, and has no effect under the sabotage", async () => {
    lab.aws.markWhole();
    const before = lab.aws.normalForm();
    lab.sabotage.add("shift-ignored");
    await begin();
    assert.deepEqual([await client.movedFrom(resource), addresses().length], [["euw1-az2"], 3]);
    assert.notDeepEqual(lab.aws.normalForm(), before);
    lab.aws.reset();
    assert.deepEqual(lab.aws.normalForm(), before);
  });
});
