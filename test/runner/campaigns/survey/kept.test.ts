import assert from "node:assert/strict";
import { chooseDrill } from "../../../../cli/drills/drill.ts";
import { bothRates } from "../../../../runner/campaigns/survey/planning/row.ts";
import { failuresOf } from "../../../../runner/campaigns/survey/result.ts";
import type { Environment } from "../../../../runner/environment/index.ts";
import { loadKinds } from "../../../../runner/kinds/kinds.ts";

describe("a survey's requests on kept connections", () => {
  const limitedTo = (maxRate: number) => ({ traffic: { maxRate } }) as Environment;

  it("are half as many as those on new ones, and both keep to traffic.maxRate", () => {
    assert.deepEqual(bothRates({}, 2, limitedTo(200)), { rate: undefined, "kept-rate": "1500/m" });
    assert.deepEqual(bothRates({ rate: "10/s" }, 2, limitedTo(200)), { rate: "10/s", "kept-rate": "300/m" });
    assert.deepEqual(bothRates({}, 2, limitedTo(30)), { rate: "1200/m", "kept-rate": "600/m" });
    assert.deepEqual(bothRates({}, 7, limitedTo(30), 28), { rate: "1800/m", "kept-rate": undefined });
  });

  it("are judged in each of a workload's drills, unless its suite was saved without them", async () => {
    const kinds = await loadKinds();
    for (const failure of failuresOf.workload) {
      const judged = async (...set: string[]) =>
        (await chooseDrill(`survey-${failure}`, kinds, { set: ["service=web", ...set] })).scenario.slos.map(
          ({ probe }) => probe,
        );
      assert.deepEqual((await judged("kept-rate=25/s")).slice(0, 2), ["requests", "kept"], failure);
      assert.ok(!(await judged()).includes("kept"), failure);
    }
  });
});
