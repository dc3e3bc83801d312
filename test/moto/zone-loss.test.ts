import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { settlesAt } from "../eventually.ts";
import { verdictText } from "../verdict-text.ts";
import { createAccount, tagsFor, useMoto, zones } from "./moto.ts";

describe("aws-zone-loss against moto", () => {
  const moto = useMoto();
  const { boto3 } = moto;
  const [zone] = zones;
  const drill = ["aws-zone-loss", "--env", "env.yaml", "--set", `zone=${zone}`];

  /** A group and an Aurora cluster that have opted in, beside a bastion and a database in one zone. */
  async function ordinaryAccount() {
    const account = await createAccount(moto);
    const subnet = account.subnets[0]!;
    const bastion = await account.launch(subnet, "", {
      TagSpecifications: [{ ResourceType: "instance", Tags: [{ Key: "Name", Value: "bastion" }] }],
    });
    await boto3("ec2", "create_network_interface", { SubnetId: subnet, Description: "left over" });
    const database = { MasterUsername: "admin", MasterUserPassword: "not-a-real-password", Tags: tagsFor("data") };
    const cluster = { DBClusterIdentifier: "orders", Engine: "aurora-postgresql" };
    const DBInstanceClass = "db.r6g.large";
    await boto3("rds", "create_db_cluster", { ...cluster, ...database });
    for (const [index, AvailabilityZone] of zones.entries())
      await boto3("rds", "create_db_instance", {
        ...cluster,
        DBInstanceIdentifier: `orders-${index + 1}`,
        DBInstanceClass,
        AvailabilityZone,
      });
    await boto3("rds", "create_db_instance", {
      ...database,
      DBInstanceIdentifier: "legacy",
      Engine: "postgres",
      AllocatedStorage: 20,
      DBInstanceClass,
      AvailabilityZone: zone,
    });
    return { ...account, bastion };
  }

  async function stateOf(id: string): Promise<string> {
    type Answer = { Reservations: [{ Instances: [{ State: { Name: string } }] }] };
    return (await boto3<Answer>("ec2", "describe_instances", { InstanceIds: [id] })).Reservations[0].Instances[0].State
      .Name;
  }

  const spared = /in eu-west-1a: database legacy without failover; machine bastion/;

  it("is planned from the zone alone, and the forecast names the database that it spares", async () => {
    await ordinaryAccount();
    const user = moto.newUser();
    const { stdout } = await user.expectExit(0, "plan", ...drill);
    assert.match(stdout, spared);
    assert.doesNotMatch(stdout, /whole zones hit|left over|create-tags/);
    const forecast = await user.start("forecast", "--env", "env.yaml").ended;
    assert.match(forecast.stdout, /database legacy goes down if eu-west-1a is lost/);
    assert.doesNotMatch(forecast.stdout, /database orders|risk was found/);
  });

  it("holds once the group has refilled elsewhere, and says in verdict and evidence what it spared", async () => {
    const { instances, subnets, bastion, group, launch } = await ordinaryAccount();
    const user = moto.newUser();
    const running = user.start("run", ...drill, "--yes", "--set", "power-is-back-after=20s");
    await Promise.race([
      settlesAt("stopped", () => stateOf(instances[0]!), 100_000),
      running.ended.then(({ stdout, stderr }) => assert.fail(stdout + stderr)),
    ]);
    assert.equal(await stateOf(bastion), "running");
    // moto's groups have no health checks, and don't rebalance.
    const replace = async (InstanceId: string, subnet: string): Promise<string> => {
      const id = await launch(subnet);
      await boto3("autoscaling", "attach_instances", { AutoScalingGroupName: group, InstanceIds: [id] });
      await boto3("autoscaling", "terminate_instance_in_auto_scaling_group", {
        InstanceId,
        ShouldDecrementDesiredCapacity: true,
      });
      return id;
    };
    const elsewhere = await replace(instances[0]!, subnets[1]!);
    await running.says(/fault power: undone/);
    await replace(elsewhere, subnets[0]!);
    const { code, stdout } = await running.ended;
    assert.equal(code, 0, stdout);
    assert.match(verdictText(user.runs.report().verdict), spared);
    type Clusters = {
      DBClusters: [{ DBClusterMembers: { DBInstanceIdentifier: string; IsClusterWriter: boolean }[] }];
    };
    const [{ DBClusterMembers }] = (await boto3<Clusters>("rds", "describe_db_clusters")).DBClusters;
    assert.notEqual(DBClusterMembers.find((one) => one.IsClusterWriter)!.DBInstanceIdentifier, "orders-1");
    await user.expectExit(0, "evidence", "--out", "evidence");
    assert.match(readFileSync(join(user.home, "evidence/tests.csv"), "utf8").split(/,[\da-f]{64},/)[1]!, spared);
  });
});
