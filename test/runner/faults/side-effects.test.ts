import assert from "node:assert/strict";
import { loadFormats } from "../../../reports/format.ts";
import type { Inventory } from "../../../runner/core/index.ts";
import { refusalsFor } from "../../../runner/planning/guard.ts";
import { makePlan } from "../../../runner/planning/plan.ts";
import type { Ec2Client, NetworkInterface } from "../../../runner/platform/index.ts";
import { liveThrough } from "../../contracts/whole-life.ts";
import { kinds } from "../planning/prepared.ts";
import { guardInput } from "../planning/sample-plan.ts";
import { sampleEnvironment, samplePlatform } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";
import { FakeAws } from "./aws/fake-aws.ts";
import { awsError } from "./fake-errors.ts";
import { verdictText } from "../../verdict-text.ts";

interface Setup {
  readonly faults?: readonly object[];
  readonly limits?: object;
  readonly rules?: Record<string, unknown>;
  readonly interfaces?: readonly Partial<NetworkInterface>[];
  /** The tags of i-auto, which EC2 only lists when asked for managed instances. */
  readonly managed?: Record<string, string>;
  readonly ec2?: Partial<Ec2Client>;
  readonly etcd?: Inventory["etcd"];
}

const tags = { drills: "allowed" };
const optIn = { optIn: { tags } };
const zoneB = { select: { role: "etcd", zone: "eu-west-1b" } };
const partition = { id: "f", kind: "zone-partition", scope: "zone", ...zoneB };
const inSubnet = { instance: undefined, vpc: "vpc-1", subnet: "subnet-b", groups: [] };

async function guarded({ faults = [partition], limits, rules, interfaces = [], managed, ec2, etcd }: Setup) {
  const aws = new FakeAws(samplePlatform({ instance: () => ({ tags }) }).instances);
  interfaces.forEach((one, n) => aws.interfaces.set(`eni-x${n}`, { id: `eni-x${n}`, ...inSubnet, ...one }));
  const fake = await aws.world().ec2();
  const hidden = managed ? [{ ...aws.instances.get("i-4")!, id: "i-auto", name: "payments-1", tags: managed }] : [];
  const instances: Ec2Client["instances"] = async (chosen) => [
    ...(await fake.instances(chosen)),
    ...(chosen?.withManaged ? hidden : []),
  ];
  const environment = sampleEnvironment(rules);
  const world = { ...aws.world(), environment, ec2: async () => ({ ...fake, instances, ...ec2 }) };
  const inventory = { ...aws.inventory(), kubernetes: undefined, ...(etcd && { etcd }) };
  const scenario = {
    ...sampleScenario(),
    faults: faults as never,
    limits: { quorumLoss: "refuse" as const, ...limits },
  };
  const plan = await makePlan({ scenario, world, kinds, inventory, seed: 1 });
  return { plan, refusals: refusalsFor(guardInput(inventory, plan.faults, { scenario, environment })).join("\n") };
}

const refusals = async (setup: Setup): Promise<string> => (await guarded(setup)).refusals;

