import { equal } from "node:assert/strict";
import { isMet, tableOf, type Figure } from "../../bench/figures.ts";

describe("the table of benchmarks", () => {
  const cpu = { what: "CPU", measured: 15, unit: "% of a core" } as const;
  const beside = (measured: number): Figure => ({ ...cpu, beside: { what: "autocannon", measured }, maxRatio: 2 });

  it("shows each figure next to its reference, and flags missed limits", () => {
    equal(
      tableOf([beside(10), { what: "answered", measured: 90, limit: 99, unit: "% of requests", atLeast: true }]),
      "CPU       15.0 % of a core    autocannon 10.0  1.50 times  at most 2 times  met\n" +
        "answered  90.0 % of requests                               at least 99      MISSED\n",
    );
  });

  it("fails a figure past its ratio, or whose reference could not be measured", () => {
    equal(isMet(beside(7.5)), true);
    for (const reference of [7, 0, Infinity, Number.NaN]) equal(isMet(beside(reference)), false);
  });
});

// @ts-expect-error A cost can't have a fixed limit.
void ({ what: "CPU", measured: 15, unit: "% of a core", limit: 20 } satisfies Figure);
// @ts-expect-error A ratio needs a reference.
void ({ what: "time", measured: 15, unit: "s", maxRatio: 2 } satisfies Figure);
