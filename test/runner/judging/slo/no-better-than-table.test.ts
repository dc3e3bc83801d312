import assert from "node:assert/strict";
import type { Target } from "../../../../runner/core/plan.ts";
import type { JudgedSlo } from "../../../../runner/judging/judged-run.ts";
import { judge } from "../../../judged.ts";
import { answers, drill, JournalBuilder } from "../../journal-builder.ts";

const endMs = 40_000;
const pods = [1, 2].map((n): Target => ({
  kind: "pod",
  name: `web-${n}`,
  id: `uid-${n}`,
  zone: "",
  roles: [],
  group: undefined,
  etcdMember: undefined,
  namespace: "shop",
  workload: "deployment/web",
  survives: true,
}));

/** All pods of a workload are stopped. Kubernetes hears of it 3.4 s later, and that they answer again after 22.3 s. */
function judged(longestOutage: string, probe: object = {}): JudgedSlo {
  const journal = new JournalBuilder(
    drill({
      probes: {
        pods: {
          kind: "pods-ready",
          every: "250ms",
          timeout: "2s",
          select: { namespace: "shop", owner: "deployment/web" },
          ...probe,
        },
      },
      slos: [{ name: "pods are back", probe: "pods", longestOutage }],
    }),
  ).fault(0, "stop", pods, null, "container-signal");
  for (const { id, name } of pods) {
    for (const [state, seen] of [
      ["not ready", 3_400],
      ["ready", 22_300],
    ] as const)
      journal.milestone({
        facet: "pod",
        subject: name,
        state,
        detail: { uid: id },
        notYet: seen - 20,
        seen,
        source: "kubernetes",
      });
  }
  const at = { everyMs: 250, latencyMs: 0 };
  journal.observe("pods", [
    ...answers(-5_800, 3_400, "g", at),
    ...answers(3_400, 22_300, "b", at),
    ...answers(22_300, endMs, "g", at),
  ]);
  return judge(journal.end(23_000, endMs).entries).slos[0]!;
}

describe("an SLO on what the recovery table is about", () => {
  it("says no better than the table", () => {
    const { verdict, measured, reason } = judged("20s");
    assert.equal(verdict, "inconclusive");
    assert.match(measured, /22\.3 s/);
    assert.match(reason, /^probe pods measured 18\.\d+ s.*, but web-1 took 22\.\d+ s/);
  });

  it("is held where the table agrees that it is", () => assert.equal(judged("23s").verdict, "held"));

  it("may be better where fewer than all are enough", () =>
    assert.equal(judged("20s", { atLeast: 1 }).verdict, "held"));
});
