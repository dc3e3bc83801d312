import { storeWords } from "../../reports/words/store.ts";
import { ExpectedError } from "../../runner/core/index.ts";
import { environmentNameOf, type Filter, type ListedRun, type Listing } from "../../runner/history/index.ts";
import { meant } from "../../scenarios/nearest.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { listMissing, type TeamRecords } from "../store/download.ts";
import { environmentWithStore, fileIn, withRunStore, type StoreOptions } from "../store/open.ts";
import { queueBacklog } from "../platform/upload-queue.ts";
import { judgingProgress } from "../results/progress.ts";
import { readRuns } from "../results/read-runs.ts";

interface TeamRuns extends Pick<Listing, "odd" | "campaigns" | "incomplete"> {
  readonly runs: readonly ListedRun[];
}

type Options = StoreOptions & { readonly out: string; readonly json?: boolean | undefined };

/**
 * The runs in `--out` and in the store, each once; with `--env`, only that environment's.
 *
 * @param isWanted filters by name
 * @param preview which runs a terminal lists while the others are being judged
 */
export async function readTeamRuns(
  options: Options,
  isWanted: (name: string) => boolean,
  preview?: Filter,
): Promise<TeamRuns> {
  const file = fileIn(options.env);
  const chosen = await chooseEnvironment({ env: file }, "name");
  const only = chosen ? environmentNameOf(chosen) : options.env;
  const progress = process.stdout.isTTY && !options.json ? judgingProgress(process.stdout, preview, only) : undefined;
  const local = await readRuns(options.out, isWanted, progress);
  const { manifests, unreadable, pending, incomplete } = await readStored({ ...options, env: file }, isWanted);
  const stored = new Set(manifests.map(({ name }) => name));
  const runs = [
    ...local.runs.filter(({ summary }) => !stored.has(summary.run)),
    ...manifests.flatMap(({ name, run }): ListedRun[] =>
      run ? [{ summary: run.summary, problems: run.problems, folder: name, hasPage: false, isStored: true }] : [],
    ),
  ];
  const names = [...new Set(runs.map(({ summary }) => summary.environment))];
  if (!chosen && only !== undefined && !names.includes(only) && incomplete === undefined)
    throw new ExpectedError(
      `--env is ${only}, which has no such runs here; ${meant(only, names) ?? "give its file to read its store"}`,
    );
  return {
    runs: runs.filter(({ summary }) => only === undefined || summary.environment === only),
    campaigns: [
      ...local.campaigns.filter(({ folder }) => !stored.has(folder)),
      ...manifests.flatMap(({ name, campaign }) =>
        campaign
          ? { kind: campaign.kind, says: campaign.says, exitCode: campaign.exitCode, folder: name, page: null }
          : [],
      ),
    ],
    odd: [...local.odd.filter(({ folder }) => !stored.has(folder)), ...unreadable, ...pending],
    incomplete,
  };
}

async function readStored(
  options: Options,
  isWanted: (name: string) => boolean,
): Promise<TeamRecords & Pick<Listing, "incomplete">> {
  const none = { manifests: [], unreadable: [], pending: [] };
  try {
    const environment = await environmentWithStore(options);
    if (!environment) return none;
    const stored = await withRunStore(environment, (...store) => listMissing(...store, options.out, isWanted));
    queueBacklog(environment, options.out);
    const lost = stored.unreadable.map(({ folder }) => folder);
    return { ...stored, ...(lost.length > 0 && { incomplete: storeWords.unreadable(lost) }) };
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    return { ...none, incomplete: storeWords.onlyLocal(error.message) };
  }
}
