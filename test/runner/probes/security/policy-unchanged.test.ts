import assert from "node:assert/strict";
import type { Instance } from "../../../../runner/core/inventory.ts";
import type { Change, World } from "../../../../runner/platform/index.ts";
import type { Ec2Client } from "../../../../runner/platform/aws/ec2.ts";
import type { MachineRole } from "../../../../runner/platform/aws/iam.ts";
import type { BucketAccess } from "../../../../runner/platform/aws/s3.ts";
import policyUnchanged from "../../../../runner/probes/security/policy-unchanged/policy-unchanged.ts";
import { FakeKubernetes } from "../../faults/kubernetes/fake-kubernetes.ts";
import { sampleEnvironment, samplePlatform } from "../../sample-platform.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { clientOf } from "../../faults/kubernetes/fake-kubernetes-client.ts";
import { askOnce, sampleContext, watching } from "../aws/sample-fleet.ts";
import type { HitTarget } from "../../../../runner/kinds/probe.ts";

const allow = (number: number, cidr: string) => ({ number, egress: false, action: "allow" as const, cidr });

/** A vault of one machine in each of two subnets, in one VPC. */
function network() {
  return {
    acls: [
      {
        id: "acl-1",
        vpc: "vpc-1",
        tags: {} as Record<string, string>,
        rules: [allow(100, "10.0.0.0/16")],
        hasIpv6: false,
        associations: [
          { id: "a-1", subnet: "subnet-a" },
          { id: "a-2", subnet: "subnet-b" },
        ],
      },
    ],
    tables: [
      {
        id: "rtb-1",
        vpc: "vpc-1",
        isMain: true,
        subnets: [] as string[],
        routes: { "10.0.0.0/16": "local" } as Record<string, string>,
      },
    ],
    groups: [
      { id: "sg-1", name: "vault", rules: ["in tcp 5432 from 10.0.1.0/24"] },
      { id: "sg-9", name: "open", rules: ["in all from 0.0.0.0/0"] },
    ],
    worn: { "i-1": ["sg-1"], "i-4": ["sg-1"] } as Record<string, string[]>,
  };
}

/** A role with one policy, and a bucket with one. */
function access(): { role: MachineRole; buckets: Record<string, BucketAccess> } {
  const statement = (Action: string) => ({ Statement: [{ Effect: "Allow", Action, Resource: "*" }] });
  return {
    role: {
      name: "vault",
      trust: statement("sts:AssumeRole"),
      inline: { read: statement("s3:GetObject") },
      attached: { "arn:aws:iam::1:policy/logs": "v3" },
    },
    buckets: { backups: { policy: statement("s3:GetObject"), publicAccessBlock: { BlockPublicPolicy: true } } },
  };
}

async function setUp(spec: object = { select: { role: "etcd" } }) {
  const clock = simulatedClock();
  const now = network();
  const all = samplePlatform().instances as Instance[];
  const allowed = access();
  const denied = new Set<string>();
  const profile = "arn:aws:iam::1:instance-profile/vault";
  const view = {
    instances: [
      { ...all[0]!, subnet: "subnet-a", profile },
      { ...all[3]!, subnet: "subnet-b", profile },
    ],
    groups: [],
    askedMs: 0,
    seenMs: 0,
  };
  const platform = watching(view);
  const ec2: Pick<Ec2Client, "networkInterfaces" | "networkAcls" | "routeTables" | "groupRules"> = {
    networkInterfaces: async (filters) =>
      Object.entries(now.worn).flatMap(([instance, groups]) =>
        filters["attachment.instance-id"]!.includes(instance)
          ? [{ id: `eni-${instance}`, instance, vpc: "vpc-1", groups }]
          : [],
      ),
    networkAcls: async () => structuredClone(now.acls),
    routeTables: async () => structuredClone(now.tables),
    groupRules: async () => structuredClone(now.groups),
  };
  const context = sampleContext(clock, { platform });
  /** When the drill's commands were active. */
  const commands: { fromMs: number; toMs: number }[] = [];
  const iam = {
    async machineRole(): Promise<MachineRole | undefined> {
      if (denied.has("iam")) throw new Error("AWS GetInstanceProfile is not allowed");
      return structuredClone(allowed.role);
    },
  };
  const s3 = {
    async access(bucket: string): Promise<BucketAccess> {
      if (!allowed.buckets[bucket]) throw Object.assign(new Error("gone"), { name: "NoSuchBucket" });
      return structuredClone(allowed.buckets[bucket]);
    },
  };
  const world = {
    environment: sampleEnvironment(),
    ec2: async () => ec2,
    iam: async () => iam,
    s3: async () => s3,
  } as unknown as World;
  const probe = await policyUnchanged.open(
    { kind: "policy-unchanged", ...spec },
    { ...context, world, inForce: (kind) => (kind === "command" ? commands : undefined) },
  );
  return { now, allowed, denied, commands, view, context, clock, ask: () => askOnce(probe, clock) };
}

