import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import { afterTest } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";
import { createAccount, tagsFor, useMoto, zones } from "./moto.ts";

describe("partitions, against moto, which accepts ACLs and drops nothing", () => {
  const moto = useMoto();
  const { boto3 } = moto;
  const drill = (fault: object, limits: object = {}) => ({
    parameters: { zone: { default: zones[0], description: "the zone" } },
    probes: { others: { kind: "instances-running", select: { role: "app", notZone: "$zone" } } },
    baseline: { for: "500ms" },
    faults: [{ id: "cut", kind: "zone-partition", for: "3s", select: { role: "app", zone: "$zone" }, ...fault }],
    slos: [{ name: "the others run", probe: "others", recoversWithin: "30s" }],
    limits: { zones: 1, instances: 2, ...limits },
    recovery: { timeout: "30s", stableFor: "500ms" },
  });
  const addSubnet = async (VpcId: string, AvailabilityZone: string, CidrBlock: string, role = "app") => {
    const input = {
      VpcId,
      AvailabilityZone,
      CidrBlock,
      TagSpecifications: [{ ResourceType: "subnet", Tags: tagsFor(role) }],
    };
    return (await boto3<{ Subnet: { SubnetId: string; AvailabilityZoneId: string } }>("ec2", "create_subnet", input))
      .Subnet;
  };
  const subnetsCut = async () => {
    type Acl = { IsDefault: boolean; Associations: { SubnetId: string }[] };
    const { NetworkAcls } = await boto3<{ NetworkAcls: Acl[] }>("ec2", "describe_network_acls");
    return NetworkAcls.flatMap((acl) =>
      acl.IsDefault ? [] : [acl.Associations.map(({ SubnetId }) => SubnetId).sort()],
    );
  };

  it("is not held while the machine still answers on its port", async () => {
    // These machines have loopback addresses, where this test listens.
    const { Vpc } = await boto3<{ Vpc: { VpcId: string } }>("ec2", "create_vpc", { CidrBlock: "127.73.0.0/16" });
    let port = 0;
    for (const index of [0, 1]) {
      const { SubnetId } = await addSubnet(Vpc.VpcId, zones[index]!, `127.73.${index}.0/24`);
      const PrivateIpAddress = `127.73.${index}.10`;
      const TagSpecifications = [{ ResourceType: "instance", Tags: tagsFor("app") }];
      await boto3("ec2", "run_instances", {
        ImageId: "ami-12345678",
        MinCount: 1,
        MaxCount: 1,
        SubnetId,
        PrivateIpAddress,
        TagSpecifications,
      });
      const server = createServer((socket) => socket.destroy()).listen(port, PrivateIpAddress);
      afterTest(() => server.close());
      await once(server, "listening");
      ({ port } = server.address() as AddressInfo);
    }
    const user = moto.newUser();
    const { stdout } = await user.expectExit(
      4,
      "run",
      user.drill(drill({ scope: "all", port })),
      "--env",
      "env.yaml",
      "--yes",
    );
    assert.match(verdictText(user.runs.report().verdict), /still answers firedrill on port \d+/);
    assert.doesNotMatch(stdout, /etcd/);
    assert.deepEqual(await subnetsCut(), []);
  });

  it("cuts a database's subnet only if the drill asks for it and allows what is there, in a zone named by its id", async () => {
    const { vpc, subnets, launch } = await createAccount(moto);
    const { SubnetId, AvailabilityZoneId } = await addSubnet(vpc, zones[1], "10.0.11.0/24", "data");
    await addSubnet(vpc, zones[2], "10.0.12.0/24", "data");
    await addSubnet(vpc, zones[1], "10.0.21.0/24", "public");
    await launch(SubnetId, "db");
    const user = moto.newUser({ roles: { app: { role: "app" }, db: { role: "db" } } });
    const args = ["--env", "env.yaml", "--set", `zone=${AvailabilityZoneId}`];
    const plain = await user.expectExit(0, "plan", user.drill(drill({})), ...args);
    assert.match(plain.stdout, new RegExp(`for ${subnets[1]!} \\(`));
    assert.doesNotMatch(plain.stdout, /etcd/);
    const refused = await user.expectExit(3, "run", user.drill(drill({ otherSubnets: "all" })), ...args, "--yes");
    assert.match(refused.stderr, /bystanders/);

    const allowed = user.drill(drill({ otherSubnets: { role: "data" }, for: "1m" }, { bystanders: ["db"] }));
    const run = user.start("run", allowed, ...args, "--yes");
    await run.says(/fault cut: injected/);
    assert.deepEqual(await subnetsCut(), [[SubnetId, subnets[1]!].sort()]);
    run.child.kill("SIGINT");
    assert.equal((await run.ended).code, 130);
    assert.deepEqual(await subnetsCut(), []);
  });
});
