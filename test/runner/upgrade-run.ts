import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { judge } from "../judged.ts";
import { drill, JournalBuilder, timeline } from "./journal-builder.ts";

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
    .intent(0, "command", {
      kind: "during",
      says: "./upgrade.sh",
      observed: true,
    })
    .add(1_500, "note", { text: "command: replacing peer-1" })
    .observe("writes", timeline(-5_000, "g", 2_000, "b", 2_000 + downMs, "g", endMs))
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
