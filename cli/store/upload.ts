import { readdirSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { storeWords } from "../../reports/words/store.ts";
import { dayFileName } from "../../runner/campaigns/index.ts";
import {
  exitCodes,
  ExpectedError,
  hasCode,
  messageOf,
  readPlain,
  realClock,
  replaceFile,
} from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import type { RunStore } from "../../runner/history/index.ts";
import { entriesIfAny, journalFileName } from "../../runner/journal/index.ts";
import { StoreUnavailable } from "../../runner/platform/index.ts";
import { runNames } from "../../runner/recovery/index.ts";
import { advising } from "../platform/environment-file.ts";
import { runningNow } from "../platform/locks.ts";
import type { Upload } from "../platform/upload-queue.ts";
import { isFolder } from "../terminal/arguments.ts";
import { noSuchFolder } from "../terminal/mistyped.ts";
import { print, warn } from "../terminal/output.ts";
import { onSignals, stopSignals } from "../terminal/processes.ts";
import { localRecord, mainFiles, packRecord, sizesOf, type LocalRecord } from "./local-record.ts";
import { completeLost } from "./lost-runs.ts";
import { environmentWithStore, withRunStore, type StoreOptions } from "./open.ts";

/** What a backlog or a slow store may add to a command. The rest waits for the next one. */
const maxUploadMs = 120_000;
/** A live run writes to its journal every second or so. */
const silentMs = 15_000;

/** Uploads the environment's records in `out` that are new or have grown. Never throws, and ends on Ctrl-C. */
export async function uploadPending(
  { environment, out, completesLost }: Upload,
  dead: ReadonlySet<string>,
): Promise<void> {
  const stop = new AbortController();
  const interrupt = (signal: string): void => stop.abort(new Error(`interrupted by ${signal}`));
  const cancel = realClock.schedule(realClock.now() + maxUploadMs, () => stop.abort(new Error("it takes too long")));
  try {
    await onSignals(stopSignals, interrupt, async () => {
      await findAndUpload(environment, out, dead, stop.signal);
      if (completesLost) await completeLost(environment, out, { stop: stop.signal });
    });
  } catch (error) {
    warn(advising(environment, () => storeWords.postponed(out, messageOf(error))));
  } finally {
    cancel();
  }
}

async function findAndUpload(
  environment: Environment,
  out: string,
  dead: ReadonlySet<string>,
  stop: AbortSignal,
): Promise<void> {
  const pending: LocalRecord[] = [];
  for (const name of await runNames(out)) {
    const record = recordIn(join(out, name));
    if (record && (await isPending(record, environment)) && (dead.has(record.name) || !(await isRunning(record))))
      pending.push(record);
  }
  if (pending.length === 0) return;
  const upload = async (store: RunStore): Promise<void> => {
    const { uploaded } = await uploadAll(pending, environment, store);
    if (uploaded > 0) warn(storeWords.uploaded(uploaded, store.where));
    // Listing renews the store's cache, which a team of read-only readers couldn't. One name in 64 ends like this.
    if (pending.some(({ name }) => /0[0-3]$/.test(name))) await Promise.allSettled([store.list()]);
  };
  await withRunStore(environment, upload, stop);
}

/**
 * `history --upload`: uploads the environment's records from anywhere below these folders, unless the store has them.
 *
 * @returns 0 if all are there now, otherwise 4
 */
export async function uploadCommand(folders: readonly string[], options: StoreOptions): Promise<number> {
  const environment = await environmentWithStore(options);
  if (!environment) throw new ExpectedError("--upload needs an environment file with a store; name one with --env");
  const found = [...new Set(folders.flatMap(recordFolders).flatMap(withItsRuns))].map((folder) => ({
    folder,
    record: recordIn(folder),
  }));
  const records = found.flatMap(({ record }) => record ?? []);
  const own = records.filter(({ environments }) => environments.some(({ name }) => name === environment.name));
  if (own.length === 0) {
    const others = [...new Set(records.flatMap(({ environments }) => environments.map(({ name }) => name)))];
    throw new ExpectedError(
      `there is no run of ${environment.name} in ${folders.join(", ")}; ${others.length > 0 ? `there are runs of ${others.join(", ")}` : "unpack any archives first"}`,
    );
  }
  const ready: LocalRecord[] = [];
  for (const record of own) if (!(await isRunning(record))) ready.push(record);
  const skipped = [...found.filter(({ record }) => !record), ...own.filter((one) => !ready.includes(one))];
  for (const { folder } of skipped) warn(storeWords.notUploaded(folder, "unfinished, or damaged"));
  return withRunStore(environment, async (store) => {
    const { uploaded, failed } = await uploadAll(ready, environment, store);
    await Promise.allSettled([store.list()]);
    const [there, others] = [ready.length - uploaded - failed, records.length - own.length];
    const parts = [
      storeWords.uploaded(uploaded, store.where),
      there && storeWords.alreadyThere(there),
      others && storeWords.ofOthers(others),
    ];
    print(parts.filter(Boolean).join("; "));
    return failed + skipped.length > 0 ? exitCodes.inconclusive : exitCodes.held;
  });
}

function recordFolders(top: string): string[] {
  if (!isFolder(top)) throw noSuchFolder(top, "--upload");
  const entries = readdirSync(top, { withFileTypes: true });
  if (entries.some(({ name }) => mainFiles.includes(name))) return [resolve(top)];
  return entries.flatMap((one) =>
    one.isDirectory() && !one.name.startsWith(".") ? recordFolders(join(top, one.name)) : [],
  );
}

/** The runs of a gate or a survey are beside its folder, and without them it proves nothing. */
function withItsRuns(folder: string): string[] {
  const runs = (recordIn(folder)?.runs ?? []).map((run) => join(dirname(folder), run));
  return [...runs.filter((run) => recordIn(run)), folder];
}

/** On a shared machine, another user's runs are theirs to upload. */
function recordIn(folder: string): LocalRecord | undefined {
  try {
    return localRecord(folder);
  } catch (error) {
    if (hasCode(error, "EACCES", "ENOENT")) return undefined;
    throw error;
  }
}

/** One bad record doesn't hold back the others. @throws StoreUnavailable */
async function uploadAll(records: readonly LocalRecord[], environment: Environment, store: RunStore) {
  const counts = { uploaded: 0, failed: 0 };
  for (const record of records) {
    try {
      const sizes = sizesOf(record);
      if (await store.upload(...(await packRecord(record)))) counts.uploaded += 1;
      markUploaded(markerOf(record, environment), sizes);
    } catch (error) {
      if (error instanceof StoreUnavailable) throw error;
      counts.failed += 1;
      warn(storeWords.notUploaded(record.folder, messageOf(error)));
    }
  }
  return counts;
}

/** With a marker, an upload needs no list of the store, and a run that has expired there stays away. */
function markerOf({ folder }: LocalRecord, { name }: Environment): string {
  return join(folder, `.uploaded-${encodeURIComponent(name)}`);
}

function markUploaded(marker: string, sizes: string): void {
  try {
    replaceFile(marker, sizes);
  } catch (error) {
    // Artifacts may be read-only, and a second upload does no harm.
    if (!hasCode(error, "EACCES", "EPERM", "EROFS", "ENOSPC")) throw error;
  }
}

/** A run that was made without this store, such as in another team's staging, is only uploaded on request. */
async function isPending(record: LocalRecord, environment: Environment): Promise<boolean> {
  const placeOf = ({ store }: Pick<Environment, "store">) => (typeof store === "object" ? store.url : store);
  const isOwn = record.environments.some(
    // A day records only its environment's name.
    (one) =>
      one.name === environment.name && (record.mainFile === dayFileName || placeOf(one) === placeOf(environment)),
  );
  return isOwn && (await readPlain(markerOf(record, environment))) !== sizesOf(record);
}

/** By its last entry too, as the files of an artifact that was just unpacked all look new. */
async function isRunning({ folder, name, mainFile }: LocalRecord): Promise<boolean> {
  if (mainFile !== journalFileName || !(await (await runningNow())(folder, name))) return false;
  const entries = entriesIfAny(folder);
  const isRecent = realClock.wall() - Date.parse(entries.at(-1)?.at ?? "") < silentMs;
  return isRecent && !entries.some(({ type }) => type === "run.ended");
}
