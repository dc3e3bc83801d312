import assert from "node:assert/strict";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { loadScenario } from "../../scenarios/load.ts";

const vocabulary = await loadKinds();

function load(pod: object, select: object, set = {}) {
  const drill = {
    ...{ name: "one", title: "One", why: "To see.", baseline: { for: "1s" }, limits: { pods: 1 } },
    parameters: { pod: { optional: true, description: "a pod", ...pod } },
    probes: { pods: { kind: "pods-ready" } },
    faults: [{ id: "kill", kind: "pod-kill", select }],
    slos: [{ name: "back", probe: "pods", recoversWithin: "1m" }],
    recovery: { timeout: "5m", stableFor: "1s" },
  };
  return loadScenario(JSON.stringify(drill), { file: "one.yaml", vocabulary, set }).faults[0]!.select;
}

describe("an optional parameter", () => {
  const select = { namespace: "shop", node: "$pod", pick: 1 };
  it("leaves its key out without a value", () => assert.deepEqual(load({}, select), { namespace: "shop", pick: 1 }));
  it("loses its default to an empty --set", () =>
    assert.deepEqual(load({ default: "a" }, select, { pod: "" }), { namespace: "shop", pick: 1 }));
  it("doesn't widen a fault's selection unless that has a pick", () => {
    for (const widened of [{ node: "$pod" }, { labels: { app: "web", track: "$pod" } }, { pick: "$pod" }])
      assert.throws(() => load({}, { namespace: "shop", ...widened }), /is \$pod, which has no value.*select\.pick/);
  });
  it("doesn't turn a list of names into all pods", () =>
    assert.throws(() => load({}, { names: ["$pod"] }), /select\.names/));
  it("can't take every SLO with it", () =>
    assert.throws(() => load({ requiredBy: ["pods"] }, select), /every SLO depends/));
  it("only replaces probes that exist", () =>
    assert.throws(() => load({ replaces: ["pod"] }, select), /replaces has pod; did you mean pods/));
  it("is only required by probes that exist", () =>
    assert.throws(() => load({ requiredBy: ["pod"] }, select), /did you mean pods/));
});
