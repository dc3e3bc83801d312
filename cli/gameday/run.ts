import { hostname } from "node:os";
import { dirname, join, relative, resolve } from "node:path";
import { dayReasons, openingText } from "../../reports/words/day-lines.ts";
import { dayInWords } from "../../reports/words/day.ts";
import {
  dayFileName,
  dayVersion,
  isAnythingLeft,
  judgeDay,
  openDay,
  planDay,
  readDay,
  withCampaign,
  type Campaign,
  type DayBodies,
  type DayEntry,
  type DayJournal,
  type PlannedDrill,
} from "../../runner/campaigns/index.ts";
import { ExpectedError, notOurs, randomSeed, realClock, Refused } from "../../runner/core/index.ts";
import { keepReceipt, requireSigning, runId, signEnd } from "../../runner/journal/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { outsideHours } from "../../runner/planning/index.ts";
import { readGameday } from "../../scenarios/gameday.ts";
import { campaignHost } from "../campaign/host.ts";
import { planText } from "../plan/plan.ts";
import { stopSignals } from "../terminal/processes.ts";
import { platformWords, shellWords } from "../terminal/arguments.ts";
import { chooseEnvironment, type ChosenEnvironment } from "../platform/environment-file.ts";
import { mask, terminalColumns } from "../terminal/output.ts";
import { version } from "../version.js";
import { noteOwnRecord } from "../trust/agreements.ts";
import { requireMayRun } from "../trust/may-run.ts";
import { userAtHost } from "../who-runs.ts";
import { closingText, judgedIn, writeDay } from "./report.ts";
import { conduct } from "./conduct.ts";
import { monologue, onTerminal } from "./conversation.ts";
import { drillsOf } from "./drills.ts";
import { namedOptions, platformOfDay } from "./platform.ts";
import { whereStopWorks } from "../../reports/words/stop.ts";

interface GamedayRunOptions {
  readonly env?: string;
  readonly lab?: string;
  readonly seed?: number;
  readonly out: string;
  readonly yes?: boolean;
  readonly allowProtected?: string;
  readonly resume?: string;
}

type Platform = DayBodies["day.started"]["platform"];

/**
 * @param file not needed with --resume
 * @returns the worst exit code of the day's drills
 */
export async function gamedayRunCommand(file: string | undefined, options: GamedayRunOptions): Promise<number> {
  const attended = process.stdin.isTTY && process.stdout.isTTY;
  if (!attended && !options.yes)
    throw new ExpectedError(
      "there is no terminal, so nobody can answer; use one, or pass --yes: then nobody is asked, and the record says so",
    );
  const day =
    options.resume === undefined ? await newDay(file, options) : await dayAgain(options.resume, file, options);
  const interrupt = new AbortController();
  const { id, folder, out, chosen, platform, toApprove } = day;
  const platforms = new Map([[null, { environment: chosen.environment, flags: platformWords(platform) }]]);
  const { allowProtected } = options;
  const host = campaignHost({ kind: "game day", id, folder, out, platforms, allowProtected, approvesPlans: true });
  return withCampaign(host, { interrupt: interrupt.signal }, async (campaign) => {
    await campaign.requireApprovals(toApprove);
    return runDay(day, { campaign, attended, interrupt }, options);
  });
}

interface Session {
  readonly campaign: Campaign;
  readonly attended: boolean;
  readonly interrupt: AbortController;
}

async function runDay(
  { open, platform, chosen, out }: PreparedDay,
  { campaign, attended, interrupt }: Session,
  options: GamedayRunOptions,
): Promise<number> {
  const journal = await open();
  const started = journal.entries[0] as DayEntry & { type: "day.started" };

  const isInterrupted = (how: string): void => {
    if (!interrupt.signal.aborted)
      // Not about a run: the answer to Ctrl-C.
      conversation.say("The day is being ended; a drill that is under way is undone first …");
    interrupt.abort(new Error(dayReasons.interruptedBy(how)));
  };
  const conversation = attended
    ? onTerminal(process.stdin, process.stdout, realClock, () => isInterrupted("Ctrl-C"))
    : monologue(process.stdout);
  for (const signal of stopSignals) process.on(signal, () => isInterrupted(signal));

  const report = async (entries: readonly DayEntry[]): Promise<string> => {
    const judged = dayInWords(judgeDay(entries));
    const { paths, failures } = await writeDay(journal.folder, judged);
    for (const failure of failures) conversation.say(failure);
    return closingText(judged, shown(journal.folder), paths);
  };
  try {
    conversation.say(openingText(started, shown(journal.folder)));
    await conduct({
      journal,
      conversation,
      campaign,
      judged: judgedIn(out),
      planText: (planned, seed) =>
        planText(planned.scenario, chosen.environment, planned, {
          seed,
          columns: terminalColumns(process.stdout),
        }).trimEnd(),
      clock: realClock,
      interrupt: campaign.signal,
      unattended: options.yes === true,
      stopCommand: shellWords(["firedrill", "stop", ...platformWords(platform)]),
      stopWhere: whereStopWorks(chosen.environment, hostname()),
      recoverCommand: (run) =>
        shellWords(["firedrill", "recover", ...(run === null ? [] : [run]), ...(out === "runs" ? [] : ["--out", out])]),
      onStep: async () => void (await report(journal.entries)),
    });
  } finally {
    conversation.close();
    await journal.close();
    const say = (line: string): void => void process.stderr.write(`${line}\n`);
    await signEnd(join(journal.folder, dayFileName), chosen.environment, say);
    await keepReceipt(join(journal.folder, dayFileName), process.env, say);
    process.stdout.write(await report(await readDay(journal.folder)));
  }
  return judgeDay(await readDay(journal.folder)).exitCode;
}

