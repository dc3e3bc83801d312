import assert from "node:assert/strict";
import type { JudgedRun } from "../../../runner/judging/judged-run.ts";
import { judge } from "../../judged.ts";
import { answers, drill, instance, JournalBuilder } from "../journal-builder.ts";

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
  it("is held where all that was hit is back", () => assert.equal(verdictOn({}).value, "held"));

  it("is inconclusive where something is missing, and names that first", () => {
    const { value, exitCode, headline } = verdictOn({ missing: ["etcd member peer-1 does not answer"] });
    assert.deepEqual(
      [value, exitCode, headline],
      [
        "inconclusive",
        4,
        "Inconclusive: Not everything was back 10 s after the fault: etcd member peer-1 does not answer.",
      ],
    );
  });

  it("is inconclusive where a probe stayed bad that no objective is about, unless one wants it so", () => {
    assert.equal(
      verdictOn({ quorum: "b" }).headline,
      "Inconclusive: Not everything was back 10 s after the fault: checks were still failing (probe quorum: connection refused).",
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

  it("is inconclusive where a service came and went until the recovery timeout, though its last answer was good", () => {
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
      [slos[0]!.verdict, verdict.headline],
      [
        "held",
        "Inconclusive: Not everything was back 10 s after the fault: there was no lasting recovery (probe writes).",
      ],
    );
  });

  it("has shown nothing of what nobody watched to the end, as it was killed", () => {
    const { entries } = new JournalBuilder().fault(0, "zone", [instance(1)]).observe("writes", answers(-5_800, 300));
    const [slo] = judge(entries).slos;
    assert.deepEqual(
      [slo!.verdict, slo!.reason],
      ["inconclusive", "nobody watched it to the end: the run did not end"],
    );
  });

  it("keeps the verdict that it had, where it is from before that was looked for", () => {
    assert.equal(verdictOn({ quorum: "b", missing: ["etcd member peer-1 does not answer"], rules: 1 }).value, "held");
  });
});
