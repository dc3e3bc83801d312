import { mkdir, open, readFile } from "node:fs/promises";
import { join } from "node:path";
import {
  appendHere,
  ExpectedError,
  hasCode,
  messageOf,
  privateFile,
  privateFolder,
  writeRecord,
  createMask,
  type Mask,
  type Clock,
} from "../../core/index.ts";
import { recordSchema, type RecordOf, type ScheduleRecord } from "./state.ts";

export const stateFileName = "schedule.ndjson";
/** Version 0.3.0 rejects a state with keys that it doesn't know. So the records that have any are whole only here. */
const detailsFileName = "schedule-details.ndjson";

function withoutDetails(record: ScheduleRecord): ScheduleRecord {
  if (record.type === "begun") return { ...record, run: undefined };
  return record.type === "ended" ? { ...record, unhealthy: undefined } : record;
}

const lineOf = (record: ScheduleRecord): string => `${JSON.stringify(record)}\n`;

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
  const { records } = await readWhole(join(folder, stateFileName));
  const details = await readWhole(join(folder, detailsFileName));
  const whole = new Map(details.records.map((record) => [lineOf(withoutDetails(record)), record]));
  return records.map((record) => whole.get(lineOf(record)) ?? record);
}

/** @throws ExpectedError when the folder or the file can't be made, or a line before the last is not a record */
export async function openStateFile(folder: string, clock: Clock, mask: Mask = createMask()): Promise<StateFile> {
  const path = join(folder, stateFileName);
  try {
    await mkdir(folder, privateFolder);
    const records = await readRecords(folder);
    const [file, details] = [await openLog(path), await openLog(join(folder, detailsFileName))];
    await syncFolder(folder);
    return {
      records,
      async append(record) {
        const whole = recordSchema.parse({ ...record, at: new Date(clock.wall()).toISOString() });
        try {
          await writeRecord(whole, mask, async (safe) => {
            const line = lineOf(withoutDetails(safe));
            if (line !== lineOf(safe)) await details.append(lineOf(safe));
            await file.append(line);
          });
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
      close: async () => void (await Promise.all([file.close(), details.close()])),
    };
  } catch (error) {
    if (error instanceof ExpectedError) throw error;
    throw new ExpectedError(`the state of the schedule can't be kept in ${folder}: ${messageOf(error)}`, undefined, {
      cause: error,
    });
  }
}

async function openLog(path: string) {
  const { wholeBytes, isWhole } = await readWhole(path);
  const file = await open(path, appendHere, privateFile.mode);
  if (!isWhole) await file.truncate(wholeBytes);
  return { append: (line: string) => file.appendFile(line).then(() => file.sync()), close: () => file.close() };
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
