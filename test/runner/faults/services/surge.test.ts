import assert from "node:assert/strict";
import { drillWithFault, loadKinds, prepareFault } from "../../../../runner/kinds/index.ts";
import type { Outcome } from "../../../../runner/platform/http/request.ts";
import { seeded } from "../../../../runner/core/index.ts";
import { namespacesHit, targetPolicyRefusals } from "../../../../runner/planning/index.ts";
import { linksOf, relationOf } from "../../../../runner/planning/links.ts";
import { loadScenario } from "../../../../scenarios/load.ts";
import { judge } from "../../../judged.ts";
import { interruptAfter, runDrill, Service, serviceKinds } from "../../engine.ts";
import { SimulatedSender } from "../../execution/traffic/simulated-sender.ts";
import { sampleEnvironment } from "../../sample-platform.ts";
import { FakeAws } from "../aws/fake-aws.ts";
import { verdictText } from "../../../verdict-text.ts";

const kinds = await loadKinds();
const traffic = { hosts: ["pay"], maxRate: "1000/s", maxRequests: 1_000_000 };
const carried = { name: "carried", probe: "pay", recoversWithin: "10s" };
const pay = { kind: "http", url: "http://pay/", rate: "20/s", every: "250ms", timeout: "1s" };
const surge = { id: "surge", kind: "surge", probe: "pay", to: "3x" };

function load(fault: object, more: object = {}) {
  const drill = {
    name: "d",
    title: "A surge",
    why: "It may happen.",
    probes: { pay },
    baseline: { for: "2s" },
    faults: [{ ...surge, ...fault }],
    slos: [carried],
    recovery: { timeout: "40s", stableFor: "3s" },
    ...more,
  };
  const faults = { ...kinds.faults, ...serviceKinds(new Service()).faults };
  return loadScenario(JSON.stringify(drill), { file: "d", vocabulary: { ...kinds, faults } });
}

/** @param sinceMs since the service first saw more than the base rate */
type Model = (perSecond: number, sinceMs: number) => Outcome;
const ample: Model = () => "ok";
const scalesAfter =
  (ms: number): Model =>
  (perSecond, sinceMs) =>
    perSecond > 30 && sinceMs < ms ? "5xx" : "ok";

async function ran(model: Model, scenario = load({}), options: Parameters<typeof runDrill>[2] = {}) {
  const arrivals: number[] = [];
  let roseMs = Infinity;
  const { entries } = await runDrill(new Service(), scenario, {
    ...kinds,
    ...options,
    environment: { traffic },
    world: (clock) => {
      const sender = new SimulatedSender(clock, (atMs) => {
        const perSecond = 1_000 / (atMs - (arrivals.at(-1) ?? -Infinity));
        arrivals.push(atMs);
        if (perSecond > 20.01) roseMs = Math.min(roseMs, atMs);
        return [model(perSecond, atMs - roseMs), 2];
      });
      return { http: async () => ({ requester: () => assert.fail("nothing is read back"), sender: () => sender }) };
    },
  });
  const inSecond = (second: number): number =>
    arrivals.filter((ms) => Math.floor((ms - roseMs) / 1_000) === second).length;
  return { ...judge(entries), inSecond };
}

function assertNear(actual: number | undefined, expected: number, by: number): void {
  assert.ok(Math.abs(actual! - expected) <= by, `${actual} is not ${expected} ± ${by}`);
}

