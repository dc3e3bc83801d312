import { existsSync, readdirSync, realpathSync } from "node:fs";
import { appendFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { z } from "zod";
import { isMapping } from "../../scenarios/parameters.ts";
import { messageOf, ownFolder, privateFile, readOwn } from "../core/index.ts";
import { platformKey, type Environment } from "../environment/index.ts";
import { journalPath } from "./read-journal.ts";
import { firstEntry, receiptOf, receiptsIn, type Receipt } from "./receipts.ts";
import { isRunId } from "./run-name.ts";

/** How many of a folder's newest runs are searched for the last one on a platform. */
const mostLookedAt = 200;

const keptSchema = z.object({
  receipt: z.string(),
  /** Of the run or the day, without links. */
  folder: z.string(),
  /**
   * Only where a run has ended by itself: a new record begins in this folder, and the next run on that platform follows
   * it.
   */
  platform: z.string().optional(),
});
type Kept = z.output<typeof keptSchema>;

/** In the user's own folder, so that others who can write to the runs can't forge a match. */
function keptFile(variables: NodeJS.ProcessEnv): string | undefined {
  const folder = ownFolder("state", variables);
  return folder && join(folder, "receipts.ndjson");
}

async function readKept(variables: NodeJS.ProcessEnv): Promise<Kept[]> {
  const file = keptFile(variables);
  const lines = ((file && (await readOwn(file))) ?? "").split("\n");
  return lines.flatMap((line) => {
    try {
      return keptSchema.safeParse(JSON.parse(line)).data ?? [];
    } catch (error) {
      // A full disk has left half a line.
      if (error instanceof SyntaxError) return [];
      throw error;
    }
  });
}

/**
 * Stores the journal's current receipt on this machine. The record is valid without it, so a problem with storing it is
 * reported but isn't a failure.
 *
 * @param folder of a run, or the path of a journal
 * @param ranOn given by the run itself, at its end
 * @returns undefined when there is none
 */
export async function keepReceipt(
  folder: string,
  variables: NodeJS.ProcessEnv,
  say: (line: string) => void,
  ranOn?: Environment,
): Promise<string | undefined> {
  let receipt: string | undefined;
  try {
    receipt = await receiptOf(folder);
    const file = keptFile(variables);
    if (receipt === undefined || file === undefined) return receipt;
    const kept: Kept = {
      receipt,
      folder: realpathSync(dirname(journalPath(folder))),
      ...(ranOn && { platform: platformKey(ranOn) }),
    };
    await appendFile(file, `\n${JSON.stringify(kept)}`, privateFile);
  } catch (error) {
    say(`no receipt of ${journalPath(folder)} is kept on this machine: ${messageOf(error)}`);
  }
  return receipt;
}

/**
 * The receipts that this user has kept of what was written in a folder of runs, by the name of each one's folder there.
 */
export async function keptReceipts(out: string, variables: NodeJS.ProcessEnv): Promise<Map<string, Receipt[]>> {
  const within = realpathSync(out);
  const found = new Map<string, Receipt[]>();
  for (const { receipt, folder, platform } of await readKept(variables)) {
    if (dirname(folder) !== within) continue;
    const before = platform === undefined ? (found.get(basename(folder)) ?? []) : [];
    found.set(basename(folder), [...before, ...receiptsIn(receipt, "that this machine has kept")]);
  }
  return found;
}

/**
 * The receipt of the run before this one on its platform: the last that this user has kept, or a later one in the
 * folder of runs.
 *
 * @returns undefined where none is known, as on a fresh CI runner
 */
export async function previousReceipt(
  run: string,
  environment: Environment,
  out: string,
  variables: NodeJS.ProcessEnv,
): Promise<string | undefined> {
  const platform = platformKey(environment);
  // Names begin with the time, and a receipt with the name.
  const kept = (await readKept(variables)).findLast((one) => one.platform === platform && one.receipt < run)?.receipt;
  const later = (existsSync(out) ? readdirSync(out) : []).filter(
    (name) => isRunId(name) && name < run && name > (kept ?? ""),
  );
  const last = later
    .sort()
    .slice(-mostLookedAt)
    .findLast((name) => {
      const started = firstEntry(join(out, name));
      return (
        started?.type === "run.started" &&
        started.run === name &&
        isMapping(started.environment) &&
        platformKey(started.environment) === platform
      );
    });
  return last === undefined ? kept : receiptOf(join(out, last));
}

/** The previous run's receipt, as recorded in this run. */
export function previousOf(folder: string): Receipt | undefined {
  const started = firstEntry(folder);
  return started?.type === "run.started" ? receiptsIn(String(started.previous), `in run ${started.run}`)[0] : undefined;
}
