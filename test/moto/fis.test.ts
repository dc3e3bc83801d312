import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, request as forward } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { eventually, settlesAt } from "../eventually.ts";
import { powerInterruption, templateOf } from "../runner/faults/aws/fis-templates.ts";
import type { RawTemplate } from "../runner/faults/aws/fake-fis.ts";
import { afterTest } from "../scratch.ts";
import { createAccount, tagsFor, useMoto, zones } from "./moto.ts";

const tag = (Value: string) => ({ Key: "AzImpairmentPower", Value });

/** moto has no FIS. A stand-in answers for it, and makes its changes with boto3; all other calls reach moto. */
describe("fis-experiment on the resources of moto", function () {
  this.timeout(180_000);
  const moto = useMoto();
  const { boto3 } = moto;

  async function withFis(template: RawTemplate, chosen: Readonly<Record<string, string>>, act: () => Promise<unknown>) {
    const state = { status: "none" };
    const actions = Object.fromEntries(
      Object.entries(template.actions).map(([name, action]) => [name, { ...action, state }]),
    );
    const experiment = { ...template, id: "EXP1", state, actions };
    const resolvedTargets = Object.entries(chosen).map(([targetName, arn]) => ({
      targetName,
      targetInformation: { arn },
    }));
    const server = createServer((request, response) => {
      const { method, url = "", headers } = request;
      if (url === "/health") return void response.end("ok");
      (async () => {
        const body = await text(request);
        // moto fails on this dry run.
        if (/^Action=DescribeVolumeStatus&.*DryRun/.test(body))
          return void response
            .writeHead(412)
            .end("<Response><Errors><Error><Code>DryRunOperation</Code></Error></Errors></Response>");
        if (!url.startsWith("/experiment"))
          return void forward(moto.aws.endpoint + url, { method, headers }, (answer) =>
            answer.pipe(response.writeHead(answer.statusCode!, answer.headers)),
          ).end(body);
        if (method === "POST") {
          Object.assign(experiment, JSON.parse(body));
          await act();
          state.status = "running";
        }
        if (method === "DELETE") state.status = "stopped";
        const experiments = state.status === "none" ? [] : [experiment];
        response.setHeader("content-type", "application/json");
        response.end(JSON.stringify({ experimentTemplate: template, experiment, experiments, resolvedTargets }));
      })().catch((error: unknown) => response.writeHead(400).end(String(error)));
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    afterTest(() => server.close().closeAllConnections());
    const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const user = moto.newUser({ aws: { ...moto.aws, endpoint, fis: { roles: ["karpenter"] } } });
    const drill = (lasts: string, allow: string[]) =>
      user.drill({
        probes: { web: { kind: "http", url: `${endpoint}/health`, rate: "5/s" } },
        baseline: { for: "1s" },
        faults: [{ id: "power", kind: "fis-experiment", template: template.id, allow, for: lasts }],
        slos: [{ name: "it answers", probe: "web", recoversWithin: "1m" }],
        recovery: { timeout: "2m", stableFor: "1s" },
      });
    return { user, drill, state };
  }

  async function createCluster(): Promise<string> {
    const cluster = { DBClusterIdentifier: "orders", Engine: "aurora-postgresql" };
    const Tags = [...tagsFor("db"), tag("DisruptRds")];
    await boto3("rds", "create_db_cluster", {
      ...cluster,
      MasterUsername: "shop",
      MasterUserPassword: "not-a-secret",
      Tags,
    });
    for (const AvailabilityZone of zones.slice(0, 2))
      await boto3("rds", "create_db_instance", {
        ...cluster,
        DBInstanceIdentifier: `orders-${AvailabilityZone.at(-1)}`,
        DBInstanceClass: "db.r6g.large",
        AvailabilityZone,
      });
    return "arn:aws:rds:eu-west-1:123456789012:cluster:orders";
  }

  it("resolves the targets of AWS's whole scenario, and its watchdog stops it after a SIGKILL", async () => {
    const { subnets, launch } = await createAccount(moto);
    const InstanceId = await launch(subnets[0]!);
    const { VolumeId } = await boto3<{ VolumeId: string }>("ec2", "create_volume", {
      AvailabilityZone: zones[0],
      Size: 1,
    });
    await boto3("ec2", "attach_volume", { VolumeId, InstanceId, Device: "/dev/xvdf" });
    for (const [value, Resources] of Object.entries({
      StopInstances: [InstanceId],
      DisruptSubnet: subnets,
      ApiPauseVolume: [VolumeId],
    }))
      await boto3("ec2", "create_tags", { Resources, Tags: [tag(value)] });
    await boto3("autoscaling", "create_or_update_tags", {
      Tags: [{ ResourceId: "app", ResourceType: "auto-scaling-group", PropagateAtLaunch: false, ...tag("IceAsg") }],
    });
    const ec2 = "arn:aws:ec2:eu-west-1:123456789012";
    const scenario = powerInterruption(zones[0], "PT3M");
    const chosen = {
      stop: `${ec2}:instance/${InstanceId}`,
      launches: scenario.launches[2].resourceArns[0],
      scaling: "arn:aws:autoscaling:eu-west-1:123456789012:autoScalingGroup:1f:autoScalingGroupName/app",
      network: `${ec2}:subnet/${subnets[0]}`,
      database: await createCluster(),
      disk: `${ec2}:volume/${VolumeId}`,
    };
    const { user, drill, state } = await withFis(templateOf(scenario, "skip"), chosen, async () => {
      await boto3("ec2", "stop_instances", { InstanceIds: [InstanceId] });
      await boto3("rds", "failover_db_cluster", {
        DBClusterIdentifier: "orders",
        TargetDBInstanceIdentifier: "orders-b",
      });
    });
    const run = user.start(
      "run",
      drill("4m", ["roles", "groups", "subnets", "databases", "caches", "volumes"]),
      "--env",
      "env.yaml",
      "--yes",
    );
    const [plan] = await run.says(/start an AWS FIS[^]*experiment EXP1 is running/);
    const journal = () => readFileSync(join(user.runs.newest(), "journal.ndjson"), "utf8");
    await eventually("the failover is seen", () => journal().includes("orders has failed over to orders-b"), 60_000);
    assert.match(
      plan.replaceAll(/\s+/g, " "),
      new RegExp(`cut off ${subnets[0]} from everything for 2m; fail over orders .* pause ${VolumeId} `),
    );
    run.child.kill("SIGKILL");
    const filters = { "instance-id": InstanceId, "instance-state-name": "running" };
    const Filters = Object.entries(filters).map(([Name, value]) => ({ Name, Values: [value] }));
    const seen = async () => {
      const found = JSON.stringify(await boto3("ec2", "describe_instances", { Filters }));
      return {
        experiment: state.status,
        isRunning: found.includes(InstanceId),
        isTagged: found.includes("firedrill:"),
      };
    };
    await settlesAt({ experiment: "stopped", isRunning: true, isTagged: false }, seen, 90_000);
  });
});
