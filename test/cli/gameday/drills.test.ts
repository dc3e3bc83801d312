import assert from "node:assert/strict";
import { candidates } from "../../../cli/gameday/drills.ts";
import { loadKinds } from "../../../runner/kinds/kinds.ts";
import { sampleEnvironment } from "../../runner/sample-platform.ts";

describe("the drills that a game day may draw", () => {
  it("are those that the environment can run", async () => {
    const kinds = await loadKinds();
    const asked = ["etcd-leader-loss", "pod-kill", "etcd-clock-skew", "etcd-power-cut"];
    const among = async (more: Record<string, unknown>): Promise<string[]> =>
      (await candidates(kinds, sampleEnvironment(more))).flatMap(({ drill }) => (asked.includes(drill) ? [drill] : []));
    assert.deepEqual(await among({}), ["etcd-leader-loss"]);
    assert.deepEqual(await among({ kubernetes: { kubeconfig: "/k", context: "c" } }), ["etcd-leader-loss", "pod-kill"]);
    assert.deepEqual(await among({ kubernetes: { kubeconfig: "/k", context: "c", namespaces: ["payments"] } }), [
      "etcd-leader-loss",
    ]);
    assert.deepEqual(await among({ reach: { local: {} }, commands: { "power-off": { run: ["x", "$names"] } } }), [
      "etcd-clock-skew",
      "etcd-leader-loss",
      "etcd-power-cut",
    ]);
  });
});
