import assert from "node:assert/strict";
import type { RawObservation } from "../../../runner/journal/entries.ts";
import { judge } from "../../judged.ts";
import { answers, drill, JournalBuilder, timeline } from "../journal-builder.ts";
import { verdictText } from "../../verdict-text.ts";

const untilUndo = timeline(-2_000, "g", 0, "b", 10_500, "g", 20_000);
const failedOver = timeline(-2_000, "g", 0, "b", 9_700, "g", 20_000);
const everyThird = answers(-2_000, 20_000).map(([start, end], index): RawObservation => [
  start,
  end,
  start >= 0 && start < 10_000 && index % 3 === 0 ? "b" : "g",
]);

/** A fault of 10 s. */
function verdictOn(
  slo: object,
  rows: readonly RawObservation[],
  { rules = 3, limits = {}, planned = {}, id = "cut" } = {},
) {
  const scenario = drill({
    probes: { writes: { kind: "etcd-write", every: "20ms", timeout: "1s" } },
    faults: [{ id: "cut", kind: "network-cut", for: "10s" }],
    slos: [{ name: "writes go on", probe: "writes", ...slo }],
    limits,
  });
  const journal = new JournalBuilder(scenario, { rules })
    .add(-5_950, "plan", {
      plan: {
        faults: [
          { id: "cut", kind: "network-cut", when: "0s", says: "", targets: [], undo: {}, objections: [], ...planned },
        ],
        blastRadius: { instances: 0, zonesLost: [], etcdMembersDown: 0 },
        quorum: null,
        zones: {},
      },
    })
    .fault(0, id, [], {}, "network-cut")
    .observe("writes", rows)
    .undone(10_100, id, "restored")
    .end(10_100, 20_000);
  return judge(journal.entries).verdict;
}

describe("an outage that lasts until firedrill undoes the fault", () => {
  const errorBudget = { slo: "99.9%", window: "30d", spend: "1%" };
  const minute = { longestOutage: "1m" };

  for (const slo of [minute, { recoversWithin: "1m" }, { errorBudget }, { availability: "40%" }]) {
    const [form] = Object.keys(slo);
    it(`leaves ${form} inconclusive, and the headline names both remedies`, () => {
      const { value, ...told } = verdictOn(slo, untilUndo);
      assert.equal(value, "inconclusive");
      assert.match(
        verdictText(told),
        /still failing when firedrill undid the fault.*longer “for”.*outageUntilUndo: expected/s,
      );
    });

    it(`is told apart from a failover just before the undo, for ${form}`, () => {
      const { value, ...told } = verdictOn(slo, failedOver);
      assert.equal(value, "held", verdictText(told));
      assert.doesNotMatch(verdictText(told), /undid/);
    });
  }

  it("is held in a drill about the return, and the headline still says so", () => {
    for (const { value, ...told } of [
      verdictOn({ ...minute, outageUntilUndo: "expected" }, untilUndo),
      verdictOn({ ...minute, during: "recovery" }, untilUndo),
      verdictOn(minute, untilUndo, { limits: { quorumLoss: "expected" } }),
    ]) {
      assert.equal(value, "held", verdictText(told));
      assert.match(
        verdictText(told),
        /^Recovery: .* still failing when firedrill undid the fault, and the outage only ended after that$/m,
      );
    }
  });

  it("counts in a step of the rolling fault that the SLO is measured from", () => {
    const { value, ...told } = verdictOn({ recoversWithin: "1m", from: "cut" }, untilUndo, { rules: 5, id: "cut/m1" });
    assert.equal(value, "inconclusive");
    assert.match(verdictText(told), /still failing when firedrill undid/);
  });

  it("is broken if it was over the limit", () => {
    assert.match(
      verdictText(verdictOn({ longestOutage: "5s" }, untilUndo)),
      /^Broken.*still failing when firedrill undid/s,
    );
  });

  it("is not said to have ended with the undo, which it may have outlasted", () => {
    const told = verdictText(verdictOn({ longestOutage: "5s" }, timeline(-2_000, "g", 0, "b", 13_000, "g", 20_000)));
    assert.match(
      told,
      /the outage lasted 13 s$.*still failing when firedrill undid the fault, and the outage only ended after that$/ms,
    );
    assert.doesNotMatch(told, /until/);
  });

  it("counts when requests wait it out and none fails", () => {
    const waited = answers(-2_000, 20_000).map(([start, end]): RawObservation => [
      start,
      start < 0 ? end : Math.max(end, 10_050),
      "g",
    ]);
    for (const slo of [minute, { always: true }])
      assert.match(verdictText(verdictOn(slo, waited)), /^Inconclusive.*answers were still late when firedrill undid/s);
  });

  it("counts when only some checks fail, unless the SLO allows that for good", () => {
    for (const slo of [{ recoversWithin: "1m" }, { errorBudget }, { availability: "80%" }])
      assert.match(verdictText(verdictOn(slo, everyThird)), /^Inconclusive.*still failing when firedrill undid/);
    for (const slo of [minute, { availability: "60%" }]) assert.equal(verdictOn(slo, everyThird).value, "held");
  });

  it("is not a hiccup at the moment of the undo", () => {
    const rows = timeline(-2_000, "g", 0, "b", 1_000, "g", 9_900, "b", 11_000, "g", 20_000);
    assert.equal(verdictOn(minute, rows).value, "held");
  });

  it("is the platform's own recovery if the undo only cleans up after a kill", () => {
    const { value, ...told } = verdictOn(minute, untilUndo, { planned: { undoOnlyCleansUp: true } });
    assert.equal(value, "held");
    assert.doesNotMatch(verdictText(told), /undid/);
  });

  it("stays held in a stored run", () => assert.equal(verdictOn(minute, untilUndo, { rules: 2 }).value, "held"));
});
