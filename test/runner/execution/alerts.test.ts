import assert from "node:assert/strict";
import { outageTeller } from "../../../cli/live/output.ts";
import html from "../../../reports/html.ts";
import { turnLine } from "../../../reports/words/live.ts";
import { drillBaseline } from "../../../runner/history/baseline.ts";
import { summaryOf } from "../../../runner/history/summary.ts";
import { loadKinds } from "../../../runner/kinds/index.ts";
import cloudwatch from "../../../runner/probes/monitoring/cloudwatch/cloudwatch.ts";
import datadog from "../../../runner/probes/monitoring/datadog/datadog.ts";
import prometheus from "../../../runner/probes/monitoring/prometheus/prometheus.ts";
import { loadScenario } from "../../../scenarios/load.ts";
import type { Scenario } from "../../../scenarios/schema.ts";
import { judge } from "../../judged.ts";
import { runDrill, Service } from "../engine.ts";
import { verdictText } from "../../verdict-text.ts";

type State = "quiet" | "pending" | "firing" | "no data" | "unreachable";
type Behaviour = (sinceFaultMs: number, isBroken: boolean) => State;

const specs = {
  prometheus: { kind: "prometheus", alert: "Down", every: 1_000, timeout: 2_000 },
  cloudwatch: { kind: "cloudwatch", alarm: "Down", every: 10_000, timeout: 10_000 },
  datadog: { kind: "datadog", monitor: 7, warn: "good", every: 10_000, timeout: 10_000 },
};
const slo = { name: "paged", probe: "page", firesWithin: 60_000 };

async function drill(kind: keyof typeof specs, behaviour: Behaviour, overrides: Partial<Scenario> = {}) {
  const service = new Service();
  const { entries } = await runDrill(
    service,
    {
      probes: { page: specs[kind] },
      baseline: { for: 2_500, within: 60_000 },
      slos: [slo],
      recovery: { timeout: 180_000, stableFor: 1_000 },
      ...overrides,
    },
    {
      probes: Object.fromEntries(
        Object.entries({ prometheus, cloudwatch, datadog }).map(([name, one]) => [
          name,
          { ...one, needs: [], permissions: { iam: [] } } as never,
        ]),
      ),
      world(clock) {
        let faultMs = Infinity;
        service.log.push = (...lines) => {
          faultMs = Math.min(faultMs, clock.now());
          return Array.prototype.push.apply(service.log, lines);
        };
        const as = (names: Partial<Record<State, string>>, otherwise: string): string => {
          const state = behaviour(clock.now() - faultMs, service.broken.size > 0);
          if (state === "unreachable") throw new Error("connection refused");
          return names[state] ?? otherwise;
        };
        const rule = () => ({
          labels: {},
          health: as({ "no data": "err" }, "ok"),
          error: "many-to-many matching",
          alerts: [{ labels: {}, state: as({ firing: "firing", pending: "pending" }, "inactive") }],
        });
        const alarm = () => ({ name: "Down", state: as({ firing: "ALARM", "no data": "INSUFFICIENT_DATA" }, "OK") });
        const monitor = async () => ({ state: as({ firing: "Alert", pending: "Warn", "no data": "No Data" }, "OK") });
        return {
          prometheus: async () => ({ alertRules: async () => [rule()] }),
          cloudWatch: async () => ({ alarms: async () => [alarm()] }),
          datadog: async () => ({ monitor }),
        } as never;
      },
    },
  );
  const run = judge(entries);
  return { run, entries, text: verdictText(run.verdict).replace(/\s/g, " ") };
}

const firesAfter =
  (afterMs: number): Behaviour =>
  (ms, isBroken) =>
    !isBroken ? "quiet" : ms < afterMs ? "pending" : "firing";
const between =
  (fromMs: number, toMs: number, state: State): Behaviour =>
  (ms) =>
    ms >= fromMs && ms < toMs ? state : "quiet";

