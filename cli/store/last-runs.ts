import { storeWords } from "../../reports/words/store.ts";
import { lastRun, type LastRun } from "../../runner/campaigns/index.ts";
import { ExpectedError } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { warn } from "../terminal/output.ts";
import { withRunStore } from "./open.ts";

/** Each drill's newest run among these and the store's, newest first. A store that fails is only a warning. */
export async function withStoredRuns(local: LastRun[], environment: Environment | undefined): Promise<LastRun[]> {
  if (environment?.store === undefined) return local;
  try {
    const { manifests } = await withRunStore(environment, (store) => store.list());
    const stored = manifests.flatMap(({ run }) =>
      run ? { ...lastRun(run.summary), ...(run.died && { died: run.died }) } : [],
    );
    const newestFirst = [...local, ...stored].sort((a, b) => Date.parse(b.at) - Date.parse(a.at));
    return [...Map.groupBy(newestFirst, ({ drill }) => drill).values()].map(([newest]) => newest!);
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    warn(storeWords.onlyLocal(error.message));
    return local;
  }
}
