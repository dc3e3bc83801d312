import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Environment } from "../../../../runner/environment/environment.ts";
import type { Entry } from "../../../../runner/journal/entries.ts";
import type { Target, UndoRecord } from "../../../../runner/core/index.ts";
import type { Scenario } from "../../../../scenarios/schema.ts";
import { runStarted } from "../../journal-builder.ts";
import { sampleScenario } from "../../sample-scenario.ts";

interface WrittenRun {
  readonly seed: number;
  readonly environment: Environment;
  readonly scenario?: Scenario;
  readonly targets: readonly Target[];
  readonly at: string;
  /** If given, its undo is left pending. */
  readonly undo?: UndoRecord;
}

/** Writes the journal of a run that stopped after injecting one fault. */
export async function makeRun(
  out: string,
  name: string,
  { seed, environment, scenario = sampleScenario(), targets, at, undo }: WrittenRun,
): Promise<void> {
  const entries: Entry[] = [
    {
      seq: 0,
      at,
      t: 0,
      type: "run.started",
      ...runStarted({ run: name, command: "firedrill run drill --env e.yaml", seed, scenario, environment }),
    },
    {
      seq: 1,
      at,
      t: 1,
      type: "fault.intent",
      fault: "f",
      kind: "asg-suspend",
      says: "suspend Launch",
      sum: "",
      targets,
      undo: undo ?? null,
    },
    { seq: 2, at, t: 2, type: "fault.injected", fault: "f" },
  ];
  await mkdir(join(out, name), { recursive: true });
  await writeFile(join(out, name, "journal.ndjson"), entries.map((entry) => `${JSON.stringify(entry)}\n`).join(""));
}
