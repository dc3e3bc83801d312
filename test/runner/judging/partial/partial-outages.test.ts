import assert from "node:assert/strict";
import type { JudgedRun } from "../../../../runner/judging/index.ts";
import { contradictionsIn } from "../../../reports/invariants.ts";
import { isBetween, outagesOf, play, type Request, type Scene } from "./scene.ts";
import { verdictText } from "../../../verdict-text.ts";

async function judged(scene: Partial<Scene> & Pick<Scene, "fails">): Promise<JudgedRun> {
  const run = await play({ slos: [{ longestOutage: 5_000 }], faultMs: 30_000, ...scene });
  assert.deepEqual(contradictionsIn(run), []);
  return run;
}

function assertOneOutage(run: JudgedRun, trueMs: number) {
  const [outage, ...others] = outagesOf(run);
  assert.deepEqual(others, []);
  const { min, max } = outage!.length;
  assert.ok(min <= trueMs && trueMs <= max, `${trueMs} ms is not between ${min} and ${max}`);
  return outage!;
}

const aThirdFor20s: Scene["fails"] = (one) => isBetween(one, 0, 20_000) && one.chance < 1 / 3;

describe("an outage of some users", () => {
  for (const [what, scene] of [
    ["requests", {}],
    ["single checks", { isChecks: true }],
    ["requests at 200 a second", { perSecond: 200 }],
  ] as const)
    it(`breaks longestOutage with its whole length and its share, for ${what}`, async () => {
      const seen: boolean[] = [];
      const run = await judged({ fails: (one) => (seen.push(aThirdFor20s(one)), seen.at(-1)!), ...scene });
      const [failed, of] = [seen.filter(Boolean).length, seen.lastIndexOf(true) - seen.indexOf(true) + 1];
      const { partial, length } = assertOneOutage(run, 20_000);
      assert.equal(run.verdict.value, "broken");
      assert.ok(length.min > 18_000);
      assert.equal(partial!.failed, failed);
      assert.ok(Math.abs(partial!.of - of) <= 2, `${partial!.of} requests instead of ${of}`);
      assert.match(verdictText(run.verdict), /^Broken: About (half|a third) of the requests failed for/);
    });

  it("is found at a share of 2% if the rate is high enough", async () => {
    const run = await judged({ perSecond: 100, fails: (one) => isBetween(one, 0, 20_000) && one.chance < 0.02 });
    assertOneOutage(run, 20_000);
    assert.equal(run.verdict.value, "broken");
  });

  it("says for how long nobody was served, if it began as a total outage", async () => {
    const run = await judged({
      fails: (one) => isBetween(one, 0, 14_000) || (isBetween(one, 0, 22_000) && one.chance < 0.5),
    });
    assertOneOutage(run, 22_000);
    assert.match(
      verdictText(run.verdict),
      /the outage lasted 22 s; at least 90% of the requests failed for about 14 s of that time/,
    );
  });

  it("is not proven to have lasted as long as its requests hung", async () => {
    const hangs: Scene["fails"] = (one) => isBetween(one, 0, 600) && one.n % 2 === 0;
    const run = await judged({
      perSecond: 20,
      fails: hangs,
      takesMs: (one) => (hangs(one) ? 1_900 : undefined),
      slos: [{ availability: 0.9 }],
      drill: { probes: { p: { kind: "http", every: 250, timeout: 2_000 } } },
      faultMs: 10_000,
    });
    assertOneOutage(run, 550);
    assert.match(verdictText(run.verdict), /^Held: 6 of \d+ requests failed, which the SLO allows/);
  });

  it("holds if it is within the limit", async () => {
    const run = await judged({ fails: aThirdFor20s, slos: [{ longestOutage: 25_000 }, { recoversWithin: 25_000 }] });
    assert.equal(run.verdict.value, "held");
  });

  it("is not ended by a lucky streak, neither for the run nor for recoversWithin", async () => {
    const run = await judged({
      faultMs: 4_000,
      fails: ({ atMs = -1, n }) => atMs >= 0 && atMs < 30_000 && n % (atMs < 4_000 ? 8 : 25) === 0,
      slos: [{ recoversWithin: 10_000, outageUntilUndo: "expected" }],
    });
    assertOneOutage(run, 30_000);
    assert.equal(run.verdict.value, "broken");
  });

  it("proves no failover if it lasts until the undo", async () => {
    const run = await judged({ fails: aThirdFor20s, faultMs: 20_000, slos: [{ longestOutage: 60_000 }] });
    assert.deepEqual([run.verdict.value, run.slos[0]!.basis?.code], ["inconclusive", "until-undo"]);
  });

  it("undoes the fault early, like a total one", async () => {
    const run = await judged({ fails: aThirdFor20s, drill: { undoEarly: true } });
    assert.equal(run.verdict.value, "broken");
    assert.ok(run.faults[0]!.lastedMs! < 10_000);
  });

  it("is no outage at a share that the drill tolerates, but is one above that", async () => {
    const verdictWith = async (availability: number) =>
      (await judged({ fails: aThirdFor20s, slos: [{ longestOutage: 5_000 }, { availability }] })).slos[0]!.verdict;
    assert.deepEqual([await verdictWith(0.6), await verdictWith(0.9)], ["held", "broken"]);
  });

  it("spends only its failures of an error budget", async () => {
    const errorBudget = { slo: 0.9, window: 150_000, spend: 1 };
    assert.equal(
      (await judged({ fails: aThirdFor20s, isChecks: true, slos: [{ errorBudget }] })).slos[0]!.verdict,
      "held",
    );
  });

  describe("whom the probe can name", () => {
    const clientOf = (n: number): string => `node${n % 12}`;

    for (const isChecks of [false, true])
      it(`is measured for that client, and names it${isChecks ? ", for single checks" : ""}`, async () => {
        const run = await judged({ isChecks, clientOf, fails: (one) => isBetween(one, 0, 12_000) && one.n % 12 === 7 });
        const { partial, length } = assertOneOutage(run, 12_000);
        assert.deepEqual([run.verdict.value, partial!.clients], ["broken", ["node7"]]);
        assert.ok(length.max - length.min < 2_600);
        assert.match(verdictText(run.verdict), /About a tenth of the requests failed.*mainly affected node7/s);
      });

    it("counts even if the drill tolerates that share of failures", async () => {
      const slos = [{ longestOutage: 5_000 }, { availability: 0.5 }];
      const run = await judged({ clientOf, slos, fails: (one) => isBetween(one, 0, 12_000) && one.n % 12 === 7 });
      assert.equal(run.slos[0]!.verdict, "broken");
    });

    it("is as long as the worst client's, if one follows another", async () => {
      const run = await judged({
        clientOf: (n) => `node${n % 3}`,
        fails: (one) =>
          (one.n % 3 === 0 && isBetween(one, 0, 4_000)) || (one.n % 3 === 1 && isBetween(one, 3_000, 7_000)),
      });
      assert.deepEqual([run.verdict.value, assertOneOutage(run, 4_000).partial!.clients], ["held", ["node0", "node1"]]);
    });

    it("leaves a total outage as exact as it was", async () => {
      const { partial, length } = assertOneOutage(
        await judged({ clientOf, fails: (one) => isBetween(one, 0, 4_000) }),
        4_000,
      );
      assert.ok(partial === undefined && length.max - length.min < 250);
    });
  });
});

