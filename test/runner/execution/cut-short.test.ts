import assert from "node:assert/strict";
import { summaryOf } from "../../../runner/history/summary.ts";
import { isAborting } from "../../../runner/notifying/notice.ts";
import type { HttpClient } from "../../../runner/platform/http/client.ts";
import http from "../../../runner/probes/services/http/http.ts";
import type { Scenario, Slo } from "../../../scenarios/schema.ts";
import { judge } from "../../judged.ts";
import { runDrill, Service } from "../engine.ts";
import { verdictText } from "../../verdict-text.ts";

interface Shop {
  /** How long it stays down after the undo. */
  readonly lingersMs?: number;
  /** Its answer to the n-th request under the fault; an error by default. */
  readonly faulted?: (n: number) => "ok" | "5xx" | "hang";
  readonly isProtected?: boolean;
  readonly interruptAtMs?: number;
  readonly service?: Service;
}

const fault = { id: "f", kind: "stop", at: 0, for: 30_000 };
const slo = (form: Partial<Slo>): Slo => ({ name: "it stays up", probe: "shop", ...form });
const staysUp = slo({ longestOutage: 2_000 });
const comesBack = slo({ name: "it comes back", recoversWithin: 15_000 });

/** A drill with 20 requests a second, and each of them as the server saw it, counted from the first that failed. */
async function ran(
  drill: Partial<Scenario>,
  { lingersMs = 0, faulted = () => "5xx", interruptAtMs, isProtected = false, service = new Service() }: Shop = {},
) {
  const served: { atMs: number; isOk: boolean }[] = [];
  const shop = { ...http.schema.parse({ url: "http://shop/" }), kind: "http", rate: 20, every: 250, timeout: 3_000 };
  const { entries } = await runDrill(
    service,
    {
      probes: { shop },
      baseline: { for: 1_000, within: 10_000 },
      faults: [fault],
      slos: [staysUp],
      recovery: { timeout: 20_000, stableFor: 1_000, undoTimeout: 10_000 },
      ...drill,
    },
    {
      probes: { http },
      ...(isProtected && { allowProtected: "production" }),
      environment: {
        ...(isProtected && { name: "production", protected: true, store: "/mnt/team" }),
        traffic: { hosts: ["shop"], maxRate: "100/s", maxRequests: 1e6 },
      },
      world(clock) {
        let [count, downUntilMs] = [0, -Infinity];
        const sender: HttpClient["sender"] = () => ({
          send(tell) {
            if (service.broken.size > 0) downUntilMs = clock.now() + lingersMs;
            const answer = clock.now() <= downUntilMs ? faulted(count++) : "ok";
            served.push({ atMs: clock.now(), isOk: answer === "ok" });
            if (answer !== "hang") queueMicrotask(() => tell(answer));
            return () => {};
          },
          close() {},
        });
        return { http: async () => ({ requester: () => assert.fail("nothing is read back"), sender }) };
      },
      during(clock, interrupt) {
        if (interruptAtMs) clock.schedule(clock.now() + interruptAtMs, () => interrupt.abort(new Error("SIGINT")));
      },
    },
  );
  const failedMs = served.flatMap(({ atMs, isOk }) => (isOk ? [] : atMs));
  const sentMs = served.map(({ atMs }) => atMs - failedMs[0]!);
  return { ...judge(entries), entries, sentMs, downMs: failedMs.at(-1)! - failedMs[0]! };
}

function assertBetween(ms: number, minMs: number, maxMs: number): void {
  assert.ok(ms >= minMs && ms <= maxMs, `${ms} ms is not between ${minMs} and ${maxMs}`);
}

describe("a drill with undoEarly", () => {
  const certainAfter: readonly (readonly [Partial<Slo>, ms: number])[] = [
    [{ always: true }, 0],
    [{ longestOutage: 2_000 }, 2_000],
    [{ errorBudget: { slo: 0.9, window: 300_000, spend: 0.1 } }, 3_000],
    // A tenth of the fault and the longest undo, then of those and the longest recovery.
    [{ availability: 0.9, during: "fault" }, 4_000],
    [{ availability: 0.9 }, 6_000],
  ];
  for (const [form, ms] of certainAfter)
    it(`ends the outage once ${JSON.stringify(form)} is broken, with exit code 1`, async () => {
      const { verdict, run, downMs, entries } = await ran({ undoEarly: true, slos: [slo(form)] });
      assertBetween(downMs, ms, ms + 1_500);
      assert.deepEqual([verdict.exitCode, run.ending?.code, entries.some(isAborting)], [1, "recovered", false]);
    });

  it("injects nothing more, calls nothing held, and is no measurement to compare with", async () => {
    const service = new Service();
    const faults = [fault, { id: "later", kind: "kill", at: 10_000 }];
    const judged = await ran({ undoEarly: true, faults, slos: [staysUp, comesBack] }, { service });
    assert.deepEqual(service.log, ["inject f", "undo f"]);
    assert.deepEqual(
      [judged.slos[1]!.verdict, judged.slos[1]!.reason],
      ["inconclusive", "not tested in full: the drill was cut short"],
    );
    assert.match(
      verdictText(judged.verdict),
      /ended after [23](\.\d)? s because it was already broken; add --no-undo-early.*\nNot tested: fault “later”, which the run did not reach/,
    );
    assert.equal(summaryOf(judged).complete, false);
  });

  it("keeps exit code 1 if the outage then meets a stop condition, and still raises that alarm", async () => {
    const abort = [{ probe: "shop", badFor: 5_000 }];
    const { verdict, entries } = await ran({ undoEarly: true, abort }, { lingersMs: 6_000 });
    assert.deepEqual([verdict.exitCode, entries.some(isAborting)], [1, true]);
  });

  it("waits until the fault is seen to take effect", async () => {
    const service = new Service();
    let checks = 0;
    service.isActive = async ({ targets }) => targets.map(({ id }) => ({ id, active: (checks += 1) > 7, says: "hit" }));
    const { verdict, downMs } = await ran({ undoEarly: true, slos: [slo({ always: true })] }, { service });
    assertBetween(downMs, 4_000, 6_000);
    assert.equal(verdict.exitCode, 1);
  });

  const short = { undoEarly: true, faults: [{ ...fault, for: 8_000 }] };
  const goesOn: Record<string, [Partial<Scenario>, Shop?]> = {
    "it is told to go on": [{ undoEarly: false }],
    "the outage is expected": [{ slos: [{ ...staysUp, outageUntilUndo: "expected" }] }],
    "later answers can outweigh the failures": [
      { slos: [slo({ availability: 0.8 })] },
      { faulted: (n) => (n < 25 ? "5xx" : "ok") },
    ],
    "a success that splits the outage is recorded late": [
      {},
      { faulted: (n) => (n < 55 && n % 31 < 24 ? "5xx" : [24, 30].includes(n) ? "hang" : "ok") },
    ],
  };
  for (const [when, [drill, shop]] of Object.entries(goesOn))
    it(`keeps its fault if ${when}`, async () => {
      const { run, faults } = await ran({ ...short, ...drill }, shop);
      assert.equal(run.undoneEarly, undefined);
      assert.ok(faults[0]!.undone!.atMs >= 8_000);
    });
});

