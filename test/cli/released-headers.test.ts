// The hashes are those that version 0.4.0 computed.
import assert from "node:assert/strict";
import { chooseListedDrill } from "../../cli/drills/drill.ts";
import { withoutCredentials } from "../../runner/environment/index.ts";
import { askedOf, formerMeasuresOf, subjectOf, summaryOf } from "../../runner/history/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { heldRun } from "../reports/sample-runs.ts";
import { put, tempFolder } from "../scratch.ts";

const text = `name: pay
title: Pay
why: To send headers.
parameters: { canary: { description: the header, default: blue } }
probes: { pay: { kind: http, url: 'http://shop/', headers: { Authorization: Bearer made-up-4711, X-Canary: $canary } } }
baseline: { for: 1s }
faults: [{ id: f, kind: command, run: flip, for: 1s }]
slos: [{ name: back, probe: pay, longestOutage: 8s }]
recovery: { timeout: 20s, stableFor: 1s }
`;

describe("what version 0.4.0 stored for a drill with headers", () => {
  const load = async () =>
    (await chooseListedDrill(put(tempFolder(), "pay.yaml", text), await loadKinds(), {})).scenario;

  it("is still its baseline", async () => {
    assert.ok(formerMeasuresOf(await load()).includes("17b5e3993d2d"));
  });

  it("is still its history, although those runs have the header's value", async () => {
    const scenario = await load();
    const [before, now] = [scenario, withoutCredentials(scenario)].map((recorded) => {
      const run = { ...heldRun, scenario: recorded };
      return [summaryOf(run).measure, askedOf(run), subjectOf(run)];
    });
    assert.deepEqual(before, now);
  });
});
