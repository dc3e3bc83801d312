import { dirname } from "node:path";
import { readJournal, type Entry } from "../journal/index.ts";
import { readHistory } from "./history.ts";
import { judgeHistory, type JudgeOptions } from "./judge.ts";
import type { RunFacts } from "./judged-run.ts";
import { recordedHistories } from "./recorded-histories.ts";

export interface JudgeRunOptions extends Pick<JudgeOptions, "observations"> {
  /** Entries that could not be written any more. */
  readonly unwritten?: readonly Entry[];
}

/**
 * Judges a run by all that it has recorded, its journal and the histories beside it, as far as they tell: also a run
 * that never ended, one whose journal is damaged, and one of a newer firedrill.
 *
 * @param folder the folder of a run, or the path of its journal
 * @returns with what was wrong with the journal, one line each
 * @throws ExpectedError when nothing can be told
 */
export async function judgeRun(
  folder: string,
  { unwritten = [], ...keep }: JudgeRunOptions = {},
): Promise<{ run: RunFacts; problems: readonly string[] }> {
  const { entries, problems } = readJournal(folder);
  const history = readHistory(
    (function* () {
      yield* entries;
      yield* unwritten;
    })(),
  );
  const recorded = await recordedHistories(folder.endsWith(".ndjson") ? dirname(folder) : folder, history);
  return { run: judgeHistory(history, { ...keep, recorded }), problems };
}
