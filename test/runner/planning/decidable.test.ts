import assert from "node:assert/strict";
import { coarseWarnings, undecidableAsWritten } from "../../../runner/planning/decidable.ts";
import { loadScenario } from "../../../scenarios/load.ts";
import { kinds } from "./prepared.ts";

function drillWith(probe: object, slo: object) {
  const drill = {
    name: "own",
    title: "Our own drill",
    why: "To see what can be decided.",
    probes: { p: probe },
    faults: [{ id: "f", kind: "pod-kill", select: { namespace: "shop", pick: 1 } }],
    slos: [{ name: "it is fine", probe: "p", ...slo }],
    baseline: { for: "1s" },
    recovery: { timeout: "1m", stableFor: "1s" },
  };
  return loadScenario(JSON.stringify(drill), { file: "drill", vocabulary: kinds });
}

describe("what a probe's settings can decide", () => {
  const write = { url: "http://shop.test/orders", body: "{{uuid}}" };
  const probes = {
    "reads by the server's id": {
      kind: "http-writes",
      write: { ...write, id: "id" },
      read: { url: "http://shop.test/orders/{{id}}" },
    },
    "reads etcd's keys": { kind: "etcd-write", readBack: {} },
  };

  for (const [how, probe] of Object.entries(probes))
    it(`refuses duplicates, but not lossless, if the probe ${how}`, () => {
      const [refusal] = undecidableAsWritten(drillWith(probe, { duplicates: 0 }), kinds);
      assert.match(refusal!, /^SLO "it is fine" could never be decided, as probe p can't tell .*remove the SLO$/);
      assert.deepEqual(undecidableAsWritten(drillWith(probe, { lossless: true }), kinds), []);
    });

  it("leaves a read to the run if only its response shows whether it is a list", () => {
    const probe = { kind: "http-writes", write, read: { url: "http://shop.test/orders?ref={{uuid}}" } };
    assert.deepEqual(undecidableAsWritten(drillWith(probe, { duplicates: 0 }), kinds), []);
  });

  it("refuses an outage limit that the checks are too far apart to confirm, and only warns a measurement", () => {
    const drill = (longestOutage: string) => drillWith({ kind: "etcd-quorum", every: "1s" }, { longestOutage });
    assert.match(undecidableAsWritten(drill("1500ms"), kinds)[0]!, /could never hold: probe p checks every 1s/);
    assert.deepEqual(undecidableAsWritten(drill("2s"), kinds), []);
    const measurement = { ...drill("1500ms"), faults: [] };
    assert.deepEqual(undecidableAsWritten(measurement, kinds), []);
    assert.match(coarseWarnings(measurement, kinds)[0]!, /could never hold/);
  });
});
