import assert from "node:assert/strict";
import * as sdk from "@aws-sdk/client-ec2";
import { networkCalls } from "../../../../runner/platform/aws/ec2-network.ts";
import { startAws, type AwsUnderTest } from "../../../lab/aws/aws-under-test.ts";

describe("a question with more values than EC2 takes in one call", () => {
  let aws: AwsUnderTest;
  beforeEach(async () => (aws = await startAws()));
  afterEach(() => aws.close());

  it("is asked in several, and gives each thing once", async () => {
    const ec2 = networkCalls({ sdk, client: aws.ec2, call: (_action, _signal, work) => work({}) });
    const there = await ec2.subnets({});
    const vpcs = [...new Set(there.map(({ vpc }) => vpc))];
    const nowhere = Array.from({ length: 250 }, (_, index) => `subnet-${String(index).padStart(17, "0")}`);
    const ids = there.flatMap(({ id }) => [id, ...nowhere]);
    assert.ok(there.length > 1);
    assert.deepEqual(await ec2.subnets({ "vpc-id": vpcs, "subnet-id": ids }), there);
    assert.equal((await ec2.networkAcls({ "association.subnet-id": ids })).length, 1);
    await assert.rejects(
      aws.ec2.send(new sdk.DescribeSubnetsCommand({ Filters: [{ Name: "subnet-id", Values: ids }] })),
      { name: "FilterLimitExceeded" },
    );
  });
});