describe("what else is in a subnet that is cut off", () => {
  const database = { requester: "amazon-rds", description: "RDSNetworkInterface" };
  const rows: [what: string, one: Partial<NetworkInterface>, role: string][] = [
    ["a database", database, "databases"],
    ["a cache", { requester: "amazon-elasticache" }, "caches"],
    ["a NAT gateway", { type: "nat_gateway" }, "nat-gateways"],
    ["a VPC endpoint", { type: "vpc_endpoint" }, "aws-services"],
    ["a machine that EC2 doesn't list", { instance: "i-hidden" }, "unknown-owners"],
    ["an interface that says nothing about its owner", {}, "unknown-owners"],
    ["another account's load balancer", { requester: "amazon-elb", account: "999999999999", tags }, "unknown-owners"],
  ];
  for (const [what, one, role] of rows)
    it(`${what} needs limits.bystanders: [${role}], and has not opted in`, async () => {
      const allowed = { interfaces: [one], limits: { bystanders: [role] } };
      assert.match(await refusals({ interfaces: [one] }), new RegExp(`, ${role}\\) as well.*limits.bystanders$`));
      assert.equal(await refusals(allowed), "");
      assert.match(
        await refusals({ ...allowed, rules: optIn }),
        role === "unknown-owners"
          ? /whose owner can't be seen.*network-cut$/
          : /aws ec2 create-tags --resources eni-x0 /,
      );
    });

  it("a database opts in by the tags of its interface", async () => {
    const interfaces = [{ ...database, tags }];
    assert.equal(await refusals({ interfaces, limits: { bystanders: ["databases"] }, rules: optIn }), "");
  });

  it("an unknown machine counts once towards limits.instances, and may be a denied one", async () => {
    const interfaces = [{ instance: "i-hidden" }, { instance: "i-hidden" }];
    const bystanders = ["unknown-owners"];
    assert.match(await refusals({ interfaces, limits: { bystanders, instances: 3 } }), /^4 instances would be hit/);
    const rules = { deny: { names: ["payments*"] } };
    assert.match(await refusals({ interfaces, limits: { bystanders }, rules }), /whose owner can't be seen/);
  });

  it("a managed instance is judged by its own name and tags", async () => {
    const auto = { interfaces: [{ instance: "i-auto" }], limits: { bystanders: ["managed-instances"] }, rules: optIn };
    assert.equal(await refusals({ ...auto, managed: tags }), "");
    assert.match(await refusals({ ...auto, managed: {} }), /payments-1 \(i-auto\), without the opt-in/);
    assert.match(await refusals({ ...auto, managed: tags, rules: { deny: { names: ["payments*"] } } }), /denies/);
  });

  it("the account's load balancers, unused interfaces and an earlier fault's targets need no allowance", async () => {
    const faults = [{ id: "first", kind: "instance-stop", select: { names: ["peer-4"] } }, partition];
    const interfaces = [{ requester: "amazon-elb" }, { isDetached: true as const }];
    assert.equal(await refusals({ faults, interfaces, rules: optIn }), "");
  });

  it("has to be visible", async () => {
    const networkInterfaces = () => Promise.reject(awsError("UnauthorizedOperation", "no"));
    assert.match(await refusals({ ec2: { networkInterfaces } }), /allow ec2:DescribeNetworkInterfaces$/);
  });

  it("is named in the reports", async () => {
    const balancer = { id: "eni-x", ...inSubnet, requester: "amazon-elb", description: "ELB front" };
    const { run } = await liveThrough({
      fault: kinds.faults["zone-partition"]!,
      spec: zoneB,
      before: (aws) => aws.interfaces.set(balancer.id, balancer),
    });
    const formats = await loadFormats();
    for (const format of ["text", "markdown", "html"])
      assert.match(formats[format]!.render(run), /ELB\s+front/, format);
  });
});

for (const kind of ["network-cut", "network-slow"])
  describe(`${kind} on some ports`, () => {
    const { etcd } = samplePlatform({
      member: (n) => ({
        clientUrls: [`http://m${n}:${3000 + n}`],
        peerUrls: [`http://m${n}:${4000 + n}`],
        instanceId: `i-${n === 2 ? 1 : n}`,
      }),
    });
    const rows: [ports: number[] | undefined, taken: number, what: string][] = [
      [[5432], 0, "a database's port"],
      [[3002], 1, "the client port of one"],
      [[5432, 4001], 2, "a peer port"],
      [[4009], 2, "the port at which they reach a peer"],
      [undefined, 2, "all ports"],
    ];
    for (const [ports, taken, what] of rows)
      it(`counts ${taken} of a machine's two members for ${what}`, async () => {
        const { plan } = await guarded({ etcd, faults: [{ id: "f", kind, ports, select: { names: ["peer-1"] } }] });
        assert.equal(plan.quorum!.taken, taken);
      });

    it("may hit a database's port on a majority of etcd's machines", async () => {
      const on = (port: number) => refusals({ faults: [{ id: "f", kind, ports: [port], select: { pick: 6 } }] });
      assert.equal(await on(5432), "");
      assert.match(await on(2380), /etcd would lose quorum/);
    });

    it("has the machine and the port in its headline", async () => {
      const spec = { ports: [5432], select: { names: ["peer-2"] } };
      const { run } = await liveThrough({ fault: kinds.faults[kind]!, spec });
      assert.match(
        verdictText(run.verdict),
        /machine peer-2 (?:was cut off on port 5432 \(from [^)]+\)|had its network degraded on port 5432 \(packets 200ms late\)) for /,
      );
    });
  });
