import assert from "node:assert/strict";
import type { SloFacts } from "../../../runner/judging/index.ts";
import type { History, ProbeHistory } from "../../../runner/judging/run-history.ts";
import { adjustForUnusedDependency } from "../../../runner/judging/slo/exercise.ts";
import { OpenWindow } from "../../../runner/judging/traffic/window.ts";

/** An SLO that held, on 20 good requests a second. @param delayAt by the time since the fault */
function judged(delayAt: (ms: number) => number, { attempts = [500], lastsMs = 10_000, rules = 4 } = {}): string {
  const windows = Array.from({ length: 240 }, (_, index) => {
    const dueMs = 50 * index - 2_000;
    const window = new OpenWindow(dueMs, dueMs + 50);
    window.settle(window.add(dueMs, 0), "ok", dueMs + 3 + (index % 7) + (dueMs < 0 ? 0 : Math.max(0, delayAt(dueMs))));
    return window.close();
  });
  const undone = { atMs: lastsMs, dependencyUse: attempts.map((count) => ({ attempts: count })) };
  const fault = {
    id: "db",
    intentMs: 0,
    injectedMs: 0,
    lastsMs,
    hits: new Map(),
    targets: [{}],
    undoRecord: {},
    undone,
  };
  const { verdict, exercise } = adjustForUnusedDependency(
    { verdict: "held", slo: { exercises: "db" } } as SloFacts,
    { faults: [fault], phases: [], rules } as unknown as History,
    { timeoutMs: 8_000, streams: [{ requests: { windows } }] } as unknown as ProbeHistory,
  );
  return `${verdict}: ${exercise?.value}`;
}

describe("an SLO that has to exercise a dependency", () => {
  it("holds if requests wait for a timeout: all, some, or until a circuit breaker opens", () => {
    for (const timeoutMs of [150, 500, 1_000, 3_000, 7_000])
      for (const waits of [() => true, (ms: number) => ms % 500 === 0, (ms: number) => ms < 400])
        assert.equal(
          judged((ms) => (waits(ms) ? timeoutMs : 0)),
          "held: exercised",
        );
  });

  it("holds if a circuit breaker opens after the first timeout, except in a run from before that rule", () => {
    const first = (ms: number): number => (ms === 0 ? 500 : 0);
    assert.equal(judged(first), "held: exercised");
    assert.equal(judged(first, { rules: 3 }), "inconclusive: not-waited-for");
  });

  it("doesn't hold on one slow request that came later, or that waited only briefly", () => {
    for (const [atMs, waitMs] of [
      [300, 500],
      [4_000, 2_000],
      [0, 200],
    ] as const)
      assert.equal(
        judged((ms) => (ms === atMs ? waitMs : 0)),
        "inconclusive: not-waited-for",
      );
  });

  it("doesn't hold on background traffic, even if the service stalls meanwhile", () => {
    for (let stallMs = 0; stallMs <= 5_000; stallMs += 250)
      assert.equal(
        judged((ms) => stallMs - ms),
        "inconclusive: not-waited-for",
      );
  });

  it("doesn't hold on slow requests if nothing is known to have called it", () => {
    assert.equal(
      judged(() => 500, { attempts: [0] }),
      "inconclusive: never-tried",
    );
    assert.equal(
      judged(() => 500, { attempts: [] }),
      "inconclusive: unknown",
    );
  });

  it("doesn't hold if requests only outwaited the fault", () => {
    assert.equal(
      judged((ms) => 5_000 - ms, { lastsMs: 5_000 }),
      "inconclusive: too-short",
    );
  });
});
