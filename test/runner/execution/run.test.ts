import assert from "node:assert/strict";
import type { Probe } from "../../../runner/kinds/probe.ts";
import type { Scenario } from "../../../scenarios/schema.ts";
import { judge } from "../../judged.ts";
import { interruptAfter, runDrill, Service, serviceKinds } from "../engine.ts";
import { sampleScenario } from "../sample-scenario.ts";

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
      /^no steady state of 1 s within 5 s: firedrill itself got no CPU time for 4\.\d+ s of 5\.\d+ s, as its machine is too busy$/,
    );
  });

  it("doesn't count unknown answers as a good baseline", async () => {
    service.answer = () => ({ value: "unknown", why: "cannot tell" });
    assert.equal((await runDrill(service, {})).outcome, "no-baseline");
    assert.deepEqual(service.log, ["close"]);
  });

  it("undoes faults without a duration when the recovery begins", async () => {
    const { entries } = await runDrill(service, {});
    const story = entries.flatMap((entry) =>
      entry.type === "phase" ? [entry.phase] : entry.type.startsWith("fault.") ? [entry.type] : [],
    );
    assert.deepEqual(story, [
      "baseline",
      "inject",
      "fault.intent",
      "fault.injected",
      "fault.effect",
      "fault.undone",
      "recover",
      "done",
    ]);
  });

  it("counts a lost target again once its undo has restarted it", async () => {
    service.undoFindsAlive = ["i-1"];
    const lost: Probe = {
      ...serviceKinds(service).probes["ping"]!,
      open: async (_, { name, hit }) => ({
        streams: [
          {
            name,
            ask: async () =>
              hit().some(({ survives }) => !survives) ? { value: "bad", why: "lost" } : { value: "good" },
          },
        ],
        close: async () => {},
      }),
    };
    const { of } = await runDrill(
      service,
      { probes: { p: { kind: "lost" } }, faults: [{ id: "f", kind: "stop", at: 0, for: 1_000 }] },
      { probes: { lost } },
    );
    assert.equal(of("run.ended")[0]!.reason, "every probe was good again");
  });

  it("undoes the last fault first", async () => {
    const faults = ["a", "b", "c"].map((id, index) => ({ id, kind: "stop", at: index * 200 }));
    await runDrill(service, { faults });
    assert.deepEqual(service.log, ["inject a", "inject b", "inject c", "undo c", "undo b", "undo a", "close"]);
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
    assert.match(verdict.headline, /entry 3 is missing.*can't heal/);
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

  it("tells a slow injection to stop, then undoes it", async () => {
    Object.assign(service, { injectTakesMs: 25_000, heedsStop: true });
    const { outcome, of } = await runDrill(service, {}, interruptAfter(2_500));
    assert.equal(outcome, "interrupted");
    assert.ok(of("fault.undone")[0]!.t < 3_000);
    assert.deepEqual(service.log, ["inject f", "undo f", "close"]);
  });

  it("undoes when the user interrupts it", async () => {
    const { outcome, of } = await runDrill(
      service,
      {
        faults: [
          { id: "f", kind: "stop", for: 60_000 },
          { id: "late", kind: "stop", at: 30_000 },
        ],
      },
      interruptAfter(5_000),
    );
    assert.equal(outcome, "interrupted");
    assert.equal(of("run.ended")[0]!.reason, "interrupted by SIGINT");
    assert.deepEqual(service.log, ["inject f", "undo f", "close"]);
  });

  it("lets an injection in progress finish before undoing it", async () => {
    service.injectTakesMs = 3_000;
    const { outcome } = await runDrill(
      service,
      { faults: [{ id: "f", kind: "stop", for: 60_000 }] },
      interruptAfter(2_500),
    );
    assert.equal(outcome, "interrupted");
    assert.deepEqual(service.log, ["inject f", "undo f", "close"]);
    assert.equal(service.broken.size, 0);
  });

  it("reports that others ended a fault only if it had begun", async () => {
    service.undoFindsEnded = "somebody started svc";
    const faults = [{ id: "f", kind: "stop", for: 1_000 }];
    assert.deepEqual((await runDrill(service, { faults })).of("fault.undone")[0]!.hadEnded, ["somebody started svc"]);
    service.injectErrors.push(new Error("the API went away"));
    assert.equal((await runDrill(service, { faults })).of("fault.undone")[0]!.hadEnded, undefined);
  });

  it("waits at most five seconds for a hung injection, and undoes it once its last call must have arrived", async () => {
    const faults = [
      { id: "a", kind: "stop", at: 0 },
      { id: "b", kind: "stop", at: 1_000 },
    ];
    const interruptedMs = 4_000;
    const { outcome, of } = await runDrill(
      service,
      { faults },
      {
        during(clock, interrupt) {
          const fromMs = clock.now();
          clock.schedule(fromMs + 1_500, () => void (service.injectTakesMs = 28_000));
          clock.schedule(fromMs + interruptedMs, () => interrupt.abort(new Error("interrupted by SIGINT")));
        },
      },
    );
    assert.equal(outcome, "interrupted");
    assert.match(
      of("fault.failed")[0]!.error,
      /^injection of b, which the end of the run has cut short: no answer within 5000 ms$/,
    );
    const [first, second] = of("fault.undone");
    assert.deepEqual([first!.fault, second!.fault], ["a", "b"]);
    assert.ok(first!.t - interruptedMs < 5_500, `a undone ${first!.t - interruptedMs} ms after it was interrupted`);
    assert.ok(second!.t - first!.t >= 9_500, "what b has asked for may be done late");
  });

  it("undoes a fault on time during another's slow injection, once that has marked its targets", async () => {
    const faults = [
      { id: "a", kind: "stop", at: 0, for: 5_000 },
      { id: "b", kind: "stop", at: 1_000 },
    ];
    const lastedMs = async (marksFirst: boolean): Promise<number> => {
      service = new Service();
      service.marksFirst = marksFirst;
      const { of } = await runDrill(
        service,
        { faults },
        { during: (clock) => clock.schedule(clock.now() + 1_500, () => void (service.injectTakesMs = 20_000)) },
      );
      const [injected, undone] = [of("fault.injected"), of("fault.undone")].map(
        (entries) => entries.find(({ fault }) => fault === "a")!.t,
      );
      return undone! - injected!;
    };
    assert.ok(Math.abs((await lastedMs(true)) - 5_000) < 200);
    assert.ok((await lastedMs(false)) > 20_000, "what is not marked yet could be taken for the original");
  });

  it("undoes an injection that failed halfway, and injects nothing more", async () => {
    service.injectErrors.push(new Error("the API went away"));
    const faults = [
      { id: "f", kind: "stop" },
      { id: "later", kind: "stop", at: 5_000 },
    ];
    const { outcome, of } = await runDrill(service, { faults });
    assert.equal(outcome, "failed");
    assert.match(of("fault.failed")[0]!.error, /the API went away/);
    assert.match(of("run.ended")[0]!.reason, /fault f could not be injected: the API went away/);
    assert.deepEqual(service.log, ["inject f", "undo f", "close"]);
    assert.equal(service.broken.size, 0);
  });

  it("asks the guard again before each injection", async () => {
    const { outcome, of } = await runDrill(service, { faults: [{ id: "f", kind: "stop" }] });
    assert.equal(outcome, "finished");
    assert.equal(of("fault.intent").length, 1);
    const refused = await runDrill(service, { faults: [{ id: "bad", kind: "kill" }] });
    assert.match(refused.of("run.ended")[0]!.reason, /refused: fault bad: fault bad: it must not be/);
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

  it("retries an undo, and tells a human what to do if it keeps failing", async () => {
    service.undoErrors.push(new Error("throttled"), new Error("throttled"));
    assert.equal((await runDrill(service, {})).outcome, "finished");
    assert.equal(service.broken.size, 0);

    const hopeless = new Service();
    for (let n = 0; n < 500; n += 1) hopeless.undoErrors.push(new Error("forbidden: run aws ec2 start-it by hand"));
    const { outcome, of } = await runDrill(hopeless, {});
    assert.equal(outcome, "not-undone");
    assert.match(of("run.ended")[0]!.reason, /fault f: forbidden: run aws ec2 start-it by hand/);
    assert.equal(of("fault.undone")[0]!.verified, false);
  });

  it("undoes with what the injection learned, which is on disk before it continues", async () => {
    service.learns = "id-1";
    const { of } = await runDrill(service, {});
    assert.ok(service.log.includes("undo f id-1"));
    assert.deepEqual(
      of("fault.amended").map(({ fault, undo }) => [fault, undo]),
      [["f", { service: "f", learned: "id-1" }]],
    );
  });

  it("retries an undo for a minute, or as long as the drill says", async () => {
    const triedForMs = async (undoTimeout?: number): Promise<number> => {
      const hopeless = new Service();
      for (let n = 0; n < 500; n += 1) hopeless.undoErrors.push(new Error("forbidden"));
      const recovery = { timeout: 10_000, stableFor: 1_000, ...(undoTimeout !== undefined && { undoTimeout }) };
      const { outcome, of } = await runDrill(hopeless, { recovery });
      assert.equal(outcome, "not-undone");
      return of("fault.undone")[0]!.t - of("note")[0]!.t;
    };
    assert.ok(Math.abs((await triedForMs()) - 60_000) < 1_000);
    assert.ok(Math.abs((await triedForMs(6_000)) - 6_000) < 1_000);
  });

  it("reports why an undo failed, not that its last attempt timed out", async () => {
    service.undoErrors.push(new Error("still suspended: peer-1"));
    service.undoTakesMs = 45_000;
    const { outcome, of } = await runDrill(service, {});
    assert.equal(outcome, "not-undone");
    assert.equal(of("fault.undone")[0]!.said, "still suspended: peer-1");
  });

  it("reports what an undo was waiting for when it timed out", async () => {
    service.undoAwaits = "still suspended: peer-1";
    service.undoTakesMs = 90_000;
    const { outcome, of } = await runDrill(service, {});
    assert.equal(outcome, "not-undone");
    assert.equal(of("fault.undone")[0]!.said, "still suspended: peer-1");
  });

  it("writes the undo record before it breaks anything", async () => {
    let intentOnDisk = false;
    const written: string[] = [];
    service.answer = () => ({ value: "good" });
    const log = service.log;
    log.push = (...items) => {
      if (items[0] === "inject f")
        intentOnDisk = written.join("").includes('"undo":{"service":"f"}') && written.at(-1) === "SYNC";
      return Array.prototype.push.apply(log, items);
    };
    await runDrill(
      service,
      {},
      {
        openSink: async () => ({
          write: async (text) => void written.push(text),
          sync: async () => void written.push("SYNC"),
          close: async () => {},
        }),
      },
    );
    assert.ok(intentOnDisk, "the undo record was on the disk before the injection");
  });

  it("stops breaking things and undoes when the disk is full", async () => {
    let full = false;
    const { outcome, of } = await runDrill(
      service,
      {
        faults: [
          { id: "f", kind: "stop", for: 60_000 },
          { id: "late", kind: "stop", at: 10_000 },
        ],
      },
      {
        during: (clock) => void clock.schedule(clock.now() + 5_000, () => (full = true)),
        openSink: async (path) => ({
          write: async () => {
            if (full)
              throw Object.assign(new Error(`ENOSPC: no space left on device, write '${path}'`), { code: "ENOSPC" });
          },
          sync: async () => {},
          close: async () => {},
        }),
      },
    );
    assert.equal(outcome, "failed");
    assert.match(of("run.ended")[0]!.reason, /journal.ndjson can't be written: ENOSPC/);
    assert.deepEqual(service.log, ["inject f", "undo f", "close"]);
  });
});
