import assert from "node:assert/strict";
import { takenByOthers } from "../../../runner/execution/taken-by-others.ts";
import type { Milestone } from "../../../runner/journal/entries.ts";
import { judge } from "../../judged.ts";
import { answers, drill, JournalBuilder } from "../journal-builder.ts";
import { sampleEnvironment, samplePlatform } from "../sample-platform.ts";

const terminated = (id: string, notYet: number | null, seen: number): Milestone => ({
  facet: "instance",
  subject: "peer-1",
  state: "terminated",
  detail: { id },
  notYet,
  seen,
  source: "ec2",
});

describe("what others remove while firedrill measures", () => {
  const inventory = samplePlatform();
  const measuring = drill({ faults: [], observe: "1h" });

  it("is written down once, when it is seen to go, and has a way back in the report", () => {
    const journal = new JournalBuilder(measuring).add(0, "fault.intent", {
      fault: "others",
      kind: "observe",
      says: "others work",
      sum: "",
      targets: [],
      undo: null,
    });
    const taken = takenByOthers({
      scenario: measuring,
      inventory,
      environment: sampleEnvironment(),
      journal: { append: (type, body) => void journal.add(2_000, type, body as never) },
    })!;
    const [first] = taken.followed;
    const runAt = (atMs: number): number => atMs + 6_000;
    taken.saw(terminated(first!.id, null, runAt(1_000)));
    taken.saw(terminated("i-unknown", runAt(1_000), runAt(1_500)));
    for (let time = 0; time < 2; time += 1) taken.saw(terminated(first!.id, runAt(1_000), runAt(1_500)));
    journal.observe("writes", answers(-5_000, 10_000)).add(9_000, "fault.injected", { fault: "others" });
    const run = judge(journal.end(9_000, 10_000).entries);
    assert.equal(journal.entries.filter(({ type }) => type === "others.took").length, 1);
    assert.deepEqual(
      run.waterfall.map(({ target }) => target),
      [first!.name],
    );
    assert.deepEqual(run.waterfall[0]!.steps[0]!.at, { min: 1_000, max: 1_500 });
    assert.match(run.verdict.headline, new RegExp(`${first!.name}.* was removed meanwhile`));
  });

  it("is nothing where the drill breaks things itself", () => {
    assert.equal(
      takenByOthers({ scenario: drill(), inventory, environment: sampleEnvironment(), journal: { append: () => {} } }),
      undefined,
    );
  });
});
