import assert from "node:assert/strict";
import type { Counterpart } from "../../../runner/core/shapes.ts";
import type { RawObservation } from "../../../runner/journal/entries.ts";
import type { JudgedRun } from "../../../runner/judging/judged-run.ts";
import { judge } from "../../judged.ts";
import { answers, drill, faultAtMs, instance, JournalBuilder, timeline } from "../journal-builder.ts";
import { verdictText } from "../../verdict-text.ts";

const endMs = 10_000;

function verdictOn({
  quorum = "g",
  missing = [],
  slos = {},
  rules = 2,
}: {
  quorum?: "g" | "b";
  missing?: readonly string[];
  slos?: object;
  rules?: number;
}): JudgedRun["verdict"] {
  const { entries } = new JournalBuilder(
    drill({ slos: [{ name: "writes go on", probe: "writes", longestOutage: "5s" }], ...slos }),
  )
    .fault(0, "zone", [instance(1)])
    .observe("writes", answers(-5_800, endMs))
    .observe("quorum", [
      ...answers(-5_800, 100, "g", { everyMs: 100 }),
      ...answers(100, endMs, quorum, { everyMs: 100 }),
    ])
    .end(1_000, endMs, "finished", "", missing);
  return judge(entries.map((entry) => (entry.type === "run.started" ? { ...entry, rules } : entry))).verdict;
}

describe("a run whose objectives were met", () => {
  it("is held if all targets are back", () => assert.equal(verdictOn({}).value, "held"));

  it("is inconclusive if something is missing, and names that first", () => {
    const { value, exitCode, ...told } = verdictOn({ missing: ["etcd member peer-1 does not answer"] });
    assert.deepEqual(
      [value, exitCode, told.fields?.recovery],
      ["inconclusive", 4, ["not recovered when the run ended: etcd member peer-1 does not answer"]],
    );
  });

  it("is inconclusive if a probe without an SLO stayed bad, unless an SLO wants it bad", () => {
    assert.match(
      verdictText(verdictOn({ quorum: "b" })),
      /^Inconclusive: Not everything had recovered 10 s after the fault\..*etcd was still without a quorum/s,
    );
    assert.equal(
      verdictOn({
        quorum: "b",
        slos: {
          slos: [
            { name: "writes go on", probe: "writes", longestOutage: "5s" },
            { name: "nobody gets in", probe: "quorum", never: true, during: "all" },
          ],
        },
      }).value,
      "broken",
    );
  });

  it("is inconclusive if a service flapped until the recovery timeout, though its last answer was good", () => {
    const flapping = Array.from({ length: 10 }, (_, second) => [
      ...answers(second * 1_000, second * 1_000 + 300, "b"),
      ...answers(second * 1_000 + 300, (second + 1) * 1_000),
    ]).flat();
    const { entries } = new JournalBuilder()
      .fault(0, "zone", [instance(1)])
      .observe("writes", [...answers(-5_800, 0), ...flapping])
      .end(1_000, endMs);
    const because = { code: "recovery-timeout", timeoutMs: 9_000, troubles: [], absent: [] } as const;
    const { slos, verdict } = judge(
      entries.map((entry) => (entry.type === "run.ended" ? { ...entry, because } : entry)),
    );
    assert.deepEqual(
      [slos[0]!.verdict, verdict.value, verdict.fields?.recovery?.[0]],
      ["held", "inconclusive", "not confirmed when the run ended: the probes had not passed for long enough"],
    );
  });

  it("proves nothing about what wasn't watched to the end because the run was killed", () => {
    const { entries } = new JournalBuilder().fault(0, "zone", [instance(1)]).observe("writes", answers(-5_800, 300));
    const [slo] = judge(entries).slos;
    assert.deepEqual(
      [slo!.verdict, slo!.reason],
      ["inconclusive", "nobody watched it to the end: the run did not end"],
    );
  });

  it("keeps its old verdict if it predates that check", () => {
    assert.equal(verdictOn({ quorum: "b", missing: ["etcd member peer-1 does not answer"], rules: 1 }).value, "held");
  });
});