describe("a drill in a protected environment", () => {
  const certainAfter: readonly (readonly [Partial<Slo>, ms: number])[] = [
    [{ always: true }, 0],
    [{ longestOutage: 2_000 }, 2_000],
    [{ recoversWithin: 3_000 }, 3_000],
    [{ errorBudget: { slo: 0.9, window: 300_000, spend: 0.1 } }, 3_000],
    [{ availability: 0.9 }, 6_000],
  ];
  for (const [form, ms] of certainAfter)
    it(`ends the outage once ${JSON.stringify(form)} is lost, although the drill says not to`, async () => {
      const service = new Service();
      // A later fault would make the drill longer, and a share certain later.
      const faults = form.availability ? [fault] : [fault, { ...fault, id: "later", at: 20_000, for: 1_000 }];
      const drill = { undoEarly: false, limits: { quorumLoss: "expected" as const }, faults, slos: [slo(form)] };
      const { verdict, downMs } = await ran(drill, { isProtected: true, service });
      assertBetween(downMs, ms, ms + 3_000);
      assert.deepEqual([verdict.value, service.log], ["broken", ["inject f", "undo f"]]);
      assert.doesNotMatch(verdictText(verdict), /--no-undo-early/);
    });

  it("ends its fault once an alert is certain to be late, or something answers that never may", async () => {
    for (const form of [{ firesWithin: 3_000 }, { never: true as const, during: "fault" as const }]) {
      const { verdict, faults } = await ran({ slos: [slo(form)] }, { isProtected: true, faulted: () => "ok" });
      assert.equal(verdict.value, "broken");
      assertBetween(faults[0]!.undone!.atMs, 0, 5_000);
    }
  });

  it("keeps its fault while no SLO is lost", async () => {
    const slos = [{ ...staysUp, outageUntilUndo: "expected" as const }, slo({ name: "b", recoversWithin: 40_000 })];
    const { run, faults } = await ran({ slos }, { isProtected: true });
    assert.equal(run.undoneEarly, undefined);
    assert.ok(faults[0]!.undone!.atMs >= 30_000);
  });
});

describe("a run that a stop condition aborted", () => {
  const abort = [{ probe: "shop", badFor: 3_000 }];

  it("says when the service came back, and sends one request per interval until then", async () => {
    const { verdict, downMs, sentMs } = await ran({ abort }, { lingersMs: 7_500 });
    assert.ok(verdict.basis?.code === "ended-early" && verdict.exitCode === 5);
    const { min, max } = verdict.basis.watched!.back!;
    assertBetween(downMs + 100, min, max);
    assert.match(verdictText(verdict), /The run was aborted.*everything had recovered 1[01] s after the fault began/s);
    assert.equal(sentMs.filter((ms) => ms > 5_010 && ms <= 10_010).length, 20);
  });

  it("gives up at the recovery timeout, which an abort during the recovery doesn't extend", async () => {
    const { verdict, run } = await ran({ abort, faults: [{ ...fault, for: 1_000 }] }, { lingersMs: Infinity });
    assertBetween(run.endMs, 21_000, 21_500);
    assert.equal(verdict.exitCode, 5);
    assert.match(
      verdictText(verdict),
      /lasted at least 20 s, and its end was not seen.*not recovered when the run ended: requests were still failing/s,
    );
  });

  it("stops watching at Ctrl-C", async () => {
    const { verdict, run } = await ran({ abort }, { lingersMs: Infinity, interruptAtMs: 8_000 });
    assertBetween(run.endMs - run.startMs, 7_900, 8_100);
    assert.equal(verdict.exitCode, 5);
    assert.match(verdictText(verdict), /not recovered when the run ended: requests were still failing/);
  });
});
