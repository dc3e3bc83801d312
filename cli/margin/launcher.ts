import { join, relative } from "node:path";
import { watchBeyond, type Launcher, type MarginRun } from "../../runner/campaigns/index.ts";
import { exitCodes, ExpectedError, FailedAfterStart, realClock } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import type { Kinds } from "../../runner/kinds/index.ts";
import { ownLab } from "../platform/environment-file.ts";
import { writeReports } from "../results/judged-run.ts";
import { keepJudged } from "../results/summaries.ts";
import { runHere } from "../run/run-here.ts";
import { drillWords, platformWords, shellWords, type NamedPlatform } from "../terminal/arguments.ts";
import { warn, warnOnce } from "../terminal/output.ts";
import type { VariedDrill } from "./varied-drill.ts";
import { saveRecord } from "../terminal/output-file.ts";

/**
 * Runs in this process: if it is killed, no run is left with nobody to end its faults early.
 *
 * @param folder the margin's own, which gets the drill of each run
 */
export function marginLauncher(
  drillAt: VariedDrill["at"],
  { kinds, environment, folder }: { readonly kinds: Kinds; readonly environment: Environment; readonly folder: string },
  options: NamedPlatform & { readonly out: string },
): Launcher<MarginRun> {
  const { out } = options;
  const platform = ownLab() ? [] : platformWords(options);
  return async ({ item: { number, value }, seed }, { id, signal, onEntry = () => {} }) => {
    try {
      const { text, set, scenario } = drillAt(value);
      const file = relative(".", join(folder, `drill-${number}.yaml`));
      saveRecord(file, text);
      const hasLoad =
        scenario.load !== undefined ||
        Object.values(scenario.probes).some((spec) => "rate" in spec && kinds.probes[spec.kind]?.traffic?.(spec));
      const judged = await runHere(options, {
        scenario,
        source: file,
        read: { file, text, bytes: Buffer.from(text), catalogueName: undefined },
        kinds,
        environment,
        seed: seed!,
        id,
        out,
        command: shellWords(["firedrill", "run", ...drillWords({ drill: file, set, seed }, platform, undefined)]),
        interrupt: signal,
        beyond: watchBeyond(scenario, hasLoad, realClock),
        // The highest value was confirmed for all of them.
        confirm: async () => {},
        onEntry,
        // Every run says the same about the environment.
        say: warnOnce,
      });
      for (const failure of (await writeReports(join(out, id), judged)).failures) warn(failure);
      await keepJudged(out, judged);
      return { exitCode: judged.verdict.exitCode, judged, error: "" };
    } catch (error) {
      if (!(error instanceof ExpectedError)) throw error;
      const exitCode = signal.aborted ? exitCodes.interrupted : error.exitCode;
      return { exitCode, judged: null, error: error.message, failedAfterStart: error instanceof FailedAfterStart };
    }
  };
}
