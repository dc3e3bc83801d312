import assert from "node:assert/strict";
import { codeOf } from "../../../runner/platform/aws/api.ts";
import type { World } from "../../../runner/platform/world.ts";
import { worldFor } from "../../world.ts";
import { region, startAws, type AwsUnderTest } from "./aws-under-test.ts";

describe("lab AWS: access", () => {
  let lab: AwsUnderTest;
  let world: World;
  beforeEach(async () => {
    lab = await startAws();
    world = worldFor({ aws: lab.settings() });
  });
  afterEach(() => world.close());

  const authorization = `AWS4-HMAC-SHA256 Credential=tester/20261123/${region}/s3/aws4_request`;
  const s3 = async (method: string, path: string, body?: string): Promise<string> => {
    const answer = await fetch(`${lab.endpoint}/${path}`, {
      method,
      headers: { authorization },
      ...(body === undefined ? {} : { body }),
    });
    return `${answer.status} ${/<Code>(\w+)/.exec(await answer.text())?.[1] ?? ""}`.trim();
  };
  const iam = async (Action: string, more: Record<string, string>): Promise<number> =>
    (
      await fetch(lab.endpoint, {
        method: "POST",
        headers: { authorization: authorization.replace("/s3/", "/iam/") },
        body: new URLSearchParams({ Action, Version: "2010-05-08", RoleName: "machine", ...more }),
      })
    ).status;
  const document = JSON.stringify({
    Version: "2012-10-17",
    Statement: [{ Effect: "Allow", Action: "s3:GetObject", Resource: "*" }],
  });

  it("describes the machines' role: inline and attached policies, and who may assume it", async () => {
    const client = await world.iam();
    const before = await client.machineRole("machine");
    assert.match(JSON.stringify(before?.trust), /ec2\.amazonaws\.com/);
    assert.deepEqual(Object.keys(before!.inline), ["volumes"]);
    assert.equal(await iam("PutRolePolicy", { PolicyName: "read", PolicyDocument: document }), 200);
    assert.equal(await iam("AttachRolePolicy", { PolicyArn: "arn:aws:iam::aws:policy/ReadOnlyAccess" }), 200);
    assert.equal(await iam("PutRolePolicy", { PolicyName: "read", PolicyDocument: "{" }), 400);
    const { inline, attached } = (await client.machineRole("machine"))!;
    assert.deepEqual(
      [inline["read"], attached],
      [JSON.parse(document), { "arn:aws:iam::aws:policy/ReadOnlyAccess": "v1" }],
    );
    assert.equal(await client.machineRole("nosuch"), undefined);
  });

  it("describes buckets, which block public access as in S3", async () => {
    const client = await world.s3();
    await assert.rejects(client.access("backups"), (error) => codeOf(error) === "NoSuchBucket");
    assert.equal(await s3("PUT", "backups"), "200");
    const { policy, publicAccessBlock } = await client.access("backups");
    assert.equal(policy, undefined);
    assert.deepEqual(publicAccessBlock, {
      BlockPublicAcls: true,
      IgnorePublicAcls: true,
      BlockPublicPolicy: true,
      RestrictPublicBuckets: true,
    });
    assert.equal(await s3("GET", "backups?policy"), "404 NoSuchBucketPolicy");
    assert.equal(await s3("PUT", "backups?policy", document), "204");
    assert.deepEqual((await client.access("backups")).policy, JSON.parse(document));
    assert.equal(
      await s3("PUT", "backups?policy", document.replace('"Action"', '"Principal":"*","Action"')),
      "403 AccessDenied",
    );
    assert.equal(await s3("DELETE", "backups?publicAccessBlock"), "204");
    assert.equal((await client.access("backups")).publicAccessBlock, undefined);
    assert.equal(await s3("GET", "backups/file"), "501 NotImplemented");
  });

  it("refuses callers without permission", async () => {
    await s3("PUT", "backups");
    for (const right of ["s3:GetBucketPublicAccessBlock", "iam:GetRolePolicy"]) lab.denied.add(right);
    await assert.rejects(
      (await world.s3()).access("backups"),
      /GetPublicAccessBlock is not allowed for these credentials \(AccessDenied\)/,
    );
    await assert.rejects(
      (await world.iam()).machineRole("machine"),
      /GetRolePolicy is not allowed for these credentials \(AccessDenied\)/,
    );
  });
});
