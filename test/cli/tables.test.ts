import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { baselineText } from "../../cli/gate/baseline.ts";
import { reportOf } from "../../cli/results/judged-run.ts";
import { labStatusText } from "../../cli/lab/lab.ts";
import { statusText } from "../../cli/status/status.ts";
import { planText } from "../../cli/plan/plan-text.ts";
import { listText } from "../../cli/reference/list.ts";
import { plainStyle } from "../../reports/format.ts";
import { forecastText } from "../../reports/forecast/text.ts";
import { gateText } from "../../reports/gate/text.ts";
import { comparisonText } from "../../reports/past/comparison.ts";
import { historyText } from "../../reports/past/history-text.ts";
import { trendText } from "../../reports/past/trend-text.ts";
import text from "../../reports/text.ts";
import { notComparedInWords } from "../../reports/words/gate-selection.ts";
import { compareWith } from "../../runner/campaigns/index.ts";
import {
  compareRuns,
  drillBaseline,
  listingOf,
  summaryOf,
  trendOf,
  type Baseline,
} from "../../runner/history/index.ts";
import { environmentSchema } from "../../runner/environment/environment.ts";
import { forecast } from "../../runner/forecast/report.ts";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { platformWith } from "../runner/forecast/sound-platform.ts";
import { endedRun, gateDrill, gateResult } from "../runner/campaigns/gate/sample-gate.ts";
import { sampleScenario } from "../runner/sample-scenario.ts";

const storedIn = (folder: string): string[] =>
  readdirSync(join(import.meta.dirname, "..", folder))
    .filter((name) => !/\.(json|yaml)$/.test(name))
    .map((name) => join(import.meta.dirname, "..", folder, name));

const zone = "eu-west-1a";
const state = { zone, instanceId: "i-0c3da26cc2b0c9c7b", address: "10.200.1.10" };
const lab = {
  name: "lab",
  timing: "fast",
  ready: true,
  whole: false,
  clusterId: "c1",
  etcd: { version: "3.5.16", program: "/opt/etcd/etcd" },
  sabotage: [],
  sshConfig: null,
  members: [
    { ...state, name: "peer-1", healthy: true, leader: true, trouble: null },
    { ...state, name: "peer-2", healthy: false, leader: false, trouble: "it does not answer on its address" },
  ],
  kubernetes: {
    clusterUid: "u1",
    whole: false,
    trouble: "one of three pods of shop/web is not ready",
    apiServer: { version: "v1.36.2", assets: "/kube" },
    kubeconfig: "/k",
    context: "lab-lab",
    auditLog: "/audit",
    specimen: true,
    events: false,
    nodes: [{ ...state, name: "ip-10-200-1-10.eu-west-1.compute.internal", ready: true, unschedulable: true }],
    pods: [
      {
        namespace: "shop",
        name: "web-69bc4ccb7c-9vjfx",
        node: "ip-10-200-1-10.eu-west-1.compute.internal",
        address: "10.200.7.3",
        ready: true,
        terminating: false,
        phase: "Running",
      },
    ],
  },
} as unknown as Parameters<typeof labStatusText>[0];

const run = "20261123T102133Z-service-pod-kill-under-load-1a2b";
const status: Parameters<typeof statusText>[0] = {
  last: [
    {
      run,
      drill: "service-pod-kill-under-load",
      verdict: "inconclusive",
      exitCode: 4,
      at: "2026-11-23T10:21:33Z",
      says: "",
    },
  ],
  underWay: [run],
  breaking: [{ run, fault: "cut", says: "cuts off peer-1, peer-2 and peer-3" }],
  elsewhere: [{ run, environment: "staging", folder: `/home/sam/runs/${run}`, underWay: true }],
  broken: [
    {
      what: `run ${run} has not undone fault cut (cuts off peer-1, peer-2 and peer-3)`,
      todo: `firedrill recover ${run} --out runs`,
      since: "2026-11-23T10:21:33Z",
    },
  ],
  unknown: [],
};