const ours = (target: string): Change => ({
  service: "ec2",
  action: "ReplaceNetworkAclAssociation",
  target,
  requestId: "r",
  outcome: "done",
  sentMs: 0,
  endedMs: 1,
  act: { fault: "zone", during: "inject" },
});

describe("policy-unchanged", () => {
  const drifts: Record<string, [(now: ReturnType<typeof network>) => void, string]> = {
    "a rule of a security group": [
      ({ groups }) => (groups[0]!.rules = ["in tcp 5432 from 10.0.1.0/24", "in tcp 22 from 0.0.0.0/0"]),
      "security group vault (sg-1), in tcp 22 from 0.0.0.0/0: allowed, was nothing",
    ],
    "a rule of a network ACL": [
      ({ acls }) => (acls[0]!.rules = [allow(100, "0.0.0.0/0")]),
      "network ACL acl-1, in 100: allow 0.0.0.0/0 protocol -1, was allow 10.0.0.0/16 protocol -1",
    ],
    "a route": [
      ({ tables }) => (tables[0]!.routes["0.0.0.0/0"] = "igw-1"),
      "route table rtb-1, 0.0.0.0/0: igw-1, was nothing",
    ],
    "the ACL of a subnet": [
      ({ acls }) => acls.push({ ...acls[0]!, id: "acl-2", associations: [acls[0]!.associations.pop()!] }),
      "network ACL of subnet-b: acl-2, was acl-1",
    ],
    "the groups of a machine": [
      ({ worn }) => (worn["i-4"] = ["sg-1", "sg-9"]),
      "security groups of peer-4: vault (sg-1) and open (sg-9), was vault (sg-1)",
    ],
  };
  for (const [what, [change, why]] of Object.entries(drifts)) {
    it(`names ${what} that has drifted, and what it was`, async () => {
      const { now, ask } = await setUp();
      assert.equal((await ask()).value, "good");
      change(now);
      const answer = await ask();
      assert.deepEqual([answer.value, answer.why], ["bad", why]);
    });
  }

  const accessDrifts: Record<string, [(allowed: ReturnType<typeof access>) => void, string]> = {
    "a statement of a policy of the role": [
      ({ role }) =>
        Object.assign(role.inline, { read: { Statement: [{ Effect: "Allow", Action: "s3:*", Resource: "*" }] } }),
      "policy read of role vault, Statement[0].Action: s3:*, was s3:GetObject",
    ],
    "a policy that the role did not have": [
      ({ role }) => Object.assign(role.inline, { all: {} }),
      "policy all of role vault is new",
    ],
    "another version of an attached policy": [
      ({ role }) => Object.assign(role.attached, { "arn:aws:iam::1:policy/logs": "v4" }),
      "role vault, attached arn:aws:iam::1:policy/logs: v4, was v3",
    ],
    "who may take on the role": [
      ({ role }) =>
        Object.assign(role, { trust: { Statement: [{ Effect: "Allow", Action: "sts:*", Resource: "*" }] } }),
      "trust policy of role vault, Statement[0].Action: sts:*, was sts:AssumeRole",
    ],
    "the policy of a bucket that is gone": [
      ({ buckets }) => Object.assign(buckets["backups"]!, { policy: undefined }),
      "policy of bucket backups is gone",
    ],
    "the public access block of a bucket": [
      ({ buckets }) => Object.assign(buckets["backups"]!, { publicAccessBlock: { BlockPublicPolicy: false } }),
      "public access block of bucket backups, BlockPublicPolicy: false, was true",
    ],
    "a bucket that is gone": [({ buckets }) => delete buckets["backups"], "bucket backups is gone (and 2 more)"],
  };
  for (const [what, [change, why]] of Object.entries(accessDrifts)) {
    it(`names ${what}`, async () => {
      const { allowed, ask } = await setUp({ select: { role: "etcd" }, buckets: ["backups"] });
      assert.equal((await ask()).value, "good");
      change(allowed);
      const answer = await ask();
      assert.deepEqual([answer.value, answer.why], ["bad", why]);
    });
  }

  it("is unknown for what it may not read, and still reports drift elsewhere", async () => {
    const { now, denied, ask } = await setUp();
    denied.add("iam");
    const { value, why } = await ask();
    assert.deepEqual([value, why], ["unknown", "AWS GetInstanceProfile is not allowed"]);
    now.worn["i-1"] = ["sg-9"];
    assert.equal((await ask()).value, "bad");
  });

  it("reads nothing about machines if given only buckets, and refuses a missing bucket", async () => {
    const rights = (spec: object): readonly string[] =>
      policyUnchanged.requirements!({ kind: "policy-unchanged", ...spec }).permissions!.iam;
    assert.deepEqual(rights({ buckets: ["backups"] }), ["s3:GetBucketPolicy", "s3:GetBucketPublicAccessBlock"]);
    assert.ok(
      rights({}).includes("ec2:DescribeSecurityGroups") &&
        rights({}).includes("iam:GetRolePolicy") &&
        !rights({}).some((right) => right.startsWith("s3")),
    );
    const { now, ask } = await setUp({ buckets: ["backups"] });
    now.worn["i-1"] = ["sg-9"];
    assert.equal((await ask()).value, "good");
    await assert.rejects(setUp({ buckets: ["backups", "x"] }), /probe .*: there is no bucket x/);
  });

  it("excuses an AWS FIS network change only while a drill's command may have started it", async () => {
    const { now, ask, commands, clock } = await setUp();
    now.acls.push({
      ...now.acls[0]!,
      id: "acl-fis",
      tags: { managedByFIS: "true" },
      associations: [now.acls[0]!.associations.pop()!],
    });
    assert.equal((await ask()).why, "network ACL of subnet-b: acl-fis from an AWS FIS experiment, was acl-1");
    commands.push({ fromMs: 0, toMs: clock.now() });
    assert.equal((await ask()).value, "good");
    await clock.advance(61_000);
    assert.equal((await ask()).value, "bad");
  });

  it("reports a replacement with a different instance profile", async () => {
    const { view, ask } = await setUp();
    view.instances[1] = { ...view.instances[1]!, id: "i-4", profile: "arn:aws:iam::1:instance-profile/admin" };
    assert.match((await ask()).why!, /^peer-4, instance profile: admin, was vault/);
  });

  it("checks replacements, and ignores machines that are gone", async () => {
    const { now, view, ask } = await setUp();
    const [, old] = view.instances;
    view.instances.pop();
    assert.equal((await ask()).value, "good");
    view.instances.push({ ...old!, id: "i-40", state: "pending" });
    now.worn["i-40"] = ["sg-9"];
    assert.equal((await ask()).why, "security groups of peer-4: open (sg-9), was vault (sg-1)");
  });

  it("ignores firedrill's own changes, even before their call is answered", async () => {
    const { now, ask, context, clock } = await setUp();
    now.acls.push({
      ...now.acls[0]!,
      id: "acl-ours",
      rules: [],
      hasIpv6: false,
      associations: [now.acls[0]!.associations.pop()!],
    });
    context.hits.push({ id: "i-4", survives: true, isUnsure: true } as HitTarget);
    clock.schedule(clock.now() + 2_000, () => {
      context.made.push(ours("a-2, acl-ours"));
      context.hits.pop();
    });
    assert.equal((await ask()).value, "good");
    now.worn["i-1"] = ["sg-9"];
    assert.match((await ask()).why!, /^security groups of peer-1: open/);
  });

  it("names the changed field of a network policy, and ignores its own run's policies", async () => {
    const clock = simulatedClock();
    const kubernetes = new FakeKubernetes();
    const policy = (name: string, port: number, annotations = {}) => ({
      metadata: { namespace: "shop", name, uid: name, annotations },
      spec: { podSelector: {}, ingress: [{ ports: [{ port }] }] },
    });
    kubernetes.put("networkpolicies", policy("wall", 5432));
    const world = {
      environment: sampleEnvironment(),
      kubernetes: async () => clientOf(kubernetes, async (_what, effect) => effect()),
    } as unknown as World;
    const context = sampleContext(clock, {});
    const probe = await policyUnchanged.open(
      { kind: "policy-unchanged", select: { namespace: "shop" } },
      { ...context, world },
    );
    kubernetes.put("networkpolicies", policy("ours", 1, { "firedrill.dev/run": context.run.id }));
    assert.equal((await askOnce(probe, clock)).value, "good");
    kubernetes.put("networkpolicies", policy("wall", 22));
    assert.equal(
      (await askOnce(probe, clock)).why,
      "network policy shop/wall, spec.ingress[0].ports[0].port: 22, was 5432",
    );
  });
});
