import assert from "node:assert/strict";
import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { all } from "../e2e/sample.ts";
import { judge } from "../judged.ts";
import { checked } from "../reports/invariants.ts";
import { verdictText } from "../verdict-text.ts";
import { mergingMutants } from "./merging-mutants.ts";
import { liveFleet, perSecond, untruthsOf, type Fate } from "./observers.ts";

describe("observers in simulated time", function () {
  this.timeout(600_000);
  const live = (fates: readonly Fate[], slo: object = { longestOutage: 5_000 }, faultMs = 12_000) =>
    liveFleet({ fates, faultMs, slo });

  it("are merged into the truth, whatever their clocks and lines do", async () => {
    for (let seed = 1; seed <= (all ? 500 : 25); seed += 1) assert.deepEqual(await untruthsOf(seed), []);
  });

  const causes = [/aren't the true ones/, /held, though an observer was/, /more answers than requests/];
  for (const [index, { name }] of mergingMutants.entries())
    it(`reveal the planted mistake: ${name} @nightly`, async () => {
      const worker = new Worker(new URL("observers-worker.ts", import.meta.url), { workerData: name });
      assert.match(String((await once(worker, "message"))[0]), causes[index]!);
    });

  it("say who was cut off, though that one couldn't be heard meanwhile", async () => {
    const { run } = await live([{}, { isCutOff: true, unheardMs: 9_000 }, {}]);
    assert.match(
      verdictText(run.verdict),
      /^Broken: Checks failed for 12 s .*\nImpact: [^\n]*; it was seen only from m1$/ms,
    );
    assert.deepEqual(
      run.notes.map(({ fact }) => fact?.code).filter((code) => code?.startsWith("observer")),
      ["observer-silent", "observer-back"],
    );
  });

  it("count an outage that two saw once", async () => {
    const { run } = await live([{ isCutOff: true }, { isCutOff: true, lagMs: 100 }, {}], { longestOutage: 20_000 });
    assert.deepEqual(
      run.observers!.outages.map(({ by }) => by),
      [["m0", "m1"]],
    );
    assert.match(run.slos[0]!.reason, /^the only outage/);
    assert.match(verdictText(run.verdict), /^Impact: .* lasted (about )?12 s; it was seen only from m0 and m1$/m);
  });

  it("are unknown once they are gone, never good", async () => {
    const { run } = await live([{}, { diesMs: 1_000 }], { availability: 0.99 });
    assert.match(verdictText(run.verdict), /^Inconclusive: .*\nNot tested: outages of up to 3\d s as seen from m1,/s);
  });

  it("can't vouch for a time in which they were gone, paused or out of contact, whatever the timeout", async () => {
    for (const fate of [{ diesMs: 0, replacedMs: 5_000 }, { pausedMs: 5_000 }, { unheardMs: 14_000 }]) {
      const { run } = await liveFleet({ fates: [fate], faultMs: 15_000, slo: { always: true }, timeoutMs: 10_000 });
      assert.match(verdictText(run.verdict), /^Inconclusive: .*\nCause: no (data|answer) from probe pay\/m0 for [45]/s);
    }
  });

  it("leave an SLO inconclusive after one unknown stretch that is longer than its limit", async () => {
    for (const fate of [{ diesMs: 500, replacedMs: 4_500 }, { pausedMs: 4_000 }]) {
      const { run } = await liveFleet({
        fates: [{}, fate],
        faultMs: 12_000,
        slo: { longestOutage: 3_000 },
        timeoutMs: 10_000,
      });
      assert.match(
        verdictText(run.verdict),
        /^Inconclusive: .*\nNot tested: outages of up to [\d.]+ s as seen from m1,/s,
      );
    }
  });

  it("give the longest of several short gaps, and not their sum", async () => {
    const { run } = await live([{}, { unheardMs: 14_000 }], { longestOutage: 3_000 });
    assert.match(verdictText(run.verdict), /^Held: .*\nNot tested: outages of up to 1(\.1)? s as seen from m1,/s);
  });

  it("may be gone if a share of them is enough", async () => {
    const { run } = await live([{}, { diesMs: 0 }], { always: true, observers: "50%" }, 1_000);
    assert.match(
      verdictText(run.verdict),
      /^Held: .*\nNot tested: outages of .* as seen from m1, whose data has gaps/s,
    );
    const lost = await live([{ diesMs: 1_900 }], { always: true, during: "fault", observers: "any" }, 1_000);
    assert.deepEqual([lost.run.slos[0]!.verdict, lost.run.verdict.value], ["held", "inconclusive"]);
  });

  it("may leave with a drained node, unless they had failures, come back, or were the only ones", async () => {
    const drained = async (...fates: Fate[]) => {
      const { entries } = await live(fates, { longestOutage: 3_000 });
      const onNodes = JSON.stringify(entries)
        .replaceAll('"code":"observer-silent"', '"code":"observer-left"')
        .replace('"pay":{', '$&"serviceRoute":{"service":"shop/pay"},');
      const run = judge(JSON.parse(onNodes) as typeof entries);
      checked(run);
      return [
        run.verdict.value,
        ...run.verdict.unchecked!.flatMap(({ code, names }) => (code === "ways" ? names : [])),
      ];
    };
    assert.deepEqual(await drained({}, { diesMs: 2_000 }), ["held", "m1"]);
    assert.deepEqual(await drained({ isCutOff: true }, { diesMs: 2_000 }), ["broken", "m1"]);
    assert.deepEqual(await drained({}, { isCutOff: true, diesMs: 6_000 }), ["broken"]);
    assert.deepEqual(await drained({}, { isCutOff: true, diesMs: 2_500 }), ["inconclusive"]);
    assert.deepEqual(await drained({}, { diesMs: 500, replacedMs: 6_000 }), ["inconclusive"]);
    assert.deepEqual(await drained({ diesMs: 2_000 }), ["inconclusive"]);
  });

  it("look only once a second after 10 s without contact", async () => {
    const { sent, run } = await live([{ unheardMs: 20_000 }], { availability: 0.99 });
    const between = (fromMs: number, toMs: number) => sent[0]!.filter((ms) => ms >= fromMs && ms < toMs).length;
    assert.deepEqual(
      [between(8_000, 9_000), between(10_000, 20_000), between(21_000, 22_000)],
      [perSecond, 10, perSecond],
    );
    assert.equal(run.verdict.value, "inconclusive");
  });

  it("meet an SLO for any, all or a share of them", async () => {
    const verdicts = [];
    for (const observers of ["any", "60%", "70%", "all"])
      verdicts.push((await live([{}, { isCutOff: true }, {}], { always: true, observers }, 2_000)).run.verdict.value);
    assert.deepEqual(verdicts, ["held", "held", "broken", "broken"]);
  });

  it("leave a verdict open if it depends on their clocks", async () => {
    const { run } = await live([{ isCutOff: true, lagMs: 1_000 }], { longestOutage: 5_000 }, 4_500);
    assert.equal(run.verdict.value, "inconclusive");
  });

  it("are reported as one stream when there are many, with every latency counted", async () => {
    const { run } = await live(
      Array.from({ length: 40 }, (_, index) => ({ isCutOff: index < 5 })),
      { latency: { p99: 50 } },
      1_000,
    );
    const [{ good, requests }, ...others] = run.probes[0]!.streams as [(typeof run.probes)[0]["streams"][0]];
    const counted = requests!.slices.flatMap(({ buckets }) => Object.values(buckets)).reduce((a, b) => a + b);
    assert.deepEqual([others, counted, run.verdict.value], [[], good, "held"]);
    assert.match(verdictText(run.verdict), /^Impact: .* seen only from m0, m1, /m);
  });
});
