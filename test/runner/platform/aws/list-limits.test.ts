import assert from "node:assert/strict";
import { batchesOf, listLimits, type SplitList, type WholeList } from "../../../../runner/platform/aws/list-limits.ts";
import type { SsmClient, World } from "../../../../runner/platform/index.ts";
import { imageId, startAws, type AwsUnderTest } from "../../../lab/aws/aws-under-test.ts";
import { afterTest } from "../../../scratch.ts";
import { startServer } from "../http/server.ts";
import { worldAt, worldOf } from "../worlds.ts";
import { startQueryServer } from "./query-server.ts";

type InWorld =
  | "autoScaling"
  | "cloudTrail"
  | "cloudWatch"
  | "ec2"
  | "ecs"
  | "eks"
  | "elasticache"
  | "fis"
  | "iam"
  | "loadBalancing"
  | "rds"
  | "s3"
  | "sts"
  | "waf"
  | "zonalShift";
type Clients = { [Name in InWorld]: Awaited<ReturnType<World[Name]>> } & { ssm: SsmClient };

/** `true` if the type is an array or a map, or has one among its keys. */
type HasList<T> = T extends AbortSignal | ((...args: never) => unknown)
  ? never
  : T extends readonly unknown[]
    ? true
    : T extends object
      ? string extends keyof T
        ? true
        : HasList<T[keyof T]>
      : never;

/** Every method of an AWS client that takes a list, such as `ec2.stop`. */
type ListMethod = {
  [Name in keyof Clients]: {
    [Key in keyof Clients[Name] & string]: Clients[Name][Key] extends (...args: infer Args) => unknown
      ? true extends HasList<Args[number]>
        ? `${Name}.${Key}`
        : never
      : never;
  }[keyof Clients[Name] & string];
}[keyof Clients];

/** Sends a list of this length, and checks the result. */
type Drive = (length: number) => Promise<void>;
/** A method's limit and its test, or why it needs none. */
type Row = readonly [SplitList, Drive] | readonly [WholeList, Drive] | { readonly needsNoLimit: string };

const { signal } = new AbortController();
const named = (length: number, prefix = "x"): string[] => Array.from({ length }, (_, index) => `${prefix}-${index}`);
const tags = (length: number): Record<string, string> => Object.fromEntries(named(length).map((key) => [key, "v"]));
/** The lab has no room for a thousand machines, so one is named many times. Only the last batch has the other. */
const endingWith = (length: number, many: string, last: string): string[] => [
  ...Array<string>(length - 1).fill(many),
  last,
];

async function inLab() {
  const lab = await startAws();
  const world = worldOf({ aws: lab.settings() });
  afterTest(() => world.close());
  return { lab, world, ec2: await world.ec2(), autoScaling: await world.autoScaling() };
}
type InLab = Awaited<ReturnType<typeof inLab>>;

function onInstances(check: (setup: InLab, ids: string[], last: string) => Promise<unknown>): Drive {
  return async (length) => {
    const setup = await inLab();
    const [first, last] = [await setup.lab.runInstance(), await setup.lab.runInstance()];
    await check(setup, endingWith(length, first, last), last);
  };
}

/** The last of many filter values is the only one that matches. */
function filtered(
  existing: (setup: InLab) => Promise<string>,
  ask: (ec2: InLab["ec2"], values: string[]) => Promise<readonly unknown[]>,
): Row {
  const drive: Drive = async (length) => {
    const setup = await inLab();
    const value = await existing(setup);
    const alone = await ask(setup.ec2, [value]);
    assert.notDeepEqual(alone, []);
    assert.deepEqual(await ask(setup.ec2, [...named(length - 1), value]), alone);
    assert.deepEqual(await ask(setup.ec2, []), []);
  };
  return ["ec2 filter values", drive];
}

