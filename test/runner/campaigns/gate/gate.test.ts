import assert from "node:assert/strict";
import { gateInWords, stopInWords, unhealthyInWords } from "../../../../reports/words/gate.ts";
import {
  conclude,
  runGate,
  type GateDrill,
  type HealthProblem,
  type PlannedRun,
  type Reporter,
} from "../../../../runner/campaigns/index.ts";
import { sampleEnvironment } from "../../sample-platform.ts";
import { fakeHost, inCampaign } from "../fake-host.ts";
import { stalledRun } from "../../judging/stalled-run.ts";
import { simulatedClock, type SimulatedClock } from "../../simulated-clock.ts";
import { gateDrill } from "./sample-gate.ts";

const minuteMs = 60_000;
const notReady = (name: string, kind: "node" | "group" = "node"): HealthProblem => ({
  resource: { kind, name },
  code: "not-ready",
});

const afterFirst = (problem: HealthProblem) => (n: number) => (n > 1 ? [problem] : []);

interface Play {
  /** The exit code of each run by its drill; 0 by default. */
  codes?: Record<string, number>;
  /** How many of the first runs a stall spoils. */
  stalls?: number;
  takesMs?: number;
  /** What the n-th health check finds missing, counted from 1. */
  look?: (n: number, environment: string | null) => readonly HealthProblem[];
  left?: () => readonly string[];
  unchecked?: readonly string[];
  failFast?: boolean;
  withinMs?: number;
  /** Ctrl-C after this time. */
  interruptAfterMs?: number;
}

/** Runs a gate with a fake launcher, on a simulated clock. `most` is the most runs in progress at once. */
async function play(
  drills: readonly GateDrill[],
  {
    codes = {},
    stalls = 0,
    takesMs = minuteMs,
    look = () => [],
    left = () => [],
    unchecked = [],
    interruptAfterMs,
    failFast = false,
    withinMs,
  }: Play = {},
) {
  const clock: SimulatedClock = simulatedClock();
  const interrupt = new AbortController();
  const events: string[] = [];
  let [under, most, looks] = [0, 0, 0];
  const locked: string[] = [];
  const host = fakeHost(clock, {
    environments: new Map([
      [null, sampleEnvironment({ name: "own", aws: undefined, etcd: undefined, roles: undefined })],
      ["x", sampleEnvironment({ name: "x" })],
    ]),
    async lock({ name }) {
      locked.push(name);
      return { ended: interrupt.signal, release: async (isUndone) => void locked.push(`${name} ${isUndone}`) };
    },
    async launch({ drill }, { signal }) {
      most = Math.max(most, (under += 1));
      let exitCode = codes[drill] ?? 0;
      try {
        await clock.sleep(takesMs, signal);
      } catch (error) {
        if (!signal.aborted) throw error;
        exitCode = 130;
      }
      under -= 1;
      if (exitCode !== 130 && (stalls -= 1) >= 0) return { exitCode: 4, judged: stalledRun(), error: "" };
      return { exitCode, judged: null, error: "" };
    },
    checkHealth: async (environment) => ({ problems: [...look((looks += 1), environment)], unchecked }),
    leftovers: async () => left(),
  });
  const reporter: Reporter<PlannedRun> = {
    onBegin: ({ drill, round }) => void events.push(`+${drill.id}${round}`),
    onEnd: ({ drill, round, exitCode }) => void events.push(`-${drill.id}${round}:${exitCode}`),
    onWait: (lacks) => void events.push(`waiting: ${lacks.map(unhealthyInWords).join("; ")}`),
  };
  const calls = new Map(drills.map((drill) => [drill, { drill: drill.id, set: [], environment: drill.environment }]));
  const input = {
    calls,
    seed: 1,
    failFast,
    retries: 2,
    withinMs,
    healthyWithinMs: 5 * minuteMs,
    reporters: [reporter],
  };
  if (interruptAfterMs !== undefined)
    clock.schedule(clock.now() + interruptAfterMs, () => interrupt.abort(new Error("Ctrl-C")));
  const driven = await clock.until(inCampaign(host, (campaign) => runGate(campaign, input), interrupt.signal));
  events.push(...driven.notRun.map(({ drill, round }) => `not run ${drill.id}${round}`));
  return {
    ...gateInWords(driven, conclude(driven, null), null),
    stopped: driven.stopped ? stopInWords(driven.stopped) : "",
    events,
    most,
    locked,
  };
}

const [a, b, c] = ["a", "b", "c"].map((id) => gateDrill(id)) as [GateDrill, GateDrill, GateDrill];

