import assert from "node:assert/strict";
import {
  differences,
  fewestRuns,
  median,
  promisedErrorRate,
  shiftOf,
  type Difference,
  type Sample,
} from "../../../runner/history/statistics.ts";
import { seeded } from "../../../runner/core/rng.ts";
import { noiseOf, simulate } from "./noisy-runs.ts";

const sample = (values: readonly number[], plusMinus = 0): Sample => ({ values, plusMinus });
const ten = (from: number, step = 10): number[] => Array.from({ length: 10 }, (_, index) => from + index * step);
const one = (now: Sample, before: Sample, tolerated = 0.1): Difference & { readonly slower: boolean } => {
  const [found] = differences([{ now, before, tolerated }]);
  return { ...found!, slower: found!.finding === "slower" };
};

describe("a slowdown of recovery", () => {
  it("is reported with its size and p-value", () => {
    const found = one(sample(ten(1_300)), sample(ten(1_000)));
    assert.deepEqual(
      { ...found, byPart: found.byPart?.toFixed(3) },
      {
        finding: "slower",
        by: 300,
        byPart: "0.287",
        interval: { min: 270, max: 330 },
        p: 1 / 184_756,
        more: null,
        slower: true,
      },
    );
  });

  it("is not reported when it is as fast or faster", () => {
    assert.equal(one(sample(ten(700)), sample(ten(1_000))).finding, "quicker");
    assert.equal(one(sample(ten(1_000)), sample(ten(1_000))).finding, "no slower");
  });

  it("is not reported within the tolerance, however significant", () => {
    assert.equal(one(sample(ten(1_100, 1)), sample(ten(1_000, 1)), 0.15).slower, false);
    assert.equal(one(sample(ten(1_100, 1)), sample(ten(1_000, 1)), 0.05).slower, true);
  });

  it("is not reported below the measurement error", () => {
    assert.equal(one(sample(ten(1_300), 160), sample(ten(1_000), 160)).slower, false);
    assert.equal(one(sample(ten(1_300), 140), sample(ten(1_000), 140)).slower, true);
  });

  it("counts a missing recovery as the slowest", () => {
    const found = one(sample(ten(1_000).map((value, index) => (index < 8 ? Infinity : value))), sample(ten(1_000)));
    assert.equal(found.slower, true);
    assert.equal(found.by, Infinity);
    assert.equal(one(sample([Infinity, Infinity]), sample([Infinity, Infinity])).slower, false);
  });

  it("copes with an earlier time of zero", () => {
    const found = one(sample(ten(500), 10), sample(Array<number>(10).fill(0)));
    assert.equal(found.slower, true);
    assert.equal(found.byPart, null);
  });

  it("can't be judged from too few runs, and says how many are needed", () => {
    const found = one(sample([2_000, 2_001, 2_002, 2_003]), sample([1_000, 1_001, 1_002, 1_003]));
    assert.deepEqual([found.finding, found.more], ["too few runs", { now: 1, before: 1 }]);
    assert.deepEqual(one(sample([900]), sample(ten(1_000, 1))).more, { now: 4, before: 0 });
    assert.equal(one(sample([100, 9_000]), sample([200, 5_000])).more, null);
    assert.equal(fewestRuns(10, 1), 3);
    assert.equal(fewestRuns(10, 8), 4);
    assert.equal(fewestRuns(1, 1), 124);
    assert.equal(fewestRuns(1, 8), undefined);
    assert.equal(fewestRuns(0, 1), undefined);
  });

  it("has an interval that agrees with the test, and covers the truth at least nine times in ten", () => {
    const rng = seeded(5);
    // Right-skewed, as recoveries are; the median is 100.
    const time = (): number =>
      100 * Math.exp(0.1 * (rng.next() + rng.next() + rng.next() + rng.next() - 2) * Math.sqrt(3));
    const days = 300;
    let covered = 0;
    for (let day = 0; day < days; day += 1) {
      const { interval } = shiftOf(
        Array.from({ length: 10 }, () => time() + 20),
        Array.from({ length: 10 }, time),
      );
      if (interval!.min <= 20 && interval!.max >= 20) covered += 1;
    }
    assert.ok(covered >= 0.9 * days, `${covered} of ${days}`);
    assert.equal(shiftOf([1, 2], [1, 2]).interval, null);
    assert.deepEqual(shiftOf(Array<number>(6).fill(Infinity), Array<number>(6).fill(1)).interval, {
      min: Infinity,
      max: Infinity,
    });
  });

  it("takes the median of an even number of values, including infinite ones", () => {
    assert.equal(median([4, 1, 3, 2]), 2.5);
    assert.equal(median([Infinity, Infinity]), Infinity);
    assert.equal(median([]), 0);
  });
});

// What docs/reference/gate.md promises. The seeds are fixed; other seeds change the figures by a few tenths of a percent.
describe("the promises of the gate, by simulation", () => {
  it("assume times that scatter by about 10%", () => {
    assert.ok(Math.abs(noiseOf() - 0.1) < 0.005, `${noiseOf()}`);
    assert.ok(noiseOf(2) > 0.18);
  });

  const usual = { now: 10, before: 10, tolerated: 0.1 };
  const unchanged: [what: string, gate: Parameters<typeof simulate>[0]][] = [
    ["one objective, nothing tolerated", { objectives: 1, ...usual, slower: 1, tolerated: 0 }],
    ["8 objectives, nothing tolerated", { objectives: 8, ...usual, slower: 1, tolerated: 0 }],
    ["8 objectives, 10% tolerated as by default", { objectives: 8, ...usual, slower: 1 }],
    ["8 objectives that scatter twice as much", { objectives: 8, ...usual, slower: 1, wider: 2 }],
  ];
  for (const [what, gate] of unchanged) {
    it(`at most 1% of gates raise an alarm on a system that has not changed: ${what}`, () => {
      const { any } = simulate(gate, { gates: 3_000, seed: 2 });
      assert.ok(any <= promisedErrorRate, `${(any * 100).toFixed(2)} %`);
    });
  }

  const slowed: [what: string, gate: Parameters<typeof simulate>[0]][] = [
    ["one objective", { objectives: 1, ...usual, slower: 1.3 }],
    ["one of 8 objectives", { objectives: 8, ...usual, slower: 1.3 }],
    ["one of 40, against 20 runs of before", { objectives: 40, now: 10, before: 20, slower: 1.3, tolerated: 0.1 }],
  ];
  for (const [what, gate] of slowed) {
    it(`at least 95% of gates of 10 repeats find a slowdown of 30%: ${what}`, () => {
      const { first } = simulate(gate, { gates: gate.objectives > 10 ? 250 : 2_000, seed: 2 });
      assert.ok(first >= 0.95, `${(first * 100).toFixed(2)} %`);
    });
  }

  it("find fewer slowdowns when times scatter twice as much, as docs/reference/gate.md says", () => {
    const gate = { objectives: 8, ...usual, slower: 1.3, wider: 2 };
    const { first } = simulate(gate, { gates: 300, seed: 2 });
    assert.ok(first < 0.5, `${(first * 100).toFixed(2)} %`);
  });
});
