import assert from "node:assert/strict";
import { podTarget } from "../../../runner/kinds/index.ts";
import { TargetRecords, type RecordsInput } from "../../../runner/targets/records.ts";
import { samplePod } from "../sample-platform.ts";
import { simulatedClock } from "../simulated-clock.ts";

describe("a pod that others remove during a measurement", () => {
  for (const [what, more, expected] of [
    ["has to be replaced if an operator owns it", { workload: "cluster/pg" }, ["workload"]],
    ["may stay away if it has no owner", {}, []],
    ["may stay away if it runs to completion", { workload: "workflow/build", apart: true }, []],
  ] as const) {
    it(what, () => {
      const pod = samplePod("one", more);
      const kubernetes = { uid: "k", nodes: [], namespaces: [], pods: [pod], workloads: [] };
      const records = new TargetRecords({
        world: { environment: {} },
        kinds: { faults: {} },
        clock: simulatedClock(),
        inventory: { instances: [], groups: [], volumes: [], kubernetes },
      } as unknown as RecordsInput);
      assert.deepEqual(
        records.openRemoved("command", podTarget(pod)).requires.map(({ code }) => code),
        [...expected, "old-pods"],
      );
    });
  }
});
