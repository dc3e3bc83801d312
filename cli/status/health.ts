import { basename, dirname } from "node:path";
import { problemText } from "../../reports/words/gate.ts";
import { healthWords } from "../../reports/words/health.ts";
import { recoverIn } from "../../reports/words/left-runs.ts";
import { statusWords } from "../../reports/words/status.ts";
import { describeProblem, healthState } from "../../runner/campaigns/index.ts";
import { exitCodes } from "../../runner/core/index.ts";
import { requireEnvironment } from "../platform/environment-file.ts";
import { asProblem, healthCheck } from "../platform/health.ts";
import { leftHere } from "../platform/locks.ts";
import { print, warn } from "../terminal/output.ts";
import type { OptionsOf } from "../options.ts";
import type { status } from "./command.ts";
import { hasEndedLab } from "./platform-check.ts";

/**
 * Read-only.
 * @returns 0 if the platform is healthy, 4 if it isn't or that is unknown
 */
export async function healthCommand(options: OptionsOf<typeof status>): Promise<number> {
  const chosen = await requireEnvironment(options, "to check");
  const { environment } = chosen;
  // Campaigns pass --error-file. They read their own journals, and need the problems as data in order to compare them.
  const isForCampaign = options.errorFile !== undefined;
  const { problems: found, unchecked, inventory } = await healthCheck(environment, { out: options.out, warn });
  // A journal knows of a fault long before AWS reports its tags.
  const left = (isForCampaign ? [] : await leftHere(options.out, [], chosen))
    .filter((run) => !hasEndedLab(run))
    .map((run) => ({ what: statusWords.notUndone(run), todo: recoverIn(basename(run.folder), dirname(run.folder)) }));
  const problems = [...found, ...left.map((one) => asProblem(environment, statusWords.broken(one)))];
  const lacks = problems.map(describeProblem);
  const health = healthState(problems, unchecked);
  if (options.json)
    print(
      JSON.stringify({ environment: environment.name, health, lacks, unchecked, ...(isForCampaign && { problems }) }),
    );
  else {
    const lines = {
      healthy: [healthWords.healthy(environment.name, Boolean(inventory.kubernetes?.namespaced))],
      unknown: [healthWords.unknown(environment.name)],
      unhealthy: lacks.map((lack) => `${problemText(lack)}${lack.mayBeMeant ? " (may be intentional)" : ""}`),
    }[health];
    print([...lines, ...unchecked.map(healthWords.notChecked)].join("\n"));
  }
  return health === "healthy" ? exitCodes.held : exitCodes.inconclusive;
}
