import assert from "node:assert/strict";
import type { Probe } from "../../../runner/kinds/index.ts";
import { runDrill, Service, serviceKinds } from "../engine.ts";

describe("a probe that doesn't close", () => {
  async function runWith(close: () => Promise<void>) {
    const service = new Service();
    const closed: string[] = [];
    const closing = (end: () => Promise<void>): Probe => ({
      ...serviceKinds(service).probes["ping"]!,
      open: async (_, { name }) => ({ streams: [{ name, check: async () => service.answer() }], close: end }),
    });
    const { outcome, of } = await runDrill(
      service,
      { probes: { p: { kind: "ping" }, q: { kind: "stuck" } } },
      { probes: { ping: closing(async () => void closed.push("p")), stuck: closing(close) } },
    );
    const notes = of("note").flatMap(({ text, fact }) => (fact?.code === "close-error" ? text : []));
    return { closed, notes, outcome };
  }

  it("gets a note if it fails, and the others are still closed", async () => {
    assert.deepEqual(await runWith(() => Promise.reject(new Error("reset"))), {
      closed: ["p"],
      notes: ["probe q did not close cleanly: reset"],
      outcome: "finished",
    });
  });

  it("is abandoned if it hangs, and the run then has no result", async () => {
    const { closed, notes, outcome } = await runWith(() => new Promise(() => {}));
    assert.deepEqual([closed, outcome], [["p"], "failed"]);
    assert.match(notes.join(), /^probe q did not close cleanly: .*no answer within/);
  });
});
