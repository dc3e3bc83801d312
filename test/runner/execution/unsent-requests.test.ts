import assert from "node:assert/strict";
import { z } from "zod";
import type { Probe } from "../../../runner/kinds/probe.ts";
import { valueOfWindow } from "../../../runner/platform/http/request.ts";
import { judge } from "../../judged.ts";
import { runDrill, Service } from "../engine.ts";
import type { SimulatedClock } from "../simulated-clock.ts";
import { SimulatedSender } from "./traffic/simulated-sender.ts";

/** @param stallAtMs when firedrill stalls for 170 ms, in run time */
function drill(stallAtMs?: number) {
  const service = new Service();
  const requests: Probe = {
    summary: "",
    example: {},
    schema: z.strictObject({}),
    selects: [],
    permissions: { iam: [] },
    defaults: { everyMs: 250, timeoutMs: 1_000 },
    open: async (_, { name, clock }) => ({
      streams: [],
      requests: [
        {
          name,
          perSecond: 5,
          sender: new SimulatedSender(clock as SimulatedClock, () => [service.broken.size > 0 ? "refused" : "ok", 1]),
          answerOf: (window) => valueOfWindow(window, 0),
        },
      ],
      close: async () => {},
    }),
  };
  const scenario = {
    faults: [{ id: "f", kind: "stop", at: 0, for: 1_000 }],
    probes: { p: { kind: "requests" } },
    slos: [{ name: "s", probe: "p", recoversWithin: 30_000, outageUntilUndo: "expected" as const }],
    recovery: { timeout: 60_000, stableFor: 1_000 },
  };
  const during = (clock: SimulatedClock): void => {
    if (stallAtMs !== undefined) clock.schedule(clock.now() + stallAtMs, () => clock.standStill(170));
  };
  return runDrill(service, scenario, { probes: { requests }, during });
}

describe("a run that stalls just before it would end", () => {
  it("continues until requests are steady again, and has a verdict", async () => {
    const endMs = (await drill()).of("run.ended")[0]!.t;
    // The only request of the last window falls due during this stall.
    const { entries } = await drill(endMs - 55);
    assert.equal(judge(entries).slos[0]!.verdict, "held");
  });
});
