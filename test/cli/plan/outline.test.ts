import assert from "node:assert/strict";
import { chooseDrill } from "../../../cli/drills/drill.ts";
import { prepareForLab } from "../../../cli/plan/described-lab.ts";
import { planText } from "../../../cli/plan/plan.ts";
import { loadKinds } from "../../../runner/kinds/index.ts";

async function printed(drill: string): Promise<string> {
  const kinds = await loadKinds();
  const { scenario } = await chooseDrill(drill, kinds, {});
  const { environment, prepared } = await prepareForLab(scenario, kinds, 1);
  return planText(scenario, environment, prepared, { columns: undefined });
}

describe("a printed plan", () => {
  it("says what is measured against which limit, when the fault is undone, and how long it takes", async () => {
    const plan = await printed("etcd-disk-full");
    assert.match(plan, /^quorum +kept: 8 of 9 voters would be left, and quorum needs 5$/m);
    assert.match(plan, /^ +"writes are back within 10 s": longest outage at most 10 s \(probe writes\)$/m);
    assert.match(plan, /^undo +disk: after 20 s$/m);
    assert.match(plan, /^duration +about 26 s, plus the time to recover; up to 6 min 30 s if every wait times out$/m);
  });

  it("says that a kill has no undo", async () => {
    assert.match(await printed("etcd-zone-plus-one"), /^undo +zone, extra: none; the platform has to recover/m);
  });

  it("doesn't mention etcd's quorum if no member is down", async () => {
    const plan = await printed("node-drain");
    assert.match(plan, /^undo +drain: once every probe is good, or after 5 min at the latest$/m);
    assert.doesNotMatch(plan, /voters|etcd members down/);
  });
});
