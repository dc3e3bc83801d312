import assert from "node:assert/strict";
import { faultField } from "../../../reports/words/verdict/fault.ts";
import { judge } from "../../../runner/judging/judge.ts";
import type { ActiveCheck } from "../../../runner/kinds/index.ts";
import { planning, runDrill, Service, serviceKinds, type Ran } from "../engine.ts";

describe("the engine, observing a fault's effect,", () => {
  const target = "i-1";

  async function observedBy(
    look: (times: number, nowMs: number) => readonly ActiveCheck[],
    faults: { kind: string; for?: number },
  ): Promise<Ran> {
    let times = 0;
    const service = new Service();
    service.isActive = async ({ clock }) => look((times += 1), clock.now());
    return runDrill(service, { faults: [{ id: "f", at: 0, ...faults }] });
  }

  it("polls until the fault takes effect, records when, and counts no recovery before that", async () => {
    const { outcome, of } = await observedBy(
      (times) => [{ id: target, active: times > 20, says: times > 20 ? "svc is gone" : "svc runs" }],
      { kind: "kill" },
    );
    assert.equal(outcome, "finished");
    const [effect, ...more] = of("fault.effect");
    assert.deepEqual([effect!.took, effect!.says, more.length], [true, "svc is gone", 0]);
    assert.ok(effect!.notYet > of("fault.injected")[0]!.t && effect!.notYet < effect!.seen);
    const done = of("phase").find(({ phase }) => phase === "done")!;
    assert.ok(done.t - effect!.seen >= 1_000, "the probes were good for a while after it");
  });

  it("records no effect, and what it saw instead, if the fault is undone first", async () => {
    const { outcome, of } = await observedBy(() => [{ id: target, active: false, says: "svc still answers" }], {
      kind: "stop",
      for: 2_000,
    });
    assert.equal(outcome, "finished");
    assert.deepEqual(
      of("fault.effect").map(({ took, says }) => [took, says]),
      [[false, "svc still answers"]],
    );
    assert.ok(of("fault.effect")[0]!.t <= of("fault.undone")[0]!.t);
  });

  it("counts a check that may miss the effect if it succeeds, and otherwise goes by the probes", async () => {
    for (const [took, isFelt, effect] of [
      [true, false, "seen"],
      [false, true, "seen"],
      [false, false, "unobservable"],
    ] as const) {
      const service = new Service();
      service.isActive = async () => [{ id: target, active: took, says: "svc was checked" }];
      if (!isFelt) service.answer = () => ({ value: "good" });
      const stop = planning(serviceKinds(service).faults["stop"]!, {
        verifiedBy: "its heartbeats",
        unobservable: "they may get through",
      });
      const faults = [{ id: "f", kind: "stop", at: 0, for: 2_000 }];
      const { entries } = await runDrill(service, { faults }, { faults: { stop } });
      const judged = judge(entries);
      assert.equal(judged.faults[0]!.effect!.value, effect);
      if (!isFelt) assert.equal(judged.verdict.value, took ? "held" : "inconclusive");
    }
  });

  describe("with a fault that leaves a trace on the platform", () => {
    async function toldAfterMs(lateMs: number): Promise<Ran> {
      const service = new Service();
      service.leavesTrace = true;
      service.isActive = async ({ clock, undoneMs }) => {
        const took = undoneMs !== undefined && clock.wall() - undoneMs > lateMs;
        return [{ id: target, active: took, says: took ? "a launch failed" : "no launch has failed yet" }];
      };
      return runDrill(service, { faults: [{ id: "f", at: 0, kind: "stop", for: 2_000 }] });
    }

    it("sees an effect that is reported after the undo", async () => {
      const { of } = await toldAfterMs(5_000);
      assert.deepEqual(
        of("fault.effect").map(({ took, says }) => [took, says]),
        [[true, "a launch failed"]],
      );
      assert.ok(of("fault.effect")[0]!.t - of("fault.undone")[0]!.t > 4_000);
    });

    it("waits at most 30 seconds for it", async () => {
      const { of } = await toldAfterMs(Infinity);
      assert.deepEqual(
        of("fault.effect").map(({ took }) => took),
        [false],
      );
      const after = of("fault.effect")[0]!.t - of("fault.undone")[0]!.t;
      assert.ok(after > 25_000 && after < 33_000, `${after} ms`);
    });
  });

  describe("once the effect was seen", () => {
    const whole = 15_000;
    /** @param isInForce by the time since the first check */
    async function watched(
      isInForce: (sinceMs: number) => boolean | undefined,
      kind = "stop",
    ): Promise<{ ran: Ran; looksAtMs: number[] }> {
      const looksAtMs: number[] = [];
      const ran = await observedBy(
        (_, nowMs) => {
          looksAtMs.push(nowMs);
          const is = isInForce(nowMs - looksAtMs[0]!);
          if (is === undefined) throw new Error("the API is down");
          return [{ id: target, active: is, says: is ? "svc is stopped" : "svc runs" }];
        },
        { kind, ...(kind === "stop" ? { for: whole } : {}) },
      );
      return { ran, looksAtMs };
    }

    it("keeps checking until the undo, no more often than needed", async () => {
      const { ran, looksAtMs } = await watched(() => true);
      const distances = looksAtMs.slice(1).map((ms, index) => ms - looksAtMs[index]!);
      assert.ok(
        distances.slice(0, -1).every((ms) => ms >= 1_000 && ms <= 5_000),
        distances.join(),
      );
      assert.ok(looksAtMs.length > 4 && looksAtMs.at(-1)! - looksAtMs[0]! > whole - 2_000);
      assert.deepEqual(ran.of("fault.over"), []);
    });

    it("records when someone else ended it", async () => {
      const { ran } = await watched((sinceMs) => sinceMs < 2_000);
      const [over, ...more] = ran.of("fault.over");
      assert.deepEqual([over!.id, over!.says, more.length], [target, "svc runs", 0]);
      const beganMs = ran.of("fault.injected")[0]!.t;
      assert.ok(
        over!.notYet - beganMs < 2_000 && over!.seen - beganMs >= 2_000 && over!.seen - beganMs < 5_000,
        `${over!.notYet} to ${over!.seen}`,
      );
    });

    it("tells the platform's own repair from somebody else's", async () => {
      let checks = 0;
      const observe = () => [
        { id: target, active: ++checks < 3, inForce: true, isHealed: checks >= 3, says: "svc exited" },
      ];
      const { entries } = await observedBy(observe, { kind: "stop", for: whole });
      const run = judge(entries);
      assert.equal(run.faults[0]!.effect!.over, undefined);
      assert.ok(run.faults[0]!.healedWithinMs! < 5_000);
      assert.match(faultField(run).join(), /; the platform reversed that by itself within [\d.]+ s$/);
    });

    it("notices that even just before the undo", async () => {
      const { ran } = await watched((sinceMs) => sinceMs < whole - 2_000);
      assert.equal(ran.of("fault.over").length, 1);
    });

    it("ignores a single stale answer, and a silent API", async () => {
      const { ran } = await watched((sinceMs) => (sinceMs < 2_000 || sinceMs > 4_000 ? true : undefined));
      assert.deepEqual(ran.of("fault.over"), []);
      let late = 0;
      assert.deepEqual((await watched((sinceMs) => sinceMs < 2_000 || (late += 1) % 2 === 0)).ran.of("fault.over"), []);
    });

    it("stops checking a kill", async () => assert.equal((await watched(() => true, "kill")).looksAtMs.length, 1));
  });

  it("says when it couldn't check", async () => {
    const { of } = await observedBy(
      () => {
        throw new Error("the API is down");
      },
      { kind: "stop", for: 2_000 },
    );
    assert.deepEqual(
      of("fault.effect").map(({ took, says }) => [took, says]),
      [[false, "svc could not be checked: the API is down"]],
    );
  });
});
