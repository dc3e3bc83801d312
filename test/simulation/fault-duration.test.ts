import assert from "node:assert/strict";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { longestDrillMs } from "../../runner/planning/calendar.ts";
import { verdictText } from "../verdict-text.ts";
import { judged } from "./catalogue-runs.ts";
import { catalogue } from "./catalogue.ts";
import { quickCluster } from "./life.ts";

const pause = { kind: "process-pause", select: { leader: true } };
const writes = { kind: "etcd-write" };
const scale = { kind: "deployment-scale", to: 1, select: { namespace: "shop", owner: "deployment/web" } };
const served = { kind: "endpoints", atLeast: 2, select: { namespace: "shop", names: ["web"] } };

function ran(fault: { kind: string; for?: string }, probe: object, slo: object): Promise<JudgedRun> {
  const drill = {
    name: "own",
    title: "A fault",
    why: "It may happen.",
    probes: { it: { every: "250ms", ...probe } },
    baseline: { for: "2s" },
    faults: [{ id: "f", ...fault }],
    slos: [{ name: "it works", probe: "it", ...slo }],
    limits: { etcdMembersDown: 1, podsOfWorkload: "all" },
    recovery: { timeout: "2m", stableFor: "2s" },
  };
  return judged(drill, { cluster: quickCluster });
}

const warningsOf = ({ notes }: JudgedRun): string =>
  notes.flatMap(({ fact }) => (fact?.code === "warning" ? [fact.text] : [])).join("\n");

describe("a fault without for", () => {
  it("stays for as long as its SLO allows an outage, which plan, guard and verdict all know", async () => {
    const run = await ran(pause, writes, { longestOutage: "20s" });
    assert.match(verdictText(run.verdict), /^Held: .*\nFault: .* paused for 20 s/);
    assert.match(warningsOf(run), /no "for", so it stays in force for the 20s that SLO "it works" allows/);
    assert.equal(longestDrillMs(run.scenario, run.plan!.faults), run.scenario.baseline.within + 2 * 120_000 + 2_000);
  });

  for (const slo of [{ longestOutage: "20s" }, { recoversWithin: "20s" }]) {
    it(`breaks ${Object.keys(slo).join()} if nothing takes over, and is undone soon after`, async () => {
      const { verdict, faults } = await ran(scale, served, slo);
      assert.equal(verdict.value, "broken", verdictText(verdict));
      assert.ok(faults[0]!.lastedMs! < 35_000);
    });
  }

  it("ends at its maximum, however much the SLO allows", async () => {
    const run = await ran(scale, served, { errorBudget: { slo: "99%", window: "30d", spend: "50%" } });
    assert.match(verdictText(run.verdict), /^Inconclusive: .* when firedrill undid/);
    assert.equal(Math.round(run.faults[0]!.lastedMs! / 1_000), 120);
  });

  it("is undone at once, with a warning, if no SLO waits for a failover", async () => {
    const run = await ran(pause, { kind: "etcd-members" }, { recoversWithin: "1m" });
    assert.match(warningsOf(run), /no "for", so it is undone as soon as it has taken effect/);
    assert.ok(run.faults[0]!.lastedMs! < 2_000);
  });

  it("keeps a drained node cordoned only until its pods run elsewhere", async () => {
    const run = await judged(catalogue.get("node-drain")!, { cluster: quickCluster });
    assert.match(warningsOf(run), /^no requests are measured, because .*$/);
    assert.ok(run.faults[0]!.lastedMs! < 30_000);
  });
});

describe("a fault that is shorter than an SLO's limit", () => {
  it("gets a warning, and is inconclusive if nothing takes over", async () => {
    const run = await ran({ ...scale, for: "10s" }, served, { longestOutage: "1m" });
    assert.match(warningsOf(run), /fault f will be undone after 10s, sooner than the 1m that SLO "it works" allows/);
    assert.match(run.verdict.headline, /^Inconclusive: .* when firedrill undid/);
  });

  it("gets no warning about the time to read a ledger back", async () => {
    const run = await ran({ ...pause, for: "10s" }, { kind: "etcd-durability" }, { recoversWithin: "1m" });
    assert.doesNotMatch(warningsOf(run), /will be undone after/);
  });

  it("is held, without a warning, by a probe that needs the very targets", async () => {
    for (const probe of [{ kind: "etcd-members" }, { ...writes, via: "each" }]) {
      const run = await ran({ ...pause, for: "10s" }, probe, { recoversWithin: "1m" });
      assert.deepEqual([run.verdict.value, warningsOf(run)], ["held", ""], verdictText(run.verdict));
    }
  });

  it("gets the warning for a probe that counts something else", async () => {
    const pods = { kind: "pods-ready", select: scale.select };
    assert.match(warningsOf(await ran({ ...pause, for: "10s" }, pods, { recoversWithin: "1m" })), /undone after 10s/);
  });
});

describe("a killed pod that is replaced before the next fault bites", () => {
  it("makes the run inconclusive, unless the kill comes second", async () => {
    const select = { ...scale.select, pick: 1 };
    const kill = { id: "kill", kind: "pod-kill", select };
    const evict = { id: "evict", kind: "pod-evict", select: { ...select, pick: 2 } };
    const drill = {
      name: "own",
      title: "Two faults",
      why: "A disruption budget holds up the eviction.",
      probes: { it: { kind: "pods-ready", every: "500ms", select: scale.select } },
      baseline: { for: "1s" },
      slos: [{ name: "it works", probe: "it", recoversWithin: "2m" }],
      limits: { podsOfWorkload: "all" },
      recovery: { timeout: "2m", stableFor: "1s" },
    };
    const headlineOf = async (...faults: (typeof kill)[]) =>
      (await judged({ ...drill, faults }, { cluster: quickCluster })).verdict.headline;
    assert.match(await headlineOf(kill, evict), /^Inconclusive: The target of fault “kill” may have recovered before/);
    assert.match(await headlineOf(evict, kill), /^Held/);
  });
});
