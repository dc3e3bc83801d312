import assert from "node:assert/strict";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { sweep } from "../../runner/recovery/sweep.ts";
import { judge } from "../judged.ts";
import type { Raw } from "../raw.ts";
import { checked } from "../reports/invariants.ts";
import { zones } from "../runner/sample-platform.ts";
import { verdictText } from "../verdict-text.ts";
import { zoneIdKey, zoneKey, type SimulatedKarpenter } from "./karpenter.ts";
import { quickCluster, quickPlatform, type DrawnLife, type DrawnPlatform } from "./life.ts";
import { fair, live } from "./live.ts";
import { permitted } from "./policy.ts";
import { Scene } from "./scene.ts";

const kinds = await loadKinds();
const [zone, second] = zones;
const oneOfTwo = { select: { zone, names: ["worker-1"] } };
const kill = { kind: "instance-terminate", for: undefined };

interface Setup extends Partial<Pick<DrawnLife, "policy" | "accidents" | "hasRealClients">> {
  readonly fault?: object;
  readonly platform?: Partial<DrawnPlatform>;
  before?(karpenter: SimulatedKarpenter, scene: Scene): unknown;
  /** Well after the replacements were launched. */
  meanwhile?(karpenter: SimulatedKarpenter, scene: Scene): unknown;
}

async function drill({ fault, platform, before, meanwhile, ...rest }: Setup = {}) {
  const life: DrawnLife = {
    seed: 1,
    weather: fair,
    hasWatchdog: false,
    accidents: [],
    platform: {
      ...quickPlatform,
      membersByZone: [1, 1, 1],
      cluster: quickCluster,
      fleet: { role: "worker", keptBy: "karpenter" },
      ...platform,
    },
    drill: {
      name: "karpenter",
      title: "Karpenter loses a zone",
      why: "It has to launch elsewhere.",
      probes: { machines: { kind: "instances-running", select: { role: "worker" } } },
      baseline: { for: "2s" },
      faults: [{ id: "f", kind: "zone-power-loss", for: "30s", select: { role: "worker", zone }, ...fault }],
      slos: [{ name: "machines are back", probe: "machines", recoversWithin: "20s" }],
      recovery: { timeout: "40s", stableFor: "2s", undoTimeout: "40s" },
    },
    ...rest,
  };
  const scene = new Scene(life);
  const karpenter = scene.platform.karpenter!;
  before?.(karpenter, scene);
  scene.clock.schedule(scene.clock.now() + 20_000, () => void meanwhile?.(karpenter, scene));
  const { ending, journal, wanted, after, changes } = await live(life, kinds, scene);
  const verdict = ending.how === "ended" ? checked(judge(parseJournal(journal, "journal"))).verdict : undefined;
  return {
    karpenter,
    journal,
    changes,
    said: verdict ? `${verdict.value}: ${verdictText(verdict)}` : Object.values(ending).join(": "),
    assertRestored(): void {
      assert.deepEqual(after["nodePools"], wanted["nodePools"]);
      assert.deepEqual(karpenter.disrupted, []);
    },
  };
}

const requirementsOf = (pool: Raw): object[] => pool.spec.template.spec.requirements;
const requiring = (requirement: object) => (karpenter: SimulatedKarpenter) =>
  karpenter.edit((pool) => requirementsOf(pool).push({ key: zoneKey, ...requirement }));

const spreadBy =
  (keys: readonly string[], whenUnsatisfiable = "DoNotSchedule") =>
  (_: SimulatedKarpenter, { platform }: Scene) => {
    for (const { spec } of platform.aws.kubernetes.all("pods"))
      spec.topologySpreadConstraints = keys.map((topologyKey) => ({ topologyKey, maxSkew: 1, whenUnsatisfiable }));
  };

