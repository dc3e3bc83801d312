import assert from "node:assert/strict";
import type { RawObservation } from "../../../runner/journal/entries.ts";
import type { Counterpart } from "../../../runner/core/counterpart.ts";
import { judge } from "../../judged.ts";
import { answers, drill, instance, JournalBuilder } from "../journal-builder.ts";

describe("a drill with a response", () => {
  const spec = drill({
    probes: { writes: { kind: "etcd-write", every: "20ms", timeout: "1s" } },
    respond: [{ id: "shift", kind: "zonal-shift", after: "zone", select: { zone: "any" } }],
  });
  const verdict = (rows: readonly RawObservation[], counterparts: readonly Counterpart[] = []) => {
    const journal = new JournalBuilder(spec)
      .add(-5_950, "plan", { plan: { faults: [], zones: {}, blastRadius: {} } as never, counterparts })
      .observe("writes", [...answers(-5_800, 0), ...rows])
      .fault(0, "zone", [instance(3)])
      .add(1_000, "fault.intent", {
        fault: "shift",
        kind: "zonal-shift",
        says: "move traffic away",
        sum: "",
        targets: [],
        undo: {},
        respondsTo: "zone",
      })
      .add(1_100, "fault.injected", { fault: "shift" })
      .add(5_000, "fault.undone", { fault: "shift", verified: true, said: "it is back" });
    return judge(journal.end(6_000, 8_000).entries).verdict;
  };
  const good = answers(0, 8_000);

  it("is held when what was bad is well again", () => {
    assert.equal(verdict([...answers(0, 1_500, "b"), ...answers(1_500, 8_000)]).value, "held");
  });

  it("is not when nothing was bad: nobody knows then what the response is worth", () => {
    const { value, exitCode, headline } = verdict(good);
    assert.deepEqual([value, exitCode], ["inconclusive", 4]);
    assert.equal(
      headline,
      "Inconclusive: Response shift had nothing to fix, as no check failed (probe writes); hit something that the probes depend on.",
    );
  });

  it("is when a run without the response tells that something would have been", () => {
    assert.equal(
      verdict(good, [{ run: "run-1", well: [{ probe: "writes", minMs: 40_000, maxMs: 41_000 }] }]).value,
      "held",
    );
    assert.equal(
      verdict(good, [{ run: "run-1", well: [{ probe: "writes", minMs: 0, maxMs: 0 }] }]).value,
      "inconclusive",
    );
  });
});
