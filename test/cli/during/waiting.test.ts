import assert from "node:assert/strict";
import { explainWaiting } from "../../../cli/during/waiting.ts";

const drill = {
  probes: { members: { kind: "etcd-members" } },
  baseline: { for: 5_000, within: 120_000 },
  recovery: { timeout: 600_000, stableFor: 5_000 },
};

describe("firedrill during, with a probe that fails for 50 s", () => {
  const saidIn = (phase: string): string[] => {
    const said: string[] = [];
    const follow = explainWaiting(drill, (line) => said.push(line));
    follow({ type: "phase", phase, t: 0 } as never);
    for (let t = 0; t < 200_000; t += 1_000) {
      const raw = [t < 50_000 ? [t, t, "b", "down: m1"] : [t, t, "g"]];
      follow({ type: "observations", probe: "members", stream: "members", raw, t } as never);
    }
    return said;
  };

  for (const [when, phase] of Object.entries({ before: "baseline", after: "recover" }))
    it(`says every half minute what it is waiting for ${when} its command`, () => {
      const said = saidIn(phase);
      assert.equal(said.length, 2);
      assert.match(said[0]!, /^waiting up to .* more: .*probe members reported “down: m1”/);
    });

  it("counts down the limit of the phase that it is in", () => {
    assert.match(saidIn("baseline")[0]!, /^waiting up to (?:1[12]\d s|2 min) more/);
    assert.match(saidIn("recover")[0]!, /^waiting up to .*min.* more/);
  });

  it("shows the error of a request once, as it may have the remedy", () => {
    const said: string[] = [];
    const follow = explainWaiting(drill, (line) => said.push(line));
    follow({ type: "phase", phase: "baseline", t: 0 } as never);
    for (let t = 0; t < 50_000; t += 1_000) {
      const raw = [[t, t, "b", "302", {}, t === 0 ? { errors: { 302: "redirects are not followed" } } : {}]];
      follow({ type: "observations", probe: "web", stream: "web", raw, t } as never);
    }
    assert.deepEqual(
      said.filter((line) => !line.startsWith("waiting")),
      ["probe web: redirects are not followed"],
    );
  });

  it("is silent while the command runs", () => assert.deepEqual(saidIn("inject"), []));
});
