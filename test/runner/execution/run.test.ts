import assert from "node:assert/strict";
import type { Probe } from "../../../runner/kinds/index.ts";
import type { Scenario } from "../../../scenarios/schema.ts";
import { judge } from "../../judged.ts";
import { runDrill, Service, serviceKinds } from "../engine.ts";
import { sampleScenario } from "../sample-scenario.ts";
import { verdictText } from "../../verdict-text.ts";

describe("a run", () => {
  let service: Service;
  beforeEach(() => {
    service = new Service();
  });

  it("waits for a baseline, injects, undoes, waits for recovery, and records how it ended", async () => {
    const { outcome, entries, of } = await runDrill(service, {
      faults: [{ id: "f", kind: "stop", at: 500, for: 3_000 }],
    });
    assert.equal(outcome, "finished");
    const story = entries
      .filter((entry) => entry.type !== "observations")
      .map((entry) => (entry.type === "phase" ? entry.phase : entry.type));
    assert.deepEqual(story, [
      "run.started",
      "plan",
      "baseline",
      "inject",
      "fault.intent",
      "fault.injected",
      "fault.effect",
      "fault.undone",
      "recover",
      "targets.checked",
      "returned",
      "done",
      "run.ended",
    ]);
    const [injected] = of("fault.injected");
    const [undone] = of("fault.undone");
    assert.ok(Math.abs(undone!.t - injected!.t - 3_000) < 200, `undone after ${undone!.t - injected!.t} ms`);
    assert.ok(injected!.t >= 1_500, "the fault waits for the baseline of one second, then half a second");
    assert.deepEqual(service.log, ["inject f", "undo f", "close"]);
  });

  async function runAnsweringIn(answerMs: number) {
    const ping: Probe = {
      ...serviceKinds(service).probes["ping"]!,
      open: async (_, { name, clock }) => ({
        streams: [{ name, check: (signal) => clock.sleep(answerMs, signal).then(() => ({ value: "good" })) }],
        close: async () => {},
      }),
    };
    const slos = [{ name: "it serves", probe: "p", availability: 0.999 }];
    const faults = [{ id: "f", kind: "stop", at: 0, for: 3_000 }];
    return runDrill(service, { faults, slos }, { probes: { ping } });
  }

  it("waits for a slow service's last answers, so that none counts as unknown", async () => {
    const { entries } = await runAnsweringIn(450);
    assert.partialDeepStrictEqual(judge(entries).slos[0], { verdict: "held", measure: { unknown: 0 } });
  });

  it("doesn't wait for checks that take their interval and a moment, as those of any load do", async () => {
    const { of } = await runAnsweringIn(102);
    assert.equal(of("run.ended")[0]!.t, of("phase").at(-1)!.t);
  });

  it("breaks nothing when there is no steady baseline", async () => {
    service.answer = () => ({ value: "bad", why: "it was broken before" });
    const { outcome, of } = await runDrill(service, {});
    assert.equal(outcome, "no-baseline");
    assert.match(
      of("run.ended")[0]!.reason,
      /no steady state of 1 s within 5 s: checks failed \(probe p: it was broken before\)/,
    );
    assert.deepEqual(service.log, ["close"]);
  });

  it("blames itself if it was stalled for most of the baseline", async () => {
    const { of } = await runDrill(
      service,
      {},
      {
        during: (clock) => {
          const holdUp = (): void => {
            clock.standStill(700);
            clock.schedule(clock.now() + 100, holdUp);
          };
          clock.schedule(clock.now() + 100, holdUp);
        },
      },
    );
    assert.match(
      of("run.ended")[0]!.reason,
      /^no steady state of 1 s within 5 s: firedrill itself ran late and skipped checks during 4\.\d+ s of 5\.\d+ s \(its machine may be too busy\)$/,
    );
  });

  it("doesn't claim to have had no CPU time while it kept asking, only late", async () => {
    let asked = 0;
    service.answer = () => (++asked % 5 === 0 ? { value: "bad", why: "no leader" } : { value: "good" });
    const { of } = await runDrill(
      service,
      { probes: { p: { kind: "ping", every: 20, timeout: 1_000 } } },
      {
        during: (clock) => {
          const holdUp = (): void => {
            clock.standStill(150);
            clock.schedule(clock.now() + 1, holdUp);
          };
          clock.schedule(clock.now() + 1, holdUp);
        },
      },
    );
    const { because, reason } = of("run.ended")[0]!;
    assert.ok(because?.code === "no-baseline" && because.stalled, reason);
    const { forMs, ofMs } = because.stalled;
    assert.ok(forMs > 0.8 * ofMs && forMs <= ofMs, reason);
    assert.ok(asked > 25, `${asked} checks`);
    assert.match(reason, /ran late and skipped checks/);
  });

  it("doesn't count unknown answers as a good baseline", async () => {
    service.answer = () => ({ value: "unknown", why: "cannot tell" });
    assert.equal((await runDrill(service, {})).outcome, "no-baseline");
    assert.deepEqual(service.log, ["close"]);
  });

  it("starts a fault once the one it follows is injected, however long that takes", async () => {
    service.injectTakesMs = 2_000;
    const faults = [
      { id: "second", kind: "stop", after: "first", at: 1_000 },
      { id: "first", kind: "stop", at: 0 },
    ];
    const { of } = await runDrill(service, { faults });
    const [first] = of("fault.injected");
    const second = of("fault.intent")[1]!;
    assert.equal(first!.fault, "first");
    assert.ok(second.t - first!.t >= 1_000, `second started ${second.t - first!.t} ms after the first was injected`);
  });

  it("gives up on recovery at the timeout, and says what was still wrong", async () => {
    const { outcome, of } = await runDrill(
      service,
      { faults: [{ id: "f", kind: "kill" }], recovery: { timeout: 10_000, stableFor: 1_000 } },
      { during: (clock) => void clock.schedule(clock.now() + 1_200, () => service.broken.add("for good")) },
    );
    assert.equal(outcome, "finished");
    assert.match(
      of("run.ended")[0]!.reason,
      /recovery timeout of 10 s ran out: checks were still failing \(probe p reported “broken”\)/,
    );
  });

  for (const [what, relapseMs, verdict] of [
    ["lasts", 60_000, "held"],
    ["is only the time between two crashes", 13_000, "broken"],
  ] as const) {
    it(`goes on past the timeout to see that a recovery which began in time ${what}`, async () => {
      const { entries } = await runDrill(
        service,
        {
          faults: [{ id: "f", kind: "kill" }],
          slos: [{ name: "it is back", probe: "p", recoversWithin: 10_000 }],
          recovery: { timeout: 10_000, stableFor: 5_000 },
        },
        {
          during(clock) {
            clock.schedule(clock.now() + 1_200, () => service.broken.add("crashed"));
            clock.schedule(clock.now() + 10_000, () => service.broken.clear());
            clock.schedule(clock.now() + relapseMs, () => service.broken.add("crashed"));
          },
        },
      );
      assert.equal(judge(entries).slos[0]!.verdict, verdict);
    });
  }

  it("breaks any limit on the longest outage when data is lost, though the run ends sooner", async () => {
    const lose = (): void => void (service.answer = () => ({ value: "bad", why: "5 s of writes lost", forGood: true }));
    const { entries } = await runDrill(
      service,
      { faults: [{ id: "f", kind: "stop", for: 5_000 }], slos: [{ name: "kept", probe: "p", longestOutage: 600_000 }] },
      { during: (clock) => void clock.schedule(clock.now() + 2_000, lose) },
    );
    const { verdict } = judge(entries);
    assert.equal(verdict.value, "broken");
    assert.match(verdictText(verdict), /that is permanent.*5 s of writes lost/s);
  });

  it("doesn't wait for what is permanently lost, says so, and breaks its SLO", async () => {
    const { outcome, entries, of } = await runDrill(
      service,
      {
        faults: [{ id: "f", kind: "kill" }],
        recovery: { timeout: 600_000, stableFor: 1_000 },
        slos: [{ name: "nothing is lost", probe: "p", recoversWithin: 600_000 }],
      },
      {
        during: (clock) =>
          void clock.schedule(
            clock.now() + 1_200,
            () => (service.answer = () => ({ value: "bad", why: "entry 3 is missing", forGood: true })),
          ),
      },
    );
    assert.equal(outcome, "finished");
    const [ended] = of("run.ended");
    assert.equal(
      ended!.reason,
      "something was permanently lost, and everything else recovered: checks were still failing (probe p reported “entry 3 is missing”)",
    );
    assert.ok(ended!.t < 30_000, `ended after ${ended!.t} ms`);
    const { verdict } = judge(entries);
    assert.equal(verdict.value, "broken");
    assert.match(verdictText(verdict), /that is permanent.*entry 3 is missing/s);
  });

  it("stops at once and undoes on a stop condition", async () => {
    const { outcome, of } = await runDrill(service, {
      faults: [{ id: "f", kind: "stop", for: 60_000 }],
      abort: [{ probe: "p", badFor: 4_000 }],
    });
    assert.equal(outcome, "aborted");
    assert.equal(of("abort")[0]!.reason, "checks failed for 4 s (probe p: broken)");
    assert.partialDeepStrictEqual(of("run.ended")[0]!.because, {
      code: "stop-condition",
      badForMs: 4_000,
      trouble: { stream: "p", value: "bad", why: "broken" },
    });
    assert.ok(of("fault.undone")[0]!.t - of("fault.injected")[0]!.t < 5_000);
    assert.deepEqual(service.log, ["inject f", "undo f", "close"]);
  });

  it("asks the guard again before each injection", async () => {
    const { outcome, of } = await runDrill(service, { faults: [{ id: "f", kind: "stop" }] });
    assert.equal(outcome, "finished");
    assert.equal(of("fault.intent").length, 1);
    const refused = await runDrill(service, { faults: [{ id: "bad", kind: "kill" }] });
    assert.match(refused.of("run.ended")[0]!.reason, /refused: fault bad: it must not be/);
    assert.equal(refused.of("fault.intent").length, 0);
    assert.ok(!service.log.includes("kill"));
  });

  it("doesn't count targets that an earlier fault spared against the guard's limits", async () => {
    service.machineOf = (fault) => `i-${fault}`;
    const drill = {
      faults: [
        { id: "a", kind: "stop", at: 0 },
        { id: "b", kind: "stop", after: "a" },
      ],
      limits: { ...sampleScenario().limits, instances: 1 },
    } as unknown as Partial<Scenario>;
    assert.match((await runDrill(service, drill)).of("run.ended")[0]!.reason, /refused: .*instances/);
    service.spares = true;
    assert.deepEqual(
      (await runDrill(service, drill)).of("fault.intent").map(({ fault }) => fault),
      ["a", "b"],
    );
  });

  it("runs in a protected environment once its name is typed, and records that", async () => {
    const { outcome, of } = await runDrill(
      service,
      {},
      { environment: { protected: true }, allowProtected: "staging" },
    );
    assert.equal(outcome, "finished");
    assert.equal(of("run.started")[0]!.allowProtected, "staging");
    assert.match(
      of("note")[0]!.text,
      /^environment staging is protected, and --allow-protected was given; .*typed each time$/,
    );
    assert.equal((await runDrill(service, {})).of("run.started")[0]!.allowProtected, undefined);
  });

  it("injects nothing more once its time is up, and undoes what it broke", async () => {
    const { outcome, of } = await runDrill(
      service,
      {
        faults: [
          { id: "f", kind: "stop" },
          { id: "later", kind: "kill", at: 60_000 },
        ],
      },
      {
        environment: { timeZone: "UTC", windows: [{ from: "03:00", to: "03:08" }] },
        // A laptop that is shut for three minutes.
        during: (clock) => void clock.schedule(clock.now() + 20_000, () => clock.standStill(180_000)),
      },
    );
    assert.equal(outcome, "failed");
    assert.match(
      of("run.ended")[0]!.reason,
      /^refused: fault later: this may take until fri 2026-01-02 03:08 in UTC, but the hours .* end fri 2026-01-02 03:08/,
    );
    assert.deepEqual(service.log, ["inject f", "undo f", "close"]);
    assert.ok(of("fault.undone").every(({ fault, verified }) => fault === "f" && verified));
    assert.equal(service.broken.size, 0);
  });
});
