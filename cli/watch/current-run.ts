import { existsSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { isRunId, journalFileName } from "../../runner/journal/index.ts";
import { runNames } from "../../runner/recovery/index.ts";
import { recordsIn, withStores } from "../platform/lock-stores.ts";

/**
 * The run to show: the newest in the folder of runs or, for a named environment, the one that holds its lock on this
 * machine, wherever its folder is. A finished run stays until a newer one begins.
 *
 * @param now the folder of the run being shown
 * @param environment its name, when the user gave one
 * @returns undefined where there is none yet
 */
export async function currentRun(
  now: string | undefined,
  out: string,
  environment?: string,
): Promise<string | undefined> {
  const held = environment === undefined ? [] : await withStores({}, recordsIn);
  const underWay = held
    .filter(({ record }) => record.environment === environment && existsSync(join(record.folder, journalFileName)))
    .toSorted((a, b) => (a.record.since < b.record.since ? 1 : -1));
  if (underWay[0]) return underWay[0].record.folder;
  const newest = (await runNames(out)).find((name) => isRunId(name) && existsSync(join(out, name, journalFileName)));
  return newest === undefined || (now !== undefined && newest <= basename(now)) ? now : resolve(out, newest);
}
