import assert from "node:assert/strict";
import { verdictText } from "../verdict-text.ts";
import { catalogue } from "./catalogue.ts";
import { judged } from "./catalogue-runs.ts";
import { quickCluster } from "./life.ts";

describe("the built-in node-drain", () => {
  const drill = catalogue.get("node-drain")!;

  it("is broken if a budget keeps a pod, although every SLO holds", async () => {
    const { verdict, slos } = await judged(drill, { cluster: { ...quickCluster, mayBeDown: 0 } });
    assert.deepEqual([verdict.value, verdict.exitCode], ["broken", 1], verdictText(verdict));
    assert.ok(slos.every((slo) => slo.verdict === "held"));
    assert.match(
      verdictText(verdict),
      /^Broken: Node node-\d could not be drained\..*was attempted on node .*, but did not finish\n.*\nCause: the eviction of pod web-\S+ in shop was refused/s,
    );
    assert.match(verdictText(verdict), /Recovery: firedrill had undone the fault, and verified the undo/);
  });

  it("is broken if an evicted pod never goes away", async () => {
    const { verdict } = await judged(
      { ...drill, undoEarly: false },
      { cluster: quickCluster, sabotage: ["stuck-terminating"] },
    );
    assert.match(
      verdictText(verdict),
      /^Broken: Node node-\d could not be drained\..*\nCause: pod web-\S+ in shop had not ended/s,
    );
  });
});
