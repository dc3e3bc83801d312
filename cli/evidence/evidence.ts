import { existsSync, lstatSync } from "node:fs";
import { basename, join } from "node:path";
import { loadFormats } from "../../reports/format.ts";
import { dayHtml } from "../../reports/gameday/html.ts";
import { dayInWords } from "../../reports/words/day.ts";
import { recordWords, verifiedInWords } from "../../reports/words/evidence.ts";
import {
  dayFileName,
  evidenceOf,
  heldDay,
  judgeDay,
  readDay,
  testedRun,
  type Evidence,
  type HeldDay,
  type TestedRun,
} from "../../runner/campaigns/index.ts";
import { count, exitCodes, ExpectedError, messageOf, realClock, type ExitCode } from "../../runner/core/index.ts";
import { platformKey } from "../../runner/environment/index.ts";
import { journalFileName, verifyRun, type Receipt, type VerifiedRun } from "../../runner/journal/index.ts";
import { meant } from "../../scenarios/nearest.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { reportOf } from "../results/judged-run.ts";
import { listFolders, mayPass, momentOf, readEach } from "../results/read-runs.ts";
import { runningNow } from "../platform/locks.ts";
import { downloadMissing, downloadsIn } from "../store/download.ts";
import { localRecord } from "../store/local-record.ts";
import { environmentWithStore, fileIn } from "../store/open.ts";
import { queueBacklog } from "../platform/upload-queue.ts";
import { noSuchFolder } from "../terminal/mistyped.ts";
import { print } from "../terminal/output.ts";
import { EvidenceFolder } from "./folder.ts";
import { knownReceipts } from "./known-receipts.ts";
import { out as usualOut, type OptionsOf } from "../options.ts";
import type { evidence as declared } from "./command.ts";
import { requireSigners } from "./verify.ts";

/**
 * Writes a folder that an auditor can read and check without firedrill.
 * A drill that the guard refused before it started is not in it, because such a drill leaves no record.
 *
 * @returns 0 whatever the verdicts; 1, as `verify` does, if a record was changed; 4 if one can't be read
 * @throws StoreUnavailable, and writes nothing then
 */
export async function evidenceCommand({
  since,
  until,
  env,
  runs: kept,
  signers,
  against,
  journals,
  store,
  out,
}: OptionsOf<typeof declared>): Promise<ExitCode> {
  const fromMs = momentOf("--since", since);
  const untilMs = until === undefined ? realClock.wall() : momentOf("--until", until);
  if (fromMs >= untilMs)
    throw new ExpectedError(`--since is ${since}, which is not before ${until ?? "now"}; give an earlier time`);
  await requireSigners(signers);
  const chosen = (await chooseEnvironment({ env: fileIn(env) }, "name"))?.environment;
  const team = await environmentWithStore({ env: fileIn(env), store });
  if (!existsSync(kept) && (!team || kept !== usualOut.default)) throw noSuchFolder(kept, "--runs");
  const mayBeWithin = mayPass({ sinceMs: fromMs, untilMs });
  const stored = team ? await downloadMissing(team, kept, mayBeWithin) : { manifests: [], unreadable: [], pending: [] };
  if (team) queueBacklog(team, kept);
  const downloaded = new Map(stored.manifests.map(({ name }) => [name, downloadsIn(kept)]));
  const folderOf = (name: string): string => join(downloaded.get(name) ?? kept, name);
  // Colleagues who share a store may each reach the platform by their own context or tunnel.
  const isOf = ({ run, platform, environment }: TestedRun): boolean =>
    env === undefined || (chosen ? downloaded.has(run) || platform === platformKey(chosen) : environment === env);
  const isWithin = (at: string): boolean => Date.parse(at) >= fromMs && Date.parse(at) < untilMs;
  const isHere = (run: string): boolean =>
    [journalFileName, dayFileName].some((file) => existsSync(join(folderOf(run), file)));
  const known = await knownReceipts(kept, against, [...downloaded.keys()].map(folderOf));
  const verify = (journal: string, name: string): Promise<VerifiedRun> =>
    verifyRun(journal, signers, known.of(name)).then(verifiedInWords);
  const folder = await EvidenceFolder.create(out ?? `evidence-${dayOf(fromMs)}-to-${dayOf(untilMs)}`);
  try {
    const { html } = await loadFormats();
    const isRunning = await runningNow();
    const others = new Set<string>();
    const seen = new Set<string>();
    /** Left out on purpose, rather than unreadable. */
    const skipped = new Set<string>();
    /** A copy doesn't count as a second test. The original is the folder that has the run's name, or else the first. */
    const countOnce = (run: string, name: string): void => {
      if (seen.has(run) || (name !== run && isHere(run))) {
        skipped.add(name);
        throw new ExpectedError(`it is a copy of ${run}, which counts once`);
      }
      seen.add(run);
    };
    const addRun = async (name: string): Promise<TestedRun | null> => {
      const source = folderOf(name);
      requireNoLink(source, journalFileName);
      const { run: judged } = await reportOf(source);
      if (judged.run.outcome === null && !downloaded.has(name) && (await isRunning(source, judged.run.id))) {
        skipped.add(name);
        throw new ExpectedError("it has not ended, and still seems to be running");
      }
      countOnce(judged.run.id, name);
      const tested = testedRun(judged, await verify(source, name));
      if (!isWithin(tested.startedAt)) return null;
      if (!isOf(tested)) {
        others.add(tested.environment);
        return null;
      }
      await folder.add(
        source,
        tested.run,
        html!.render(judged),
        (file) => journals && (tested.record.files.includes(file) || /^journal\.(?:ndjson|\d+\.sig)$/.test(file)),
      );
      return tested;
    };
    const folders = await listFolders(kept, downloaded);
    const { runs, odd, campaigns } = await readEach(folders, mayBeWithin, addRun);
    const isDayOf = ({ environment, startedAt }: HeldDay): boolean =>
      isWithin(startedAt) && (env === undefined || environment === (chosen?.name ?? env));
    const gamedays = await addDays(
      campaigns.flatMap(({ kind, folder: name }) => (kind === "game day" ? [folderOf(name)] : [])),
      isDayOf,
      { folder, verify, countOnce, journals },
    );
    const isMissed = ({ run }: Receipt): boolean => mayBeWithin(run) && !isHere(run);
    const missing = known
      .without(new Set([...seen, ...stored.pending.map((one) => one.folder)]))
      .filter(isMissed)
      .map((receipt) => ({ folder: receipt.run, why: recordWords.missing(receipt) }));
    const evidence = evidenceOf(
      withCampaigns(
        runs.filter((run) => run !== null),
        campaigns.map((one) => folderOf(one.folder)),
      ),
      [...odd, ...stored.unreadable, ...stored.pending, ...gamedays.odd, ...missing],
      { fromMs, untilMs },
      gamedays.days,
    );
    // Otherwise a typo would pass for proof that nothing was tested.
    if (evidence.runs.length === 0 && others.size > 0)
      throw new ExpectedError(
        `--env is ${env}, which has no runs in this period; ${meant(env!, [...others]) ?? `there are runs in ${[...others].join(", ")}`}`,
      );
    await folder.finish(evidence, chosen?.signingKey);
    print(closing(evidence, folder.path));
    const isChanged = [...evidence.runs, ...evidence.days].some(({ record }) => record.changes.length > 0);
    if (isChanged) return exitCodes.broken;
    const isUnreadable = (name: string): boolean =>
      downloaded.has(name) || (isHere(name) && !skipped.has(name) && mayBeWithin(name));
    const isIncomplete =
      stored.unreadable.length > 0 || [...odd, ...gamedays.odd].some((one) => isUnreadable(one.folder));
    return isIncomplete ? exitCodes.inconclusive : exitCodes.held;
  } catch (error) {
    await folder.remove();
    throw error;
  }
}

