import assert from "node:assert/strict";
import { restartsBefore } from "../../../../runner/campaigns/survey/dependencies/cells.ts";
import type { V1Pod } from "../../../../runner/platform/index.ts";

const nowMs = Date.parse("2026-01-01T12:00:00Z");

function pod(restartCount: number, { ranMinutes = 1, liveness = false } = {}): V1Pod {
  const state = { running: { startedAt: new Date(nowMs - ranMinutes * 60_000) } };
  return {
    spec: { containers: [{ name: "app", ...(liveness && { livenessProbe: { tcpSocket: { port: 80 } } }) }] },
    status: { containerStatuses: [{ name: "app", image: "", imageID: "", ready: true, restartCount, state }] },
  };
}

describe("the restarts that three start cells in a row allow for", () => {
  for (const [when, pods, replicas, expected] of [
    ["both pods are new", [pod(0), pod(0)], 2, [0, 0, 1]],
    ["a liveness probe restarts the frozen pod", [pod(0, { liveness: true }), pod(0)], 2, [0, 1, 1]],
    ["an earlier survey restarted both", [pod(1), pod(2)], 2, [1, 2, 2]],
    ["only one of them keeps crashing", [pod(50), pod(0)], 2, [0, 1, 2]],
    ["the restarts were long ago", [pod(7, { ranMinutes: 11 }), pod(9, { ranMinutes: 11 })], 2, [0, 0, 1]],
    ["there are more replicas than were read", [pod(0), pod(0)], 5, [0, 0, 0]],
  ] as const)
    it(`are ${expected.join(", ")} when ${when}`, () => {
      assert.deepEqual(
        [0, 1, 2].map((earlier) => restartsBefore(pods, replicas, earlier, nowMs)),
        expected,
      );
    });
});