const anInstance = ({ lab }: InLab): Promise<string> => lab.runInstance();
const theVpc = async ({ lab }: InLab): Promise<string> => (await lab.subnets())[0]!.VpcId!;
const template = (ec2: InLab["ec2"], own: Record<string, string>): Promise<string> =>
  ec2.createHopelessTemplate({ name: "ours", basics: { image: imageId, instanceType: "m5.large" }, tags: own });

/** AWS rejects the whole call. */
function creating(create: (ec2: InLab["ec2"], vpc: string, own: Record<string, string>) => Promise<string>): Row {
  const drive: Drive = async (length) => {
    const setup = await inLab();
    await assert.rejects(create(setup.ec2, await theVpc(setup), tags(length)), { name: "TagLimitExceeded" });
    assert.deepEqual(await setup.ec2.tagged(["x-*"]), []);
  };
  return ["tags of a resource", drive];
}

function addGroups(lab: AwsUnderTest, length: number): string[] {
  const names = named(length, "group");
  for (const name of names) lab.aws.createGroup({ name, zones: ["eu-west-1a"], userData: "true", tags: {} });
  return names;
}

/** For the calls that the lab lacks: how many entries the requests to a stand-in had under a key. */
async function jsonBatches(key: string, call: (world: World) => Promise<unknown>, answer = {}): Promise<number[]> {
  const server = await startServer((_request, response) =>
    response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(answer)),
  );
  const world = worldAt(server.url);
  await call(world).finally(() => Promise.all([world.close(), server.close()]));
  const lists = server.requests.map(({ body }) => (JSON.parse(body) as Record<string, unknown[]>)[key]);
  return lists.flatMap((list) => list?.length ?? []).sort((a, b) => b - a);
}

async function queryBatches(key: RegExp, call: (ec2: InLab["ec2"]) => Promise<unknown>): Promise<number[]> {
  const server = await startQueryServer(() => ({ xml: "" }));
  const world = worldAt(server.endpoint);
  await call(await world.ec2()).finally(() => Promise.all([world.close(), server.close()]));
  return server.requests.map((request) => Object.keys(request).filter((name) => key.test(name)).length);
}

