import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import zonalShift from "../../runner/faults/aws/zonal-shift/zonal-shift.ts";
import { removeRuleByHand } from "../../runner/undoing/untaggable.ts";
import { region, startAws, zones, type AwsUnderTest } from "../lab/aws/aws-under-test.ts";
import { sampleEnvironment } from "../runner/sample-platform.ts";
import { eventually } from "../eventually.ts";

interface Outcome {
  readonly code: number;
  readonly output: string;
  readonly errors: string;
}

const env = {
  PATH: process.env.PATH,
  HOME: "/nonexistent",
  AWS_ACCESS_KEY_ID: "cli",
  AWS_SECRET_ACCESS_KEY: "secret",
  AWS_PAGER: "",
  AWS_EC2_METADATA_DISABLED: "true",
};
/** The commands that firedrill prints name their region themselves. */
const withDefaults = { ...env, AWS_DEFAULT_REGION: region, AWS_DEFAULT_OUTPUT: "json", AWS_MAX_ATTEMPTS: "1" };

describe("lab AWS: the aws command line", () => {
  let lab: AwsUnderTest;
  before(async () => {
    lab = await startAws();
    await lab.aws.createVolume({ name: "peer-1-ssd", zone: zones[0] });
    lab.aws.createGroup({ name: "peer-1", zones: [zones[0]], userData: "true", tags: { role: "peer-1.etcd3" } });
    await eventually("an instance", () => lab.aws.status().groups[0]!.inService === 1);
  });
  after(() => lab.close());

  const aws = (...args: string[]): Promise<Outcome> =>
    new Promise((resolve, reject) => {
      execFile(
        "aws",
        ["--endpoint-url", lab.endpoint, ...args],
        { env: withDefaults, timeout: 60_000 },
        (error, output, errors) => {
          if (error !== null && typeof error.code !== "number")
            reject(new Error(`aws could not be run: ${error.message}`));
          else resolve({ code: typeof error?.code === "number" ? error.code : 0, output, errors });
        },
      );
    });
  const json = async <T>(...args: string[]): Promise<T> => {
    const { code, output, errors } = await aws(...args);
    assert.equal(code, 0, errors);
    return (output.trim() === "" ? undefined : JSON.parse(output)) as T;
  };

  const newBalancer = async (name: string): Promise<string> => {
    await lab.aws.createBalancer({
      name,
      zones: zones.slice(0, 2),
      port: 80,
      targetPort: 80,
      healthPath: "/",
      drainSeconds: 1,
      webAcl: `${name}-open`,
    });
    return json("elbv2", "describe-load-balancers", "--names", name, "--query", "LoadBalancers[0].LoadBalancerArn");
  };

  it("removes a web ACL rule with the command that firedrill prints", async () => {
    const balancer = await newBalancer("front");
    const named = ["--name", "front", "--scope", "REGIONAL"];
    const visibility = [
      "--visibility-config",
      "SampledRequestsEnabled=false,CloudWatchMetricsEnabled=false,MetricName=front",
    ];
    const ruleOf = (Name: string, Priority: number) => ({
      Name,
      Priority,
      Action: { Block: {} },
      VisibilityConfig: { SampledRequestsEnabled: false, CloudWatchMetricsEnabled: false, MetricName: Name },
      Statement: {
        ByteMatchStatement: {
          SearchString: Buffer.from(Name).toString("base64"),
          FieldToMatch: { SingleHeader: { Name: "x-mark" } },
          TextTransformations: [{ Priority: 0, Type: "NONE" }],
          PositionalConstraint: "EXACTLY",
        },
      },
    });
    const acl = await json<{ Id: string; ARN: string }>(
      "wafv2",
      "create-web-acl",
      ...named,
      "--default-action",
      "Allow={}",
      ...visibility,
      "--token-domains",
      "example.com",
      "--rules",
      JSON.stringify([ruleOf("theirs", 0), ruleOf("ours", 1)]),
      "--query",
      "Summary",
    );
    await json("wafv2", "associate-web-acl", "--web-acl-arn", acl.ARN, "--resource-arn", balancer);
    const rules = (): Promise<[unknown, unknown[]]> =>
      json(
        "wafv2",
        "get-web-acl",
        ...named,
        "--id",
        acl.Id,
        "--query",
        "[WebACL.TokenDomains, WebACL.Rules[].[Name, Statement.ByteMatchStatement.SearchString]]",
      );
    const before = await rules();
    const environment = sampleEnvironment();
    const command = removeRuleByHand(environment, { name: "front", id: acl.Id }, "ours");

    const typed = promisify(execFile)(
      "sh",
      ["-c", `aws() { command aws --endpoint-url ${lab.endpoint} "$@"; }; ${command}`],
      { env },
    );
    // Version 1 would double-encode other rules' search strings, so the command must refuse and change nothing.
    const isOld = (await aws("--version")).output.startsWith("aws-cli/1.");
    if (isOld) await assert.rejects(typed, /Unknown options: --cli-binary-format/);
    else await typed;
    assert.deepEqual(await rules(), isOld ? before : [["example.com"], before[1].slice(0, 1)]);
  });

  it("shifts a load balancer's traffic away from a zone, and back with the command that firedrill prints", async () => {
    const balancer = await newBalancer("shifted");
    const away = [
      "--resource-identifier",
      balancer,
      "--away-from",
      "euw1-az1",
      "--expires-in",
      "5m",
      "--comment",
      "firedrill run-1 shift x zonal-shift d",
    ];
    const allow = (isOn: boolean) =>
      json(
        "elbv2",
        "modify-load-balancer-attributes",
        "--load-balancer-arn",
        balancer,
        "--attributes",
        `Key=zonal_shift.config.enabled,Value=${isOn}`,
      );
    await allow(false);
    assert.match((await aws("arc-zonal-shift", "start-zonal-shift", ...away)).errors, /ResourceNotFoundException/);
    await allow(true);
    assert.equal(await json("arc-zonal-shift", "start-zonal-shift", ...away, "--query", "status"), "ACTIVE");
    assert.deepEqual(
      await json(
        "arc-zonal-shift",
        "get-managed-resource",
        "--resource-identifier",
        balancer,
        "--query",
        "appliedWeights",
      ),
      { "euw1-az1": 0, "euw1-az2": 1 },
    );
    const [command] = zonalShift.byHand!(
      { balancers: [balancer], zone: "eu-west-1a", zoneId: "euw1-az1", minutes: 5, own: [] },
      { fault: "shift", environment: sampleEnvironment(), run: { id: "run-1", drill: "d" }, isPending: () => true },
    );

    await promisify(execFile)("sh", ["-c", `aws() { command aws --endpoint-url ${lab.endpoint} "$@"; }; ${command}`], {
      env,
    });
    assert.deepEqual(await json("arc-zonal-shift", "list-zonal-shifts", "--query", "items[].status"), ["CANCELED"]);
  });

  it("looks up in CloudTrail who changed something", async () => {
    const group = ["--auto-scaling-group-name", "peer-1", "--scaling-processes", "AlarmNotification"];
    for (const change of ["suspend-processes", "resume-processes"]) await json("autoscaling", change, ...group);
    const events = (): Promise<{ EventName: string; Username: string; CloudTrailEvent: string }[]> =>
      json(
        "cloudtrail",
        "lookup-events",
        "--lookup-attributes",
        "AttributeKey=EventName,AttributeValue=SuspendProcesses",
        "--query",
        "Events",
      );
    const event = await eventually("the event", async () =>
      (await events()).find(({ CloudTrailEvent }) => CloudTrailEvent.includes("AlarmNotification")),
    );
    assert.deepEqual([event.EventName, event.Username], ["SuspendProcesses", "cli"]);
    assert.match((JSON.parse(event.CloudTrailEvent) as { userAgent: string }).userAgent, /aws-cli/);
  });

  it("prints errors as it does for AWS", async () => {
    const { code, errors } = await aws("ec2", "describe-instances", "--instance-ids", "i-00000000000000000");
    assert.notEqual(code, 0);
    assert.match(
      errors,
      /An error occurred \(InvalidInstanceID\.NotFound\) when calling the DescribeInstances operation(?: \(reached max retries: 0\))?: The instance ID 'i-0+' does not exist/,
    );
  });
});
