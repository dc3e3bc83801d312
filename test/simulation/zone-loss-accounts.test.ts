import assert from "node:assert/strict";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import type { Ec2Client } from "../../runner/platform/index.ts";
import { judge } from "../judged.ts";
import type { FakeAws } from "../runner/faults/aws/fake-aws.ts";
import { zones } from "../runner/sample-platform.ts";
import { verdictText } from "../verdict-text.ts";
import { shortZoneLoss } from "./catalogue.ts";
import { quickCluster, quickPlatform, type DrawnLife, type DrawnPlatform } from "./life.ts";
import { fair, live } from "./live.ts";
import { addManaged } from "./matrix/cell.ts";
import { permitted, somebodys } from "./policy.ts";
import { Scene } from "./scene.ts";
import { addTargetGroup } from "./target-groups.ts";

const kinds = await loadKinds();
const [duringBaseline, duringOutage] = [3_000, 30_000];

interface Account extends Partial<Pick<DrawnLife, "policy" | "weather" | "drill">> {
  readonly zone?: string;
  readonly platform?: Partial<DrawnPlatform>;
  readonly change?: readonly [atMs: number, change: (aws: FakeAws) => unknown];
  before?(scene: Scene): unknown;
}

async function outcome({ zone = zones[1], platform, before, change, ...rest }: Account): Promise<string> {
  const fleet = { role: "worker", keptBy: "group", spansZones: {} } as const;
  const parameters = { ...shortZoneLoss.parameters, zone: { ...shortZoneLoss.parameters!["zone"], default: zone } };
  const drill = { ...shortZoneLoss, parameters, recovery: { timeout: "2m", stableFor: "2s" } };
  const life: DrawnLife = {
    seed: 1,
    weather: fair,
    hasWatchdog: false,
    accidents: [],
    platform: { ...quickPlatform, membersByZone: [1, 1, 1], fleet, ...platform },
    drill,
    ...rest,
  };
  const scene = new Scene(life);
  before?.(scene);
  if (change) scene.clock.schedule(scene.clock.now() + change[0], () => void change[1](scene.platform.aws));
  const { ending, journal } = await live(life, kinds, scene);
  if (ending.how !== "ended") return Object.values(ending).join(": ");
  const run = judge(parseJournal(journal, "journal"));
  const awaited = run.targets.flatMap(({ state, name }) => (state === "not-proven" ? name : []));
  return `${run.verdict.value}: ${verdictText(run.verdict)}\nStill awaited: ${awaited.join(", ")}`;
}

const machineIn = (aws: FakeAws) => [...aws.instances.values()].find(({ zone }) => zone === zones[1])!;

