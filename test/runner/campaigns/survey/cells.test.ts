import assert from "node:assert/strict";
import { stopInWords } from "../../../../reports/words/gate.ts";
import { progressWords } from "../../../../reports/words/survey-progress.ts";
import { cellLabel, surveyWarnings } from "../../../../reports/words/survey.ts";
import {
  cellOfRun,
  runGate,
  skippedCell,
  SurveyCells,
  surveyExitCode,
  toleratedProblems,
  type Fingerprint,
  type HealthProblem,
  type SurveyPlan,
} from "../../../../runner/campaigns/index.ts";
import { brokenRun, heldRun } from "../../../reports/sample-runs.ts";
import { surveyOf } from "../../../reports/survey/sample.ts";
import { isBetween, play as playScene } from "../../judging/partial/scene.ts";
import { stalledRun } from "../../judging/stalled-run.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { fakeHost, inCampaign } from "../fake-host.ts";
import { endedRun, gateDrill } from "../gate/sample-gate.ts";
import { cellMs, planOf } from "./three-cells.ts";

interface Play {
  plan?: SurveyPlan;
  codes?: Record<string, number>;
  /** The cell whose first run a stall spoils. */
  stalls?: string;
  withoutReport?: boolean;
  /** What the n-th health check finds, from 0. */
  problems?: (n: number) => HealthProblem[];
  fingerprint?: (service: string) => Fingerprint | undefined;
  causesFail?: boolean;
  withinMs?: number;
  resume?: Parameters<SurveyCells["resume"]>[0];
}

/** Runs a survey in simulated time. */
async function play({
  plan = planOf(),
  codes = {},
  problems = () => [],
  fingerprint = () => ({ hash: "1" }),
  ...rest
}: Play = {}) {
  const clock = simulatedClock();
  const warnings: string[] = [];
  const reportOf = (id: string) => (rest.withoutReport ? undefined : [heldRun, brokenRun][codes[id] ?? 0]);
  const cells = new SurveyCells(plan, {
    clock,
    version: "1",
    words: { ...progressWords, stopped: stopInWords },
    warn: (text) => warnings.push(text),
    fingerprint: async ({ id }) => fingerprint(id),
    judge: async (run) => reportOf(run.split("-")[1]!),
    judgeParts: () => [],
    causes: async () =>
      rest.causesFail ? assert.fail("the API is gone") : [{ code: "one-replica", fix: { commands: [] } }],
  });
  if (rest.resume) await cells.resume(rest.resume);
  await cells.explainSkipped();
  let looks = 0;
  let { stalls } = rest;
  const host = fakeHost(clock, {
    launch: ({ drill }, { signal }) =>
      clock.sleep(cellMs, signal).then(
        () => {
          if (drill !== stalls) return { exitCode: codes[drill] ?? 0, judged: reportOf(drill) ?? null, error: "" };
          stalls = undefined;
          return { exitCode: 4, judged: stalledRun(), error: "" };
        },
        () => ({ exitCode: 130, judged: null, error: "" }),
      ),
    checkHealth: async () => ({ problems: problems(looks++), unchecked: [] }),
  });
  const toRun = plan.cells.filter(({ id, entry }) => entry && !cells.runs.has(id));
  const driven = await clock.until(
    inCampaign(host, (campaign) =>
      runGate(campaign, {
        calls: new Map(toRun.map(({ id }) => [gateDrill(id), { drill: id, set: [] }])),
        seed: 1,
        retries: 1,
        withinMs: rest.withinMs,
        healthyWithinMs: 60_000,
        tolerates: toleratedProblems(plan),
        reporters: [cells],
      }),
    ),
  );
  const all = cells.all(driven.stopped);
  const states = all.map(({ state, skipped }) => skipped?.code ?? state).join(" ");
  return {
    all,
    warnings,
    outcome: `${states}: ${surveyExitCode({ ...plan, cells: all }, driven.exitCode)}`,
    ran: driven.runs.map(({ drill }) => drill.id).join(" "),
    checkpoint: cells.checkpoint(),
  };
}

const short = (name: string, ready: number): HealthProblem => ({
  resource: { kind: "workload", name: `deployment/${name}`, scope: "shop" },
  code: "pods-not-ready",
  ready,
  desired: 2,
});