describe("a breach", () => {
  const why = "peer-8 reached vault-1 on port 5432";
  const pace = { everyMs: 1_000, latencyMs: 200 };
  const good = (from: number, to: number) => answers(from, to, "g", pace);
  const through = (from: number, to: number) => answers(from, to, "b", { ...pace, why });

  function judged(wall: ReturnType<typeof good>, slo: object = { always: true }) {
    const scenario = drill({
      probes: { wall: { kind: "separated", every: "1s", timeout: "10s" } },
      slos: [{ name: "the vault stays walled off", probe: "wall", ...slo }],
    });
    return judge(
      new JournalBuilder(scenario)
        .fault(0, "zone", [instance(1)])
        .observe("wall", wall)
        .end(3_000, 10_000).entries,
    ).verdict;
  }

  it("leads the verdict: who reached whom, on which port, and when", () => {
    const { value, exitCode, ...told } = judged([
      ...good(-5_000, 4_000),
      ...through(4_000, 6_000),
      ...good(6_000, 10_000),
    ]);
    assert.deepEqual([value, exitCode], ["broken", 1]);
    assert.match(
      verdictText(told),
      /^Broken: A forbidden connection got through 4\.2 s after the first fault\..*peer-8 reached vault-1 on port 5432 at 10:21:43\.200 UTC; this was seen 2 times/s,
    );
  });

  it("breaks a drill whose objectives would allow it", () => {
    const { value, ...told } = judged([...good(-5_000, 4_000), ...through(4_000, 5_000), ...good(5_000, 10_000)], {
      availability: "50%",
    });
    assert.equal(value, "broken");
    assert.match(verdictText(told), /^Broken: A forbidden connection got through .* after the first fault\./);
  });

  it("keeps the wall from counting as held, even before any injection", () => {
    const { value, ...told } = judged([...through(-5_000, -4_000), ...good(-4_000, 10_000)]);
    assert.equal(value, "inconclusive");
    assert.match(
      verdictText(told),
      /^Inconclusive: A forbidden connection got through before any fault was injected\./,
    );
  });
});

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
      .intent(1_000, "shift", {
        kind: "zonal-shift",
        says: "move traffic away",
        undo: {},
        respondsTo: "zone",
      })
      .add(1_100, "fault.injected", { fault: "shift" })
      .undone(5_000, "shift", "it is back");
    return judge(journal.end(6_000, 8_000).entries).verdict;
  };
  const good = answers(0, 8_000);

  it("times a response to a rolling fault from its first step", () => {
    const journal = new JournalBuilder(spec)
      .fault(0, "zone/peer-1", [instance(1)])
      .fault(2_000, "zone/peer-2", [instance(2)])
      .intent(3_000, "shift", { kind: "zonal-shift", targets: [instance(3)], observed: true, respondsTo: "zone" })
      .add(3_100, "fault.injected", { fault: "shift" })
      .add(3_500, "fault.effect", {
        fault: "shift",
        id: instance(3).id,
        took: true,
        says: "shifted",
        notYet: faultAtMs + 3_400,
        seen: faultAtMs + 3_500,
      });
    const { responses } = judge(journal.end(6_000, 8_000).entries);
    assert.deepEqual(responses!.given[0]!.inForce, { min: 3_392, max: 3_500 });
  });

  it("is held when the response fixed what was bad", () => {
    assert.equal(verdict(timeline(0, "b", 1_500, "g", 8_000)).value, "held");
  });

  it("is not held when nothing was bad, as the response is then untested", () => {
    const { value, exitCode, ...told } = verdict(good);
    assert.deepEqual([value, exitCode], ["inconclusive", 4]);
    assert.match(
      verdictText(told),
      /^Inconclusive: Response “shift” had nothing to fix\..*no check of probe writes failed\nNext: hit something/s,
    );
  });

  it("is held when a run without the response shows that something would have been bad", () => {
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