interface PreparedDay {
  readonly id: string;
  readonly folder: string;
  /** Opens its journal, and records the start. */
  open(): Promise<DayJournal>;
  readonly platform: Platform;
  readonly chosen: ChosenEnvironment;
  readonly out: string;
  /** The drills that need an approval beforehand, as nobody will be there to approve their plans. */
  readonly toApprove: readonly PlannedDrill[];
}

async function newDay(file: string | undefined, options: GamedayRunOptions): Promise<PreparedDay> {
  if (file === undefined)
    throw new ExpectedError("give the file of the game day, or --resume with the folder of one that was killed");
  const gameday = await readGameday(file);
  const named = await platformOfDay(gameday, file, options);
  if (!named)
    throw new ExpectedError(
      `${file} names no environment; say where its drills are run, with environment in the file, --env or --lab`,
    );
  const { platform, chosen } = named;
  const kinds = await loadKinds(chosen.environment);
  const seed = options.seed ?? randomSeed();
  const steps = planDay(gameday, await drillsOf(gameday, file, kinds, chosen.environment), seed);
  const outside = outsideHours(gameday, { wallMs: realClock.wall(), takesMs: 0 });
  if (outside.length > 0) throw new Refused(outside);
  const toApprove = options.yes ? steps.filter((step) => step.kind === "drill") : [];

  await requireSigning(chosen.environment);
  const id = runId("gameday", realClock.wall());
  const folder = join(options.out, id);
  const open = async (): Promise<DayJournal> => {
    const journal = await openDay({ folder, clock: realClock, mask });
    await journal.append("day.started", {
      version: dayVersion,
      day: id,
      firedrill: version(),
      node: process.versions.node,
      command: shellWords(["firedrill", "gameday", "run", file, "--seed", String(seed), ...platformWords(platform)]),
      seed,
      gameday,
      file,
      environment: chosen.environment.name,
      platform,
      by: userAtHost(chosen.environment),
      steps,
      unattended: options.yes === true,
    });
    noteOwnRecord(journal.folder, chosen.environment);
    return journal;
  };
  return { id, folder, open, platform, chosen, out: options.out, toApprove };
}

/** Resumes a day: its plan stands, whatever the file says now. */
async function dayAgain(folder: string, file: string | undefined, options: GamedayRunOptions): Promise<PreparedDay> {
  if (file !== undefined || options.seed !== undefined)
    throw new ExpectedError(`a resumed day keeps its plan and seed: leave ${file ?? "--seed"} out`);
  const named = namedOptions(options);
  const strange = notOurs(join(folder, dayFileName));
  if (strange && !named)
    throw new ExpectedError(
      `${join(folder, dayFileName)} ${strange.why}, and could lead anywhere; if you trust it, name its platform with --env or --lab`,
    );
  const entries = await readDay(folder);
  const started = entries[0] as DayEntry & { type: "day.started" };
  const ended = entries.at(-1);
  if (ended?.type === "day.ended" && (ended.outcome === "finished" || ended.unhealthy) && !isAnythingLeft(entries))
    throw new ExpectedError(`game day ${started.day} is complete: there is nothing left to do`);
  const platform = named ?? started.platform;
  const chosen = await chooseEnvironment(platform);
  if (chosen?.environment.name !== started.environment) {
    throw new ExpectedError(
      `game day ${started.day} belongs to environment ${started.environment}, not to ${chosen?.environment.name ?? "none"}; name that one with --env or --lab`,
    );
  }
  if (!named && platform.env !== undefined) await requireMayRun({ ...chosen, record: folder });
  const outside = outsideHours(started.gameday, { wallMs: realClock.wall(), takesMs: 0 });
  if (outside.length > 0) throw new Refused(outside);
  await requireSigning(chosen.environment);
  const open = async (): Promise<DayJournal> => {
    const journal = await openDay({ folder, clock: realClock, mask, again: true });
    await journal.append("day.resumed", {
      by: userAtHost(chosen.environment),
      command: shellWords(["firedrill", "gameday", "run", "--resume", folder]),
      unattended: options.yes === true,
    });
    return journal;
  };
  return { id: started.day, folder, open, platform, chosen, out: shown(dirname(resolve(folder))), toApprove: [] };
}

/** Relative to the working folder if it is inside it. */
function shown(path: string): string {
  const short = relative(".", path);
  return short.startsWith("..") ? resolve(path) : short === "" ? "." : short;
}
