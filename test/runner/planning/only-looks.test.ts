import assert from "node:assert/strict";
import { loadKinds } from "../../../runner/kinds/index.ts";
import { changesByProbes } from "../../../runner/planning/guard.ts";
import { sampleScenario } from "../sample-scenario.ts";

describe("probes that do more than read", () => {
  it("are those that post, publish or run scripts, and not those with keys of their own", async () => {
    const kinds = await loadKinds();
    const all = Object.fromEntries(Object.keys(kinds.probes).map((kind) => [kind, { kind, method: "GET" }]));
    assert.deepEqual(
      changesByProbes(sampleScenario({ probes: { ...all, pay: { kind: "http", method: "POST" } } }), kinds).toSorted(),
      [
        "probe events publishes events",
        "probe pay sends POST requests",
        "probe separated runs a script on machines or in pods",
      ],
    );
  });
});