describe("aws-zone-loss in other accounts", () => {
  it("chooses a zone where there is no database", async () => {
    assert.match(await outcome({ zone: "any" }), /^held/);
  });

  it("doesn't choose the zone of a database that it can't hit", async () => {
    const before = ({ platform }: Scene) => platform.aws.managed.addInstance("legacy", "eu-west-1d");
    assert.match(await outcome({ zone: "any", before }), /^held/);
  });

  it("isn't held if the group is scaled in instead of refilling", async () => {
    const scaleIn = ({ groups }: FakeAws) => Object.assign(groups.get("worker")!, { desired: 4 });
    const before = ({ platform }: Scene) =>
      Object.assign(platform.aws.groups.get("worker")!, { suspended: ["AZRebalance"] });
    const said = await outcome({ platform: { launchMs: 600_000 }, before, change: [10_000, scaleIn] });
    assert.match(said, /^inconclusive.*probe refill/s);
  });

  it("says that a colleague's change to the group's zones was left in place", async () => {
    const edit = ({ groups }: FakeAws) => Object.assign(groups.get("worker")!, { zones: [zones[0]] });
    assert.match(await outcome({ change: [duringOutage, edit] }), /^broken.*Recovery: not restored: [^\n]*worker/s);
  });

  it("holds although a machine that has not opted in starts in the zone", async () => {
    const launch = (aws: FakeAws) =>
      aws.instances.set("i-ci", {
        ...machineIn(aws),
        id: "i-ci",
        name: "ci",
        address: "10.9.9.9",
        state: "running",
        tags: {},
        volumes: [],
      });
    assert.match(await outcome({ change: [duringOutage, launch] }), /^held/);
  });

  it("doesn't silently spare a machine that was denied after the plan", async () => {
    const claim = (aws: FakeAws) => (machineIn(aws).tags = { ...machineIn(aws).tags, ...somebodys });
    const said = await outcome({ policy: { deny: { tags: somebodys } }, change: [duringBaseline, claim] });
    assert.match(said, /^(?!held).*peer-2 can no longer be hit/s);
  });

  it("doesn't silently spare a database whose backup began after the plan", async () => {
    const backUp = ({ managed }: FakeAws) => (managed.instances[0]!.DBInstanceStatus = "backing-up");
    const said = await outcome({ before: addManaged, change: [duringBaseline, backUp] });
    assert.match(said, /^(?!held).*ledger can no longer be hit/s);
  });

  it("is refused before any failover if a group can't be given its zone back", async () => {
    let changes: readonly string[] = [];
    const before = (scene: Scene) => {
      addManaged(scene);
      ({ changes } = scene.platform.aws);
    };
    const said = await outcome({ before, weather: { ...fair, denied: "setPlacement" } });
    assert.match(
      said,
      /Fault: no fault was injected\nCause: .*fault power: its undo needs autoscaling:UpdateAutoScalingGroup/,
    );
    assert.deepEqual(
      changes.filter((change) => !change.startsWith("ResumeProcesses")),
      [],
    );
  });

  it("says what was hit, and waits for it, if a later fault fails all the same", async () => {
    const said = await outcome({ before: addManaged, weather: { ...fair, denied: "suspend" } });
    assert.match(said, /“power” could not be injected.*\nFault: [^\n]*ledger/s);
    assert.match(said, /Recovery: not confirmed.*\nStill awaited: worker-3, worker-4$/s);
    assert.doesNotMatch(said, /Recovery: [^\n]*ledger/);
  });

  it("holds on a cluster whose node group moves pods when it rebalances", async () => {
    const policy = { optIn: { tags: permitted, labels: permitted } };
    assert.match(await outcome({ platform: { cluster: quickCluster }, policy }), /^held(?!.*the fault spared)/s);
  });

  it("holds if replacements become healthy targets", async () => {
    assert.match(await outcome({ before: (scene) => addTargetGroup(scene, () => true) }), /^held/);
  });

  const ofGroups = {
    name: "zone",
    title: "Lose a zone",
    why: "It may happen.",
    baseline: { for: "2s" },
    limits: { zones: 1, instances: 2 },
    probes: { groups: { kind: "asg-capacity" } },
    faults: [{ id: "power", kind: "zone-power-loss", for: "20s", select: { role: "worker", zone: zones[1] } }],
    slos: [{ name: "it refills", probe: "groups", recoversWithin: "15s" }],
    recovery: { timeout: "40s", stableFor: "2s" },
  };

  it("runs under a policy without target health, and says what it couldn't check", async () => {
    const before = (scene: Scene) => addTargetGroup(scene, () => true);
    const said = await outcome({ drill: ofGroups, before, weather: { ...fair, denied: "targets" } });
    assert.match(said, /^held.*ouldn't check the target groups/s);
  });

  it("isn't held while a service lacks the task of a lost host, though no probe watches it", async () => {
    const before = ({ platform: { aws } }: Scene) => aws.managed.addTask(zones[1], { containerInstanceArn: "i-w3" });
    const drill = { ...ofGroups, limits: { ...ofGroups.limits, tasksOfService: "all" } };
    assert.match(await outcome({ drill, before }), /^inconclusive.*service web has no task serving/s);
  });

  it("is broken if replacements only serve once the zone is back", async () => {
    const before = (scene: Scene) =>
      addTargetGroup(scene, ({ isNew }) => !isNew || machineIn(scene.platform.aws).state === "running");
    assert.match(await outcome({ before }), /^broken.*below capacity/s);
  });

  it("holds if a service scales in, and a database optimises its storage", async () => {
    const change = ({ managed }: FakeAws) => {
      managed.service.desiredCount = 2;
      managed.tasks[0]!.lastStatus = "STOPPED";
      managed.instances[0]!.DBInstanceStatus = "storage-optimization";
    };
    assert.match(await outcome({ before: addManaged, change: [55_000, change] }), /^held/);
  });

  it("is broken if a service without the opt-in has its only host in the zone", async () => {
    const before = ({ platform: { aws } }: Scene) =>
      aws.managed.addTask(zones[1], { containerInstanceArn: machineIn(aws).id, tags: [] });
    const restart = ({ managed }: FakeAws) => managed.addTask(zones[1]);
    assert.match(await outcome({ before, change: [80_000, restart] }), /^broken.*ECS services were short of tasks/s);
  });

  it("isn't held if a service's only task restarts in a zone that has no machine to hit", async () => {
    const policy = { deny: { names: ["peer-*", "worker*"] } };
    const before = (scene: Scene) => {
      addManaged(scene);
      scene.platform.aws.managed.tasks = [];
      scene.platform.aws.managed.addTask(zones[1]);
    };
    assert.match(await outcome({ policy, before }), /^inconclusive.*tasks in eu-west-1b/s);
  });

  for (const [slowMs, fromMs] of [
    [3_000, 20_000],
    [6_000, 0],
  ] as const)
    it(`holds if listing machines takes ${slowMs} ms from ${fromMs} ms on`, async () => {
      const before = ({ platform: { aws }, clock }: Scene) => {
        const [world, startMs] = [aws.world.bind(aws), clock.now()];
        aws.world = (...args) => {
          const real = world(...args);
          const instances: Ec2Client["instances"] = async (query) => {
            if (clock.now() >= startMs + fromMs) await clock.sleep(slowMs);
            return (await real.ec2()).instances(query);
          };
          return { ...real, ec2: async () => ({ ...(await real.ec2()), instances }) };
        };
      };
      assert.match(await outcome({ before }), /^held/);
    });
});