describe("a zone of Karpenter's nodes that loses power", () => {
  for (const hasRealClients of [false, true])
    it(`is refilled in another zone, and no other node is replaced${hasRealClients ? ", through the real clients" : ""}`, async () => {
      const { said, karpenter, assertRestored } = await drill({
        hasRealClients,
        before: (one) => one.addPool("spare"),
      });
      assert.match(said, /^held/);
      assert.deepEqual(karpenter.launches, [second, second]);
      assertRestored();
    });

  for (const key of [zoneKey, zoneIdKey])
    it(`is not refilled for pods that are strictly spread by ${key}`, async () => {
      const { said, karpenter, assertRestored } = await drill({ before: spreadBy([key]) });
      assert.match(said, /^broken/);
      assert.deepEqual(karpenter.launches, [zone, zone]);
      assertRestored();
    });

  it("is refilled for pods that only prefer to be spread", async () => {
    assert.match((await drill({ before: spreadBy([zoneKey, zoneIdKey], "ScheduleAnyway") })).said, /^held/);
  });

  it("keeps the node that wasn't selected, although it drifts", async () => {
    const { said, journal, assertRestored } = await drill({ fault: oneOfTwo });
    assert.match(said, /^held/);
    assert.match(journal, /it keeps 1 other node there/);
    assertRestored();
  });

  it("loses that node, and is not held, if someone removes the budget", async () => {
    const { said, karpenter } = await drill({
      fault: oneOfTwo,
      meanwhile: (one) => one.edit((pool) => pool.spec.disruption.budgets.pop()),
    });
    assert.doesNotMatch(said, /^held/);
    assert.deepEqual(karpenter.disrupted, ["i-w2"]);
  });

  it("is not held if GitOps reverts the pool", async () => {
    const { said, assertRestored } = await drill({
      meanwhile: (one) => one.edit((pool) => requirementsOf(pool).pop()),
    });
    assert.match(said, /^inconclusive.*\nCause: [^\n]*GitOps/s);
    assertRestored();
  });

  it("keeps what others add to the pool meanwhile, even the same exclusion and budget", async () => {
    const [requirement, budget] = [
      { key: zoneKey, operator: "NotIn", values: [zone] },
      { nodes: "0", reasons: ["Drifted"] },
    ];
    const { said, karpenter } = await drill({
      fault: oneOfTwo,
      meanwhile: (one) =>
        one.edit((pool) => [requirementsOf(pool).push(requirement), pool.spec.disruption.budgets.push(budget)]),
    });
    assert.match(said, /^held/);
    assert.deepEqual(requirementsOf(karpenter.pool()), [requirement]);
    assert.deepEqual(karpenter.pool().spec.disruption.budgets, [{ nodes: "10%" }, budget]);
  });

  it("leaves a pool alone that hasn't opted in, and is not held if that launches there", async () => {
    const { said, journal, assertRestored } = await drill({
      policy: { optIn: { tags: permitted } },
      before: (one) => one.addPool("spare"),
    });
    assert.match(journal, /node pool spare, which has not opted in, is left alone/);
    assert.doesNotMatch(said, /^held/);
    assert.match(journal, /node pool spare launched i-k1 in/);
    assertRestored();
  });

  it("is not held if only a node outside the pools is hit, and Karpenter launches there for its pods", async () => {
    const { said, assertRestored } = await drill({
      fault: { select: { role: "etcd", zone } },
      before: (_, { platform }) =>
        Object.assign(platform.aws.instances.get("i-1")!.tags, { "eks:eks-cluster-name": "staging" }),
      meanwhile: (one) => [(one.needed += 1), one.react()],
    });
    assert.match(said, /^inconclusive.*\nCause: [^\n]*i-k1.* started in/s);
    assertRestored();
  });

  it("says which pool has no other zone, and doesn't change one that can't launch there", async () => {
    const { said, journal, assertRestored } = await drill({
      before(one) {
        one.addPool("here", [{ key: zoneKey, operator: "In", values: [zone] }]);
        one.addPool("there", [{ key: zoneKey, operator: "In", values: [second] }]);
      },
    });
    assert.match(said, /^held/);
    assert.match(journal, /keep node pools default, here out of .*node pool here can launch in no other zone/);
    assertRestored();
  });

  it("keeps the budget and calls a human if Karpenter is down and a node is still marked as drifted", async () => {
    const { said, journal, karpenter } = await drill({ fault: oneOfTwo, meanwhile: (one) => (one.isDown = true) });
    assert.doesNotMatch(said, /^held/);
    assert.match(journal, /check that Karpenter is running/);
    assert.deepEqual(requirementsOf(karpenter.pool()), []);
    assert.equal(karpenter.pool().spec.disruption.budgets.length, 2);
  });

  const refusals: readonly [string, Setup, RegExp][] = [
    ["without Kubernetes", { platform: { cluster: undefined } }, /has no kubernetes section; add one/],
    [
      "if the pool is denied",
      { policy: { deny: { names: ["nodepool/default"] } } },
      /node pool default, which environment \w+ denies/,
    ],
    [
      "if only some of the pool's machines have opted in",
      {
        policy: { optIn: { tags: permitted } },
        before: (_, { platform }) => Object.assign(platform.aws.instances.get("i-w6")!.tags, { chaos: "no" }),
      },
      /has not opted in; tag all its machines with chaos=allowed/,
    ],
    [
      "if the pool insists on three zones",
      { before: requiring({ operator: "In", values: zones, minValues: 3 }) },
      /asks for 3 zones \(minValues\)/,
    ],
    [
      "if the pool insists on its two zone ids",
      { before: requiring({ key: zoneIdKey, operator: "In", values: ["az1", "az2"], minValues: 2 }) },
      /asks for 2 zones \(minValues\)/,
    ],
    [
      "if pods are strictly spread by both labels",
      { before: spreadBy([zoneKey, zoneIdKey]) },
      /would free pods.*spread all by one label/,
    ],
    [
      "if pods are strictly spread, and the zone's id is unknown",
      {
        before(one, scene) {
          spreadBy([zoneKey])(one, scene);
          for (const { metadata } of scene.platform.aws.kubernetes.all("nodeclaims")) delete metadata.labels[zoneIdKey];
        },
      },
      /would free pods.*no NodeClaim there has the label/,
    ],
    [
      "if it can't see how pods are spread",
      { before: (_, { platform }) => platform.aws.kubernetes.routes.denied.add("list pods") },
      /may not list pods/,
    ],
    [
      "if a machine belongs to another cluster",
      { before: (_, { platform }) => platform.aws.kubernetes.drop("nodeclaims", { metadata: { name: "i-w1" } }) },
      /has no NodeClaim .* for worker-1/,
    ],
    [
      "if an admission policy would reject the undo",
      { before: (_, { platform }) => (platform.aws.kubernetes.admits = (pool) => requirementsOf(pool).length > 0) },
      /its undo would be rejected/,
    ],
    [
      "beyond limits.groupPercent",
      { policy: { limits: { groupPercent: "30%" } } },
      /2 of 6 instances of group karpenter.sh\/nodepool=default of cluster staging/,
    ],
  ];
  for (const [when, setup, why] of refusals)
    it(`is refused ${when}`, async () => {
      const { said, changes } = await drill(setup);
      assert.match(said, why);
      assert.equal(changes, 0);
    });

  for (const when of ["sent", "after"] as const)
    it(`is restored after a SIGKILL at any call (${when})`, async () => {
      for (let atChange = 0; ; atChange += 1) {
        const { said, assertRestored } = await drill({
          fault: { ...oneOfTwo, for: "8s" },
          accidents: [{ what: "killed", withItsMachine: true, atChange, when }],
        });
        assertRestored();
        if (said !== "killed") return assert.ok(atChange >= 4, said);
      }
    });

  it("is restored by a sweep, without the journal", async () => {
    let swept: ReturnType<typeof sweep> | undefined;
    const { assertRestored } = await drill({
      fault: oneOfTwo,
      accidents: [{ what: "killed", withItsMachine: true, atMs: 15_000 }],
      before: (_, { disk }) => (disk.text = () => ""),
      meanwhile(_, scene) {
        const { world, process } = scene.begin("the sweep", fair);
        swept = sweep({ world, kinds, clock: process.clock, onUndone() {}, note() {} });
      },
    });
    const { undone, forHuman } = await swept!;
    assert.deepEqual([undone.length, forHuman], [1, []]);
    assertRestored();
  });
});

