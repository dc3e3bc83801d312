import assert from "node:assert/strict";
import { answers, drill, instance, JournalBuilder } from "../../journal-builder.ts";
import { judge } from "../../../judged.ts";

/** The SLO of a run in which Kubernetes reported all nodes as ready throughout. */
function judged(slo: object, { rules = 3, hasLeases = false } = {}) {
  const probes = { nodes: { kind: "nodes-ready", every: "20ms", timeout: "1s" } };
  const journal = new JournalBuilder(drill({ probes, slos: [{ name: "nodes stay", probe: "nodes", ...slo }] }));
  if (!hasLeases)
    journal.add(-5_000, "note", { text: "", fact: { code: "leases-denied", namespace: "kube-node-lease" } });
  const { entries } = journal
    .fault(0, "zone", [instance(3)])
    .observe("nodes", answers(-5_000, 10_000))
    .end(1_000, 10_000);
  return judge(entries.map((entry) => (entry.type === "run.started" ? { ...entry, rules } : entry))).slos[0]!;
}

describe("an SLO on nodes-ready, with credentials that may not watch leases", () => {
  for (const slo of [{ always: true }, { availability: "90%" }, { longestOutage: "5s" }, { recoversWithin: "20s" }]) {
    it(`is inconclusive with ${JSON.stringify(slo)}, except in stored runs`, () => {
      const { verdict, basis } = judged(slo);
      assert.deepEqual([verdict, basis?.code], ["inconclusive", "no-leases"]);
      assert.equal(judged(slo, { hasLeases: true }).verdict, "held");
      assert.equal(judged(slo, { rules: 2 }).verdict, "held");
    });
  }

  it("holds if its limit has room for an outage that Kubernetes doesn't notice", () => {
    const { verdict, measured } = judged({ longestOutage: "10m" });
    assert.deepEqual([verdict, measured], ["held", "none longer than 50 s"]);
    assert.equal(judged({ recoversWithin: "2m" }).verdict, "held");
  });
});
