import assert from "node:assert/strict";
import html from "../../reports/html.ts";
import markdown from "../../reports/markdown.ts";
import text from "../../reports/text.ts";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { verdictText } from "../verdict-text.ts";
import { judged } from "./catalogue-runs.ts";
import { catalogue } from "./catalogue.ts";
import type { Fleet } from "./fleet.ts";
import { quickCluster, type DrawnFault, type DrawnPlatform } from "./life.ts";
import type { ZoneSettings } from "./zones.ts";

const role = "worker";
const select = { role, zone: "eu-west-1a" };
const subnets = ["subnet-a", "subnet-b", "subnet-c"];
const powerLoss = [{ id: "power", kind: "zone-power-loss", for: "1m", select }];
const launchFailure = [
  { id: "launches", kind: "asg-launch-failure", for: "1m", select },
  { id: "kill", kind: "instance-terminate", after: "launches", select: { ...select, pick: 1 } },
];
const launchMs = 6_000;

interface Options {
  readonly faults?: readonly DrawnFault[];
  /** A second probe, which has five minutes to recover. */
  readonly probe?: object;
  readonly fleet?: Partial<Fleet>;
  readonly platform?: Partial<DrawnPlatform>;
}

function ran(spansZones: ZoneSettings, { faults = powerLoss, probe, fleet, platform }: Options = {}) {
  const drill = {
    name: "zone",
    title: "Lose a zone",
    why: "It may happen.",
    probes: { capacity: { kind: "asg-capacity", select: { role } }, ...(probe && { probe }) },
    baseline: { for: "2s" },
    faults,
    slos: [
      { name: "it refills", probe: "capacity", recoversWithin: "45s" },
      ...(probe ? [{ name: "it spreads out", probe: "probe", recoversWithin: "5m" }] : []),
    ],
    limits: { zones: 1, instances: 2, nodes: 2, podsOfWorkload: "all" },
    recovery: { timeout: "6m", stableFor: "2s" },
  };
  return judged(drill, {
    membersByZone: [1, 1, 1],
    launchMs,
    fleet: { role, keptBy: "group", spansZones, ...fleet },
    ...platform,
  });
}

const balanced = { probe: { kind: "asg-balanced", select: { role } } };

function summaryOf({ verdict, capacity }: JudgedRun): string {
  const { before, worst, end, state } = capacity![0]!;
  return [verdict.value, ...[before, worst, end].map((zones) => Object.values(zones).join("/")), state].join(" ");
}

