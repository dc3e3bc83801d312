import assert from "node:assert/strict";
import { sparedByZone, zonesInWords } from "../../../reports/words/spared.ts";
import type { NetworkInterface } from "../../../runner/platform/index.ts";
import type { Scenario } from "../../../scenarios/schema.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { awsError } from "../faults/fake-errors.ts";
import { zones } from "../sample-platform.ts";
import { awsWorld, drillOf, kinds, plainProbes, prepared } from "./prepared.ts";

const zone = zones[1];
const power = { id: "power", kind: "zone-power-loss", for: 1_000, select: { zone } };
const databases = { id: "databases", kind: "rds-failover", optional: true, select: { zone, optedIn: true as const } };

function planned(faults: Scenario["faults"], aws = new FakeAws(), clients = {}) {
  return prepared(awsWorld(clients, aws), { scenario: drillOf(faults), kinds: { ...kinds, probes: plainProbes } });
}

async function notHit(...args: Parameters<typeof planned>): Promise<string[]> {
  return sparedByZone((await planned(...args)).plan);
}

function withInterfaces(...some: Partial<NetworkInterface>[]): FakeAws {
  const aws = new FakeAws();
  for (const [index, one] of some.entries()) {
    const id = `eni-x${index}`;
    aws.interfaces.set(id, { id, instance: undefined, vpc: "vpc-1", groups: [], zone, subnet: "subnet-data", ...one });
  }
  return aws;
}

function withBastion(): FakeAws {
  const aws = new FakeAws();
  const other = [...aws.instances.values()].find((one) => one.zone === zone)!;
  aws.instances.set("i-bastion", {
    ...other,
    id: "i-bastion",
    name: "bastion",
    address: "10.9.9.9",
    tags: {},
    volumes: [],
  });
  return aws;
}

const denied = () => Promise.reject(awsError("AccessDenied", "not allowed"));

describe("what a zone drill spares", () => {
  it("is nothing, or else the zone isn't called lost", async () => {
    assert.deepEqual(zonesInWords((await planned([power])).plan), [`whole zones hit: ${zone}`]);
    const { plan } = await planned([power], withInterfaces({ description: "EFS mount target" }));
    assert.deepEqual(zonesInWords(plan), [`every machine of their role in ${zone} is hit`]);
  });

  it("is whatever has an interface in use there", async () => {
    const aws = withInterfaces(
      { description: "Interface for NAT Gateway nat-1", type: "nat_gateway" },
      { description: "ELB app/front/123", requester: "amazon-elb" },
      { description: "ElastiCache Serverless carts" },
      { instance: "i-hidden" },
      { description: "something new" },
      { description: "unused", isDetached: true },
      { description: "elsewhere", zone: zones[0] },
    );
    assert.deepEqual(await notHit([power], aws), [
      `in ${zone}: cache carts; NAT gateway nat-1; machine i-hidden; load balancer node front; network interface something new`,
    ]);
  });

  it("names databases once, and leaves only their replicas after a failover", async () => {
    const aws = withInterfaces({ description: "RDSNetworkInterface" });
    aws.managed.addCluster("orders", [zone, zone, zones[0]]);
    aws.managed.addInstance("legacy", zone);
    assert.deepEqual(await notHit([power], aws), [
      `in ${zone}: 2 databases (legacy without failover, orders); database replica orders`,
    ]);
    assert.deepEqual(await notHit([power, databases], aws), [
      `in ${zone}: database legacy without failover; database replica orders`,
    ]);
    assert.deepEqual(await notHit([power], aws, { rds: denied }), [`in ${zone}: database eni-x0`]);
  });

  it("says that a database was being backed up", async () => {
    const aws = new FakeAws();
    const standby = { MultiAZ: true, SecondaryAvailabilityZone: zones[0] };
    aws.managed.addInstance("ledger", zone, standby);
    aws.managed.addInstance("orders", zone, { ...standby, DBInstanceStatus: "backing-up" });
    assert.deepEqual(await notHit([power, databases], aws), [`in ${zone}: database orders with status “backing-up”`]);
  });

  it("isn't an ECS task whose machine loses power", async () => {
    const aws = new FakeAws();
    const { id } = [...aws.instances.values()].find((one) => one.zone === zone)!;
    aws.managed.addTask(zone, { containerInstanceArn: id });
    aws.managed.addTask(zone);
    assert.deepEqual(await notHit([power], aws), [`in ${zone}: ECS task web/t2`]);
  });

  it("is what lies outside the subnets of a partition", async () => {
    const { subnet } = [...new FakeAws().instances.values()].find((one) => one.zone === zone)!;
    const aws = withInterfaces({ description: "RDSNetworkInterface" }, { description: "cut", subnet: subnet! });
    const partition = { ...power, kind: "zone-partition", scope: "all" };
    assert.deepEqual(await notHit([partition], aws), [`in ${zone}: database eni-x0`]);
  });

  it("is unknown without the permission to look", async () => {
    const aws = new FakeAws();
    const ec2 = { ...(await aws.world().ec2()), networkInterfaces: denied };
    const { plan } = await planned([power], aws, { ec2: async () => ec2 });
    assert.match(sparedByZone(plan).join(), /ec2:DescribeNetworkInterfaces is not allowed/);
    assert.deepEqual(zonesInWords(plan), [`every machine of their role in ${zone} is hit`]);
  });

  it("is listed for any fault on all of a role in a zone, and not for a single pick", async () => {
    const kill = (more: object) => [
      { id: "kill", kind: "instance-terminate", select: { role: "etcd", zone, ...more } },
    ];
    assert.deepEqual(await notHit(kill({}), withBastion()), [`in ${zone}: machine bastion`]);
    assert.deepEqual(await notHit(kill({ pick: 1 }), withBastion()), []);
  });

  it("doesn't change what was approved", async () => {
    const [before, after] = [await planned([power]), await planned([power], withInterfaces({}))];
    assert.equal(after.planHash, before.planHash);
  });
});

