import { problemText } from "../../reports/words/gate.ts";
import { describeProblem } from "../../runner/campaigns/index.ts";
import { exitCodes } from "../../runner/core/index.ts";
import { requireEnvironment } from "../platform/environment-file.ts";
import { healthCheck } from "../platform/health.ts";
import { print, warn } from "../terminal/output.ts";
import type { OptionsOf } from "../options.ts";
import type { status } from "./command.ts";

/**
 * Read-only.
 * @returns 0 if the platform is healthy, 4 otherwise
 */
export async function healthCommand(options: OptionsOf<typeof status>): Promise<number> {
  const { environment } = await requireEnvironment(options, "to check");
  const { problems, inventory } = await healthCheck(environment, { out: options.out, warn });
  const lacks = problems.map(describeProblem);
  // Campaigns pass --error-file, and need the problems as data in order to compare them.
  if (options.json)
    print(JSON.stringify({ environment: environment.name, lacks, ...(options.errorFile && { problems }) }));
  else
    print(
      lacks.length === 0
        ? `${environment.name} is healthy${inventory.kubernetes?.namespaced ? ", as far as is known without its nodes and other namespaces" : ""}`
        : lacks.map((lack) => `${problemText(lack)}${lack.mayBeMeant ? " (may be intentional)" : ""}`).join("\n"),
    );
  return lacks.length === 0 ? exitCodes.held : exitCodes.inconclusive;
}
