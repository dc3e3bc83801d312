import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { ExpectedError, messageOf } from "../../runner/core/index.ts";
import { keptReceipts, previousOf, receiptsIn, type Receipt } from "../../runner/journal/index.ts";
import { runNames } from "../../runner/recovery/index.ts";

interface KnownReceipts {
  readonly brought: readonly Receipt[];
  of(folder: string): (run: string | null) => Receipt[];
  /**
   * How many of a record's lines have a receipt that this machine has kept or the user has brought. One in a later run
   * doesn't count: whoever can rewrite a run can rewrite the next.
   */
  trustedLines(folder: string, run: string | null): number;
  /** One for each run or day that isn't in `here`. */
  without(here: ReadonlySet<string>): Receipt[];
}

/**
 * The receipts from this machine, from later runs, and from the user.
 * @param against a file or folder of receipts
 * @param downloaded the folders of further runs
 */
export async function knownReceipts(
  out: string,
  against: string | undefined,
  downloaded: readonly string[] = [],
): Promise<KnownReceipts> {
  const brought = against === undefined ? [] : receiptsAt(against);
  const folders = [...(await runNames(out)).map((name) => join(out, name)), ...downloaded];
  const byRun = Map.groupBy([...brought, ...folders.flatMap((folder) => previousOf(folder) ?? [])], ({ run }) => run);
  const kept = await keptReceipts(out, process.env);
  return {
    brought,
    // Also by folder: a rewritten journal may claim any name.
    of: (folder) => (run) =>
      [...new Set([folder, run ?? folder])].flatMap((name) => byRun.get(name) ?? []).concat(kept.get(folder) ?? []),
    trustedLines: (folder, run) =>
      Math.max(
        0,
        ...[...brought.filter((one) => one.run === run), ...(kept.get(folder) ?? [])].map(({ lines }) => lines),
      ),
    without: (here) => [
      ...new Map(
        [...kept.values(), ...byRun.values()].flatMap(([first]) =>
          first && !here.has(first.run) ? [[first.run, first] as const] : [],
        ),
      ).values(),
    ],
  };
}

function receiptsAt(path: string): Receipt[] {
  let found: Receipt[];
  try {
    const files = statSync(path).isDirectory()
      ? readdirSync(path, { recursive: true, withFileTypes: true }).flatMap((one) =>
          one.isFile() ? join(one.parentPath, one.name) : [],
        )
      : [path];
    found = receiptsIn(files.map((file) => readFileSync(file, "latin1")).join("\n"), `in ${path}`);
  } catch (error) {
    throw new ExpectedError(`--against ${path} can't be read: ${messageOf(error)}`, undefined, { cause: error });
  }
  if (found.length === 0)
    throw new ExpectedError(
      `--against ${path} has no receipt; give the verdict messages that a webhook or chat received, or the output of firedrill verify --receipts`,
    );
  return found;
}
