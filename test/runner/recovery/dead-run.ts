import { basename } from "node:path";
import type { Journal } from "../../../runner/journal/index.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { runStarted } from "../journal-builder.ts";
import { journalIn } from "../journals.ts";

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
  const journal = await journalIn(folder);
  journal.append("run.started", runStarted({ run: basename(folder), environment }));
  for (const fault of faults) {
    journal.append("fault.intent", {
      fault,
      kind,
      says: "stop it",
      sum: "",
      targets: [],
      undo: { fault, service: fault },
    });
    if (!underWay.includes(fault)) journal.append("fault.injected", { fault });
  }
  for (const fault of undone) journal.append("fault.undone", { fault, verified: true, said: "done" });
  last(journal);
  await journal.close();
  return folder;
}
