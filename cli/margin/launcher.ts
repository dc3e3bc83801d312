import { join, relative } from "node:path";
import { obstacleInWords } from "../../reports/words/endings.ts";
import { marginWords } from "../../reports/words/margin.ts";
import { watchBeyond, type Launcher, type MarginRun } from "../../runner/campaigns/index.ts";
import { exitCodes, ExpectedError, realClock, Refused, replaceFile, seedFor } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { runDrill } from "../../runner/execution/index.ts";
import type { Kinds } from "../../runner/kinds/index.ts";
import { lockStanding, lockStore } from "../../runner/recovery/index.ts";
import { keepJudged } from "../results/summaries.ts";
import { withWorld } from "../platform/connect.ts";
import { isUnderWay } from "../platform/locks.ts";
import { writeReports } from "../results/judged-run.ts";
import { drillOrigin, thisHost } from "../run/record.ts";
import { whoRuns } from "../who-runs.ts";
import { drillWords, shellWords } from "../terminal/arguments.ts";
import { warn } from "../terminal/output.ts";
import { thisProgram } from "../terminal/processes.ts";
import { noteOwnRecord } from "../trust/agreements.ts";
import type { VariedDrill } from "./varied-drill.ts";
import { campaignIn } from "../platform/campaign.ts";

interface LauncherInput {
  readonly drillAt: VariedDrill["at"];
  readonly kinds: Kinds;
  readonly environment: Environment;
  /** Where runs are kept. */
  readonly out: string;
  /** The margin's own folder, which gets the drill of each run. */
  readonly folder: string;
  /** `--env <file>` or `--lab <name>`; undefined in a temporary lab, which needs no watchdog. */
  readonly platform: readonly string[] | undefined;
  readonly seed: number;
}

/** Runs in this process: if it is killed, no run is left with nobody to end its faults early. */
export function marginLauncher(input: LauncherInput): Launcher<MarginRun> {
  const { drillAt, kinds, environment, out, folder, platform } = input;
  return async ({ item: { number, value } }, { id, signal }) => {
    try {
      const { text, set, scenario } = drillAt(value);
      const seed = seedFor(input.seed, `run ${number}`);
      const file = relative(".", join(folder, `drill-${number}.yaml`));
      replaceFile(file, text);
      noteOwnRecord(join(out, id), environment);
      const hasLoad =
        scenario.load !== undefined ||
        Object.values(scenario.probes).some((spec) => "rate" in spec && kinds.probes[spec.kind]?.traffic?.(spec));
      const judged = await runDrill({
        scenario,
        source: file,
        kinds,
        environment,
        seed,
        id,
        out,
        command: shellWords(["firedrill", "run", ...drillWords({ drill: file, set, seed }, platform ?? [], undefined)]),
        environmentFlag: shellWords(platform ?? []),
        by: whoRuns(environment, process.env),
        drillFile: await drillOrigin({ file, text, bytes: Buffer.from(text), catalogueName: undefined }),
        watchdog: platform && [...thisProgram(), "watchdog", ...platform],
        interrupt: signal,
        campaign: campaignIn(environment),
        beyond: watchBeyond(scenario, hasLoad, realClock),
        // The highest value was confirmed for all of them.
        confirm: async () => {},
        onEntry() {},
        say: warnOnce,
        host: thisHost(),
      });
      for (const failure of (await writeReports(join(out, id), judged)).failures) warn(failure);
      await keepJudged(out, judged);
      return { exitCode: judged.verdict.exitCode, judged, error: "" };
    } catch (error) {
      if (!(error instanceof ExpectedError)) throw error;
      return { exitCode: signal.aborted ? exitCodes.interrupted : error.exitCode, judged: null, error: error.message };
    }
  };
}

const warned = new Set<string>();

/** Every run says the same about the environment. */
function warnOnce(line: string): void {
  if (!warned.has(line)) warn(line);
  warned.add(line);
}

const watchdogWithinMs = 120_000;

/**
 * Waits for the watchdog of a run that was killed.
 *
 * @throws Refused when that run is alive after all, or has left something broken
 */
export function untilUndone(environment: Environment): Promise<void> {
  return withWorld(environment, async (world) => {
    const store = lockStore(environment, world, realClock);
    const untilMs = realClock.now() + watchdogWithinMs;
    for (;;) {
      const [holder, { busy, left }] = [await store.read(), await lockStanding(store, realClock)];
      const reasons = busy === undefined ? left : [busy];
      if (reasons.length === 0) return;
      if ((holder && isUnderWay(holder)) || realClock.now() > untilMs) throw new Refused(reasons.map(obstacleInWords));
      warnOnce(marginWords.waiting);
      await realClock.sleep(250);
    }
  });
}
