import assert from "node:assert/strict";
import { ExpectedError, seeded, type Inventory, type Rng } from "../../runner/core/index.ts";
import { loadKinds, type Fault } from "../../runner/kinds/index.ts";
import { fingerprint } from "../../runner/planning/approval.ts";
import { makePlan } from "../../runner/planning/plan.ts";
import type { World } from "../../runner/platform/index.ts";
import type { FaultSpec } from "../../scenarios/schema.ts";
import { FakeAws } from "../runner/faults/aws/fake-aws.ts";
import { FakeChores } from "../runner/faults/etcd/fake-chores.ts";
import { addRoutedService } from "../runner/faults/mesh/fake-routes.ts";
import { identity } from "../runner/planning/sample-plan.ts";
import { samplePlatform } from "../runner/sample-platform.ts";
import { sampleScenario } from "../runner/sample-scenario.ts";
import { someTargets } from "./some-targets.ts";

const kinds = await loadKinds();

/** Their order is set by whoever wrote the object, or by our client. */
const ordered = new Set(["spec", "containers", "sidecars", "rules"]);

/** A copy with every list shuffled, and the lines that a script printed. */
function shuffled<T>(value: T, rng: Rng, key = ""): T {
  if (ordered.has(key)) return value;
  if (key === "output") return shuffled(String(value).split("\n"), rng).join("\n") as T;
  if (Array.isArray(value)) return rng.sample<unknown>(value, value.length).map((one) => shuffled(one, rng)) as T;
  if (value?.constructor !== Object) return value;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, shuffled(one, rng, name)])) as T;
}

function withShuffledAnswers(world: World, rng: Rng): World {
  const shuffling = (client: object): object =>
    new Proxy(client, {
      get(target, name) {
        const call: unknown = Reflect.get(target, name);
        if (typeof call !== "function") return call;
        return (...args: unknown[]) => {
          const answer: unknown = Reflect.apply(call, target, args);
          return answer instanceof Promise ? answer.then((value: unknown) => shuffled(value, rng)) : answer;
        };
      },
    });
  const apis = [
    "ec2",
    "autoScaling",
    "loadBalancing",
    "zonalShift",
    "fis",
    "kubernetes",
    "machines",
    "dns",
    "rds",
    "elasticache",
    "ecs",
  ] as const;
  return { ...world, ...Object.fromEntries(apis.map((api) => [api, async () => shuffling(await world[api]())])) };
}

/** Several of everything: machines of one name, members on one machine, and a machine's disks, interfaces and processes. */
function crowdedPlatform(fault: Fault): { world: World; inventory: Inventory } {
  const { instances } = samplePlatform({
    instance: (n) => ({
      name: "peer",
      addresses: [`10.200.7.${n}`, `10.200.8.${n}`],
      otherSubnets: [`subnet-x${n}`, `subnet-y${n}`],
      volumes: ["f", "g"].map((disk) => ({
        id: disk === "f" ? `vol-${n}` : `vol-${n}g`,
        device: `/dev/xvd${disk}`,
        deleteOnTermination: false,
      })),
    }),
  });
  const aws = new FakeAws(instances);
  addRoutedService(aws.kubernetes);
  aws.managed.populate();
  if (fault.traits?.isChore) aws.chores = new FakeChores(aws);
  for (const one of Array.from(aws.volumes.values()))
    aws.volumes.set(`${one.id}g`, {
      ...one,
      id: `${one.id}g`,
      attachment: { ...one.attachment!, device: "/dev/xvdg" },
    });
  for (const one of Array.from(aws.interfaces.values())) {
    aws.interfaces.set(`${one.id}b`, { ...one, id: `${one.id}b` });
    aws.interfaces.set(`${one.id}c`, { ...one, id: `${one.id}c`, instance: undefined, subnet: "subnet-b" });
  }
  for (const group of aws.groups.values()) Object.assign(group, { suspended: ["AZRebalance", "ScheduledActions"] });
  aws.acls.set("acl-spare", { id: "acl-spare", vpc: "vpc-1", tags: {}, rules: [], ties: {} });
  aws.moreCidrs = [["10.201.0.0/24"], ["10.201.1.0/24"], []];
  const { inPod } = aws.machines;
  aws.machines.inPod = (script) =>
    inPod(script) ?? { exitCode: 0, output: "process: 100 1 etcd\nprocess: 101 1 logger" };
  const { etcd, ...inventory } = aws.inventory();
  const members = etcd!.members.map((member, index) => ({
    ...member,
    clientUrls: [`http://10.0.0.1:${3000 + index}`],
    instanceId: index === 4 ? "i-4" : member.instanceId,
  }));
  return { world: aws.world(), inventory: { ...inventory, etcd: { ...etcd!, members } } };
}

function specsOf(kind: string, fault: Fault): FaultSpec[] {
  const picks = fault.selects.includes("pick") ? [2, "50%", "one-per-zone"] : [];
  const all: object[] = [
    fault.example,
    someTargets(fault),
    someTargets(fault, 1),
    ...picks.map((pick) => ({ ...fault.example, select: { pick } })),
  ];
  return all.map((one) => {
    const { select, for: _for, ...own } = one as { select?: { zone?: string }; for?: string };
    const zone = select?.zone === "any" && { zone: { any: "zone" } };
    return { id: "f", kind, for: 60_000, select: { ...select, ...zone }, ...fault.schema.parse(own) };
  });
}

async function planned(spec: FaultSpec, seed: number, { world, inventory }: ReturnType<typeof crowdedPlatform>) {
  const scenario = { ...sampleScenario(), faults: [spec] };
  try {
    const plan = await makePlan({ scenario, world, kinds, inventory, seed });
    const { targets, undo, settings, alsoHit } = plan.faults[0]!;
    const hash = fingerprint({ scenario, environment: world.environment, identity, plan, seed });
    return { targets: targets.map(({ id, etcdMember }) => `${id} ${etcdMember}`), undo, settings, alsoHit, hash };
  } catch (error) {
    // Not every kind can be aimed with every selection.
    if (error instanceof ExpectedError) return undefined;
    throw error;
  }
}

describe("the same seed gives the same targets and plan hash, in whatever order APIs list things", () => {
  for (const [kind, fault] of Object.entries(kinds.faults)) {
    // It has no targets.
    if (fault.raisesLoad) continue;
    it(kind, async () => {
      const platform = crowdedPlatform(fault);
      const rng = seeded(Number(process.env["SEED"] ?? 1));
      let compared = 0;
      for (const spec of specsOf(kind, fault))
        for (const seed of [1, 2, 3, 4]) {
          const expected = await planned(spec, seed, platform);
          const other = {
            world: withShuffledAnswers(platform.world, rng),
            inventory: shuffled(platform.inventory, rng),
          };
          assert.deepEqual(await planned(spec, seed, other), expected);
          if (expected) compared += 1;
        }
      assert.ok(compared > 0, "no selection could be planned");
    });
  }
});
