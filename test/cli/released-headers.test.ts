// The hashes are those that version 0.4.0 computed.
import assert from "node:assert/strict";
import { chooseListedDrill } from "../../cli/drills/drill.ts";
import type { Plan } from "../../runner/core/index.ts";
import { environmentSchema, maskDrillSecrets } from "../../runner/environment/index.ts";
import { askedOf, formerMeasuresOf, subjectOf, summaryOf } from "../../runner/history/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { drillFingerprint, fingerprint } from "../../runner/planning/approval.ts";
import type { Identity } from "../../runner/platform/index.ts";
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
  const environment = environmentSchema.parse({ name: "staging" });
  const load = async () =>
    (await chooseListedDrill(put(tempFolder(), "pay.yaml", text), await loadKinds(), {})).scenario;

  it("is still its approval", async () => {
    assert.equal(
      drillFingerprint(await load(), environment),
      "pay-8dc4e90a00230981eb13d7896d581623c0cdcde6c6b3934fd474b9b09b5be4ed",
    );
  });

  it("is still the approval of a plan whose plugin now has a reference in place of a header", async () => {
    const drill = await load();
    const scenario = { ...drill, faults: [{ ...drill.faults[0]!, headers: { "X-Canary": "blue" } }] };
    const settings = { headers: { "X-Canary": "***(settings.headers.X-Canary)" } };
    const plan = { zones: {}, faults: [{ id: "f", kind: "own", targets: [], undo: { settings } }] } as unknown as Plan;
    assert.equal(
      fingerprint({ scenario, environment, identity: {} as Identity, plan, seed: 7 }),
      "7-51aa93f05c3485624724f07832ea56e1f027aabf1a8af0f30816568684583646",
    );
  });

  it("is still its baseline", async () => {
    assert.ok(formerMeasuresOf(await load()).includes("17b5e3993d2d"));
  });

  it("is still its history, although those runs have the header's value", async () => {
    const scenario = await load();
    const [before, now] = [scenario, maskDrillSecrets(scenario)].map((recorded) => {
      const run = { ...heldRun, scenario: recorded };
      return [summaryOf(run).measure, askedOf(run), subjectOf(run)];
    });
    assert.deepEqual(before, now);
  });
});
