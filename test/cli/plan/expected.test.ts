import assert from "node:assert/strict";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { expectationsFor } from "../../../cli/plan/expected.ts";
import json from "../../../reports/json.ts";
import { loadKinds } from "../../../runner/kinds/kinds.ts";
import type { Prepared } from "../../../runner/planning/prepare.ts";
import { heldRun } from "../../reports/sample-runs.ts";
import { samplePlatform } from "../../runner/sample-platform.ts";
import { tempFolder, put } from "../../scratch.ts";

describe("a drill's expected result", () => {
  const { scenario, environment, plan } = heldRun;
  let out: string;
  beforeEach(() => (out = tempFolder()));

  const keep = (index: number, text: string) =>
    put(out, `2026112${index}T102130Z-${scenario.name}-000${index}/report.json`, text);
  const says = async (folder = out): Promise<string[]> => {
    const prepared = { scenario, plan: plan!, inventory: samplePlatform() } as Prepared;
    const expected = await expectationsFor({ scenario, environment, kinds: await loadKinds(), out: folder })(prepared);
    return expected.map((one) => one.says);
  };

  it("comes from its earlier reports, ignoring other files", async () => {
    for (const index of [1, 2, 3]) keep(index, json.render(heldRun));
    keep(4, json.render(heldRun).slice(0, 5_000));
    keep(5, "[]");
    // Another drill, whose name begins with this one's.
    for (let n = 10; n < 30; n += 1) mkdirSync(join(out, `20261127T1021${n}Z-${scenario.name}-zone-00${n}`));
    mkdirSync(join(out, `20261126T102130Z-${scenario.name}-0006`));
    put(out, `notes-${scenario.name}-x`, "no folder");
    assert.deepEqual(
      await says(),
      scenario.slos.map(() => "held in all 3 runs here"),
    );
  });

  it("comes from the plan if there are no earlier runs", async () => {
    assert.match((await says(join(out, "none"))).join("; "), /\d of 9 voters are left, and 5 are needed/);
  });
});
