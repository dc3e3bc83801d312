import assert from "node:assert/strict";
import { z } from "zod";
import { readHistory } from "../../../runner/judging/history.ts";
import { notTogether } from "../../../runner/judging/timing.ts";
import { defineFault } from "../../../runner/kinds/index.ts";
import type { FaultSpec, Scenario } from "../../../scenarios/schema.ts";
import { judge } from "../../judged.ts";
import { interruptAfter, runDrill, Service, serviceKinds } from "../engine.ts";
import { instance } from "../journal-builder.ts";
import { verdictText } from "../../verdict-text.ts";

/** `takes`: how long its injection takes. `bites`: how much later it has an effect. `heals`: makes it a kill. */
type Slow = Partial<FaultSpec> & { takes?: number; bites?: number; heals?: number };

/** Runs these faults, and keeps its own account of when each was in force. */
async function ran(
  slow: Record<string, Slow>,
  drill: Partial<Scenario> = {},
  options: Parameters<typeof runDrill>[2] = {},
  service = unharmed(),
) {
  const spans: Record<string, { from: number; to: number }> = {};
  const kind = defineFault({
    name: "slow",
    schema: z.strictObject({}),
    selects: [],
    together: true,
    isSelfVerifying: true,
    record: z.object({}),
    fromTags: () => ({}),
    prepare({ id }, { plan }) {
      plan({ says: id, waitsMs: 600_000, ...(slow[id]!.heals !== undefined && { maySurvive: true }) });
      return {};
    },
    async inject(_settings, { fault: id, clock, allMarked }) {
      const { takes = 0, bites = 0, heals = Infinity } = slow[id]!;
      allMarked?.();
      await clock.sleep(takes);
      spans[id] = { from: clock.now() + bites, to: clock.now() + heals };
    },
    isActive: (_settings, { fault: id, clock }) => [
      { id, says: id, inForce: true, active: spans[id]!.from <= clock.now() && clock.now() < spans[id]!.to },
    ],
    undo(_settings, { fault: id, clock }) {
      const span = spans[id];
      if (span) span.to = Math.min(span.to, clock.now());
      return "undone";
    },
  });
  const faults = Object.entries(slow).map(([id, spec]) => ({ ...spec, id, kind: "slow" }));
  const { entries, of } = await runDrill(service, { faults, ...drill }, { ...options, faults: { slow: kind } });
  /** Negative for a gap. */
  const secondsOf = (...ids: string[]): number =>
    Math.round((Math.min(...ids.map((id) => spans[id]!.to)) - Math.max(...ids.map((id) => spans[id]!.from))) / 1_000);
  const notes = of("note")
    .map(({ text }) => text)
    .join("\n");
  return { entries, of, secondsOf, notes, text: verdictText(judge(entries).verdict) };
}

function unharmed(): Service {
  return Object.assign(new Service(), { answer: () => ({ value: "good" }) });
}

describe("faults that are to overlap", () => {
  const a = { for: 7_000 };
  const rows: [what: string, b: Slow, seconds: number][] = [
    ["is slow to inject", { for: 7_000, takes: 10_000 }, 7],
    ["is slow to bite", { for: 7_000, bites: 3_000 }, 7],
    ["starts later", { at: 4_000, for: 7_000, takes: 10_000 }, 3],
    ["follows the first", { after: "a", at: 2_000, for: 7_000, takes: 10_000 }, 5],
    ["has no for", { takes: 10_000 }, 7],
    ["is a slow kill", { takes: 10_000, heals: 20_000 }, 7],
  ];
  for (const [what, b, seconds] of rows)
    it(`are in force together as written if the second ${what}`, async () => {
      const { secondsOf, text } = await ran({ a, b });
      assert.equal(secondsOf("a", "b"), seconds);
      assert.match(text, /^Held: .*^Fault: fault “a” .* was injected for.*^Fault: fault “b” .* was injected /ms);
    });

  it("delay a fault that is to come after them, and set only their own timers later", async () => {
    const { secondsOf, of } = await ran({ a, b: { ...a, takes: 10_000 }, c: { ...a, at: 9_000 } });
    assert.deepEqual([secondsOf("a", "c"), secondsOf("b", "c"), secondsOf("c")], [-2, -2, 7]);
    assert.deepEqual(
      of("fault.intent").map(({ undo }) => undo!["lastsMs"]),
      [67_000, 67_000, 7_000],
    );
    assert.equal(of("plan")[0]!.plan.faults[0]!.undo!["lastsMs"], 7_000, "approvals are hashes of this");
  });

  it("wait a minute at most, and hold in the order that the headline advises", async () => {
    const b = { ...a, takes: 90_000 };
    const { secondsOf, text } = await ran({ a, b });
    assert.equal(secondsOf("a"), 67);
    assert.match(text, /^Inconclusive: Faults “a” and “b” never overlapped.*start “a” with “after: b”/s);
    assert.match((await ran({ a: { ...a, after: "b" }, b })).text, /^Held/);
  });

  it("never outlast maxFaultMinutes, and neither do their timers", async () => {
    const { secondsOf, text, of } = await ran(
      { a, b: { ...a, takes: 27_000 } },
      {},
      { environment: { maxFaultMinutes: 0.5 } },
    );
    assert.deepEqual([secondsOf("a"), of("fault.intent")[0]!.undo!["lastsMs"]], [30, 30_000]);
    assert.match(text, /^Inconclusive: .* overlapped for only 3 s of the planned 7 s/);
  });

  it("stop waiting when the run is interrupted", async () => {
    const { secondsOf } = await ran({ a, b: { for: 60_000, bites: 50_000 } }, {}, interruptAfter(15_000));
    assert.ok(secondsOf("a") > 7 && secondsOf("a") <= 15);
  });

  it("are in doubt if a stopped machine is replaced before its slow partner bites", async () => {
    const history = readHistory((await ran({ a, b: { ...a, takes: 30_000 } })).entries);
    const machine = instance(1);
    history.faults[0]!.targets = [machine];
    const doubtsIfBackAt = (ms: number) =>
      notTogether(history, [
        { ...machine, fault: "a", before: [], state: "back", down: null, back: { min: ms, max: ms + 500 } },
      ]).map(({ code }) => code);
    assert.deepEqual([doubtsIfBackAt(27_000), doubtsIfBackAt(40_000)], [["back-too-soon"], []]);
  });

  it("are inconclusive if a kill's target is back before its slow partner bites", async () => {
    const b = { ...a, takes: 10_000 };
    assert.match(
      (await ran({ a: { heals: 3_000 }, b })).text,
      /^Inconclusive: The target of fault “a” may have recovered before fault “b” began.*10 s late.*start “a” with “after: b”/s,
    );
    for (const faults of [
      { a: { heals: 12_000 }, b },
      { a: { heals: 3_000, after: "b" }, b },
      { a: { heals: 3_000 }, b: { ...b, at: 30_000 } },
    ])
      assert.match((await ran(faults)).text, /^Held/);
  });
});