/** The type check fails here if a client gets a method that takes a list. */
const methods: Record<ListMethod, Row> = {
  "autoScaling.groups": [
    "autoscaling group names",
    async (length) => {
      const { lab, autoScaling } = await inLab();
      const [name] = addGroups(lab, 2);
      const found = await autoScaling.groups({ names: [...named(2 * length), name!] });
      assert.deepEqual([found.map((one) => one.name), await autoScaling.groups({ names: [] })], [[name], []]);
    },
  ],
  "autoScaling.tag": [
    "autoscaling tags",
    async (length) => {
      const { lab, autoScaling } = await inLab();
      await autoScaling.tag(addGroups(lab, 2), tags(length));
      for (const group of await autoScaling.groups())
        assert.deepEqual(group.tags, { Name: group.name, ...tags(length) });
      await assert.rejects(autoScaling.tag(["group-0"], tags(51)), { name: "LimitExceededFault" });
    },
  ],
  "autoScaling.untag": [
    "autoscaling tags",
    async (length) => {
      const { lab, autoScaling } = await inLab();
      const names = addGroups(lab, length);
      await autoScaling.tag(names, { ours: "v", theirs: "v" });
      await autoScaling.untag(names, { ours: "v" });
      for (const group of await autoScaling.groups()) assert.deepEqual(group.tags, { Name: group.name, theirs: "v" });
    },
  ],
  "autoScaling.suspend": { needsNoLimit: "a group has nine processes" },
  "autoScaling.resume": { needsNoLimit: "a group has nine processes" },
  "autoScaling.setPlacement": { needsNoLimit: "it sends at most what the group had" },

  "ec2.terminate": [
    "ec2 instances",
    onInstances(({ ec2, lab }, ids, last) => ec2.terminate(ids).then(() => lab.instanceIn(last, "terminated"))),
  ],
  "ec2.stop": [
    "ec2 instances",
    onInstances(({ ec2, lab }, ids, last) => ec2.stop(ids).then(() => lab.instanceIn(last, "stopped"))),
  ],
  "ec2.start": [
    "ec2 instances",
    onInstances(async ({ ec2, lab }, ids, last) => {
      await lab.stop(last);
      await lab.instanceIn(last, "stopped");
      await ec2.start(ids);
      await lab.instanceIn(last, "running");
    }),
  ],
  "ec2.reboot": [
    "ec2 instances",
    onInstances(async ({ ec2, lab }, ids) => {
      await ec2.reboot(ids);
      assert.equal(lab.aws.calls().filter(({ action }) => action === "RebootInstances").length, 2);
    }),
  ],
  "ec2.mayWe": [
    "ec2 instances",
    onInstances(async ({ ec2 }, ids) => {
      const instances = ids.map((InstanceId) => ({ InstanceId }));
      for (const action of ["StopInstances", "CreateTags"])
        assert.equal(await ec2.mayWe(action, { instances }), "allowed");
    }),
  ],
  "ec2.tag": [
    "ec2 resources to tag",
    onInstances(async ({ ec2, lab }, ids, last) => {
      await ec2.tag(ids, { ours: "v" });
      assert.deepEqual((await lab.instance(last)).Tags, [{ Key: "ours", Value: "v" }]);
    }),
  ],
  "ec2.untag": [
    "ec2 resources to tag",
    onInstances(async ({ ec2, lab }, ids, last) => {
      await ec2.tag([last], { ours: "v", theirs: "v" });
      await ec2.untag(ids, { ours: "v" });
      await ec2.untag(ids, {});
      assert.deepEqual((await lab.instance(last)).Tags, [{ Key: "theirs", Value: "v" }]);
    }),
  ],
  "ec2.instances": filtered(anInstance, (ec2, ids) => ec2.instances({ ids })),
  "ec2.examples": filtered(anInstance, async (ec2, ids) => (await ec2.examples([], ["i-gone", ...ids])).instances),
  "ec2.networkInterfaces": filtered(anInstance, (ec2, ids) => ec2.networkInterfaces({ "attachment.instance-id": ids })),
  "ec2.volumes": filtered(
    ({ lab }) => lab.aws.createVolume({ name: "data", zone: "eu-west-1a" }),
    (ec2, ids) => ec2.volumes({ ids }),
  ),
  "ec2.subnets": filtered(theVpc, (ec2, ids) => ec2.subnets({ "vpc-id": ids })),
  "ec2.routeTables": filtered(theVpc, (ec2, ids) => ec2.routeTables({ "vpc-id": ids })),
  "ec2.networkAcls": filtered(theVpc, (ec2, ids) => ec2.networkAcls({ "vpc-id": ids })),
  "ec2.securityGroups": filtered(theVpc, (ec2, ids) => ec2.securityGroups({ "vpc-id": ids })),
  "ec2.groupRules": filtered(theVpc, (ec2, ids) => ec2.groupRules({ "vpc-id": ids })),
  "ec2.launchTemplates": filtered(
    ({ ec2 }) => template(ec2, { ours: "v" }).then(() => "ours"),
    (ec2, names) => ec2.launchTemplates({ "launch-template-name": names }),
  ),
  "ec2.tagged": filtered(
    ({ ec2 }) => template(ec2, { ours: "v" }).then(() => "ours"),
    (ec2, keys) => ec2.tagged(keys),
  ),
  "ec2.persistentSpot": [
    "ec2 filter values",
    async (length) =>
      assert.deepEqual(await queryBatches(/\.Value\./, (ec2) => ec2.persistentSpot(named(length))), [200, 1]),
  ],
  "ec2.volumeStatuses": [
    "ec2 volume statuses",
    async (length) => {
      assert.deepEqual(await queryBatches(/^VolumeId/, (ec2) => ec2.volumeStatuses(named(length))), [100, 1]);
      assert.deepEqual(await queryBatches(/^VolumeId/, (ec2) => ec2.volumeStatuses([])), []);
    },
  ],
  "ec2.createNetworkAcl": creating((ec2, vpc, own) => ec2.createNetworkAcl(vpc, own)),
  "ec2.createSecurityGroup": creating((ec2, vpc, own) =>
    ec2.createSecurityGroup({ name: "a", description: "a", vpc, tags: own }),
  ),
  "ec2.createHopelessTemplate": creating((ec2, _vpc, own) => template(ec2, own)),
  "ec2.setInterfaceGroups": [
    "ec2 security groups of an interface",
    async (length) => {
      const { lab, ec2 } = await inLab();
      const [{ id, groups } = assert.fail()] = await ec2.networkInterfaces({
        "attachment.instance-id": [await lab.runInstance()],
      });
      const tooMany = Array<string>(length).fill(groups[0]!);
      await assert.rejects(ec2.setInterfaceGroups(id, tooMany), { name: "SecurityGroupsPerInterfaceLimitExceeded" });
    },
  ],

  "cloudWatch.alarms": [
    "cloudwatch alarm names",
    async (length) => {
      const ask = (names: string[]) =>
        jsonBatches("AlarmNames", async (world) => (await world.cloudWatch()).alarms(names, signal));
      assert.deepEqual([await ask(named(length)), await ask([])], [[100, 1], []]);
    },
  ],
  "cloudWatch.points": { needsNoLimit: "it asks for one metric, which has at most 30 dimensions or doesn't exist" },
  "ecs.statuses": [
    "ecs tasks",
    async (length) =>
      assert.deepEqual(
        await jsonBatches("tasks", async (world) => (await world.ecs()).statuses("main", named(length))),
        [100, 1],
      ),
  ],
  "ecs.services": [
    "ecs services",
    async (length) => {
      const wanted = named(length).map((name) => ({ cluster: "main", name }));
      assert.deepEqual(await jsonBatches("services", async (world) => (await world.ecs()).services(wanted)), [10, 1]);
    },
  ],
  "elasticache.history": { needsNoLimit: "the shards are not sent" },
  "elasticache.withPrimary": { needsNoLimit: "each member is asked about in a call of its own" },
  "fis.start": { needsNoLimit: "it sends the five ownership tags, and a note that names one template" },
  "iam.simulate": { needsNoLimit: "AWS states none, and the lists are those of one kind of call" },
  "waf.addRule": { needsNoLimit: "AWS states none for the labels of a rule" },
};