describe("a surge", () => {
  it("steps up, stays for its SLO's limit, and returns to the probe's rate", async () => {
    const { verdict, inSecond } = await ran(ample);
    assert.match(verdictText(verdict), /^Held.*^Fault: the load was raised from 20 to 60 requests a second for 10 s/ms);
    for (const [second, rate] of [
      [-1, 20],
      [0, 60],
      [8, 60],
      [11, 20],
    ] as const)
      assertNear(inSecond(second), rate, 1);
  });

  it("ramps up to a rate, and stays at the peak even if the ramp outlasts the limit", async () => {
    const { verdict, faults, inSecond } = await ran(ample, load({ to: "220/s", ramp: "20s" }));
    assert.equal(verdict.value, "held", verdictText(verdict));
    for (let second = 0; second < 22; second++) assertNear(inSecond(second), Math.min(220, 25 + 10 * second), 2);
    assertNear(faults[0]!.surge!.sent, faults[0]!.surge!.scheduled, 15);
  });

  for (const [ms, expected] of [
    [6_000, "held"],
    [25_000, "broken"],
  ] as const)
    it(`is ${expected} if the load is carried after ${ms} ms, and measures that`, async () => {
      const { verdict, slos, faults } = await ran(scalesAfter(ms));
      assert.equal(verdict.value, expected, verdictText(verdict));
      const { min, max } = slos[0]!.times![0]!.length;
      assert.ok(min <= ms + 70 && ms <= max && max - min < 600, `${min} to ${max}`);
      assertNear(faults[0]!.lastedMs, Math.max(10_000, ms + 3_000), 1_000);
    });

  it("is broken if the load is never carried, and gives up at its maximum", async () => {
    const { verdict, slos, faults } = await ran(scalesAfter(Infinity), load({ maxDuration: "15s" }));
    assert.deepEqual([verdict.value, slos[0]!.measure?.code], ["broken", "no-recovery"], verdictText(verdict));
    assert.match(slos[0]!.reason, /still bad \(5xx\) when the surge ended/);
    assertNear(faults[0]!.lastedMs, 15_000, 10);
  });

  it("never takes its own end for a recovery, even from a fault at its peak", async () => {
    const slos = [carried, { name: "some succeed", probe: "pay", availability: "1%" }];
    for (const model of [scalesAfter(Infinity), scalesAfter(4_000)])
      assert.equal((await ran(model, load({ for: "5s" }, { slos }))).verdict.value, "inconclusive");
    const faults = [
      { ...surge, for: "8s" },
      { id: "loss", kind: "kill", at: "4s" },
    ];
    const run = await ran(
      (perSecond, sinceMs) => (perSecond > 30 && sinceMs > 4_000 ? "5xx" : "ok"),
      load({}, { faults, slos: [{ ...carried, from: "loss" }] }),
    );
    assert.equal(run.slos[0]!.verdict, "inconclusive");
  });

  it("judges the requests that are lost after it apart from the time to carry it", async () => {
    const slos = [carried, { name: "none lost", probe: "pay", always: true, during: "recovery" }];
    const run = await ran((_, sinceMs) => (sinceMs > 11_000 && sinceMs < 12_000 ? "reset" : "ok"), load({}, { slos }));
    assert.deepEqual(
      run.slos.map(({ verdict }) => verdict),
      ["held", "broken"],
    );
  });

  it("is inconclusive if a tenth of its load wasn't sent, whatever became of the rest", async () => {
    for (const model of [ample, scalesAfter(Infinity)]) {
      let count = 0;
      const { verdict } = await ran((rate, ms) => (rate > 30 && ++count % 10 === 0 ? "unknown" : model(rate, ms)));
      assert.match(verdictText(verdict), /^Inconclusive: firedrill could only send \d+ of the surge's \d+ requests/);
    }
  });

  it("is inconclusive if only its peak couldn't be sent in full", async () => {
    let count = 0;
    const { verdict } = await ran(
      (rate) => (rate > 59.9 && ++count % 5 === 0 ? "unknown" : "ok"),
      load({ ramp: "30s" }),
    );
    assert.equal(verdict.doubts?.[0]?.code, "load-not-sent", verdictText(verdict));
  });

  it("says so if it loads a probe that no SLO is about", async () => {
    const { verdict } = await ran(ample, load({ probe: "other", for: "10s" }, { probes: { pay, other: pay } }));
    assert.equal(verdict.value, "held", verdict.headline);
    assert.deepEqual(verdict.unchecked, [{ code: "reach", names: ["the load of probe other"] }]);
  });

  it("is inconclusive if it hardly reached its peak", async () => {
    const { verdict } = await ran(ample, load({ ramp: "11s", for: "12s" }));
    assert.match(verdictText(verdict), /^Inconclusive: .*at its peak for only 1(\.0)? s/s);
  });

  it("is undone when the run is interrupted", async () => {
    const { verdict, faults } = await ran(ample, load({}), interruptAfter(5_000));
    assert.deepEqual([verdict.exitCode, faults[0]!.undone?.verified], [130, true]);
  });

  it("only loads a Service whose pods may be hit, and leaves a URL to traffic.hosts", async () => {
    const aws = new FakeAws();
    const inventory = aws.inventory();
    const refusals = async (probe: object, policy: object): Promise<string> => {
      const scenario = load({}, { probes: { pay: probe } });
      const context = { ...scenario, inventory, world: aws.world(), rng: seeded(1), lastsMs: 60_000 };
      const plan = await prepareFault(kinds.faults["surge"]!, scenario.faults[0]!, context);
      const environment = sampleEnvironment({ ...policy, kubernetes: { kubeconfig: "k", context: "c" } });
      assert.deepEqual(namespacesHit(scenario, kinds, environment), probe === pay ? [] : ["shop"]);
      return targetPolicyRefusals({ ...plan, ...surge, when: "0s" }, environment, inventory).join();
    };
    const optIn = { labels: { surges: "allowed" } };
    for (const service of ["shop/web", { namespace: "shop", workload: "deployment/web" }]) {
      const probe = { kind: "http", service };
      assert.match(await refusals(probe, { optIn }), /without the opt-in/);
      assert.match(await refusals(probe, { deny: { names: ["web*"] } }), /would hit .*web.*denies/);
      assert.equal(await refusals(probe, { deny: { names: ["other"] } }), "");
    }
    assert.equal(await refusals(pay, { optIn }), "");
  });

  it("affects the probes that watch the pods that it loads", async () => {
    const aws = new FakeAws();
    const [inventory, world] = [aws.inventory(), aws.world()];
    const podsOf = (owner: string) => ({ kind: "pods-ready", select: { namespace: "shop", owner } });
    const probes = {
      pay: { kind: "http", service: { namespace: "shop", workload: "deployment/web" } },
      web: podsOf("deployment/web"),
      db: podsOf("statefulset/db"),
    };
    const scenario = load({}, { probes });
    const context = { ...scenario, inventory, world, rng: seeded(1), lastsMs: 60_000 };
    const fault = {
      ...(await prepareFault(kinds.faults["surge"]!, scenario.faults[0]!, context)),
      ...surge,
      when: "0s",
    };
    const relation = await relationOf(scenario.probes, kinds, { inventory, world });
    assert.deepEqual(
      linksOf([fault], relation, { scenario, kinds, inventory }).map(({ probe, reach }) => `${probe} ${reach}`),
      ["pay yes", "web yes", "db unknown"],
    );
  });

  it("has an example that loads, and explains each mistake", async () => {
    loadScenario(drillWithFault(kinds, "surge"), { file: "example", vocabulary: kinds });
    for (const to of [3, "thrice"]) assert.throws(() => load({ to }), /such as 3x, or a rate/);
    assert.throws(() => load({ probe: "pai" }), /faults\[0\]\.probe is "pai".*pay/);
    assert.throws(() => load({ for: "1m", maxDuration: "1m" }), /both for and maxDuration/);
    assert.throws(() => load({}, { probes: { pay: { ...pay, optional: true } } }), /not optional/);
    assert.throws(() => load({}, { probes: { pay: { kind: "nodes-ready" } } }), /name a probe of kind http/);
    await assert.rejects(ran(ample, load({ to: "1x" })), /already sends 20\/s/);
    await assert.rejects(ran(ample, load({ ramp: "1m" })), /may only last 40s/);
  });
});
