import { resolve } from "node:path";
import { recoverWords } from "../../reports/words/cleanup.ts";
import { visible } from "../../reports/escaping/untrusted.ts";
import { ExpectedError, realClock } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { reachedBy, loadKinds, targetsForPlugin } from "../../runner/kinds/index.ts";
import { findCopy, locksOfMachine, type LeftRun } from "../../runner/recovery/index.ts";
import { denial, whyNotToReach } from "../../runner/undoing/index.ts";
import { withWorld } from "../platform/connect.ts";
import type { ChosenEnvironment } from "../platform/environment-file.ts";
import { recordsIn } from "../platform/locks.ts";
import { shellWords } from "../terminal/arguments.ts";
import { askForName } from "../terminal/confirm.ts";
import { isOwnRun } from "../trust/agreements.ts";
import { recordText } from "./undo-run.ts";

/** Whether this user started the run here, according to files that no checkout can bring along. */
export async function wasStartedHere({
  folder,
  started,
}: {
  readonly folder: string;
  readonly started: { readonly run: string };
}): Promise<boolean> {
  if (isOwnRun(folder) || findCopy(folder, process.env)?.path === resolve(folder)) return true;
  const held = await recordsIn(locksOfMachine(process.env, realClock));
  // A lock that was taken to recover a run says nothing about who started it.
  return held.some(
    ({ record }) => record.run === started.run && record.folder === resolve(folder) && !record.undoing && !record.left,
  );
}

/**
 * Shows what a foreign journal would undo.
 * @throws ExpectedError unless a person agrees
 */
export async function confirmJournal(run: LeftRun, { environment, file }: ChosenEnvironment): Promise<void> {
  const what = [
    recoverWords.foreign(run.folder, environment.name),
    ...[...run.open, ...run.leftovers].map(
      ({ id, kind, record }) => `  ${visible(`${id} (${kind})`)}: ${recordText(record)}`,
    ),
  ].join("\n");
  if (!process.stdin.isTTY || !process.stdout.isTTY)
    throw new ExpectedError(
      `${what}\nNothing was touched. If you trust it: ${shellWords(["firedrill", "recover", run.folder, "--env", file, "--yes"])}`,
    );
  await askForName(environment, "undo this", "recovering it", `${what}\n`);
}

/** The open faults whose undo would reach something that the environment denies or doesn't know, by id, with why. */
export async function refusedFaults(
  run: LeftRun,
  environment: Environment,
  isOwn: boolean,
): Promise<Map<string, string>> {
  const { faults } = await loadKinds();
  return withWorld(environment, async (world) => {
    const refused = new Map<string, string>();
    for (const { id, kind, record } of run.open) {
      const [denied] = (isOwn ? [] : targetsForPlugin(record)).flatMap(({ name, labels, namespace, id: own }) => {
        const rule = denial(environment, { names: [name, own], namespace, tags: labels, labels: [labels] });
        return rule === undefined ? [] : `${name}, ${rule}`;
      });
      const why = denied ?? (await whyNotToReach(reachedBy(faults[kind], record, environment), world, isOwn));
      if (why !== undefined) refused.set(id, recoverWords.outOfReach(why, run.folder));
    }
    return refused;
  });
}
