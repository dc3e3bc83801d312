import assert from "node:assert/strict";
import { examineConditional } from "../../../runner/planning/doctor.ts";
import { namedArns } from "../../../runner/planning/iam/actions.ts";
import { simulate, type Examples } from "../../../runner/planning/iam/checks.ts";
import type { SimulatedCalls, SimulatedRight } from "../../../runner/platform/aws/iam.ts";
import type { World } from "../../../runner/platform/world.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { awsError } from "../faults/fake-errors.ts";
import { awsWorld, drillOf, kinds } from "./prepared.ts";

const arn = "arn:aws:autoscaling:eu-west-1:123456789012:autoScalingGroup:1:autoScalingGroupName/peer-1";
const examples: Examples = {
  named: (type) => namedArns(type, [], { faults: {}, probes: {} }, sampleEnvironment().aws!)[0]!,
  instancesFor: () => [],
  instanceFor: () => ({ id: "i-1", name: "web-1", tags: { chaos: "allowed" } }),
  groupFor: () => ({ name: "peer-1", arn, tags: { role: "peer-1.etcd3" } }),
  keysFor: () => [],
  managedTags: {},
};
const suspend = "autoscaling:SuspendProcesses";
const failure = (name: string): Error => awsError(name, `${name}.`);

/** Simulates one action as this caller, against an IAM with these answers. */
async function ask({
  as = "arn:aws:iam::123456789012:user/drills",
  role,
  says = {},
  action = suspend,
}: {
  as?: string;
  role?: string | Error;
  says?: Partial<SimulatedRight> | Error;
  action?: string;
}) {
  const asked: (SimulatedCalls & { principal: string })[] = [];
  const iam = {
    roleArn: async () => (role instanceof Error ? Promise.reject(role) : role),
    async simulate(principal: string, calls: SimulatedCalls) {
      asked.push({ principal, ...calls });
      if (says instanceof Error) throw says;
      return calls.actions.map((one) => ({ action: one, isAllowed: false, missing: [], ...says }));
    },
  };
  const world = {
    environment: sampleEnvironment(),
    sts: async () => ({ accountId: async () => "", callerArn: () => as }),
    iam: async () => iam,
  } as unknown as World;
  const { answer, says: why } = (await simulate([action], examples, world)).get(action)!;
  return { asked, answer, why };
}

describe("doctor's query to the AWS policy simulator", () => {
  it("is about the user, or the role behind a session, whose path only IAM knows", async () => {
    const session = "arn:aws:sts::123456789012:assumed-role/drills/ci";
    const principalOf = async (of: Parameters<typeof ask>[0]) => (await ask(of)).asked[0]?.principal;
    assert.equal(await principalOf({}), "arn:aws:iam::123456789012:user/drills");
    assert.equal(
      await principalOf({ as: session, role: "arn:aws:iam::123456789012:role/teams/drills" }),
      "arn:aws:iam::123456789012:role/teams/drills",
    );
    assert.equal(
      await principalOf({ as: session, role: failure("AccessDenied") }),
      "arn:aws:iam::123456789012:role/drills",
    );
    const root = await ask({ as: "arn:aws:iam::123456789012:root" });
    assert.deepEqual([root.asked, root.answer], [[], "unknown"]);
  });

  it("includes the resource's tags, which conditions may need", async () => {
    const { asked } = await ask({});
    assert.deepEqual(asked[0]!.resources, [arn]);
    assert.deepEqual(asked[0]!.context, {
      "aws:RequestedRegion": "eu-west-1",
      "aws:ResourceTag/role": "peer-1.etcd3",
      "autoscaling:ResourceTag/role": "peer-1.etcd3",
    });
  });

  it("checks a command against both the document and the machine", async () => {
    const { asked, why } = await ask({ action: "ssm:SendCommand" });
    assert.deepEqual(asked[0]!.resources, [
      "arn:aws:ssm:eu-west-1::document/AWS-RunShellScript",
      "arn:aws:ec2:eu-west-1:123456789012:instance/i-1",
    ]);
    assert.equal(asked[0]!.context["aws:ResourceTag/chaos"], "allowed");
    assert.equal(why, " on web-1");
  });

  const cases: readonly [what: string, of: Parameters<typeof ask>[0], answer: string, why: RegExp][] = [
    ["a denial", {}, "denied", /^ on group peer-1$/],
    ["a denial by the permissions boundary", { says: { deniedBy: "boundary" } }, "denied", /boundary/],
    [
      "a denial for a tag that is not there",
      { says: { missing: ["aws:ResourceTag/chaos", "ec2:CreateAction", "kms:ViaService"] } },
      "denied",
      /peer-1/,
    ],
    [
      "a denial that may depend on the address",
      { says: { missing: ["aws:SourceIp"] } },
      "unknown",
      /policies ask for aws:SourceIp/,
    ],
    [
      "a denial by the organization, whose policies' conditions are not told",
      { says: { deniedBy: "organization" } },
      "unknown",
      /organization/,
    ],
    [
      "a refusal to answer",
      { says: failure("AccessDenied") },
      "unknown",
      /optional right iam:SimulatePrincipalPolicy on arn:aws:iam::123456789012:user\/drills/,
    ],
    [
      "a role that is not found without its path",
      {
        as: "arn:aws:sts::1:assumed-role/drills/ci",
        role: failure("AccessDenied"),
        says: failure("NoSuchEntityException"),
      },
      "unknown",
      /optional right iam:GetRole on arn:aws:iam::1:role\/drills/,
    ],
    [
      "an IAM that is out of reach",
      { says: new Error("connect ETIMEDOUT") },
      "unknown",
      /can't be asked: connect ETIMEDOUT/,
    ],
    ["nothing, where there is no such key", { action: "kms:CreateGrant" }, "unknown", /nothing was found/],
  ];
  for (const [what, of, answer, why] of cases) {
    it(`may be ${what}: ${answer}`, async () => {
      const told = await ask(of);
      assert.equal(told.answer, answer);
      assert.match(told.why, why);
    });
  }
});

describe("doctor, on the permissions that only some targets need,", () => {
  const drill = drillOf([{ id: "f", kind: "zone-power-loss", select: { role: "etcd", zone: "eu-west-1b" } }], {});
  const examined = (simulate: (principal: string, calls: SimulatedCalls) => Promise<unknown>) => {
    const sts = async () => ({ accountId: async () => "", callerArn: () => "arn:aws:iam::123456789012:user/drills" });
    const ec2 = async () => ({ ...(await awsWorld().ec2()), examples: async () => ({}), mayWe: async () => "allowed" });
    const world = awsWorld({ environment: sampleEnvironment(), sts, ec2, iam: async () => ({ simulate }) });
    return examineConditional([drill], kinds, world);
  };
  const answering = (isAllowed: boolean) =>
    examined(async (_principal, { actions }) => actions.map((action) => ({ action, isAllowed, missing: [] })));

  it("lists as unknown what it can't check", async () => {
    const { missing, unknown } = await examined(() => Promise.reject(failure("AccessDenied")));
    assert.match([...unknown].join(), /autoscaling:UpdateAutoScalingGroup.*\(needed for groups in several zones\)/);
    assert.equal(missing.size, 0);
  });

  it("lists as missing what is denied, and nothing that is allowed", async () => {
    assert.match([...(await answering(false)).missing].join(), /may not autoscaling:UpdateAutoScalingGroup/);
    assert.deepEqual(await answering(true), { missing: new Set(), unknown: new Set() });
  });
});
