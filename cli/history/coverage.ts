import { join } from "node:path";
import { coveragePage, coverageText } from "../../reports/past/coverage.ts";
import { coverageWords } from "../../reports/words/coverage.ts";
import { coverageOf, readLiveServices, type LiveServices } from "../../runner/campaigns/index.ts";
import { ExpectedError, realClock } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { environmentNameOf, type RunSummary } from "../../runner/history/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { platformIds } from "../../runner/platform/index.ts";
import { out as usualOut, type OptionsOf } from "../options.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { fileIn } from "../store/open.ts";
import { isFolder } from "../terminal/arguments.ts";
import type { history } from "./command.ts";
import { show } from "./history.ts";
import { mayPass, momentOf } from "../results/read-runs.ts";
import { readTeamRuns } from "./team-runs.ts";
import { withVerifiedWorld } from "../platform/inspect.ts";

/** @returns 0 whatever the verdicts; 4 if the store or the platform couldn't be read */
export async function coverageCommand(options: OptionsOf<typeof history>): Promise<number> {
  const sinceMs = options.since === undefined ? -Infinity : momentOf("--since", options.since);
  const chosen = await chooseEnvironment({ env: fileIn(options.env), lab: options.lab }, "store");
  const team = await readTeamRuns({ ...options, env: chosen?.file ?? options.env }, mayPass({ sinceMs }));
  const all = team.runs
    .filter(({ summary }) => Date.parse(summary.startedAt) >= sinceMs)
    // What a damaged journal has lost may be what broke.
    .map(({ summary, problems }): RunSummary =>
      problems.length > 0 && summary.verdict === "held" ? { ...summary, verdict: "inconclusive" } : summary,
    );
  const environment = chosen ? environmentNameOf(chosen) : onlyEnvironment(all, options.out);
  const runs = all.filter((run) => !chosen || isOn(chosen.environment, run));
  const { live, failure } = chosen ? await readLive(chosen.environment, runs) : {};
  const coverage = coverageOf(runs, live, { environment, kinds: await loadKinds(), nowMs: realClock.wall() });
  const warnings = [
    ...(chosen ? [] : [coverageWords.noPlatform]),
    ...(runs.length < all.length ? [coverageWords.otherPlatform(all.length - runs.length, environment)] : []),
    ...(team.odd.length > 0 ? [coverageWords.unread(team.odd.map(({ folder }) => folder))] : []),
  ];
  const incomplete = [team.incomplete, failure].filter(Boolean).join("; ") || undefined;
  const pages = new Map(
    team.runs.flatMap(({ summary, folder, hasPage }) => (hasPage ? [[summary.run, folder] as const] : [])),
  );
  const pathOf = (run: string): string => {
    const folder = join(options.out, run);
    return options.out !== usualOut.default && isFolder(folder) ? folder : run;
  };
  return show({ ...coverage, warnings, incomplete }, options, {
    file: "coverage.html",
    page: (data) => coveragePage(data, pages),
    text: (data, style) => coverageText(data, style, pathOf),
  });
}

function onlyEnvironment(runs: readonly RunSummary[], out: string): string {
  const names = [...new Set(runs.map(({ environment }) => environment))];
  if (names.length === 1) return names[0]!;
  throw new ExpectedError(
    `${out} has ${names.length === 0 ? "no runs" : `runs of ${names.join(", ")}`}; name an environment file with --env`,
  );
}

/** Many platforms are called staging, and a cluster may have been built anew. */
function isOn({ aws, etcd, kubernetes }: Environment, { platform = {} }: RunSummary): boolean {
  const ids = platformIds({
    accountId: aws?.accountId,
    etcdClusterId: etcd?.clusterId,
    clusterUid: kubernetes?.clusterUid ?? kubernetes?.namespaceUid,
  });
  return Object.entries(ids).every(([what, id]) => (platform[what] ?? id) === id);
}

async function readLive(
  environment: Environment,
  runs: readonly RunSummary[],
): Promise<{ live?: LiveServices; failure?: string }> {
  const drilled = runs.flatMap(({ hits }) => hits.flatMap(({ service }) => service ?? []));
  try {
    return { live: await withVerifiedWorld(environment, (world) => readLiveServices(world, drilled, realClock)) };
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    return { failure: coverageWords.platformUnread(error.message) };
  }
}
