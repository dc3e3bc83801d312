import assert from "node:assert/strict";
import { z } from "zod";
import { wordingOf } from "../../../reports/words/probes.ts";
import type { FaultTraits, ProbeTraits } from "../../../runner/core/index.ts";
import { defineProbe } from "../../../runner/kinds/index.ts";
import { judge } from "../../judged.ts";
import { planning, runDrill, Service, serviceKinds } from "../engine.ts";
import { verdictText } from "../../verdict-text.ts";

const wording = { failed: "cache reads failed", still: "cache reads were still failing", fine: "no cache read failed" };

/** The journal of a drill whose kinds exist only while it runs. Only the probe can show that the fault took effect. */
async function journalOf(options: {
  kind?: string;
  probe?: ProbeTraits;
  fault?: FaultTraits;
  indirect?: true;
  staysDown?: true;
}) {
  const { kind = "cache", indirect, staysDown } = options;
  const service = new Service();
  if (staysDown) service.answer = () => (service.log.length > 0 ? { value: "bad", why: "refused" } : { value: "good" });
  const probe = defineProbe({
    summary: "reads from the cache",
    example: {},
    schema: z.strictObject({}),
    traits: options.probe,
    open: async (_, { name }) => ({
      streams: [{ name, indirect, check: async () => service.answer() }],
      close: async () => {},
    }),
  });
  const stop = serviceKinds(service).faults["stop"]!;
  const fault = planning({ ...stop, traits: options.fault }, { unobservable: "no API shows it" });
  const { entries } = await runDrill(
    service,
    {
      probes: { p: { kind, every: 100, timeout: 1_000 } },
      faults: [{ id: "f", kind: "stop", at: 0, for: 1_000 }],
      slos: [{ name: "s", probe: "p", longestOutage: 60_000 }],
    },
    { faults: { stop: fault }, probes: { [kind]: probe } },
  );
  return entries;
}

describe("a run whose kinds are not there when it is judged", () => {
  it("is reported in the kinds' own words", async () => {
    const fault = { wording: { clause: "{targets} lost {its cache|their caches}" } };
    const { verdict, probes } = judge(await journalOf({ probe: { wording }, fault }));
    assert.match(verdictText(verdict), /cache reads failed for/i);
    assert.match(verdictText(verdict), /machine svc lost its cache/i);
    assert.equal(wordingOf(probes[0]!).failed, wording.failed);
  });

  it("says in the probe's words what never came back", async () => {
    const { run } = judge(await journalOf({ probe: { wording }, staysDown: true }));
    assert.match(run.outcomeReason, /cache reads were still failing \(probe p reported “refused”\)/);
  });

  it("names the probe and the fault if they declare nothing", async () => {
    const told = judge(await journalOf({})).verdict;
    assert.match(verdictText(told), /Impact: probe p: \d+ of \d+ checks failed/);
    assert.match(verdictText(told), /fault “f” \(stop\) was injected on machine svc/);
  });

  for (const [what, options, effect] of [
    ["takes a direct probe's outage as proof of the fault", {}, "seen"],
    ["doesn't take an indirect probe's outage as proof", { indirect: true }, "unobservable"],
    [
      "takes an indirect probe's outage as proof if its kind says so",
      { indirect: true, probe: { provesEffect: true } },
      "seen",
    ],
  ] as const)
    it(what, async () => {
      assert.equal(judge(await journalOf(options)).faults[0]!.effect?.value, effect);
    });

  it("goes by a kind's name only if the journal records no traits", async () => {
    const entries = await journalOf({ kind: "etcd-write", probe: { wording } });
    const older = entries.map((entry) => (entry.type === "run.started" ? { ...entry, kinds: undefined } : entry));
    assert.match(verdictText(judge(entries).verdict), /cache reads failed/i);
    assert.match(verdictText(judge(older).verdict), /etcd writes failed/);
  });
});
