import { lackText } from "../../reports/words/gate.ts";
import { markFindingInWords } from "../../reports/words/marks.ts";
import { statusWords } from "../../reports/words/status.ts";
import { failingMembers, lacksOf, type Lack } from "../../runner/campaigns/index.ts";
import { exitCodes, messageOf, realClock, Refused, type Inventory } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { discover, requireVerifiedTls } from "../../runner/planning/index.ts";
import { otherPlatform } from "../../runner/platform/index.ts";
import { checkMarks, lockStore } from "../../runner/recovery/index.ts";
import { requireEnvironment } from "../platform/environment-file.ts";
import { lostRuns, recordsIn } from "../platform/locks.ts";
import { print, warn } from "../terminal/output.ts";
import { environmentFlag } from "../terminal/arguments.ts";
import type { OptionsOf } from "../options.ts";
import type { status } from "./command.ts";
import { withWorld } from "../platform/connect.ts";

/**
 * Read-only.
 * @returns 0 if the platform is healthy, 4 otherwise
 */
export async function healthCommand(options: OptionsOf<typeof status>): Promise<number> {
  const { environment } = await requireEnvironment(options, "to check");
  const { lacks, inventory } = await healthCheck(environment, {
    out: options.out,
    platform: environmentFlag(options),
    warn,
  });
  if (options.json) print(JSON.stringify({ environment: environment.name, lacks }));
  else
    print(
      lacks.length === 0
        ? `${environment.name} is healthy${inventory.kubernetes?.namespaced ? ", as far as is known without its nodes and other namespaces" : ""}`
        : lacks.map((lack) => `${lackText(lack)}${lack.mayBeMeant ? " (may be intentional)" : ""}`).join("\n"),
    );
  return lacks.length === 0 ? exitCodes.held : exitCodes.inconclusive;
}

interface HealthCheckOptions {
  readonly out: string;
  /** How the user named the environment, for the commands that it suggests. */
  readonly platform: string;
  readonly stop?: AbortSignal;
  warn?(line: string): void;
}

/** Read-only, over new connections. @throws if the platform can't be read, or is not the environment's */
export function healthCheck(
  environment: Environment,
  options: HealthCheckOptions,
): Promise<{ lacks: Lack[]; inventory: Inventory }> {
  const { platform, stop } = options;
  // Credentials that only read the platform may have no right to the lock.
  const withoutLock = (error: unknown): [] => {
    options.warn?.(`warning: ${statusWords.notSearched({ what: "the lock", why: messageOf(error) })}`);
    return [];
  };
  return withWorld(environment, async (world) => {
    await requireVerifiedTls(world, process.env);
    const { inventory, identity } = await discover(
      world,
      realClock,
      {
        kubernetes: environment.kubernetes !== undefined,
        namespaces: "readable",
      },
      stop,
    );
    const others = otherPlatform(environment, identity);
    if (others.length > 0) throw new Refused(others);
    const { refusals } = await checkMarks({ world, clock: realClock, out: options.out, usesReach: false });
    const lost = await lostRuns(await recordsIn([lockStore(environment, world, realClock)]).catch(withoutLock));
    const marked = [
      ...refusals.map((finding) => markFindingInWords(finding, platform)),
      ...lost.map((record) =>
        statusWords.broken({ what: statusWords.lost(record), todo: `firedrill recover --sweep ${platform}` }),
      ),
    ].map((why) => ({ what: environment.name, why, isError: true as const, mayBeMeant: false }));
    return { lacks: [...lacksOf(inventory), ...(await failingMembers(inventory, world, stop)), ...marked], inventory };
  });
}
