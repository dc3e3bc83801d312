import assert from "node:assert/strict";
import { realClock, type Group } from "../../../runner/core/index.ts";
import {
  askAws,
  awsRefusals,
  otherPlatform,
  whichPlatform,
  withGroups,
  type AwsIdentity,
} from "../../../runner/platform/identity.ts";
import { clientOn } from "../../../runner/platform/kubernetes/client.ts";
import type { World } from "../../../runner/platform/world.ts";
import { sampleEnvironment, samplePlatform } from "../sample-platform.ts";
import { connectTo, startKubernetesServer } from "./kubernetes/server.ts";

const right: AwsIdentity = { accountId: "123456789012", regions: ["eu-west-1"], groupAccounts: ["123456789012"] };
const group = (region: string, account: string) =>
  ({ arn: `arn:aws:autoscaling:${region}:${account}:autoScalingGroup:1:autoScalingGroupName/g` }) as Group;

describe("the identity of AWS", () => {
  it("matches the environment file when account and region do", () => {
    assert.deepEqual(awsRefusals(sampleEnvironment(), right), []);
    assert.deepEqual(
      awsRefusals(sampleEnvironment(), { ...right, groupAccounts: [] }),
      [],
      "an account without groups",
    );
  });

  it("is not checked if the environment has no AWS", () => {
    assert.deepEqual(awsRefusals(sampleEnvironment({ aws: undefined }), { accountId: undefined }), []);
  });

  const refused: [what: string, change: Partial<AwsIdentity>, says: RegExp][] = [
    [
      "another account",
      { accountId: "999999999999" },
      /^the credentials belong to AWS account 999999999999, but the environment file names 123456789012; log in/,
    ],
    ["an account that is not told", { accountId: "" }, /^the credentials belong to AWS account \(unknown\)/],
    [
      "groups of another account",
      { groupAccounts: ["123456789012", "999999999999"] },
      /^Auto Scaling answers for AWS account 999999999999, .*; check aws\.endpoint/,
    ],
    [
      "groups that were not asked for",
      { groupAccounts: undefined },
      /^Auto Scaling answers for AWS account \(unknown\)/,
    ],
    [
      "another region",
      { regions: ["us-east-1"] },
      /^AWS answers from region us-east-1, but the environment file names eu-west-1; check aws\.region and aws\.endpoint/,
    ],
    ["two regions", { regions: ["eu-west-1", "us-east-1"] }, /^AWS answers from region us-east-1,/],
    ["a region that is not told", { regions: [] }, /^AWS answers from region \(unknown\)/],
    ["a region without a name", { regions: [""] }, /^AWS answers from region \(unknown\)/],
    ["a region that was not asked for", { regions: undefined }, /^AWS answers from region \(unknown\)/],
  ];
  for (const [what, change, says] of refused) {
    it(`is refused: ${what}`, () => {
      const refusals = awsRefusals(sampleEnvironment(), { ...right, ...change });
      assert.equal(refusals.length, 1);
      assert.match(refusals[0]!, says);
    });
  }

  it("differs if only the account or the Kubernetes cluster does", () => {
    const environment = sampleEnvironment({
      etcd: undefined,
      kubernetes: { kubeconfig: "/k", context: "prod", clusterUid: "uid-1" },
    });
    const seen = { ...right, etcdClusterId: undefined, clusterUid: "uid-1" };
    assert.deepEqual(otherPlatform(environment, seen), []);
    assert.match(
      otherPlatform(environment, { ...seen, clusterUid: "uid-2" }).join(),
      /^context prod leads to Kubernetes cluster uid-2, but the environment file names uid-1; check/,
    );
    assert.match(
      otherPlatform(environment, { ...seen, accountId: "999999999999" }).join(),
      /^the credentials belong to AWS account 999999999999/,
    );
  });

  it("comes from the credentials, EC2's zones and the groups' names", async () => {
    const world = {
      sts: async () => ({ accountId: async () => "123456789012" }),
      ec2: async () => ({ regions: async () => ["eu-west-1"] }),
    } as unknown as World;
    const asked = await askAws(world);
    assert.deepEqual(withGroups(asked, { groups: [group("eu-west-1", "123456789012"), {} as Group] }), right);
    const elsewhere = withGroups(asked, { groups: [group("us-east-1", "123456789012")] });
    assert.match(awsRefusals(sampleEnvironment(), elsewhere).join(), /^AWS answers from region us-east-1/);
    assert.match(
      awsRefusals(sampleEnvironment(), withGroups(asked, { groups: [{ arn: "nonsense" } as Group] })).join(),
      /account \(unknown\).*region \(unknown\)/,
    );
  });
});

describe("what identifies a platform", () => {
  it("is its owner, or for a lab, which is recreated each time, its layout", async () => {
    const server = await startKubernetesServer((asked) => ({
      status: asked.path === "/version" ? 200 : 404,
      body: { gitVersion: "v1.34.1", gitCommit: "93248f9ae092f571eb870b7664c534bfc7d00f03" },
    }));
    const client = clientOn(await connectTo(server.kubeconfig, "lab", () => {}));
    try {
      const of = (own: object): Promise<Readonly<Record<string, string>>> => {
        const world = {
          environment: sampleEnvironment({ kubernetes: { kubeconfig: server.kubeconfig, context: "lab" }, ...own }),
          kubernetes: async () => client,
        } as unknown as World;
        return whichPlatform(
          world,
          { inventory: samplePlatform(), identity: { accountId: "123", etcdClusterId: "cafe", clusterUid: undefined } },
          "1.0.0",
          realClock,
        );
      };
      assert.deepEqual(await of({}), { "AWS account": "123", "etcd cluster": "cafe" });
      assert.deepEqual(await of({ enter: { pid: 1, startTime: 1 } }), {
        "the firedrill lab": "1.0.0",
        etcd: "3.4.23",
        Kubernetes: "v1.34.1 (93248f9)",
      });
    } finally {
      await client.close();
      await server.close();
    }
  });
});
