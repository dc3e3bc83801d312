import { mkdir, open, readFile } from "node:fs/promises";
import { join } from "node:path";
import {
  appendHere,
  ExpectedError,
  hasCode,
  messageOf,
  privateFile,
  privateFolder,
  type Clock,
} from "../../core/index.ts";
import { recordSchema, type RecordOf, type ScheduleRecord } from "./state.ts";

export const stateFileName = "schedule.ndjson";

export type NewRecord = { [T in ScheduleRecord["type"]]: Omit<RecordOf<T>, "at"> }[ScheduleRecord["type"]];

export interface StateFile {
  readonly records: readonly ScheduleRecord[];
  /** Resolves after fsync. Throws ExpectedError if the write fails; nothing may be started then. */
  append(record: NewRecord): Promise<ScheduleRecord>;
  close(): Promise<void>;
}

/**
 * Skips a truncated last line; a missing folder has no records.
 *
 * @throws ExpectedError when any other line is invalid
 */
export async function readRecords(folder: string): Promise<ScheduleRecord[]> {
  return (await readWhole(join(folder, stateFileName))).records;
}

/** @throws ExpectedError when the folder or the file can't be made, or a line before the last is not a record */
export async function openStateFile(folder: string, clock: Clock): Promise<StateFile> {
  const path = join(folder, stateFileName);
  try {
    await mkdir(folder, privateFolder);
    const { records, wholeBytes, isWhole } = await readWhole(path);
    const file = await open(path, appendHere, privateFile.mode);
    if (!isWhole) await file.truncate(wholeBytes);
    await syncFolder(folder);
    return {
      records,
      async append(record) {
        const whole = recordSchema.parse({ ...record, at: new Date(clock.wall()).toISOString() });
        try {
          await file.appendFile(`${JSON.stringify(whole)}\n`);
          await file.sync();
        } catch (error) {
          throw new ExpectedError(
            `the state of the schedule can't be written, so nothing more is started: ${path}: ${messageOf(error)}`,
            undefined,
            { cause: error },
          );
        }
        records.push(whole);
        return whole;
      },
      close: () => file.close(),
    };
  } catch (error) {
    if (error instanceof ExpectedError) throw error;
    throw new ExpectedError(`the state of the schedule can't be kept in ${folder}: ${messageOf(error)}`, undefined, {
      cause: error,
    });
  }
}

async function readWhole(path: string): Promise<{ records: ScheduleRecord[]; wholeBytes: number; isWhole: boolean }> {
  let text: string;
  try {
    text = await readFile(path, "utf8");
  } catch (error) {
    if (hasCode(error, "ENOENT")) return { records: [], wholeBytes: 0, isWhole: true };
    throw new ExpectedError(`the state of the schedule can't be read: ${messageOf(error)}`, undefined, {
      cause: error,
    });
  }
  // Only complete lines count: nothing was started on the strength of a truncated one.
  const whole = text.slice(0, text.lastIndexOf("\n") + 1);
  const records = whole
    .split("\n")
    .slice(0, -1)
    .map((line, index) => recordOf(line, `${path}:${index + 1}`));
  return { records, wholeBytes: Buffer.byteLength(whole), isWhole: whole.length === text.length };
}

function recordOf(line: string, where: string): ScheduleRecord {
  try {
    return recordSchema.parse(JSON.parse(line));
  } catch (error) {
    throw new ExpectedError(
      `${where} is not a line of a schedule's state: ${line.slice(0, 60)}; another version wrote it, or somebody has edited it: give another --state, or fix that line`,
      undefined,
      { cause: error },
    );
  }
}

/** A new file only survives a crash once its folder is synced too. */
async function syncFolder(folder: string): Promise<void> {
  const handle = await open(folder, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
