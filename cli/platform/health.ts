import { healthGapInWords, healthWords } from "../../reports/words/health.ts";
import { markFindingInWords } from "../../reports/words/marks.ts";
import { statusWords } from "../../reports/words/status.ts";
import {
  compareMembers,
  failingMembers,
  healthGaps,
  healthProblems,
  type HealthProblem,
} from "../../runner/campaigns/index.ts";
import { advice, messageOf, realClock, Refused, type Inventory } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { namespacesInWords, otherPlatform, type World } from "../../runner/platform/index.ts";
import { checkMarks, isOver, lockStore } from "../../runner/recovery/index.ts";
import { lostRuns, recordsIn } from "./locks.ts";
import { discoverAll, withVerifiedWorld } from "./inspect.ts";

interface HealthCheckOptions {
  readonly out: string;
  readonly stop?: AbortSignal;
  warn(line: string): void;
}

export interface Health {
  readonly problems: HealthProblem[];
  /** What could not be checked, in words. A platform without problems is only healthy if this is empty too. */
  readonly unchecked: string[];
  readonly inventory: Inventory;
}

/** Read-only, over new connections. @throws if the platform can't be read, or is not the environment's */
export function healthCheck(environment: Environment, options: HealthCheckOptions): Promise<Health> {
  const { stop } = options;
  return withVerifiedWorld(environment, async (world) => {
    const { inventory, identity } = await discoverAll(world, stop);
    const others = otherPlatform(environment, identity);
    if (others.length > 0) throw new Refused(others);
    const unseen = uncheckedPods(inventory);
    if (unseen) options.warn(`warning: with these credentials, the health check can't see ${unseen}`);
    const reported = healthProblems(inventory);
    // A member that is down or catching up would only be reported twice.
    const isEtcdUp = inventory.etcd && !reported.some(({ resource }) => resource.kind.startsWith("etcd"));
    const etcd = isEtcdUp ? await compareMembers(await world.etcd(), realClock, stop) : { problems: [], gaps: [] };
    const runs = await otherRuns(world, options.out);
    return {
      problems: [
        ...reported,
        ...etcd.problems,
        ...(await failingMembers(inventory, world, stop)),
        ...runs.left.map((message) => asProblem(environment, message)),
      ],
      unchecked: [...[...healthGaps(inventory, environment), ...etcd.gaps].map(healthGapInWords), ...runs.unchecked],
      inventory,
    };
  });
}

export function asProblem({ name }: Environment, message: string): HealthProblem {
  return { resource: { kind: "environment", name }, code: "error", message };
}

/** The faults that runs have left. AWS reports tags late, so the lock has to rule out a run that has only just died. */
async function otherRuns(world: World, out: string): Promise<{ left: string[]; unchecked: string[] }> {
  const { refusals, warnings } = await checkMarks({ world, clock: realClock, out, usesReach: false });
  const unchecked = warnings.filter(({ code }) => code === "not-searched").map(markFindingInWords);
  // Credentials that only read the platform may have no right to the lock.
  const locks = await recordsIn([lockStore(world.environment, world, realClock)]).catch((error: unknown) => {
    unchecked.push(statusWords.notSearched({ what: "the lock", why: messageOf(error) }));
    return [];
  });
  const lost = await lostRuns(locks);
  const holders = locks
    .flatMap(({ record }) => (isOver(record, realClock) ? [] : record))
    .filter(({ run, leavesNothing }) => !leavesNothing && !lost.some((one) => one.run === run));
  return {
    left: [
      ...refusals.map(markFindingInWords),
      ...lost.map((record) => statusWords.broken({ what: statusWords.lost(record), todo: advice("recover --sweep") })),
    ],
    unchecked: [...unchecked, ...holders.map(healthWords.underWay)],
  };
}

/** The pods that a health check could not list, in words; undefined if it saw those of every known namespace. */
function uncheckedPods({ kubernetes }: Inventory): string | undefined {
  const readable = kubernetes?.readableNamespaces;
  if (!readable || kubernetes.namespaces.every(({ name }) => readable.includes(name))) return undefined;
  return readable.length === 0 ? "any pods" : `pods outside ${namespacesInWords(readable)}`;
}
