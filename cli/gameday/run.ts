import { hostname } from "node:os";
import { dirname, join, relative, resolve } from "node:path";
import { dayReasons, dayWords, openingText } from "../../reports/words/day-lines.ts";
import { dayInWords } from "../../reports/words/day.ts";
import { whereStopWorks } from "../../reports/words/stop.ts";
import {
  conduct,
  dayFileName,
  dayVersion,
  isAnythingLeft,
  judgeDay,
  openDay,
  planDay,
  readDay,
  startOf,
  withCampaign,
  type DayBodies,
  type DayEntry,
  type PlannedStep,
} from "../../runner/campaigns/index.ts";
import { ExpectedError, notOurs, randomSeed, realClock, Refused } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { keepReceipt, requireSigning, runId, signEnd } from "../../runner/journal/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { outsideHours } from "../../runner/planning/index.ts";
import { readGameday } from "../../scenarios/gameday.ts";
import { campaignHost, onePlatform } from "../campaign/host.ts";
import { findVariant } from "../drills/drill.ts";
import type { OptionsOf } from "../options.ts";
import { planText } from "../plan/plan-text.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { platformWords, shellWords } from "../terminal/arguments.ts";
import { mask, terminalColumns, warn } from "../terminal/output.ts";
import { stopSignals } from "../terminal/processes.ts";
import { noteOwnRecord } from "../trust/agreements.ts";
import { requireMayRun } from "../trust/may-run.ts";
import { version } from "../version.js";
import { userAtHost } from "../who-runs.ts";
import type { run as declared } from "./command.ts";
import { monologue, onTerminal } from "./conversation.ts";
import { drillsOf } from "./drills.ts";
import { watchHours } from "./edited-hours.ts";
import { People } from "./people.ts";
import { namedOptions, platformOfDay } from "./platform.ts";
import { dayReporter } from "./progress.ts";
import { closingText, judgedIn, writeDay } from "./report.ts";
import { stepsToResume, withoutSecrets } from "./secrets.ts";

type RunOptions = OptionsOf<typeof declared>;

interface PreparedDay {
  /** The first entry of its journal. */
  readonly started: DayBodies["day.started"];
  /** Unlike those in `started`, with their secrets. */
  readonly steps: readonly PlannedStep[];
  readonly folder: string;
  readonly out: string;
  readonly platform: DayBodies["day.started"]["platform"];
  readonly environment: Environment;
}

/**
 * @param file not needed with --resume
 * @returns the worst exit code of the day's drills
 */
export async function gamedayRunCommand(file: string | undefined, options: RunOptions): Promise<number> {
  const { resume, allowProtected, yes: unattended = false } = options;
  const { stdin, stdout } = process;
  const hasTerminal = stdin.isTTY && stdout.isTTY;
  if (!hasTerminal && !unattended)
    throw new ExpectedError(
      "there is no terminal, so nobody can answer; use one, or pass --yes: then nobody is asked, and the record says so",
    );
  const again = resume !== undefined;
  const day = again ? await dayAgain(resume, file, options) : await newDay(file, options);
  const { started, steps, folder, out, platform, environment } = day;
  const outside = outsideHours(started.gameday, { wallMs: realClock.wall(), takesMs: 0 });
  if (outside.length > 0) throw new Refused(outside);
  await requireSigning(environment);
  const editedHours = watchHours(started.file);

  const interrupt = new AbortController();
  const where = { id: started.day, folder, out, platforms: onePlatform(environment, platform) };
  const host = campaignHost({ kind: "game day", ...where, allowProtected, approvesPlans: true });
  return withCampaign(host, { interrupt: interrupt.signal }, async (campaign) => {
    // Nobody will be there to approve their plans.
    if (unattended && !again) await campaign.requireApprovals(steps.filter((step) => step.kind === "drill"));
    const journal = await openDay({ folder, clock: realClock, mask, again });
    if (again) {
      const command = shellWords(["firedrill", "gameday", "run", "--resume", folder]);
      await journal.append("day.resumed", { by: userAtHost(environment), command, unattended });
    } else {
      await journal.append("day.started", started);
      noteOwnRecord(folder, environment);
    }

    const onInterrupt = (how: string): void => {
      if (!interrupt.signal.aborted)
        // Not about a run: the answer to Ctrl-C.
        conversation.say("The day is being ended; a drill that is under way is undone first …");
      interrupt.abort(new Error(dayReasons.interruptedBy(how)));
    };
    const conversation = hasTerminal
      ? onTerminal(stdin, stdout, realClock, () => onInterrupt("Ctrl-C"))
      : monologue(stdout);
    for (const signal of stopSignals) process.on(signal, () => onInterrupt(signal));
    const report = async (entries: readonly DayEntry[]): Promise<string> => {
      const judged = dayInWords(judgeDay(entries));
      const { paths, failures } = await writeDay(folder, judged);
      for (const failure of failures) conversation.say(failure);
      return closingText(judged, shown(folder), paths);
    };
    try {
      conversation.say(openingText(startOf(journal.entries), shown(folder), again));
      const shared = { journal, clock: realClock, unattended };
      const people = new People({
        ...shared,
        conversation,
        interrupt: campaign.signal,
        stopCommand: shellWords(["firedrill", "stop", ...platformWords(platform)]),
        stopWhere: whereStopWorks(environment, hostname()),
      });
      await conduct(campaign, {
        ...shared,
        steps,
        editedHours,
        people,
        words: wordsFor(day),
        reporter: dayReporter(people, conversation, realClock),
        judged: judgedIn(out),
        onStep: async () => void (await report(journal.entries)),
      });
    } finally {
      conversation.close();
      await journal.close();
      await signEnd(join(folder, dayFileName), environment, warn);
      await keepReceipt(join(folder, dayFileName), process.env, warn);
      stdout.write(await report(journal.entries));
    }
    return judgeDay(journal.entries).exitCode;
  });
}

