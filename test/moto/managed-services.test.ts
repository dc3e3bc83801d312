import assert from "node:assert/strict";
import { createService } from "./account.ts";
import { createAccount, tagsFor, useMoto, zones } from "./moto.ts";

describe("managed services in moto", () => {
  const moto = useMoto();
  const { boto3 } = moto;
  const Tags = tagsFor("data");
  const login = { MasterUsername: "admin", MasterUserPassword: "not-a-real-password" };

  /** Its only probe is unrelated, so the verdict rests on the fault's effect and the return of its targets. */
  async function run(exitCode: number, fault: object, timeout = "4s"): Promise<string> {
    const user = moto.newUser();
    const drill = user.drill({
      probes: { port: { kind: "tcp", address: new URL(moto.aws.endpoint).host, every: "500ms", timeout: "5s" } },
      baseline: { for: "1s" },
      faults: [{ id: "hit", ...fault }],
      slos: [{ name: "the port is open", probe: "port", recoversWithin: timeout }],
      recovery: { timeout, stableFor: "1s" },
    });
    const { stdout, stderr } = await user.expectExit(exitCode, "run", drill, "--env", "env.yaml", "--yes");
    return (stdout + stderr).replaceAll(/\s+/g, " ");
  }

  it("moves Aurora's writer out of the zone, and leaves a cluster that has not opted in", async () => {
    for (const name of ["orders", "payroll"]) {
      const cluster = { DBClusterIdentifier: name, Engine: "aurora-postgresql" };
      await boto3("rds", "create_db_cluster", { ...cluster, ...login, Tags: name === "orders" ? Tags : [] });
      for (const [index, AvailabilityZone] of [zones[0], zones[0], zones[1]].entries())
        await boto3("rds", "create_db_instance", {
          ...cluster,
          DBInstanceIdentifier: `${name}-${index + 1}`,
          DBInstanceClass: "db.r6g.large",
          AvailabilityZone,
        });
    }
    const output = await run(0, { kind: "rds-failover", select: { zone: zones[0], optedIn: true } }, "1m");
    assert.match(output, /Fault database orders was made to fail over/);
    const { DBClusters } = await boto3<{ DBClusters: { DBClusterMembers: Record<string, unknown>[] }[] }>(
      "rds",
      "describe_db_clusters",
    );
    const writers = DBClusters.flatMap((one) => one.DBClusterMembers).filter((one) => one["IsClusterWriter"]);
    assert.deepEqual(
      writers.map((one) => one["DBInstanceIdentifier"]),
      ["orders-3", "payroll-1"],
    );
  });

  it("is not held when a reboot is accepted and nothing fails over", async () => {
    await boto3("rds", "create_db_instance", {
      ...login,
      DBInstanceIdentifier: "ledger",
      DBInstanceClass: "db.m5.large",
      Engine: "postgres",
      AllocatedStorage: 20,
      MultiAZ: true,
      Tags,
    });
    assert.match(await run(4, { kind: "rds-failover" }), /was not seen to take effect/);
  });

  it("lists a replication group", async () => {
    await boto3("elasticache", "create_replication_group", {
      ReplicationGroupId: "sessions",
      ReplicationGroupDescription: "sessions",
      Engine: "redis",
      CacheNodeType: "cache.t4g.micro",
      NumCacheClusters: 2,
      AutomaticFailoverEnabled: true,
      Tags,
    });
    const output = await run(2, { kind: "elasticache-failover", select: { tags: { role: "cache" } } });
    assert.match(output, /matches no cache; there is sessions \(tags: role=data\)/);
  });

  it("stops a task, and is not held while its service doesn't replace it", async () => {
    await createService(moto, await createAccount(moto));
    assert.match(
      await run(4, { kind: "ecs-task-stop", select: { names: ["web"], pick: 1 } }),
      /service web has 1 of 2 tasks serving/,
    );
    const { taskArns } = await boto3<{ taskArns: string[] }>("ecs", "list_tasks", {
      cluster: "shop",
      desiredStatus: "STOPPED",
    });
    assert.equal(taskArns.length, 1);
  });
});
