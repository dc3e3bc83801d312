import assert from "node:assert/strict";
import type { Answer } from "../../../runner/core/index.ts";
import type { Probe } from "../../../runner/kinds/index.ts";
import { judge } from "../../judged.ts";
import { runDrill, Service, serviceKinds } from "../engine.ts";
import type { SimulatedClock } from "../simulated-clock.ts";

const skipped: Answer = { value: "unknown", why: "earlier checks are still running", skipped: true };

/** After the undo, every ten checks begin with these. A number stalls firedrill for that many milliseconds. */
async function verdictWith(...trouble: readonly (Answer | number)[]): Promise<string> {
  const service = new Service();
  const ping = serviceKinds(service).probes["ping"]!;
  let count = 0;
  const busy: Probe = {
    ...ping,
    async open(spec, context) {
      const clock = context.clock as SimulatedClock;
      const probe = await ping.open(spec, context);
      const check = async (signal: AbortSignal): Promise<Answer> => {
        const next = service.log.includes("undo f") ? trouble[count++ % 10] : undefined;
        if (typeof next === "object") return next;
        if (next) clock.schedule(clock.now() + 100, () => clock.standStill(next));
        return probe.streams[0]!.check(signal);
      };
      return { ...probe, streams: [{ name: context.name, check }] };
    },
  };
  const { entries } = await runDrill(
    service,
    {
      probes: { p: { kind: "busy", every: 200, timeout: 600 } },
      faults: [{ id: "f", kind: "stop", at: 0, for: 1_000 }],
      slos: [{ name: "it is back", probe: "p", recoversWithin: 5_000, outageUntilUndo: "expected" }],
      recovery: { timeout: 20_000, stableFor: 5_000 },
    },
    { probes: { busy } },
  );
  return `${judge(entries).verdict.value}${count > 40 ? ", at the timeout" : ""}`;
}

describe("stableFor on a busy machine", () => {
  it("doesn't start over after one skipped check", async () => {
    assert.equal(await verdictWith(skipped), "held");
    assert.equal(await verdictWith(350), "held");
  });

  for (const [what, ...trouble] of [
    ["two skipped checks", skipped, skipped],
    ["a longer stall", 600],
    ["a check that was sent, and is unknown", { value: "unknown", why: "m2 can't be asked" }],
    ["a failure right after a skipped check", skipped, { value: "bad", why: "refused" }],
  ] as const)
    it(`starts over after ${what}`, async () => {
      assert.match(await verdictWith(...trouble), /^(inconclusive|broken), at the timeout/);
    });
});
