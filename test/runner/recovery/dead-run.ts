import { basename } from "node:path";
import { realClock } from "../../../runner/core/clock.ts";
import { createMask } from "../../../runner/core/mask.ts";
import type { Journal } from "../../../runner/journal/index.ts";
import { openJournal } from "../../../runner/journal/journal-file.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";

/** Writes the journal of a run that injected these faults, undid some, and died. */
export async function writeDeadRun(
  folder: string,
  {
    faults = ["a", "b"],
    underWay = [] as string[],
    undone = [] as string[],
    kind = "stop",
    environment = sampleEnvironment(),
    last = (_journal: Journal): unknown => undefined,
  } = {},
): Promise<string> {
  const journal = await openJournal({ folder, clock: realClock, mask: createMask() });
  journal.append("run.started", {
    version: 1,
    run: basename(folder),
    firedrill: "0",
    node: "0",
    command: "firedrill run drill",
    seed: 1,
    scenario: sampleScenario(),
    source: "drill",
    environment,
  });
  for (const fault of faults) {
    journal.append("fault.intent", { fault, kind, says: "stop it", sum: "", targets: [], undo: { service: fault } });
    if (!underWay.includes(fault)) journal.append("fault.injected", { fault });
  }
  for (const fault of undone) journal.append("fault.undone", { fault, verified: true, said: "done" });
  last(journal);
  await journal.close();
  return folder;
}
