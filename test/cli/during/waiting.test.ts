import assert from "node:assert/strict";
import { explainWaiting } from "../../../cli/during/waiting.ts";

describe("firedrill during, after its command", () => {
  it("says every half minute which probe it is waiting for, until that is good", () => {
    const said: string[] = [];
    const drill = { probes: { members: { kind: "etcd-members" } }, recovery: { timeout: 600_000, stableFor: 5_000 } };
    const follow = explainWaiting(drill, (line) => said.push(line));
    for (let t = 0; t < 200_000; t += 1_000) {
      if (t === 50_000) follow({ type: "phase", phase: "recover", t } as never);
      const raw = [t < 100_000 ? [t, t, "b", "down: m1"] : [t, t, "g"]];
      follow({ type: "observations", probe: "members", stream: "members", raw, t } as never);
    }
    assert.equal(said.length, 2);
    assert.match(said[0]!, /^waiting up to .*min.* more: .*probe members reported “down: m1”/);
  });
});
