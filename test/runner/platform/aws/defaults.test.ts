import assert from "node:assert/strict";
import { partition } from "@aws-sdk/core/client";
import { realClock } from "../../../../runner/core/clock.ts";
import { createMask } from "../../../../runner/core/mask.ts";
import { environmentSchema } from "../../../../runner/environment/environment.ts";
import { viaEc2 } from "../../../../runner/planning/iam/actions.ts";
import { connect } from "../../../../runner/platform/clients.ts";
import { hostOf } from "../../../../runner/platform/aws/described-service.ts";
import { iamConfig } from "../../../../runner/platform/aws/iam-protocol.ts";
import type { World } from "../../../../runner/platform/world.ts";
import { startQueryServer, type QueryServer } from "../monitoring/query-server.ts";

describe("what AWS's documentation warns of", () => {
  let server: QueryServer;
  let world: World;
  const more = "<IsTruncated>true</IsTruncated><Marker>more</Marker>";
  beforeEach(async () => {
    server = await startQueryServer(({ Action = "", Marker }) => ({
      xml:
        {
          GetInstanceProfile:
            "<InstanceProfile><Roles><member><RoleName>r</RoleName><AssumeRolePolicyDocument>{}</AssumeRolePolicyDocument></member></Roles></InstanceProfile>",
          ListRolePolicies: Marker ? "<PolicyNames><member>late</member></PolicyNames>" : more,
          ListAttachedRolePolicies: Marker
            ? "<AttachedPolicies><member><PolicyArn>later</PolicyArn></member></AttachedPolicies>"
            : more,
          GetRolePolicy: "<PolicyDocument>{}</PolicyDocument>",
          GetPolicy: "<Policy><DefaultVersionId>v2</DefaultVersionId></Policy>",
        }[Action] ?? "",
    }));
    const aws = {
      region: "eu-west-1",
      accountId: "123456789012",
      endpoint: server.endpoint,
      credentials: { accessKeyId: "tester", secretAccessKey: "a-secret-key" },
    };
    world = connect(environmentSchema.parse({ name: "x", aws }), {
      version: "0",
      clock: realClock,
      mask: createMask(),
    });
  });
  afterEach(async () => {
    await world.close();
    await server.close();
  });

  it("never sends an empty list that would mean everything", async () => {
    const [ec2, autoScaling] = [await world.ec2(), await world.autoScaling()];
    await ec2.untag(["i-1"], {});
    await autoScaling.suspend("web", []);
    await autoScaling.resume("web", []);
    assert.deepEqual([await ec2.subnets({ "subnet-id": [] }), server.requests], [[], []]);
  });

  it("reads a role's policies past a page that IAM ends early", async () => {
    assert.deepEqual(await (await world.iam()).machineRole("p"), {
      name: "r",
      trust: {},
      inline: { late: {} },
      attached: { later: "v2" },
    });
  });

  it("names EC2 to KMS in the same way in every partition", () => {
    assert.equal(viaEc2("cn-north-1"), "ec2.cn-north-1.amazonaws.com");
  });

  it("knows IAM's FIPS hosts", () => {
    const hosts = ["us-west-2", "us-gov-east-1", "cn-north-1", "us-iso-west-1"].map(
      (region) => iamConfig(region).endpointProvider({ UseFIPS: true }).url.host,
    );
    assert.deepEqual(hosts, [
      "iam-fips.amazonaws.com",
      "iam.us-gov.amazonaws.com",
      "iam-fips.amazonaws.com.cn",
      "iam-fips.us-iso-east-1.c2s.ic.gov",
    ]);
  });

  it("knows the FIPS and dual-stack hosts", () => {
    const hosts = (service: string, region: string) =>
      [{ UseFIPS: true }, { UseDualStack: true }, { UseFIPS: true, UseDualStack: true }].map((variant) =>
        hostOf(service, region, partition(region), variant).replace(region, "R"),
      );
    assert.deepEqual(hosts("wafv2", "us-gov-west-1"), [
      "wafv2-fips.R.amazonaws.com",
      "wafv2.R.api.aws",
      "wafv2-fips.R.api.aws",
    ]);
    assert.deepEqual(hosts("ssm", "us-gov-west-1"), ["ssm.R.amazonaws.com", "ssm.R.api.aws", "ssm-fips.R.api.aws"]);
    assert.deepEqual(hosts("monitoring", "us-gov-west-1"), [
      "monitoring.R.amazonaws.com",
      "monitoring.R.api.aws",
      "monitoring.R.api.aws",
    ]);
    assert.deepEqual(hosts("s3", "us-east-1"), [
      "s3-fips.R.amazonaws.com",
      "s3.dualstack.R.amazonaws.com",
      "s3-fips.dualstack.R.amazonaws.com",
    ]);
  });
});