describe("what commands print", () => {
  let runs: readonly JudgedRun[];
  let kinds: Awaited<ReturnType<typeof loadKinds>>;

  before(async () => {
    kinds = await loadKinds();
    runs = (
      await Promise.all([...storedIn("journals"), ...storedIn("released/stored")].map((path) => reportOf(path)))
    ).map(({ run }) => run);
  });

  /** Every table that the command line prints for the stored runs. */
  function printed(columns: number | undefined): Record<string, string> {
    const style = { ...plainStyle, ...(columns === undefined ? {} : { columns }) };
    const summaries = runs.map(summaryOf);
    const own = runs.filter(({ run }) => run.drill === "etcd-zone-plus-one");
    const sides = own.map((run) => ({ name: run.run.id, runs: [summaryOf(run)] }));
    const drills = [...new Set(runs.map(({ run }) => run.drill))].map((name) => gateDrill(name, { repeat: 2 }));
    const ended = runs.map((judged) =>
      endedRun(
        drills.find(({ name }) => name === judged.run.drill)!,
        judged.verdict.exitCode,
        { judged },
      ),
    );
    const baseline: Baseline = {
      schemaVersion: 1,
      drills: {
        "etcd-zone-plus-one": {
          ...drillBaseline(own, "m"),
          accepted: [
            {
              on: "2026-12-01",
              what: "every group is whole again (recovery) is slower by 1.2 s",
              why: "the new instance type boots later",
            },
          ],
        },
      },
    };
    const compared = compareWith(baseline, "firedrill.baseline.json", drills, ended);
    const gate = gateResult({
      runs: ended,
      notRun: [{ drill: drills[0]!, round: 2, why: "the time for the whole was over" }],
      notWhole: ["group peer-3.etcd3.eu-west-1.i.lab.example.com has 0 of 1 in service"],
      comparison: {
        ...compared,
        missing: compared.missing.map(({ drill, because }) => ({ drill, why: notComparedInWords(because) })),
      },
    });
    const { plan } = runs.find(({ run }) => run.drill === "node-loss")!;
    return {
      history: historyText(
        listingOf(
          summaries.map((summary) => ({ summary, folder: summary.run, hasPage: true, problems: [] })),
          {
            odd: [
              { folder: "photos", why: "it has no journal: it is not a firedrill run, or was refused before it began" },
            ],
          },
          {},
        ),
        style,
      ),
      compare: comparisonText(compareRuns(sides)[0]!, columns),
      "compare, two sides": comparisonText(compareRuns(sides.slice(0, 2))[0]!, columns),
      trend: trendText(
        trendOf(
          "etcd-zone-plus-one",
          summaries.filter(({ drill }) => drill === "etcd-zone-plus-one"),
        ),
        style,
      ),
      forecast: forecastText(forecast(platformWith(({ pods }) => pods.forEach((pod) => (pod.node = "node-0")))), style),
      gate: gateText(gate, style),
      "baseline show": baselineText(baseline, columns),
      "lab status": labStatusText(lab, columns),
      status: statusText(status, columns),
      list: listText(
        Object.entries(kinds.faults).map(([name, { summary }]) => ({ name, summary })),
        columns,
      ),
      plan: planText(
        sampleScenario(),
        environmentSchema.parse({ name: "staging" }),
        { plan: plan!, refusals: [], warnings: [] },
        { columns },
      ),
      ...Object.fromEntries(runs.map((run) => [`report of ${run.run.id}`, text.render(run, style)])),
    };
  }

  for (const columns of [60, 80, 100]) {
    it(`fits a terminal of ${columns} columns, and never wraps a run's name`, () => {
      const all = printed(columns);
      // A command for copying stays on one line.
      for (const [what, told] of Object.entries(all))
        assert.deepEqual(
          told
            .split("\n")
            .filter((line) => line.length > columns && !/^ *(drill +)?firedrill (run|recover) /.test(line)),
          [],
          what,
        );
      for (const { run } of runs) assert.ok(all["history"]!.includes(` ${run.id}\n`), run.id);
    });
  }

  it("warns of a fault whose effect can't be observed", () => {
    const { plan } = runs.find(({ run: { drill } }) => drill === "node-loss")!;
    const faults = plan!.faults.map((fault) => ({ ...fault, unobservable: "no pod there has a shell" }));
    const told = planText(
      sampleScenario(),
      environmentSchema.parse({ name: "staging" }),
      { plan: { ...plan!, faults }, refusals: [] },
      { columns: undefined },
    );
    assert.match(
      told,
      /^ +its effect can't be verified, so the run is inconclusive unless a probe notices it: no pod there has a shell$/m,
    );
  });

  it("says which etcd and which API server a lab runs", () => {
    const kubernetes = { ...lab.kubernetes!, apiServer: { version: null, assets: "/kube" } };
    const plain = labStatusText({ ...lab, etcd: { version: "3.4.23", program: null, auth: false }, kubernetes });
    assert.match(labStatusText(lab), /^etcd: \/opt\/etcd\/etcd, 3\.5\.16$[^]*^API server: .* from \/kube, v1\.36\.2$/m);
    assert.match(plain, /^etcd: the installed one, 3\.4\.23$[^]*^API server: .* from \/kube, not responding$/m);
  });

  it("has one line per run on a pipe", () => {
    const { history } = printed(undefined);
    for (const { run, verdict } of runs)
      assert.match(
        history!,
        new RegExp(`^\\d{4}-\\d\\d-\\d\\d .* ${run.drill} .* ${verdict.value} .* ${run.id}$`, "m"),
      );
  });
});