describe("firesWithin", () => {
  for (const kind of ["prometheus", "cloudwatch", "datadog"] as const)
    describe(kind, () => {
      it("keeps the fault until the alert fires, and has the true time within its error bar", async () => {
        for (const trueMs of [12_345, 40_000, 49_500, 59_999, 60_001, 61_200]) {
          const { run } = await drill(kind, firesAfter(trueMs));
          const { min, max } = run.slos[0]!.times![0]!.length;
          assert.ok(
            min <= trueMs && trueMs <= max && max - min <= specs[kind].every + 1,
            `${trueMs}: ${min} to ${max}`,
          );
          assert.ok(run.faults[0]!.lastedMs! < max + 1_000);
          assert.equal(run.verdict.value, max <= 60_000 ? "held" : min > 60_000 ? "broken" : "inconclusive");
        }
      });

      for (const state of ["quiet", "pending", "no data"] as const)
        it(`is broken by an alert whose state stays "${state}"`, async () => {
          const { run, text } = await drill(kind, (_ms, isBroken) => (isBroken ? state : "quiet"));
          assert.match(text, /^Broken: The alert had not fired .* after the fault \(probe page, limit/);
          assert.ok(run.faults[0]!.lastedMs! > 60_000);
        });

      it("injects nothing while the alert is already firing", async () => {
        const { run, text } = await drill(kind, () => "firing");
        assert.match(text, /^Inconclusive: No fault was injected.*Cause: the alert was active/s);
        assert.deepEqual(run.faults, []);
      });

      it("is inconclusive if the monitoring was away while the alert may have fired", async () => {
        const { text } = await drill(kind, between(15_000, 50_000, "unreachable"));
        assert.match(text, /^Inconclusive: .*may have fired unseen.*connection refused/s);
      });
    });

  it("waits for the alert after a fault that has no undo", async () => {
    const { run } = await drill("prometheus", between(45_000, 55_000, "firing"), {
      faults: [{ id: "f", kind: "kill", at: 0 }],
    });
    assert.equal(run.verdict.value, "held");
  });

  it("warns of a fault that is shorter than the limit, and says so if the alert doesn't fire", async () => {
    const { run, text } = await drill("prometheus", firesAfter(30_000), {
      faults: [{ id: "f", kind: "stop", at: 0, for: 10_000 }],
    });
    assert.ok(run.notes.some(({ text }) => text.includes('undone after 10s, but SLO "paged" gives its alert 1m')));
    assert.match(text, /^Broken: .*is pending.*the fault lasted only 10 s/s);
  });

  for (const [what, behaviour, says] of [
    [
      "counts from the fault that it names",
      between(80_000, 90_000, "firing"),
      /^Held: .*the alert fired 3[01] s after fault “g”/s,
    ],
    ["gives that fault no credit for an alert that was firing", firesAfter(20_000), /^Inconclusive: .*already active/s],
    ["gives that fault no credit for an alert that was pending", firesAfter(55_000), /^Inconclusive: .*is pending/s],
  ] as const)
    it(what, async () => {
      const faults = [
        { id: "f", kind: "stop", at: 0 },
        { id: "g", kind: "kill", at: 50_000 },
      ];
      assert.match((await drill("prometheus", behaviour, { faults, slos: [{ ...slo, from: "g" }] })).text, says);
    });

  it("is inconclusive if the alert may have begun just before the fault, or never clears", async () => {
    assert.match((await drill("cloudwatch", firesAfter(0))).text, /^Inconclusive: .*may have begun before/s);
    assert.match(
      (await drill("cloudwatch", between(30_000, Infinity, "firing"))).text,
      /^Inconclusive: .*had not cleared/s,
    );
  });

  it("shows a firing alert as no outage, and keeps its time for baselines and history", async () => {
    const { run, entries, text } = await drill("prometheus", firesAfter(20_000));
    assert.match(text, /^Held: .*the alert fired 2[01] s after the fault \(probe page/s);
    assert.deepEqual(run.probes[0]!.streams[0]!.outages, []);
    const page = String(html.render(run));
    assert.ok(page.includes('class="block firing"') && !page.includes('class="block bad"'));
    assert.equal(entries.flatMap(outageTeller()).map(turnLine)[0], "alert fired: page: alert Down is firing");
    assert.partialDeepStrictEqual(summaryOf(run).slos[0]!.times, [{ of: "time to alert", limitMs: 60_000 }]);
    assert.deepEqual(Object.keys(drillBaseline([run], "m").times["paged"]!), ["time to alert"]);
  });

  const paged = { ...slo, firesWithin: "1m" };
  for (const [what, change, says] of [
    [
      "a probe without an alert",
      { probes: { page: { kind: "prometheus", query: "up", is: "> 0" } } },
      /names none; use .*prometheus with alert/,
    ],
    [
      "a query without a comparison",
      { probes: { page: { kind: "prometheus", query: "up" } } },
      /give either query and is/,
    ],
    ["another form on its probe", { slos: [paged, { name: "b", probe: "page", always: true }] }, /a probe of its own/],
    ["a limit that the run won't wait for", { slos: [{ ...slo, firesWithin: "5m" }] }, /less than recovery.timeout/],
    ["a drill without faults", { faults: [], observe: "1m" }, /counts from a fault/],
  ] as const)
    it(`rejects ${what}`, async () => {
      const text = JSON.stringify({
        name: "d",
        title: "t",
        why: "w",
        probes: { page: { kind: "prometheus", alert: "Down" } },
        baseline: { for: "1s" },
        faults: [{ id: "f", kind: "command", run: "down" }],
        slos: [paged],
        recovery: { timeout: "5m", stableFor: "1s" },
        ...change,
      });
      const vocabulary = await loadKinds();
      assert.throws(() => loadScenario(text, { file: "d.json", vocabulary }), says);
    });
});