describe("a survey", () => {
  it("retries a cell that a stall spoiled, and keeps only the retry", async () => {
    const { outcome, all, checkpoint } = await play({ stalls: "a" });
    assert.deepEqual([outcome, checkpoint.cells.length], ["held held held: 0", 3]);
    assert.equal(all[0]!.run, `../${checkpoint.cells[0]!.run}`);
  });

  it("breaks a cell whose run held, if a pod was killed at the end of its grace period", () => {
    const exited = { facet: "pod", subject: "a-1", state: "exited", notYet: 0, seen: 1, source: "kubernetes" } as const;
    const labelOf = (failure: "rollout" | "pod-killed", detail: object) => {
      const judged = { ...heldRun, probes: [], milestones: [{ ...exited, detail: { uid: "1", ...detail } }] };
      return cellLabel(
        cellOfRun({ id: "a", service: "a", failure }, { run: "a", exitCode: 0, tookMs: 1, judged, error: "" }),
        planOf().services[0]!,
      );
    };
    assert.equal(labelOf("rollout", { exitCode: 137, wasKilled: true }), "✗ 1 killed");
    assert.equal(labelOf("rollout", { exitCode: 143 }), "○ recovered");
    assert.equal(labelOf("pod-killed", { exitCode: 137, wasKilled: true }), "○ recovered");
  });

  const cases: [string, Play, string][] = [
    ["passes when every cell holds", {}, "held held held: 0"],
    ["goes on after a broken and a refused cell", { codes: { a: 1, b: 3 } }, "broken refused held: 1"],
    ["goes on after a run that crashed, and doesn't pass", { codes: { a: 137 } }, "inconclusive held held: 4"],
    ["doesn't pass with a cell that its drill rejected", { codes: { a: 2 } }, "refused held held: 3"],
    ["calls nothing held without a report", { withoutReport: true }, "inconclusive inconclusive inconclusive: 4"],
    ["stops at a fault that wasn't undone", { codes: { a: 6 } }, "inconclusive stopped stopped: 6"],
    ["stops when a cell is interrupted", { codes: { b: 130 } }, "held interrupted interrupted: 130"],
    ["stops when its time is up", { withinMs: 1.5 * cellMs }, "held out-of-time out-of-time: 4"],
    [
      "stops when a service that it hit gets worse",
      { problems: (n) => [short("a", n > 0 ? 0 : 1)] },
      "held stopped stopped: 6",
    ],
    [
      "doesn't start while a node is down",
      { problems: () => [{ resource: { kind: "node", name: "n" }, code: "not-ready" }] },
      "stopped stopped stopped: 4",
    ],
    [
      "isn't blocked by services that were unhealthy before, even if they flap",
      {
        plan: planOf({ a: { code: "unhealthy", ready: 1, desired: 2 } }),
        problems: (n) => (n > 0 ? [short("a", 0), short("x", 0)] : [short("x", 1)]),
      },
      "unhealthy held held: 4",
    ],
    [
      "isn't blocked by a group that was short before, and that no cell hits",
      {
        problems: () => [{ resource: { kind: "group", name: "batch" }, code: "below-capacity", ready: 1, desired: 2 }],
      },
      "held held held: 0",
    ],
    ["passes without an exempt cell", { plan: planOf({ a: { code: "exempt" } }) }, "exempt held held: 0"],
    [
      "doesn't pass without an opt-in",
      { plan: planOf({ a: { code: "not-opted-in", detail: "" } }) },
      "not-opted-in held held: 3",
    ],
    [
      "doesn't pass if the environment allows no requests",
      { plan: { ...planOf(), services: planOf().services.map((one) => ({ ...one, noRequests: "not-allowed" })) } },
      "held held held: 3",
    ],
    [
      "doesn't pass if services may be missing",
      { plan: { ...planOf(), unread: [{ part: "AWS", detail: "" }] } },
      "held held held: 4",
    ],
  ];
  for (const [name, settings, outcome] of cases)
    it(name, async () => assert.equal((await play(settings)).outcome, outcome));

  it("keeps a cell that had broken before its run was cut short", () => {
    const stateOf = (judged: typeof heldRun) =>
      cellOfRun(planOf().cells[0]!, { ...endedRun(gateDrill("a"), 4, { judged }), cutShortAfterMs: 25_000 }).state;
    assert.deepEqual([brokenRun, heldRun].map(stateOf), ["broken", "not-run"]);
  });

  it("doesn't pass if it tested nothing", () => {
    const exempt = planOf().cells.map((cell) => skippedCell(cell, { code: "exempt" }));
    for (const cells of [exempt, []]) assert.equal(surveyExitCode({ ...planOf(), cells }, 0), 4);
  });

  it("fails on a forecast outage, and gives its cause", async () => {
    const { outcome, all } = await play({ plan: planOf({ a: { code: "forecast-down" } }) });
    assert.deepEqual([outcome, all[0]!.causes.length], ["forecast-down held held: 1", 1]);
  });

  it("shows how long requests kept failing, even if some succeeded in between", async () => {
    const run = await playScene({
      fails: (one) => isBetween(one, 0, 220_000) && one.chance < 1 / 3,
      faultMs: 230_000,
      slos: [{ recoversWithin: 10_000 }],
    });
    const judged = {
      ...run,
      probes: [{ ...run.probes[0]!, name: "requests" }],
      slos: [{ ...run.slos[0]!, probe: "requests" }],
    };
    const { min, max } = cellOfRun(planOf().cells[0]!, endedRun(gateDrill("a"), 1, { judged })).outage!;
    assert.ok(210_000 < min && min <= 220_000 && 220_000 <= max && max < 230_000, `${min} to ${max} ms`);
    const slos = [{ ...judged.slos[0]!, untilUndo: { fault: "freeze", isPartial: true } }];
    const thawed = cellOfRun(planOf().cells[0]!, endedRun(gateDrill("a"), 0, { judged: { ...judged, slos } }));
    assert.match(cellLabel({ ...thawed, failure: "pod-frozen" }, planOf().services[0]!), / > 3/);
  });

  it("lists a way in that its cells could not test, once", () => {
    const unchecked = [{ code: "ways" as const, service: "shop/web", names: ["node-a:30080"], why: "out of reach" }];
    const judged = { ...heldRun, verdict: { ...heldRun.verdict, unchecked } };
    const cells = planOf().cells.map((cell) => cellOfRun(cell, endedRun(gateDrill("a"), 0, { judged })));
    assert.deepEqual(surveyWarnings(surveyOf([], { cells })), [
      "Not tested: Service shop/web via node-a:30080 (out of reach).",
    ]);
  });

  it("keeps a verdict whose cause can't be looked up", async () => {
    const { outcome, warnings } = await play({ codes: { a: 1 }, causesFail: true });
    assert.equal(outcome, "broken held held: 1");
    assert.match(warnings[0]!, /cause of a .*the API is gone/);
  });
});

