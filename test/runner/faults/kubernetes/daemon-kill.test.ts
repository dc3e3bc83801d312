import assert from "node:assert/strict";
import daemonKill from "../../../../runner/faults/kubernetes/daemon-kill/daemon-kill.ts";
import { names, underTest } from "../fault-under-test.ts";

const web = { owner: "deployment/web" };

describe("daemon-kill", () => {
  it("hits only DaemonSet pods: by node, by zone, or one per zone", async () => {
    const { plan } = underTest(daemonKill);
    assert.deepEqual(names(await plan({ select: { node: "node-3" } })), ["agent-3"]);
    assert.deepEqual(names(await plan({ select: { owner: "daemonset/agent", zone: "eu-west-1c" } })), [
      "agent-7",
      "agent-8",
      "agent-9",
    ]);
    assert.equal((await plan({ select: { owner: "daemonset/agent", pick: "one-per-zone" } })).targets.length, 3);
    assert.equal((await plan({ select: { owner: "daemonset/agent" } })).targets.length, 9);
  });

  it("refuses any owner but a DaemonSet", () =>
    assert.rejects(
      underTest(daemonKill).plan({ select: web }),
      /select.owner is deployment\/web; k takes a DaemonSet/,
    ));
});