describe("a group in three zones that loses one", () => {
  const shapes: Record<string, [ZoneSettings, Options?]> = {
    subnets: [{ group: { subnets } }],
    "zones but no subnets": [{}],
    "mixed instances and Spot": [{ weight: 1, isSpot: true }],
    "a lifecycle hook": [{ hookMs: 15_000 }],
    "a warm pool": [{ group: { hasWarmPool: true } }, { fleet: { spares: "Warmed:Stopped" } }],
    "an API that lags": [{ group: { subnets } }, { platform: { late: { ms: 3_000 } } }],
  };
  for (const [name, [settings, options]] of Object.entries(shapes)) {
    it(`refills in the others and spreads out again, with ${name}`, async () => {
      const run = await ran(settings, { ...balanced, ...options });
      assert.equal(summaryOf(run), "held 2/2/2 0/2/2 2/2/2 balanced", verdictText(run.verdict));
      const { min, max } = run.capacity![0]!.short!;
      const reportedMs = launchMs + (settings.hookMs ?? 0);
      const lagMs = options?.platform?.late?.ms ?? 0;
      assert.ok(min - lagMs <= reportedMs && reportedMs <= max && max - min < 3_000, `${min} to ${max}`);
    });
  }

  it("counts weighted instances in capacity units", async () => {
    const run = await ran({ weight: 4 }, balanced);
    assert.equal(summaryOf(run), "held 8/8/8 0/8/8 8/8/8 balanced");
    assert.match(text.render(run), /worker \(capacity units\)/);
  });

  it("says in every report that the run ended before it rebalanced", async () => {
    const run = await ran({});
    assert.match(verdictText(run.verdict), /^Recovery: group worker was not yet balanced across zones/m);
    assert.doesNotMatch(verdictText(run.verdict), /everything had recovered/);
    for (const format of [text, markdown, html])
      assert.match(format.render(run), /2 \/ 2 \/ 2.*0 \/ 2 \/ 2.*0 \/ 3 \/ 3.*the run ended before it rebalanced/);
  });

  it("stays uneven as an EKS node group with AZRebalance suspended, which breaks an SLO on its balance", async () => {
    const group = { subnets, suspended: ["AZRebalance"], tags: { "eks:nodegroup-name": "workers" } };
    const run = await ran({ group }, { ...balanced, platform: { cluster: quickCluster } });
    assert.equal(summaryOf(run), "broken 2/2/2 0/2/2 0/3/3 rebalancing-suspended");
    assert.deepEqual(
      run.slos.map(({ verdict }) => verdict),
      ["held", "broken"],
    );
    assert.match(run.faults[0]!.says, /will not spread out again.*EKS may report/);
  });

  it("may stay uneven if it fills its reservations first", async () => {
    const run = await ran({ group: { subnets, prefersReservations: true } }, balanced);
    assert.equal(summaryOf(run), "held 2/2/2 0/2/2 0/3/3 full");
  });

  it("waits for the zone if it is balanced-only, and isn't held because the fault was short", async () => {
    const group = { isBalancedOnly: true } as const;
    assert.equal(summaryOf(await ran({ group })), "broken 2/2/2 0/2/2 2/2/2 balanced");
    const brief = await ran({ group }, { faults: [{ ...powerLoss[0]!, for: "20s" }] });
    assert.match(verdictText(brief.verdict), /^Inconclusive: .* when firedrill undid/);
  });

  it("isn't held if warm instances enter service in the lost zone", async () => {
    for (const faults of [powerLoss, launchFailure]) {
      const { verdict } = await ran({ group: { hasWarmPool: true }, drawsWarmInstances: true }, { faults });
      assert.match(verdictText(verdict), /^Inconclusive: .*\nCause: [^\n]*(started|into service) in eu-west-1a/s);
    }
  });

  it("stays short if a lifecycle hook never completes", async () => {
    const run = await ran({}, { platform: { sabotage: ["replacement-stuck"] } });
    assert.equal(summaryOf(run), "broken 2/2/2 0/2/2 0/2/2 short");
    assert.equal(run.capacity![0]!.short!.max, Infinity);
  });

  it("is still watched by a probe of that zone", async () => {
    const run = await ran({}, { probe: { kind: "asg-capacity", select } });
    assert.equal(run.verdict.value, "held");
    assert.doesNotMatch(JSON.stringify(run.probes), /no group matches/);
  });
});

describe("failing launches", () => {
  const shapes: Record<string, ZoneSettings> = {
    "a launch template": { group: { subnets } },
    "mixed instances": { weight: 1 },
    "an instance refresh": { isRefreshing: true },
  };
  for (const [name, settings] of Object.entries(shapes)) {
    it(`in one zone let the others take over, and leave its other member alone, with ${name}`, async () => {
      const run = await ran(settings, { faults: launchFailure });
      assert.equal(summaryOf(run), "held 2/2/2 1/2/2 1/3/2 not-rebalanced", verdictText(run.verdict));
    });
  }

  it("in one zone break the drill if the others have no capacity", async () => {
    const run = await ran({}, { faults: launchFailure, platform: { sabotage: ["no-replacement"] } });
    assert.equal(summaryOf(run), "broken 2/2/2 1/2/2 1/2/2 short");
  });

  it("in one zone prove nothing if the group needs no instance", async () => {
    const { verdict } = await ran({}, { faults: launchFailure.slice(0, 1) });
    assert.equal(verdict.value, "inconclusive");
  });

  it("last for their minDuration, and then until a slow group has tried to launch", async () => {
    const lastedMs = async (noticesMs: number): Promise<number> => {
      const run = await judged(catalogue.get("launches-blocked")!, {
        fleet: { role: "etcd", keptBy: "group", noticesMs, launchesOnlyIfShort: true },
      });
      assert.equal(run.verdict.value, "held", verdictText(run.verdict));
      return run.faults[0]!.lastedMs!;
    };
    const [quick, slow] = [await lastedMs(1_000), await lastedMs(60_000)];
    assert.ok(quick >= 15_000 && quick < 25_000 && slow >= 60_000 && slow < 75_000, `${quick}, ${slow}`);
  });
});