describe("a node pool that has lost two of six machines", () => {
  const needing = (needed: number) => (karpenter: SimulatedKarpenter) => {
    karpenter.needed = needed;
    karpenter.edit((pool) => delete pool.spec.replicas);
  };

  for (const needed of [4, 5])
    it(`is complete with ${needed} if every pod has a node, and the verdict says so`, async () => {
      const { said } = await drill({ fault: kill, before: needing(needed) });
      assert.match(said, new RegExp(`^held.*now has ${needed} machines instead of 6`, "s"));
    });

  const pending = { metadata: { name: "x", labels: { "karpenter.sh/nodepool": "default" } } };
  const unproven: Record<string, Setup> = {
    "pods find no node": { before: needing(4), platform: { sabotage: ["no-reschedule"] } },
    "it is a static pool": { platform: { sabotage: ["no-replacement"] } },
    "Karpenter is down": { before: (one) => [needing(4)(one), (one.isDown = true)] },
    "a launch never ends": {
      before: (one, { platform }) => [needing(4)(one), platform.aws.kubernetes.put("nodeclaims", pending)],
    },
    "its claims can't be read": {
      before: (one, { platform }) => [needing(4)(one), (platform.aws.kubernetes.readable = ["shop"])],
    },
    "there is no Kubernetes to ask": { before: needing(4), platform: { cluster: undefined } },
    "only another cluster's pool of that name grows": {
      platform: { cluster: undefined, sabotage: ["no-replacement"] },
      meanwhile(_, { platform: { aws } }) {
        for (const old of ["i-w1", "i-w2"].map((id) => aws.instances.get(id)!)) {
          const id = `${old.id}x`;
          aws.instances.set(id, {
            ...old,
            id,
            state: "running",
            tags: { ...old.tags, "eks:eks-cluster-name": "other" },
          });
        }
      },
    },
  };
  for (const [when, setup] of Object.entries(unproven))
    it(`is broken if ${when}`, async () => assert.match((await drill({ fault: kill, ...setup })).said, /^broken/));
});
