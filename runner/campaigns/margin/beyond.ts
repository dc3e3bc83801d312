import type { Scenario } from "../../../scenarios/schema.ts";
import type { Clock } from "../../core/index.ts";
import type { Afterwards, Beyond } from "../../execution/index.ts";
import type { Ending } from "../../journal/index.ts";

/** The shares of the load that a platform gets, one after another, until it recovers. */
const steps = [0.75, 0.5, 0.25, 0.1, 0, 0];
const longestStepMs = 60_000;

function stepMsOf({ recovery: { timeout, stableFor } }: Scenario): number {
  return Math.max(Math.min(timeout, longestStepMs), 2 * stableFor);
}

/** How much longer than the drill itself such a run may take. A step without load takes twice the time. */
export function extraMsOf(scenario: Scenario): number {
  return scenario.recovery.timeout + (steps.length + 3) * stepMsOf(scenario);
}

/**
 * What a run of a margin does on top of an ordinary run.
 *
 * @param hasLoad whether the drill sends HTTP requests
 */
export function watchBeyond(scenario: Scenario, hasLoad: boolean, clock: Clock): Beyond {
  const stepMs = stepMsOf(scenario);
  // Full load is kept on a failing service no longer than the drill's stop conditions allow.
  const patienceMs = Math.max(
    stepMs,
    Math.min(scenario.recovery.timeout, ...(hasLoad ? scenario.abort : []).map(({ badFor }) => badFor)),
  );

  /**
   * Waits for a platform that hasn't recovered, and lowers its load step by step. That happens within the run: in the
   * pause between two runs, its queues would drain.
   */
  async function afterwards(ending: Ending, platform: Afterwards): Promise<void> {
    if (ending.code === "recovered") return;
    // What was just recovering when the timeout ran out gets the time to show that it lasts.
    const hasWaited =
      ending.code === "no-baseline" ||
      (ending.code === "recovery-timeout" && ending.troubles.some(({ value }) => value === "bad"));
    for (const share of [...(hasWaited ? [] : [1]), ...(hasLoad ? steps : [0])]) {
      const fromMs = clock.now();
      if (share === 0 && hasLoad) {
        platform.setLoad(0);
        await platform.sleep(stepMs);
      }
      platform.setLoad(share || "min");
      const isBack = await platform.recovers(share === 1 && ending.code !== "recovery-timeout" ? patienceMs : stepMs);
      platform.note({ code: "load-step", share, forMs: Math.round(clock.now() - fromMs), isBack });
      if (isBack) return;
    }
  }

  return { patienceMs, longestMs: extraMsOf(scenario), afterwards };
}
