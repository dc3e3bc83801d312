import { join } from "node:path";
import { noLimit, readHistory, type RecordedHistory } from "../consistency/index.ts";
import { ExpectedError } from "../core/index.ts";
import type { History } from "./run-history.ts";

/**
 * The histories that a run's journal lists as complete, by probe. One that is missing or doesn't match comes with the
 * reason.
 */
export async function recordedHistories(
  folder: string,
  { recorded }: Pick<History, "recorded">,
): Promise<ReadonlyMap<string, RecordedHistory>> {
  const found = new Map<string, RecordedHistory>();
  for (const { probe, file, lines } of recorded) found.set(probe, await readRecorded(join(folder, file), lines));
  return found;
}

async function readRecorded(path: string, lines: number): Promise<RecordedHistory> {
  try {
    const read = await readHistory(path, "firedrill", noLimit);
    if (read.kind !== "etcd") return { why: `${path} is not a history of etcd` };
    const { history } = read;
    const there = 1 + history.length + history.watches.length + history.hashes.length;
    return there === lines ? history : { why: `${path} has ${there} lines and was written with ${lines}` };
  } catch (error) {
    if (error instanceof ExpectedError) return { why: error.message };
    throw error;
  }
}
