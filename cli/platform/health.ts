import { markFindingInWords } from "../../reports/words/marks.ts";
import { statusWords } from "../../reports/words/status.ts";
import { failingMembers, healthProblems, type HealthProblem } from "../../runner/campaigns/index.ts";
import { advice, messageOf, realClock, Refused, type Inventory } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { namespacesInWords, otherPlatform } from "../../runner/platform/index.ts";
import { checkMarks, lockStore } from "../../runner/recovery/index.ts";
import { lostRuns, recordsIn } from "./locks.ts";
import { discoverAll, withVerifiedWorld } from "./inspect.ts";

interface HealthCheckOptions {
  readonly out: string;
  readonly stop?: AbortSignal;
  warn(line: string): void;
}

/** Read-only, over new connections. @throws if the platform can't be read, or is not the environment's */
export function healthCheck(
  environment: Environment,
  options: HealthCheckOptions,
): Promise<{ problems: HealthProblem[]; inventory: Inventory }> {
  const { stop } = options;
  // Credentials that only read the platform may have no right to the lock.
  const withoutLock = (error: unknown): [] => {
    options.warn(`warning: ${statusWords.notSearched({ what: "the lock", why: messageOf(error) })}`);
    return [];
  };
  return withVerifiedWorld(environment, async (world) => {
    const { inventory, identity } = await discoverAll(world, stop);
    const others = otherPlatform(environment, identity);
    if (others.length > 0) throw new Refused(others);
    const unchecked = uncheckedPods(inventory);
    if (unchecked) options.warn(`warning: with these credentials, the health check can't see ${unchecked}`);
    const { refusals } = await checkMarks({ world, clock: realClock, out: options.out, usesReach: false });
    const lost = await lostRuns(await recordsIn([lockStore(environment, world, realClock)]).catch(withoutLock));
    const marked = [
      ...refusals.map(markFindingInWords),
      ...lost.map((record) => statusWords.broken({ what: statusWords.lost(record), todo: advice("recover --sweep") })),
    ].map(
      (message) => ({ resource: { kind: "environment", name: environment.name }, code: "error", message }) as const,
    );
    const failing = await failingMembers(inventory, world, stop);
    return { problems: [...healthProblems(inventory), ...failing, ...marked], inventory };
  });
}

/** The pods that a health check could not list, in words; undefined if it saw those of every known namespace. */
function uncheckedPods({ kubernetes }: Inventory): string | undefined {
  const readable = kubernetes?.readableNamespaces;
  if (!readable || kubernetes.namespaces.every(({ name }) => readable.includes(name))) return undefined;
  return readable.length === 0 ? "any pods" : `pods outside ${namespacesInWords(readable)}`;
}