describe("select.optedIn", () => {
  const optedIn = [{ ...power, select: databases.select }];

  it("leaves out a machine without a role where the environment asks for no opt-in", async () => {
    const { plan, warnings } = await planned(optedIn, withBastion());
    assert.deepEqual(sparedByZone(plan), [`in ${zone}: machine bastion`]);
    assert.match(String(warnings), /fault power spares bastion: without optIn/);
  });

  it("prints no command that would opt in much of a shared account", async () => {
    const aws = withBastion();
    const bastion = aws.instances.get("i-bastion")!;
    for (let n = 0; n < 30; n += 1) aws.instances.set(`i-x${n}`, { ...bastion, id: `i-x${n}` });
    bastion.tags = { mine: "yes" };
    const environment = { ...awsWorld().environment, optIn: { tags: bastion.tags } };
    const { warnings } = await planned(optedIn, aws, { environment });
    assert.match(String(warnings), /fault power spares .* without the opt-in/);
    assert.doesNotMatch(String(warnings), /create-tags/);
  });

  it("says how to opt machines in if none has", async () => {
    const environment = { ...awsWorld().environment, optIn: { tags: { drills: "allowed" } } };
    await assert.rejects(
      planned(optedIn, new FakeAws(), { environment }),
      /^[^\n]*that has opted in\n {2}fault power spares .*create-tags .*AWS may take some time to report new tags$/s,
    );
  });

  it("leaves out what is denied", async () => {
    const environment = { ...awsWorld().environment, deny: { names: ["peer-5"] } };
    assert.deepEqual(await notHit(optedIn, new FakeAws(), { environment }), [`in ${zone}: machine peer-5`]);
  });
});

describe("an optional fault", () => {
  it("is left out where it has nothing to hit", async () => {
    const { plan, scenario } = await planned([databases, power]);
    assert.deepEqual(scenario.faults, [power]);
    assert.match(plan.skipped![0]!.why, /matches no database/);
  });

  it("can't leave a drill that breaks nothing", () =>
    assert.rejects(planned([databases]), /no fault has anything to hit/));

  it("can't leave a zone drill that only fails databases over", async () => {
    const aws = new FakeAws();
    aws.managed.addCluster("orders", [zone, zones[0]]);
    const missing = { ...power, optional: true, select: { zone, names: ["nobody"] } };
    await assert.rejects(planned([databases, missing], aws), /no machine or task in the zone can be hit/);
  });

  it("isn't left out because its service can't be read", () =>
    assert.rejects(planned([databases, power], new FakeAws(), { rds: denied }), /not allowed/));
});
