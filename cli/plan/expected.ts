import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { expectationInWords } from "../../reports/words/expectations.ts";
import { counterpartsOf, expectedOf, summaryOf, type RunSummary } from "../../runner/history/index.ts";
import { hasCode, ignoreError, type Counterpart, type Expectation } from "../../runner/core/index.ts";
import { recordedDrill, type Environment } from "../../runner/environment/index.ts";
import { partsOfRunName } from "../../runner/journal/index.ts";
import type { Kinds } from "../../runner/kinds/index.ts";
import { predict, type Prepared } from "../../runner/planning/index.ts";
import { platformIds } from "../../runner/platform/index.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { isNoReport, parseReport } from "../results/judged-run.ts";

/** If a drill has run more often, the oldest runs are not read. */
const mostRuns = 20;

interface Drill {
  readonly scenario: Scenario;
  readonly environment: Environment;
  readonly kinds: Kinds;
  readonly out: string;
}

type EarlierRuns = () => Promise<readonly RunSummary[]>;

/** Read lazily. */
export function earlierRunsOf({ scenario, out }: Pick<Drill, "scenario" | "out">): EarlierRuns {
  let runs: Promise<readonly RunSummary[]> | undefined;
  return () => (runs ??= earlierRuns(out, scenario.name));
}

/** From the drill's earlier runs on this platform, or from the plan if there are none. */
export function expectationsFor(
  { scenario, environment, kinds, out }: Drill,
  earlier = earlierRunsOf({ scenario, out }),
): (prepared: Prepared) => Promise<readonly Expectation[]> {
  return async (prepared) =>
    expectedOf(
      {
        scenario: recordedDrill(prepared.scenario, kinds),
        environment,
        ...platformOf(environment, prepared),
        plan: prepared.plan,
        fromPlan: predict(prepared.scenario, kinds, prepared),
      },
      await earlier(),
    ).map(expectationInWords);
}

/** Earlier runs to compare its responses with. Reads nothing for a drill without responses. */
export function counterpartsFor(
  { scenario, environment, kinds }: Pick<Drill, "scenario" | "environment" | "kinds">,
  earlier: EarlierRuns,
): (prepared: Prepared) => Promise<readonly Counterpart[]> {
  return async (prepared) =>
    scenario.respond === undefined
      ? []
      : counterpartsOf(
          { scenario: recordedDrill(scenario, kinds), environment, ...platformOf(environment, prepared) },
          await earlier(),
        );
}

/** Identifies the cluster that answers now: the file may have been copied, or its cluster recreated. */
function platformOf({ enter }: Environment, { identity }: Prepared): { platform?: Readonly<Record<string, string>> } {
  return enter ? {} : { platform: platformIds(identity) };
}

/** From their reports: judging them again would take longer than the plan itself. */
async function earlierRuns(out: string, drill: string): Promise<RunSummary[]> {
  const folders = (await ignoreError(isMissing, readdir(out))) ?? [];
  const own = folders
    .filter((folder) => partsOfRunName(folder)?.drill === drill)
    .sort()
    .slice(-mostRuns);
  const runs: RunSummary[] = [];
  // One at a time: a long run's report has megabytes, of which little is kept.
  for (const folder of own)
    runs.push(...summaryIn((await ignoreError(isMissing, readFile(join(out, folder, "report.json"), "utf8"))) ?? ""));
  return runs;
}

/** A run with a missing or partial report is ignored. */
const isMissing = (error: unknown): boolean => hasCode(error, "ENOENT", "ENOTDIR");

function summaryIn(text: string): RunSummary[] {
  try {
    const report = parseReport(text);
    // The first versions had no score.
    return "score" in report ? [summaryOf(report)] : [];
  } catch (error) {
    if (isNoReport(error)) return [];
    throw error;
  }
}