describe("a gate", () => {
  it("runs one drill after another, and holds when all do", async () => {
    const { events, exitCode, most, stopped } = await play([a, gateDrill("b", { repeat: 2 })]);
    assert.deepEqual(events, ["+a1", "-a1:0", "+b1", "-b1:0", "+b2", "-b2:0"]);
    assert.deepEqual([exitCode, most, stopped], [0, 1, ""]);
  });

  it("continues after a broken drill, and ends with the worst exit code", async () => {
    const { events, exitCode, notRun } = await play([a, b, c], { codes: { a: 1, b: 4 } });
    assert.deepEqual(events, ["+a1", "-a1:1", "+b1", "-b1:4", "+c1", "-c1:0"]);
    assert.deepEqual([exitCode, notRun.length], [1, 0]);
  });

  it("stops with --fail-fast, and says what was skipped and why", async () => {
    const { events, exitCode, notRun } = await play([a, b, c], { codes: { a: 4 }, failFast: true });
    assert.deepEqual(events, ["+a1", "-a1:4", "not run b1", "not run c1"]);
    assert.equal(exitCode, 4);
    assert.match(notRun[0]!.why, /a ended with exit code 4, and --fail-fast was given/);
  });

  it("stops for a human when a drill leaves it unhealthy, even if its SLOs held", async () => {
    const { events, exitCode, notWhole, notRun, stopped } = await play([a, b], {
      look: afterFirst(notReady("peer-3", "group")),
    });
    assert.deepEqual(events, ["+a1", "-a1:0", "waiting: group peer-3 is not ready", "not run b1"]);
    assert.equal(exitCode, 6);
    assert.deepEqual(notWhole, ["group peer-3 is not ready"]);
    assert.match(stopped, /^a left the environment unhealthy: group peer-3 is not ready$/);
    assert.equal(notRun[0]!.why, stopped);
  });

  it("only says that it left the environment healthy after a complete check", async () => {
    const stateOf = async (how: Play) => (await play([a, b], how)).health.state;
    assert.equal(await stateOf({}), "healthy");
    assert.equal(await stateOf({ look: afterFirst(notReady("peer-3", "group")) }), "unhealthy");
    assert.equal(await stateOf({ codes: { b: 6 } }), "unknown");
    const { exitCode, health } = await play([a, b], { unchecked: ["web-2"] });
    assert.deepEqual([exitCode, health], [0, { state: "unknown", unchecked: ["web-2"] }]);
  });

  it("checks health after the last drill too", async () => {
    assert.equal((await play([a], { look: afterFirst(notReady("n1")) })).exitCode, 6);
  });

  it("stops running drills at the overall timeout, and fails", async () => {
    const { events, exitCode, notRun, runs } = await play([a, b, c], { withinMs: 1.5 * minuteMs });
    assert.deepEqual(events, ["+a1", "-a1:0", "+b1", "-b1:4", "not run c1"]);
    assert.equal(exitCode, 4);
    assert.match(notRun[0]!.why, /time limit of 90 s ran out/);
    assert.match(runs[1]!.error, /ended early and undone/);
  });

  it("exits with 130 on Ctrl-C, whatever broke before, and lists what was skipped", async () => {
    const { events, exitCode, notRun } = await play([a, b, c], { codes: { a: 1 }, interruptAfterMs: 1.5 * minuteMs });
    assert.deepEqual(events, ["+a1", "-a1:1", "+b1", "-b1:130", "not run c1"]);
    assert.deepEqual([exitCode, notRun[0]!.why], [130, "the gate was interrupted"]);
  });

  it("runs drills in parallel in two environments, and checks both", async () => {
    const looked = new Set<string | null>();
    const two = [gateDrill("a"), gateDrill("b", { environment: "x", beside: ["a"] }), gateDrill("c")];
    const { events, most, exitCode } = await play(two, {
      look: (_, environment) => {
        looked.add(environment);
        return [];
      },
    });
    assert.equal(most, 2);
    assert.deepEqual(events.slice(0, 2), ["+a1", "+b1"]);
    assert.deepEqual(events.slice(-2), ["+c1", "-c1:0"]);
    assert.deepEqual([exitCode, looked.size], [0, 2]);
  });

  it("releases its locks in reverse, and tells each if a run in another environment left something", async () => {
    const [first, second, ...released] = (await play([gateDrill("b", { environment: "x" })], { codes: { b: 6 } }))
      .locked;
    assert.deepEqual(released, [`${second} false`, `${first} false`]);
  });

  it("doesn't blame a refused run for what happened meanwhile", async () => {
    const { exitCode, stopped } = await play([a, b], { codes: { a: 3 }, look: afterFirst(notReady("n1")) });
    assert.deepEqual([exitCode, stopped], [4, "the environment was not healthy before b: node n1 is not ready"]);
  });

  it("has nothing to do with no drills", async () => {
    assert.deepEqual((await play([])).events, []);
  });
});

describe("a gate with a run that a stall spoiled", () => {
  const slowToHeal = (n: number) => (n > 1 && n < 30 ? [notReady("n1")] : []);
  const cases: [what: string, Play, begun: string, exitCode: number, retried: number][] = [
    ["retries it at once, also with --fail-fast", { stalls: 2, failFast: true }, "aaab", 0, 2],
    ["gives up after its retries", { stalls: 3 }, "aaab", 4, 2],
    ["doesn't retry a retry that broke", { codes: { a: 1 } }, "aab", 1, 1],
    ["doesn't retry one that is inconclusive for another reason", { codes: { a: 4 } }, "aab", 4, 1],
    ["fails if the retry is refused", { codes: { a: 3 } }, "aab", 3, 1],
    ["doesn't retry on an unhealthy platform", { look: afterFirst(notReady("n1")) }, "a", 6, 0],
    ["doesn't retry while a fault is left", { left: () => ["a fault"] }, "a", 6, 0],
    ["doesn't retry after a stop", { look: slowToHeal, interruptAfterMs: 70_000 }, "a", 130, 0],
    ["doesn't retry when time is up", { look: slowToHeal, withinMs: 70_000 }, "a", 4, 0],
  ];
  for (const [what, how, ...expected] of cases)
    it(what, async () => {
      const { events, exitCode, retried, runs, notRun } = await play([a, b], { stalls: 1, ...how });
      assert.deepEqual(
        [
          events
            .join()
            .match(/(?<=\+)\w/g)!
            .join(""),
          exitCode,
          retried.length,
        ],
        expected,
      );
      assert.equal(runs.length + notRun.length, 2);
    });
});
