import assert from "node:assert/strict";
import type { Probe } from "../../../runner/kinds/probe.ts";
import { interruptAfter, runDrill, Service, serviceKinds } from "../engine.ts";

describe("a run", () => {
  let service: Service;
  beforeEach(() => {
    service = new Service();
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
            check: async () =>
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
    assert.equal(of("run.ended")[0]!.reason, "every probe was good at the end");
  });

  it("undoes the last fault first", async () => {
    const faults = ["a", "b", "c"].map((id, index) => ({ id, kind: "stop", at: index * 200 }));
    await runDrill(service, { faults });
    assert.deepEqual(service.log, ["inject a", "inject b", "inject c", "undo c", "undo b", "undo a", "close"]);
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

  it("undoes a fault at its time limit during another's slow injection, once that has marked its targets", async () => {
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
        {
          environment: { maxFaultMinutes: 0.1 },
          during: (clock) => clock.schedule(clock.now() + 1_500, () => void (service.injectTakesMs = 20_000)),
        },
      );
      const [injected, undone] = [of("fault.injected"), of("fault.undone")].map(
        (entries) => entries.find(({ fault }) => fault === "a")!.t,
      );
      return undone! - injected!;
    };
    assert.ok(Math.abs((await lastedMs(true)) - 6_000) < 200);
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
      [["f", { fault: "f", lastsMs: 60_000, service: "f", learned: "id-1" }]],
    );
  });

  it("retries an undo for a minute, or as long as the drill says", async () => {
    const triedForMs = async (undoTimeout?: number): Promise<number> => {
      const hopeless = new Service();
      for (let n = 0; n < 500; n += 1) hopeless.undoErrors.push(new Error("forbidden"));
      const recovery = { timeout: 10_000, stableFor: 1_000, ...(undoTimeout !== undefined && { undoTimeout }) };
      const { outcome, of } = await runDrill(hopeless, { recovery });
      assert.equal(outcome, "not-undone");
      return of("fault.undone")[0]!.tookMs!;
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
        intentOnDisk =
          written.join("").includes('"undo":{"fault":"f","lastsMs":60000,"service":"f"}') && written.at(-1) === "SYNC";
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
