import assert from "node:assert/strict";
import { chooseSuite, loadDrills } from "../../../cli/gate/suite.ts";
import { compareWith } from "../../../runner/campaigns/gate/compare.ts";
import { drillBaseline, formerMeasuresOf } from "../../../runner/history/index.ts";
import { loadKinds } from "../../../runner/kinds/kinds.ts";
import { heldRun } from "../../reports/sample-runs.ts";
import { put, tempFolder } from "../../scratch.ts";

async function withHeaders(headers: Record<string, string>) {
  const drill = {
    name: "pay",
    title: "Payments fail over",
    why: "They must.",
    probes: { web: { kind: "http", url: "http://127.0.0.1:1/", headers } },
    baseline: { for: "1s" },
    faults: [{ id: "down", kind: "command", run: "down", for: "2s" }],
    slos: [{ name: "short outage", probe: "web", longestOutage: "1s" }],
    recovery: { timeout: "10s", stableFor: "1s" },
  };
  const suite = await chooseSuite([put(tempFolder(), "pay.json", JSON.stringify(drill))]);
  return (await loadDrills(suite, new Map([[undefined, () => loadKinds()]]), 1))[0]!;
}

async function isCompared(measure: string, headers: Record<string, string>): Promise<boolean> {
  const { drill } = await withHeaders(headers);
  const run = { drill, round: 1, run: "a", exitCode: 0, startedAt: "", tookMs: 1, error: "", judged: heldRun };
  const drills = { [drill.id]: drillBaseline([heldRun], measure) };
  return compareWith({ schemaVersion: 1, drills }, "baseline", [drill], [run]).missing.length === 0;
}

describe("the baseline of a drill with a token in a header", () => {
  const first = { authorization: "Bearer first-token-1" };

  it("outlasts a new token, but no other change of the request", async () => {
    const { drill } = await withHeaders(first);
    assert.ok(await isCompared(drill.measure, { authorization: "Bearer second-token-2" }));
    assert.ok(!(await isCompared(drill.measure, { ...first, accept: "text/html" })));
  });

  it("still counts if an earlier version made it, whose fingerprint includes header values", async () => {
    const headers = { ...first, "x-canary": "1" };
    for (const measure of formerMeasuresOf((await withHeaders(headers)).scenario))
      assert.ok(await isCompared(measure, headers));
  });
});
