import assert from "node:assert/strict";
import { coverageOf } from "../../../runner/campaigns/coverage/coverage.ts";
import podKilling from "../../../runner/faults/kubernetes/pod-kill/pod-kill.ts";
import { hitsIn } from "../../../runner/history/subject.ts";
import { askedOf, listingOf, subjectOf, trendOf } from "../../../runner/history/index.ts";
import type { JudgedRun } from "../../../runner/judging/index.ts";
import { heldRun } from "../../reports/sample-runs.ts";
import { podTarget } from "../probes/kubernetes/sample-cluster.ts";
import { repeats } from "./many-runs.ts";
import { podKill } from "./stored-runs.ts";

function inZone(value: string, drawn?: string): unknown {
  const { scenario, plan } = heldRun;
  const run: JudgedRun = {
    ...heldRun,
    plan: { ...plan!, zones: drawn ? { zone: drawn } : {} },
    scenario: {
      ...scenario,
      parameters: { zone: { description: "", value, usedAt: ["faults[0].select.zone"] } },
      faults: [{ ...scenario.faults[0]!, select: { zone: drawn ? { any: "zone" } : value } }],
    },
  };
  return [subjectOf(run), askedOf(run)];
}

describe("what a run drilled", () => {
  it("is the zone that was drawn, so that naming it is a retest", () => {
    assert.deepEqual(inZone("any", "b"), inZone("b"));
    assert.notDeepEqual(inZone("any", "b"), inZone("any", "c"));
  });

  it("includes a rolling fault's steps, which fill no standard cell", () => {
    const fault = { ...podKill(0).hits[0]!.fault, rolling: true as const };
    const kinds = { faults: { "pod-kill": podKilling as never } };
    for (const names of [["web-1"], ["web-1", "web-2"]]) {
      const faults = names.map((name) => ({
        ...heldRun.faults[0]!,
        id: `${fault.id}/${name}`,
        step: { fault: fault.id, label: name },
        targets: [podTarget(name, { workload: "deployment/web" })],
      }));
      const hits = hitsIn({ ...heldRun, faults, scenario: { ...heldRun.scenario, faults: [fault] } });
      const { services } = coverageOf([podKill(1, { hits })], undefined, { environment: "staging", kinds, nowMs: 0 });
      const filled = services.flatMap(({ cells }) => cells.filter(({ last }) => last));
      assert.deepEqual(
        filled.map(({ failure, runs }) => [failure, runs]),
        [["other", 1]],
      );
    }
  });

  it("has a trend of its own, which other services and environments don't dilute", () => {
    const of = (service: string, environment: string, factor: number) =>
      [...repeats(5, 1), ...repeats(5, factor, 5)].map((run) => ({
        ...run,
        environment,
        subject: { services: [], parameters: { service, rate: "10/s" } },
      }));
    const { series } = trendOf("crash", [
      ...of("payments", "staging", 3),
      ...of("ledger", "staging", 1),
      ...of("payments", "dev", 1),
    ]);
    assert.deepEqual(
      Object.fromEntries(series.map(({ subject, points }) => [subject, Math.round(points.at(-1)!.ms / points[0]!.ms)])),
      { "staging, service=payments": 3, "staging, service=ledger": 1, "dev, service=payments": 1 },
    );
  });

  it("keeps its score when another service holds later, also without tags", () => {
    const runs = [podKill(1, { tags: [], score: { ...heldRun.score, value: -1 } }), podKill(2, { tags: [] }, "cart")];
    const { areas } = listingOf(
      runs.map((summary) => ({ summary, folder: summary.run, hasPage: false, problems: [] })),
      {},
      {},
    );
    assert.deepEqual(areas, [{ area: "untagged", value: -1, drill: "pod-kill", drills: 1 }]);
  });
});
