import assert from "node:assert/strict";
import { cpSync, existsSync, globSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { expectEnded, startFiredrill } from "../e2e/firedrill.ts";
import { killWatchdogsOf } from "../e2e/watchdogs.ts";
import { settlesAt } from "../eventually.ts";
import { afterTest, listen, put, root, tempFolder, textAt } from "../scratch.ts";
import type { Boto3 } from "./account.ts";
import { useMoto, variablesFor, type Moto } from "./moto.ts";
import { spreadGroups } from "./terraform/auto-scaling.ts";
import { installedProviders, openTofuIn, providerSource } from "./terraform/opentofu.ts";

const name = "firedrill-sandbox";
const otherKey = "the-key-of-another-profile";

/** A user with a profile for moto, and a copy of the example. */
async function createUser({ aws, boto3 }: Moto) {
  const home = tempFolder();
  afterTest(() => killWatchdogsOf(home));
  const folder = join(home, "aws-sandbox");
  cpSync(join(root, "examples/aws-sandbox"), folder, { recursive: true });
  const edit = (file: string, pattern: RegExp, replace: (found: string) => string): void => {
    assert.match(textAt(folder, file), pattern);
    put(folder, file, textAt(folder, file).replaceAll(new RegExp(pattern, "g"), replace));
  };
  edit("main.tf", /hashicorp\/\w+/, (source) => providerSource(source.split("/")[1]!));

  await boto3("iam", "create_user", { UserName: "ada" });
  const { AccessKey } = await boto3<{ AccessKey: Record<string, string> }>("iam", "create_access_key", {
    UserName: "ada",
  });
  const keys = `aws_access_key_id = ${AccessKey["AccessKeyId"]}\naws_secret_access_key = ${AccessKey["SecretAccessKey"]}`;
  put(
    home,
    ".aws/config",
    `[profile sandbox]\nregion = us-east-2\n[profile other]\naws_secret_access_key = ${otherKey}\n`,
  );
  put(home, ".aws/credentials", `[sandbox]\n${keys}\n`);

  const env = { ...variablesFor(home), AWS_ENDPOINT_URL: aws.endpoint };
  async function firedrill(...args: string[]): Promise<string> {
    const all = [...args, "zone-loss.yaml", "--env", "sandbox.yaml"];
    const running = startFiredrill(all, { cwd: folder, env: { ...env, AWS_CONFIG_FILE: join(folder, "aws-config") } });
    afterTest(() => running.child.kill("SIGKILL"));
    return expectEnded(0, all, await running.ended).stdout;
  }
  return { folder, edit, firedrill, tofu: openTofuIn(folder, env) };
}

/** How many of each kind of resource the account has. */
async function countResources(boto3: Boto3): Promise<Record<string, number>> {
  const alive = { Filters: [{ Name: "instance-state-name", Values: ["pending", "running", "stopped"] }] };
  const lists: [service: string, operation: string, key: string, input?: object][] = [
    ["ec2", "describe_vpcs", "Vpcs"],
    ["ec2", "describe_subnets", "Subnets"],
    ["ec2", "describe_internet_gateways", "InternetGateways"],
    ["ec2", "describe_route_tables", "RouteTables"],
    ["ec2", "describe_security_groups", "SecurityGroups"],
    ["ec2", "describe_launch_templates", "LaunchTemplates"],
    ["ec2", "describe_instances", "Reservations", alive],
    ["ec2", "describe_volumes", "Volumes"],
    ["autoscaling", "describe_auto_scaling_groups", "AutoScalingGroups"],
    ["elbv2", "describe_load_balancers", "LoadBalancers"],
    ["elbv2", "describe_target_groups", "TargetGroups"],
    ["iam", "list_roles", "Roles"],
  ];
  const counts: Record<string, number> = {};
  for (const [service, operation, key, input] of lists)
    counts[key] = (await boto3<Record<string, unknown[]>>(service, operation, { ...input }))[key]!.length;
  return counts;
}

async function subnetsOfGroup(boto3: Boto3): Promise<string[]> {
  type Groups = { AutoScalingGroups: [{ VPCZoneIdentifier: string }] };
  const { AutoScalingGroups } = await boto3<Groups>("autoscaling", "describe_auto_scaling_groups");
  return AutoScalingGroups[0].VPCZoneIdentifier.split(",").sort();
}

/** moto's groups have no health checks, so this has the group replace the machine that the drill stops. */
async function replaceStopped(boto3: Boto3): Promise<void> {
  const Filters = [{ Name: "instance-state-name", Values: ["stopped"] }];
  type Found = { Reservations: { Instances: [{ InstanceId: string }] }[] };
  const stopped = async () => (await boto3<Found>("ec2", "describe_instances", { Filters })).Reservations;
  await settlesAt(1, async () => (await stopped()).length, 300_000);
  const [{ InstanceId }] = (await stopped())[0]!.Instances;
  await boto3("autoscaling", "terminate_instance_in_auto_scaling_group", {
    InstanceId,
    ShouldDecrementDesiredCapacity: false,
  });
}

/** moto enforces none of this, so the test reads the settings. */
async function assertLockedDown({ boto3, aws }: Moto): Promise<void> {
  const { Role } = await boto3<{ Role: { AssumeRolePolicyDocument: { Statement: object[] } } }>("iam", "get_role", {
    RoleName: name,
  });
  assert.deepEqual(Role.AssumeRolePolicyDocument.Statement, [
    { Effect: "Allow", Action: "sts:AssumeRole", Principal: { AWS: `arn:aws:iam::${aws.accountId}:user/ada` } },
  ]);
  type Groups = { SecurityGroups: { IpPermissions: { FromPort: number; IpRanges: { CidrIp: string }[] }[] }[] };
  const { SecurityGroups } = await boto3<Groups>("ec2", "describe_security_groups");
  const open = SecurityGroups.flatMap(({ IpPermissions }) => IpPermissions).flatMap(({ FromPort, IpRanges }) =>
    IpRanges.map(({ CidrIp }) => `${CidrIp} to ${FromPort}`),
  );
  assert.deepEqual(open, ["203.0.113.7/32 to 80"]);
  type Versions = { LaunchTemplateVersions: [{ LaunchTemplateData: { MetadataOptions: { HttpTokens: string } } }] };
  const { LaunchTemplateVersions } = await boto3<Versions>("ec2", "describe_launch_template_versions", {
    LaunchTemplateName: name,
  });
  assert.equal(LaunchTemplateVersions[0].LaunchTemplateData.MetadataOptions.HttpTokens, "required");
}

describe("the example of a first run on AWS", function () {
  this.timeout("20m");
  const moto = useMoto();
  const { boto3 } = moto;

  it("creates a sandbox whose role has just the drill's rights, holds in it, and leaves nothing", async () => {
    const { folder, edit, firedrill, tofu } = await createUser(moto);
    // moto doesn't have the parameters of Amazon Linux 2023.
    await boto3("ssm", "put_parameter", { Name: "/image", Type: "String", Value: "ami-11111111" });
    const before = await countResources(boto3);
    await tofu("init", installedProviders);
    const variables = ["profile=sandbox", "my_ip=203.0.113.7", "image_parameter=/image"];
    await tofu("apply", "-auto-approve", ...variables.map((one) => `-var=${one}`));
    for (const [kind, count] of Object.entries(await countResources(boto3))) assert.ok(count > before[kind]!, kind);
    await assertLockedDown(moto);

    // No machine runs, so a server on loopback answers in place of the load balancer.
    const { hostname } = new URL(await tofu("output", "-raw", "url"));
    const generated = textAt(folder, "sandbox.yaml");
    edit("sandbox.yaml", new RegExp(hostname), () => "127.0.0.1");
    edit("zone-loss.yaml", /for: 8m/, () => "for: 40s");
    const page = createServer((_request, response) => response.end());
    afterTest(() => page.close());
    const url = ["--set", `url=http://127.0.0.1:${await listen(page)}/`];

    const { PolicyDocument } = await boto3<{ PolicyDocument: object }>("iam", "get_role_policy", {
      RoleName: name,
      PolicyName: "zone-loss",
    });
    assert.deepEqual(PolicyDocument, JSON.parse(await firedrill("permissions", "--only", "iam", "--json", ...url)));

    await spreadGroups(boto3);
    for (const file of ["aws-config", "terraform.tfstate"]) assert.ok(!textAt(folder, file).includes(otherKey), file);
    const subnets = await subnetsOfGroup(boto3);
    assert.match(await firedrill("doctor", ...url), / 0 missing/);
    assert.match(await firedrill("plan", ...url), /eu-west-1[abc]/);
    await assert.rejects(firedrill("run", "--yes"), /requires measured requests/);
    const [output] = await Promise.all([firedrill("run", "--yes", ...url), replaceStopped(boto3)]);
    assert.match(output, /held/i);
    const [journal] = globSync("runs/2*/journal.ndjson", { cwd: folder });
    assert.match(textAt(folder, journal!), /assumed-role\/firedrill-sandbox\/firedrill/);
    assert.deepEqual(await subnetsOfGroup(boto3), subnets);

    // OpenTofu forgets a file that has been edited.
    put(folder, "sandbox.yaml", generated);
    await tofu("destroy", "-auto-approve");
    assert.deepEqual(await countResources(boto3), before);
    for (const file of ["sandbox.yaml", "aws-config", "sandbox.auto.tfvars.json"])
      assert.ok(!existsSync(join(folder, file)), file);
  });
});