describe("failures that are no partial outage", () => {
  it("are those of a total outage in which other checks wait for its end, as during an election", async () => {
    const isDown = (one: Request): boolean => isBetween(one, 1_000, 1_900);
    const run = await play({
      isChecks: true,
      slos: [{ longestOutage: 5_000 }],
      faultMs: 10_000,
      fails: (one) => isDown(one) && one.n % 3 === 0,
      takesMs: (one) => (isDown(one) && one.n % 3 !== 0 ? 1_900 - one.atMs! : undefined),
    });
    assert.deepEqual(
      outagesOf(run).map(({ partial }) => partial),
      [undefined],
    );
  });

  it("are an isolated failure near a total outage", async () => {
    const run = await judged({ fails: (one) => isBetween(one, 0, 4_000) || isBetween(one, 5_500, 5_600) });
    assert.deepEqual([run.verdict.value, assertOneOutage(run, 4_000).partial], ["held", undefined]);
  });

  it("are two in a row among many isolated ones, which still count as a time without a good answer", async () => {
    const run = await judged({
      fails: (one) => one.n % 80 === 60 || isBetween(one, 7_000, 7_200),
      slos: [{ longestOutage: 250 }],
    });
    assert.deepEqual([run.verdict.value, outagesOf(run)], ["inconclusive", []]);
  });

  it("are two total outages in quick succession", async () => {
    const run = await judged({ fails: (one) => isBetween(one, 0, 3_000) || isBetween(one, 3_500, 6_500) });
    assert.deepEqual([run.verdict.value, outagesOf(run).length], ["held", 2]);
  });

  it("are the good seconds between two of them", async () => {
    const run = await judged({
      fails: (one) => one.n % 2 === 0 && (isBetween(one, 0, 3_000) || isBetween(one, 5_500, 8_500)),
    });
    assert.deepEqual([run.verdict.value, outagesOf(run).length], ["held", 2]);
  });
});

describe("failures before the fault", () => {
  const downBefore =
    (forMs: number, afterMs: number): Scene["fails"] =>
    (one) =>
      one.sinceStartMs < forMs || isBetween(one, 1_000, 1_000 + afterMs);

  it("make a missed SLO inconclusive if they were as bad", async () => {
    const { verdict } = await judged({ fails: downBefore(12_000, 7_000) });
    assert.equal(verdict.value, "inconclusive");
    assert.match(verdictText(verdict), /failing as badly before the fault, when 1\d\d of 1\d\d requests failed/);
  });

  it("keep about 2% of failures from being blamed on the fault, but not a rise to 20%", async () => {
    const verdictAt = async (every: number) => {
      const run = await judged({
        perSecond: 50,
        fails: (one) =>
          (one.sinceStartMs < 10_000 && one.n % 50 === 5) || (isBetween(one, 0, 20_000) && one.n % every === 0),
      });
      return [run.verdict.value, run.slos[0]!.basis?.code === "failing-before"];
    };
    assert.deepEqual(
      [await verdictAt(40), await verdictAt(5)],
      [
        ["inconclusive", true],
        ["broken", false],
      ],
    );
  });

  for (const [value, afterMs] of [
    ["broken", 7_000],
    ["held", 0],
  ] as const)
    it(`are named in a verdict of ${value} if they were milder`, async () => {
      const { verdict } = await judged({ fails: downBefore(2_000, afterMs) });
      assert.equal(verdict.value, value);
      assert.match(verdictText(verdict), /2\d requests had already failed before the fault/);
    });
});