/** Older runs don't record their gate, but the gate lists them. */
function withCampaigns(runs: readonly TestedRun[], folders: readonly string[]): TestedRun[] {
  const campaigns = folders.flatMap((folder) => localRecord(folder) ?? []);
  const byRun = new Map(campaigns.flatMap((one) => one.runs.map((run) => [run, one.name] as const)));
  return runs.map((run) => ({ ...run, campaign: run.campaign ?? byRun.get(run.run) }));
}

interface Adding {
  readonly folder: EvidenceFolder;
  readonly journals: boolean;
  readonly verify: (journal: string, name: string) => Promise<VerifiedRun>;
  readonly countOnce: (run: string, name: string) => void;
}

/** Adds the selected game days; an unreadable one doesn't hold back the others. */
async function addDays(
  sources: readonly string[],
  isWanted: (day: HeldDay) => boolean,
  { folder, verify, countOnce, journals }: Adding,
): Promise<{ days: HeldDay[]; odd: Evidence["odd"] }> {
  const days: HeldDay[] = [];
  const odd: { folder: string; why: string }[] = [];
  for (const source of sources) {
    try {
      requireNoLink(source, dayFileName);
      const judged = judgeDay(await readDay(source));
      const day = heldDay(judged, await verify(join(source, dayFileName), basename(source)));
      countOnce(day.day, basename(source));
      if (!isWanted(day)) continue;
      // The findings that people filled in are only in report.md.
      await folder.add(
        source,
        day.day,
        dayHtml(dayInWords(judged)),
        (file) => file === "report.md" || (journals && /^day\.(?:ndjson|\d+\.sig)$/.test(file)),
      );
      days.push(day);
    } catch (error) {
      if (!(error instanceof ExpectedError)) throw error;
      odd.push({ folder: basename(source), why: messageOf(error) });
    }
  }
  return { days, odd };
}

/** A link may lead to another of this user's journals that isn't meant to be handed out. */
function requireNoLink(source: string, journal: string): void {
  if (lstatSync(join(source, journal), { throwIfNoEntry: false })?.isSymbolicLink())
    throw new ExpectedError("its journal is a link, and links are not followed");
}

function dayOf(ms: number): string {
  return new Date(ms).toISOString().slice(0, 10);
}

function closing({ runs, days, findings, odd }: Evidence, path: string): string {
  const open = findings.filter(({ state }) => state !== "addressed").length;
  const changed = [...runs, ...days.map((day) => ({ ...day, run: day.day }))].filter(
    ({ record }) => record.changes.length > 0,
  );
  return [
    `${count(runs.length, "test")}, ${count(open, "open finding")}, ${findings.length - open} addressed`,
    ...changed.map(({ run, record }) => recordWords.changed(run, record.changes)),
    ...odd.map(recordWords.leftOut),
    join(path, "evidence.html"),
  ].join("\n");
}