const resumed = async (settings: Play, first: Play = {}) =>
  play({ ...settings, resume: (await play({ ...first, withinMs: 2.5 * cellMs })).checkpoint });

describe("a resumed survey", () => {
  it("runs only the rest, and still fails on what broke before", async () => {
    const { ran, outcome, checkpoint } = await resumed({ codes: { a: 1 } }, { codes: { a: 1 } });
    assert.deepEqual([ran, outcome, checkpoint.isComplete], ["c", "broken held held: 1", true]);
  });

  it("runs a cell again that had no verdict", async () => {
    assert.equal((await resumed({}, { codes: { a: 4 } })).ran, "a c");
  });

  const changes: [string, Play, string][] = [
    ["its service has changed", { fingerprint: (id) => ({ hash: id === "b" ? "2" : "1" }) }, "b c"],
    [
      "somebody restarted its service",
      { fingerprint: (id) => ({ hash: "1", restartedAt: id === "b" ? "2030-01-01" : "2020-01-01" }) },
      "b c",
    ],
    ["a change would go unnoticed", { fingerprint: () => undefined }, "a b c"],
    ["its settings have changed", { plan: planOf({}, { path: "/cart" }) }, "a b c"],
    ["its journal is gone", { withoutReport: true }, "a b c"],
  ];
  for (const [change, settings, ran] of changes)
    it(`runs a cell again if ${change}`, async () => assert.equal((await resumed(settings)).ran, ran));
});