describe("a list that is longer than AWS takes in one call", () => {
  for (const [method, row] of Object.entries(methods)) {
    if ("needsNoLimit" in row) continue;
    const [list, drive] = row;
    it(`is handled by ${method}: ${listLimits[list] + 1} ${list}`, () => drive(listLimits[list] + 1));
  }

  it("is split where a client makes it itself: the hosts of ECS tasks", async () => {
    const tasks = named(101).map((containerInstanceArn) => ({
      containerInstanceArn,
      lastStatus: "RUNNING",
      desiredStatus: "RUNNING",
    }));
    const answer = { clusterArns: ["main"], taskArns: ["task"], tasks };
    assert.deepEqual(
      await jsonBatches("containerInstances", async (world) => (await world.ecs()).list(), answer),
      [100, 1],
    );
  });

  it("is split in each of several long filters", async () => {
    const setup = await inLab();
    const [id, vpc] = [await anInstance(setup), await theVpc(setup)];
    const found = await setup.ec2.instances({ ids: [...named(250), id], filters: { "vpc-id": [...named(250), vpc] } });
    assert.deepEqual(
      found.map((one) => one.id),
      [id],
    );
  });

  it("is split into batches that have every item once, in order", () => {
    assert.deepEqual(batchesOf("autoscaling tags", named(7), { weight: 6 }), [named(4), named(7).slice(4)]);
    assert.deepEqual(batchesOf("autoscaling tags", named(2), { weight: 26 }), [["x-0"], ["x-1"]]);
    assert.deepEqual(batchesOf("autoscaling tags", []), []);
  });
});
