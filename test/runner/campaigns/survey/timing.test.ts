import assert from "node:assert/strict";
import { freezeMs } from "../../../../runner/campaigns/survey/planning/timing.ts";

const probe = (periodSeconds: number) => ({ httpGet: { path: "/", port: 80 }, periodSeconds, timeoutSeconds: 2 });

function lengthsMs(livenessSeconds: number) {
  const containers = [{ name: "app", readinessProbe: probe(2), livenessProbe: probe(livenessSeconds) }];
  return [false, true].map((mayLag) => freezeMs({ containers }, "app", 15_000, mayLag));
}

describe("a survey's freeze", () => {
  it("ends soon after the pod is unready, or is left to the run if requests may fail for longer", () => {
    assert.deepEqual(lengthsMs(60), [16_000, undefined]);
  });

  it("outlasts a restart that begins before it would end", () => {
    assert.deepEqual(lengthsMs(5), [55_000, 55_000]);
    assert.deepEqual(lengthsMs(10), [16_000, 70_000]);
  });
});
