import { existsSync, mkdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { lostWords } from "../../reports/words/cleanup.ts";
import { ExpectedError, forEachConcurrently, privateFolder, replaceFile } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { linesIn, type Manifest, type RunStore, type StoredRuns } from "../../runner/history/index.ts";
import { fileHash, isRunId } from "../../runner/journal/index.ts";
import { StoreUnavailable } from "../../runner/platform/index.ts";
import type { StartedRuns } from "../../runner/recovery/index.ts";
import { reportOf, writeReports } from "../results/judged-run.ts";
import { isFolder } from "../terminal/arguments.ts";
import { noSuchRun } from "../terminal/mistyped.ts";
import { warn, writing } from "../terminal/output.ts";
import { environmentWithStore, withRunStore, type StoreOptions } from "./open.ts";

const maxConcurrentDownloads = 4;

/** Apart from this machine's own runs, so that `recover` never follows a colleague's journal. */
export function downloadsIn(out: string): string {
  return join(out, ".firedrill-store");
}

/** Whether `out` has all of a stored record. It lacks the end of one that was recovered on another machine. */
function isLocal({ name, files }: Manifest, out: string): boolean {
  return files.every((file) => {
    const path = join(out, name, file.name);
    const size = statSync(path, { throwIfNoEntry: false })?.size;
    return size !== undefined && (size === file.sizeBytes || linesIn(readFileSync(path)) >= file.lines);
  });
}

/**
 * Downloads a run, or a campaign with its runs.
 *
 * @returns its folder; undefined if there is no store, or it has no such run
 */
export async function downloadRun(name: string, out: string, options: StoreOptions): Promise<string | undefined> {
  const environment = isRunId(name) && (await environmentWithStore(options));
  if (!environment) return undefined;
  return withRunStore(environment, async (store) => {
    const get = async (names: readonly string[]): Promise<readonly Manifest[]> => {
      const { manifests, unreadable } = await downloadAll(store, await store.list((one) => names.includes(one)), out);
      if (unreadable[0]) throw new ExpectedError(`${unreadable[0].folder} can't be read: ${unreadable[0].why}`);
      return manifests;
    };
    const [manifest] = await get([name]);
    // A campaign's page links to the reports of its runs.
    for (const run of manifest?.campaign ? await get(manifest.campaign.runs) : []) {
      const folder = join(downloadsIn(out), run.name);
      for (const failure of (await writeReports(folder, (await reportOf(folder)).run)).failures) warn(failure);
    }
    return manifest && join(downloadsIn(out), name);
  });
}

/** The folder of a run or a campaign, given that folder, or its name in `out` or in the store. */
export async function findRun(name: string, out: string, options: StoreOptions): Promise<string> {
  const folder = [name, join(out, name)].find(isFolder) ?? (await downloadRun(name, out, options));
  if (folder === undefined) throw noSuchRun(name, out);
  return folder;
}

/** Downloads the wanted records that `out` lacks, and returns them. */
export function downloadMissing(
  environment: Environment,
  out: string,
  isWanted: (name: string) => boolean,
): Promise<TeamRecords> {
  return withRunStore(environment, async (store, started) => {
    const missing = await listMissing(store, started, out, isWanted);
    return { ...missing, ...(await downloadAll(store, missing, out)) };
  });
}

export interface TeamRecords extends StoredRuns {
  /** Runs that have begun, and whose record isn't there yet. */
  readonly pending: StoredRuns["unreadable"];
}

/** What the store has of the wanted runs, and `out` lacks. */
export async function listMissing(
  store: RunStore,
  started: StartedRuns,
  out: string,
  isWanted: (name: string) => boolean,
): Promise<TeamRecords> {
  const begun = await started.list();
  const { manifests, unreadable } = await store.list(isWanted);
  const stored = new Set([...manifests.map(({ name }) => name), ...unreadable.map(({ folder }) => folder)]);
  const isMissing = ({ folder }: { readonly folder: string }): boolean => !existsSync(join(out, folder));
  return {
    manifests: manifests.filter((one) => !isLocal(one, out)),
    unreadable: unreadable.filter(isMissing),
    pending: [...begun]
      .filter(([run]) => !stored.has(run) && isWanted(run))
      .map(([folder, hasEnded]) => ({ folder, why: lostWords.notUploaded(hasEnded) }))
      .filter(isMissing),
  };
}

async function downloadAll(store: RunStore, wanted: StoredRuns, out: string): Promise<StoredRuns> {
  const manifests: Manifest[] = [];
  const unreadable = [...wanted.unreadable];
  const failures = await forEachConcurrently(wanted.manifests, maxConcurrentDownloads, async (manifest) => {
    try {
      await download(store, manifest, join(downloadsIn(out), manifest.name));
      manifests.push(manifest);
    } catch (error) {
      if (error instanceof StoreUnavailable || !(error instanceof ExpectedError)) throw error;
      unreadable.push({ folder: manifest.name, why: error.message });
    }
  });
  if (failures.length > 0) throw failures[0];
  return { manifests, unreadable };
}

export async function download(store: RunStore, { name, files }: Manifest, folder: string): Promise<void> {
  for (const file of files) {
    const path = join(folder, file.name);
    if (existsSync(path) && (await fileHash(path)) === file.sha256) continue;
    const body = await store.read(name, file);
    await writing(path, () => {
      mkdirSync(folder, privateFolder);
      replaceFile(path, [body]);
    });
  }
}
