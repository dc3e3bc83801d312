import assert from "node:assert/strict";
import { surveyText } from "../../../../reports/survey/text.ts";
import { cellLabel } from "../../../../reports/words/survey.ts";
import { settledPlan, surveyExitCode, type SkipReason, type SurveyPlan } from "../../../../runner/campaigns/index.ts";
import { zoneDrill } from "../../../../runner/campaigns/survey/planning/zone-drill.ts";
import { ZoneCells } from "../../../../runner/campaigns/survey/zone-cells.ts";
import { environmentSchema } from "../../../../runner/environment/environment.ts";
import type { JudgedRun } from "../../../../runner/judging/index.ts";
import { loadKinds } from "../../../../runner/kinds/index.ts";
import { loadScenario } from "../../../../scenarios/load.ts";
import { brokenRun, heldRun } from "../../../reports/sample-runs.ts";
import { smallSurvey } from "../../../reports/survey/sample.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { planOf } from "./three-cells.ts";

const base = planOf();
const plan: SurveyPlan = {
  ...base,
  failures: ["zone-outage"],
  cells: base.services.map(({ id }) => ({
    id: `${id}/zone-outage`,
    service: id,
    failure: "zone-outage",
    entry: {
      id: `${id}-zone-outage`,
      drill: "survey-zone-lost",
      set: {
        namespace: "shop",
        workload: `deployment/${id}`,
        service: id === "c" ? "" : id,
        ...(id === "b" && { "served-again-within": "30s" }),
      },
    },
  })),
  zoneOutage: { zones: ["x", "y"], awayMs: 20_000, leftOut: [] },
};

describe("the drill of a zone's outage", () => {
  async function drillIn(maxRate: string, maxRequests = 5_000_000) {
    const environment = environmentSchema.parse({
      name: "staging",
      kubernetes: { kubeconfig: "config", context: "staging" },
      traffic: { hosts: ["*.svc"], maxRate, maxRequests },
    });
    const workloads = ["a", "b", "c"].map((name) => `shop/deployment/${name}`);
    const input = { zone: "x", cells: plan.cells, workloads, instances: [], includeOutages: false };
    const { text, owners } = (await zoneDrill(input, environment))!;
    const drill = loadScenario(text, { file: "zone.yaml", vocabulary: await loadKinds() });
    return { ...drill, owners, rate: Object.values(drill.probes).reduce((sum, { rate = 0 }) => sum + Number(rate), 0) };
  }

  it("keeps each service's own limits, and the zone away for longer than all of them", async () => {
    const { slos, faults, limits } = await drillIn("500/s");
    const within = (probe: string) => slos.find((slo) => slo.probe === probe)?.recoversWithin;
    assert.deepEqual(["a--requests", "b--requests", "c--requests"].map(within), [5_000, 30_000, undefined]);
    assert.deepEqual([faults.map((one) => one.for), within("c--workload")], [[45_000], 345_000]);
    assert.equal(limits.podsOfWorkload, undefined);
  });

  it("knows the cell of each of its probes and SLOs", async () => {
    const { owners, probes, slos } = await drillIn("500/s");
    assert.deepEqual([...owners.probes.keys()], Object.keys(probes));
    assert.deepEqual(owners.probes.get("b--requests"), { cell: "b/zone-outage", name: "requests" });
    for (const { name, probe } of slos) assert.equal(owners.slos.get(name), owners.probes.get(probe)!.cell);
  });

  it("is written for as many services as fit into a drill", async () => {
    const environment = environmentSchema.parse({ name: "staging", kubernetes: { kubeconfig: "c", context: "c" } });
    const fits = async (length: number) => {
      const cells = Array.from({ length }, (_, at) => ({
        ...plan.cells[0]!,
        id: `s${at}/zone-outage`,
        service: `s${at}`,
      }));
      const run = { zone: "x", cells, workloads: [], instances: [], includeOutages: false };
      return (await zoneDrill(run, environment)) !== undefined;
    };
    assert.deepEqual(await Promise.all([40, 500].map(fits)), [true, false]);
  });

  it("shares what traffic allows among the services", async () => {
    const { rate } = await drillIn("60/s");
    assert.ok(rate > 55 && rate <= 60, String(rate));
    assert.ok((await drillIn("500/s", 20_000)).rate * 450 < 20_000);
  });
});

describe("the cells of a zone's outage", () => {
  /** @param zones for each, the part of each service, or why it is left out; a number is a run without a journal */
  async function cellsAfter(zones: Record<string, readonly (JudgedRun | SkipReason)[] | number>) {
    let parts: JudgedRun[] = [];
    const cells = new ZoneCells(plan, { judgeParts: () => parts });
    for (const [zone, given] of Object.entries(zones)) {
      const all = typeof given === "number" ? [] : given;
      parts = all.filter((one) => "verdict" in one);
      cells.begin(zone, new Map(all.flatMap((one, at) => ("code" in one ? [[plan.cells[at]!.id, one]] : []))));
      const judged = parts.includes(brokenRun) ? brokenRun : (parts[0] ?? null);
      const exitCode = judged?.verdict.exitCode ?? Number(given);
      await cells.end({ run: zone, exitCode, tookMs: 1, judged, error: "denied" }, async (cell) => cell);
    }
    return plan.cells.map((cell) => cells.get(cell, { code: "interrupted" }));
  }
  const limit: SkipReason = { code: "not-applicable", detail: "it would take 2 of 3 pods" };

  it("show each service's worst zone, and name a zone that was spared", async () => {
    const cells = await cellsAfter({ x: [heldRun, heldRun, heldRun], y: [heldRun, brokenRun, limit] });
    assert.deepEqual(
      cells.map(({ state }) => state),
      ["held", "broken", "held"],
    );
    assert.match(cellLabel(cells[1]!, planOf().services[0]!), /^✗ .* \(y\)$/);
    assert.equal(cells[1]!.run, "../y");
    assert.match(surveyText({ ...smallSurvey, ...plan, cells }), /^Zone y was not taken from c: it would take 2 of/m);
  });

  it("are not green while a zone is still to come, or if its run left no journal", async () => {
    const x = [heldRun, brokenRun, heldRun];
    const states = async (more = {}) => (await cellsAfter({ x, ...more })).map(({ state }) => state);
    assert.deepEqual(await states(), ["not-run", "broken", "not-run"]);
    assert.deepEqual(await states({ y: 4 }), ["inconclusive", "broken", "inconclusive"]);
  });

  it("are only planned again once the services have recovered from an interrupted zone", async () => {
    const clock = simulatedClock();
    const plans = [planOf({ b: { code: "unhealthy", ready: 1, desired: 2 } }), plan];
    const wait = { clock, signal: new AbortController().signal, onWait() {} };
    assert.equal(await clock.until(settledPlan(async () => plans.shift()!, "zone-outage/x", wait)), plan);
  });

  it("fail no survey if the platform refuses a zone", async () => {
    const cells = await cellsAfter({ x: [heldRun, heldRun, heldRun], y: 3 });
    assert.equal(surveyExitCode({ ...plan, cells }, 0), 0);
    assert.deepEqual(cells[0]!.zones![1]!.skipped, { code: "not-applicable", detail: "denied" });
  });
});
