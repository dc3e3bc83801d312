import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { eventually } from "../../eventually.ts";
import { accountId, startAws, zones, type AwsUnderTest } from "./aws-under-test.ts";

const signed =
  "AWS4-HMAC-SHA256 Credential=someone/20260101/eu-west-1/autoscaling/aws4_request, SignedHeaders=host, Signature=0";

describe("lab AWS: one endpoint for all services", () => {
  let lab: AwsUnderTest;
  beforeEach(async () => (lab = await startAws()));

  const post = async (form: Record<string, string>, headers: Record<string, string> = {}) => {
    const response = await fetch(lab.endpoint, { method: "POST", body: new URLSearchParams(form), headers });
    return {
      status: response.status,
      text: await response.text(),
      requestId: response.headers.get("x-amzn-requestid")!,
    };
  };

  it("identifies the caller", async () => {
    const identity = await lab.sts.getCallerIdentity({});
    assert.equal(identity.Account, accountId);
    assert.equal(identity.Arn, `arn:aws:iam::${accountId}:user/tester`);
    assert.equal(identity.UserId, "tester");
  });

  it("refuses an unsigned call, in each protocol's format", async () => {
    const ec2 = await post({ Action: "DescribeInstances", Version: "2016-11-15" });
    assert.equal(ec2.status, 401);
    assert.match(
      ec2.text,
      /^<\?xml .*\?>\n<Response><Errors><Error><Code>AuthFailure<\/Code><Message>.+<\/Message><\/Error><\/Errors><RequestID>.+<\/RequestID><\/Response>$/,
    );
    const query = await post({ Action: "DescribeAutoScalingGroups", Version: "2011-01-01" });
    assert.equal(query.status, 403);
    assert.match(
      query.text,
      /^<ErrorResponse xmlns="http:\/\/autoscaling\.amazonaws\.com\/doc\/2011-01-01\/"><Error><Type>Sender<\/Type><Code>MissingAuthenticationToken<\/Code>/,
    );
    assert.ok(query.text.includes(query.requestId));
  });

  it("finds the service from the signature's scope when no version is given", async () => {
    const answer = await post({ Action: "DescribeAutoScalingGroups" }, { authorization: signed });
    assert.equal(answer.status, 200);
    assert.match(answer.text, /<AutoScalingGroups>/);
  });

  it("answers unknown versions, missing actions and huge bodies with an error", async () => {
    const codes: [Record<string, string>, number, string][] = [
      [{ Action: "DescribeInstances", Version: "1999-01-01" }, 400, "NoSuchVersion"],
      [{ Version: "2016-11-15" }, 400, "MissingAction"],
      [{ Action: "toString", Version: "2016-11-15" }, 400, "InvalidAction"],
      [
        { Action: "DescribeInstances", Version: "2016-11-15", Junk: "x".repeat(2_000_000) },
        413,
        "RequestEntityTooLarge",
      ],
      [
        { Action: "DescribeInstances", Version: "2016-11-15", "Filter.1.Name": "tag:x", [`a${".a".repeat(40)}`]: "" },
        400,
        "MalformedQueryString",
      ],
    ];
    for (const [form, status, code] of codes) {
      const answer = await post(form, { authorization: signed });
      assert.equal(answer.status, status);
      assert.match(answer.text, new RegExp(`<Code>${code}</Code>`));
    }
  });

  it("survives a caller that hangs up halfway", async () => {
    const { hostname, port } = new URL(lab.endpoint);
    const socket = connect(Number(port), hostname);
    socket.write("POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\nAction=");
    await once(socket, "connect");
    await post({ Action: "DescribeSubnets", Version: "2016-11-15" });
    socket.destroy();
    await eventually("both calls to be logged", () => lab.aws.calls().length === 2);
    assert.deepEqual(lab.troubles, []);
  });

  it("logs every call with its caller and result", async () => {
    await lab.ec2.describeSubnets({});
    await assert.rejects(lab.ec2.describeInstances({ InstanceIds: ["i-1"] }));
    const [first, second] = lab.aws.calls();
    assert.equal(first!.action, "DescribeSubnets");
    assert.equal(first!.principal, `arn:aws:iam::${accountId}:user/tester`);
    assert.deepEqual([first!.status, second!.status], [200, 400]);
    assert.deepEqual(lab.aws.callCounts(), { "ec2:DescribeInstances": 1, "ec2:DescribeSubnets": 1 });
  });

  it("shows the network", async () => {
    assert.deepEqual(
      (await lab.subnets()).map((each) => [each.AvailabilityZone, each.CidrBlock, each.AvailableIpAddressCount]),
      [
        [zones[0], "10.200.1.0/24", 250],
        [zones[1], "10.200.2.0/24", 250],
        [zones[2], "10.200.3.0/24", 250],
      ],
    );
    const { AvailabilityZones } = await lab.ec2.describeAvailabilityZones({});
    assert.deepEqual(
      AvailabilityZones!.map((each) => each.ZoneName),
      [...zones],
    );
  });

  it("keeps tags", async () => {
    const id = await lab.aws.createVolume({ name: "data", zone: zones[0] });
    await lab.ec2.createTags({
      Resources: [id],
      Tags: [
        { Key: "a", Value: "1" },
        { Key: "b", Value: "2" },
      ],
    });
    await lab.ec2.deleteTags({ Resources: [id], Tags: [{ Key: "a", Value: "other" }, { Key: "b" }] });
    const { Tags } = await lab.ec2.describeTags({ Filters: [{ Name: "key", Values: ["?"] }] });
    assert.deepEqual(
      Tags!.map(({ Key, Value }) => [Key, Value]),
      [["a", "1"]],
    );
  });

  it("lists empty lists as empty", async () => {
    assert.deepEqual((await lab.ec2.describeInstances({})).Reservations, []);
    assert.deepEqual((await lab.autoScaling.describeAutoScalingGroups({})).AutoScalingGroups, []);
  });
});
