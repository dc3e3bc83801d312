import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { judge } from "../judged.ts";
import { answers, drill, JournalBuilder } from "./journal-builder.ts";

export const upgradeDrill = drill({
  name: "during-upgrade",
  title: "While this ran: ./upgrade.sh",
  probes: { writes: { kind: "etcd-write", every: "20ms", timeout: "1s" } },
  faults: [{ id: "command", kind: "during", at: "0s" }],
  slos: [{ name: "writes: downtime", probe: "writes", longestOutage: "30s" }],
});

/** A `firedrill during` run around an upgrade, with this outage of writes and this exit code. */
export function upgrade(downMs: number, { exitCode = 0, day = 1 } = {}): JudgedRun {
  const endMs = downMs + 19_000;
  const journal = new JournalBuilder(upgradeDrill)
    .add(0, "fault.intent", {
      fault: "command",
      kind: "during",
      says: "./upgrade.sh",
      sum: "",
      targets: [],
      undo: null,
      observed: true,
    })
    .add(1_500, "note", { text: "command: replacing peer-1" })
    .observe("writes", [
      ...answers(-5_000, 2_000),
      ...answers(2_000, 2_000 + downMs, "b"),
      ...answers(2_000 + downMs, endMs),
    ])
    .add(9_000, "fault.injected", { fault: "command" })
    .add(9_010, "fault.effect", {
      fault: "command",
      id: "command",
      took: true,
      says: `it ended with ${exitCode}`,
      exitCode,
      notYet: 15_000,
      seen: 15_010,
    })
    .end(9_100, endMs);
  const judged = judge(journal.entries);
  return {
    ...judged,
    run: { ...judged.run, id: `run-${day}-${downMs}`, startedAt: new Date(Date.UTC(2026, 10, day)).toISOString() },
  };
}