function wordsFor({ environment, out }: PreparedDay): ReturnType<typeof dayWords> {
  return dayWords(
    (planned, seed) =>
      planText(planned.scenario, environment, planned, { seed, columns: terminalColumns(process.stdout) }).trimEnd(),
    (run) =>
      shellWords(["firedrill", "recover", ...(run === null ? [] : [run]), ...(out === "runs" ? [] : ["--out", out])]),
  );
}

async function newDay(file: string | undefined, options: RunOptions): Promise<PreparedDay> {
  if (file === undefined)
    throw new ExpectedError("give the file of the game day, or --resume with the folder of one that was killed");
  const gameday = await readGameday(file);
  const named = await platformOfDay(gameday, file, options);
  if (!named)
    throw new ExpectedError(
      `${file} names no environment; say where its drills are run, with environment in the file, --env or --lab`,
    );
  const { platform } = named;
  const { environment } = named.chosen;
  const { seed = randomSeed(), out } = options;
  const drills = await drillsOf(gameday, file, await loadKinds(environment), environment);
  const steps = planDay(gameday, drills, seed);
  const started = {
    version: dayVersion,
    day: runId("gameday", realClock.wall()),
    firedrill: version(),
    node: process.versions.node,
    command: shellWords(["firedrill", "gameday", "run", file, "--seed", String(seed), ...platformWords(platform)]),
    seed,
    file,
    environment: environment.name,
    platform,
    by: userAtHost(environment),
    ...withoutSecrets({ gameday, steps }, drills.secrets),
    unattended: options.yes === true,
  };
  return { started, steps, folder: join(out, started.day), out, platform, environment };
}

/** Resumes a day: its plan stands, whatever the file says now. */
async function dayAgain(folder: string, file: string | undefined, options: RunOptions): Promise<PreparedDay> {
  if (file !== undefined || options.seed !== undefined)
    throw new ExpectedError(`a resumed day keeps its plan and seed: leave ${file ?? "--seed"} out`);
  const named = namedOptions(options);
  const strange = notOurs(join(folder, dayFileName));
  if (strange && !named)
    throw new ExpectedError(
      `${join(folder, dayFileName)} ${strange.why}, and could lead anywhere; if you trust it, name its platform with --env or --lab`,
    );
  const entries = await readDay(folder);
  const started = startOf(entries);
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
  const steps = await stepsToResume(entries);
  // This reads the drills into the snapshot. One that is missing only matters if its step is still to run.
  const variantFor = chosen.environment;
  await Promise.allSettled(
    steps.flatMap((step) => (step.kind === "drill" ? findVariant(step.drill, { variantFor }) : [])),
  );
  return { started, steps, folder, out: shown(dirname(resolve(folder))), platform, environment: chosen.environment };
}

/** Relative to the working folder if it is inside it. */
function shown(path: string): string {
  const short = relative(".", path);
  return short.startsWith("..") ? resolve(path) : short === "" ? "." : short;
}
