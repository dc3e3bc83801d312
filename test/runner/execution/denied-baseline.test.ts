import assert from "node:assert/strict";
import { resultOf } from "../../../reports/words/verdict/result.ts";
import { waitForBaseline } from "../../../runner/execution/steady-state.ts";
import type { Raw } from "../../raw.ts";

/** Why the wait ends for a probe that always fails like this. */
async function endingOf(why: string, mesh?: object): Promise<Raw> {
  let nowMs = 0;
  let ending: unknown;
  const input = {
    clock: { now: () => nowMs, sleep: async (ms: number) => void (nowMs += ms) },
    scenario: { probes: { web: { serviceRoute: { mesh } } }, faults: [{}], baseline: { for: 1_000, within: 120_000 } },
    words: { ending: (one: unknown) => JSON.stringify((ending = one)) },
  };
  const stream = { probe: "web", value: "bad", why, badSince: 0, isSteady: () => false, trouble: () => undefined };
  const watching = { streams: [stream], stalledMs: () => 0 };
  await assert.rejects(waitForBaseline(input as never, watching as never, new AbortController().signal), /no-baseline/);
  return ending;
}

describe("a baseline that is denied", () => {
  const linkerd = { kind: "linkerd" };

  it("ends within seconds in a mesh, and names its policy", async () => {
    for (const why of ["403, expected 2xx", "PERMISSION_DENIED: unauthorized request on route"]) {
      const ending = await endingOf(why, linkerd);
      assert.ok(ending.withinMs < 6_000);
      const run = {
        run: { ending },
        verdict: { basis: { code: "no-baseline" } },
        probes: [{ name: "web", service: "shop/web" }],
      };
      assert.match(resultOf(run as never).next!.join(), /policy of the mesh.*shop\/web/);
    }
  });

  it("gets its full time outside a mesh, as do other failures", async () => {
    assert.equal((await endingOf("403, expected 2xx")).withinMs, 120_000);
    assert.equal((await endingOf("5xx", linkerd)).withinMs, 120_000);
  });
});
