import assert from "node:assert/strict";
import { chooseDrill } from "../../../cli/drills/drill.ts";
import { prepareForLab } from "../../../cli/plan/described-lab.ts";
import { wallLines } from "../../../cli/plan/outline.ts";
import { planText } from "../../../cli/plan/plan-text.ts";
import type { PlannedFault } from "../../../runner/core/index.ts";
import type { Environment } from "../../../runner/environment/index.ts";
import { loadKinds } from "../../../runner/kinds/index.ts";
import { shortestDrillMs } from "../../../runner/planning/index.ts";
import { untriedOf } from "../../../runner/planning/untried.ts";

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

  it("lists the environment's walls among what has to hold", () => {
    const wall = { from: { role: "web" }, to: { role: "vault" }, ports: [22] };
    assert.deepEqual(wallLines({ walls: { vault: wall } } as unknown as Environment), [
      'no connection gets through the environment\'s wall "vault"',
    ]);
  });

  it("says that a kill has no undo", async () => {
    assert.match(await printed("etcd-zone-plus-one"), /^undo +zone, extra: none; the platform has to recover/m);
  });

  it("says that a rolling fault waits for each recovery", async () => {
    assert.match(
      await printed("etcd-rolling-replacement"),
      /^ +before each target, firedrill waits until the platform/m,
    );
    assert.doesNotMatch(await printed("etcd-member-loss"), /before each target/);
  });

  it("counts a late response towards the duration, and doesn't speak of an undo that it lacks", async () => {
    const kinds = await loadKinds();
    const { scenario } = await chooseDrill("etcd-member-loss", kinds, {});
    const { plan } = (await prepareForLab(scenario, kinds, 1)).prepared;
    const [kill] = plan.faults;
    const respond = [{ id: "promote", kind: "command", after: kill!.id, at: 20_000 }];
    assert.equal(shortestDrillMs({ ...scenario, respond }) - shortestDrillMs(scenario), 20_000);
    const undoable = { ...kill!, id: "promote", kind: "command", undo: {} };
    const untriedWith = (response: PlannedFault): string =>
      untriedOf({ ...plan, responses: [response] }, kinds, { says: [], deniedBy: [] }).join();
    assert.match(untriedWith(undoable), /the undo of promote/);
    assert.equal(untriedWith({ ...undoable, maySurvive: true }), "");
  });

  it("doesn't mention etcd's quorum if no member is down", async () => {
    const plan = await printed("node-drain");
    assert.match(plan, /^undo +drain: once every probe is good, or after 5 min at the latest$/m);
    assert.doesNotMatch(plan, /voters|etcd members down/);
  });
});
