import { messageOf, withDeadline, type Inventory } from "../../core/index.ts";
import {
  describeProblem,
  newProblems,
  resourceLabel,
  withoutRoutineChanges,
  type HealthProblem,
  type Unhealthy,
} from "../health.ts";
import type { CampaignHost, Policy } from "./contract.ts";

const checkEveryMs = 2_000;
/** A hung check must not hold up a campaign for ever. */
const checkTimeoutMs = 300_000;
/** The check after one run also serves as the one before the next, unless that begins later than this. */
const freshForMs = 10_000;

/** An environment's health during one campaign. What was already so at its first check may be intentional. */
export function healthMonitor(environment: string | null, host: CampaignHost, policy: Policy, interrupt: AbortSignal) {
  const { clock } = host;
  let atStart: readonly HealthProblem[] | undefined;
  let first: Inventory | undefined;
  let healthyAtMs = -Infinity;
  let unchecked: readonly string[] = [];
  let isCheckDue = false;

  async function check(): Promise<Unhealthy[]> {
    try {
      const ask = (signal: AbortSignal) => host.checkHealth(environment, signal);
      const found = await withDeadline(clock, checkTimeoutMs, "the health check", ask, interrupt);
      unchecked = found.unchecked;
      isCheckDue = false;
      const now = found.inventory;
      const problems = now
        ? withoutRoutineChanges(found.problems, { first: (first ??= now), now }, host.environments.get(environment)!)
        : found.problems;
      const before = (atStart ??= problems.filter((one) => !policy.unresolved?.includes(resourceLabel(one.resource))));
      return newProblems(problems, before)
        .filter((problem) => !policy.tolerates?.(problem, before))
        .map((problem) => ({ code: "lack", lack: describeProblem(problem) }));
    } catch (error) {
      return [{ code: "unchecked", of: "health", why: messageOf(error) }];
    }
  }

  return {
    wasHealthy: (): boolean => healthyAtMs > -Infinity,
    isFresh: (): boolean => clock.now() - healthyAtMs <= freshForMs,
    /** A run may have changed the environment, so the last check no longer counts. */
    invalidate: (): void => void (isCheckDue = true),
    isCheckDue: (): boolean => isCheckDue,
    unchecked: (): readonly string[] => unchecked,
    /** Polls until it is healthy or the time is up. An interrupt ends the wait, and blames nothing. */
    async settle(withinMs: number, onWait: (found: Unhealthy[]) => void): Promise<Unhealthy[]> {
      const untilMs = clock.now() + withinMs;
      for (let isFirst = true; ; isFirst = false) {
        const found = await check();
        if (interrupt.aborted) {
          isCheckDue ||= found.length > 0;
          return [];
        }
        if (found.length === 0) healthyAtMs = clock.now();
        if (found.length === 0 || clock.now() >= untilMs) return found;
        if (isFirst) onWait(found);
        await clock.sleep(checkEveryMs);
      }
    },
    async leftovers(): Promise<Unhealthy[]> {
      try {
        return (await host.leftovers(environment)).map((text) => ({ code: "left", text }));
      } catch (error) {
        return [{ code: "unchecked", of: "leftovers", why: messageOf(error) }];
      }
    },
  };
}