describe("a fault that is too short to test an SLO", () => {
  const outage = { slos: [{ name: "s", probe: "p", longestOutage: 30_000 }] };
  const rare = { probes: { p: { kind: "ping", every: 10_000 } }, baseline: { for: 1_000, within: 60_000 } };
  const rows: [what: string, fault: Slow, drill: Partial<Scenario>, warning: RegExp, says: RegExp][] = [
    ["has no duration", {}, {}, /no "for".* too soon to test SLO "s"/, /give the fault a duration with “for”/],
    ["can't exceed an outage limit", { for: 300 }, outage, /too soon to exceed the limit/, /longer than 1 s/],
    ["falls between two checks", { at: 2_000, for: 3_000 }, rare, /may fall between two checks/, /no check fell/],
  ];
  for (const [what, f, drill, warning, says] of rows)
    it(`gets a warning and is inconclusive if it ${what}, except in a stored run`, async () => {
      const { text, notes, entries } = await ran({ f }, drill);
      assert.match(notes, warning);
      assert.match(text, /^Inconclusive: The fault lasted only .*, too short to test the SLO “s”/);
      assert.match(text, says);
      const stored = entries.map((entry) => (entry.type === "run.started" ? { ...entry, rules: 3 } : entry));
      assert.equal(judge(stored).verdict.value, "held");
      assert.match((await ran({ f: { ...f, for: 11_000 } }, drill)).text, /^Held/);
    });

  it("is long enough if the service failed over while it was in force", async () => {
    const service = unharmed();
    const { text } = await ran(
      { f: { for: 4_000 } },
      { ...outage, recovery: { timeout: 60_000, stableFor: 10_000 } },
      {
        during(clock) {
          const downMs = clock.now() + 2_000;
          service.answer = () =>
            Math.abs(clock.now() - downMs) < 500 ? { value: "bad", why: "no leader" } : { value: "good" };
        },
      },
      service,
    );
    assert.match(text, /^Held/);
  });

  it("gets the warning for SLOs about lost writes", async () => {
    const notesOf = async (f: Slow, form: object) =>
      (await ran({ f }, { slos: [{ name: "s", probe: "p", ...form }] })).notes;
    assert.match(await notesOf({}, { lossless: true }), /too soon to test SLO "s"/);
    assert.match(await notesOf({ for: 10_000 }, { rpo: 30_000 }), /make the fault last longer than 30s/);
  });
});

describe("failures from before the fault", () => {
  it("are not in the headline", async () => {
    const service = new Service();
    let checks = 0;
    service.answer = () => ((checks += 1) <= 5 ? { value: "bad", why: "warming up" } : { value: "good" });
    const wording = { failed: "pings failed", still: "pings were still failing", fine: "no ping failed" };
    const probes = { ping: { ...serviceKinds(service).probes["ping"]!, traits: { wording } } };
    assert.match((await ran({ f: { for: 2_000 } }, {}, { probes }, service)).text, /no ping failed/);
  });
});
