import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { instancesAt } from "../../runner/platform/aws-discovery.ts";
import { takeInventory } from "../../runner/platform/index.ts";
import { afterTest, put } from "../scratch.ts";
import { worldFor } from "../world.ts";
import { createAccount, useMoto, zones } from "./moto.ts";

describe("aws.scope, against moto", function () {
  this.timeout("3m");
  const moto = useMoto();
  const worldIn = (scope: object) => {
    const world = worldFor({ aws: { ...moto.aws, scope } });
    afterTest(() => world.close());
    return world;
  };

  it("finds instances and groups by VPC and by tag, and a machine outside by its address", async () => {
    const { vpc, instances, subnets, launch } = await createAccount(moto);
    const other = await launch(subnets[0]!, "db", { PrivateIpAddress: "10.0.0.77" });
    for (const [scope, expected] of [
      [{ vpcs: [vpc] }, ["app", ...instances, other]],
      [{ vpcs: [vpc], tags: { role: "a*" } }, ["app", ...instances]],
      [{ tags: { role: "db" } }, [other]],
      [{ vpcs: ["vpc-0"] }, []],
    ] as const) {
      const found = await takeInventory(worldIn(scope), { kubernetes: false });
      const names = [...found.groups.map(({ name }) => name), ...found.instances.map(({ id }) => id)];
      assert.deepEqual(names.sort(), [...expected].sort());
      assert.equal(found.volumes.length, found.instances.length);
    }
    const world = worldIn({ tags: { role: "app" } });
    for (const host of ["10.0.0.77", "ip-10-0-0-77.eu-west-1.compute.internal"])
      assert.deepEqual(await instancesAt(world, [host]), [other]);
    for (const [role, count] of Object.entries({ app: 1, "a*": 1, db: 0 }))
      assert.equal((await (await world.autoScaling()).groups({ tags: { role } })).length, count);
  });

  it("refuses to cut off a denied machine outside the scope, and sweeps there too", async () => {
    const { subnets, launch } = await createAccount(moto);
    const other = await launch(subnets[0]!, "db");
    const user = moto.newUser({
      aws: { ...moto.aws, scope: { tags: { role: "app" } } },
      deny: { tags: { role: "db" } },
    });
    const drill = user.drill({
      probes: { up: { kind: "asg-capacity" } },
      baseline: { for: "1s" },
      recovery: { timeout: "30s", stableFor: "1s" },
      faults: [{ id: "cut", kind: "zone-partition", select: { zone: zones[0] }, for: "5s" }],
      slos: [{ name: "it recovers", probe: "up", recoversWithin: "30s" }],
    });
    const { stdout, stderr } = await user.expectExit(3, "plan", drill, "--env", "env.yaml");
    assert.match(stdout + stderr, new RegExp(`${other}[^]*deny`));
    const Tags = ["run", "drill", "fault"].map((key) => ({ Key: `firedrill:${key}`, Value: "earlier" }));
    await moto.boto3("ec2", "create_tags", { Resources: [other], Tags });
    const swept = await user.start("recover", "--sweep", "--env", "env.yaml").ended;
    assert.match(swept.stdout + swept.stderr, new RegExp(other));
  });

  it("is written by init, which rejects one that matches nothing", async () => {
    const { vpc } = await createAccount(moto);
    const user = moto.newUser();
    const { region, endpoint, credentials } = moto.aws;
    const keys = `aws_access_key_id=${credentials.accessKeyId}\naws_secret_access_key=${credentials.secretAccessKey}`;
    put(user.home, ".aws/config", `[default]\nregion=${region}\nendpoint_url=${endpoint}\n${keys}\n`);
    const init = ["init", "new.yaml", "--aws", "default", "--vpc", vpc, "--tag"];
    assert.match((await user.expectExit(2, ...init, "role")).stderr, /give a key and a value/);
    assert.match((await user.expectExit(2, ...init, "role=ap")).stderr, /no instance or Auto Scaling Group/);
    await user.expectExit(0, ...init, "role=app");
    const { aws } = parse(readFileSync(join(user.home, "new.yaml"), "utf8")) as { aws: { scope: object } };
    assert.deepEqual(aws.scope, { vpcs: [vpc], tags: { role: "app" } });
  });
});
