import { equal } from "node:assert/strict";
import { tableOf } from "../../bench/figures.ts";

describe("the table of benchmarks", () => {
  it("shows each figure next to the peer's, and flags missed targets", () => {
    const figures = [
      { what: "processor", measured: 15, limit: 20, goal: 12, unit: "%", beside: { what: "autocannon", measured: 10 } },
      { what: "answered", measured: 90, limit: 100, unit: "/s", atLeast: true },
    ];
    equal(
      tableOf(figures),
      "processor  15.0 %   autocannon 10.0  1.50 times  at most 20    met     goal 12: not reached\nanswered   90.0 /s                               at least 100  MISSED\n",
    );
  });
});
