// Runs a drill beside a witness that outlasts it, in the lab, on hosts or on real kubelets.
import assert from "node:assert/strict";
import { setTimeout as wait } from "node:timers/promises";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import type { RunsFolder } from "../e2e/firedrill.ts";
import { verdictText } from "../verdict-text.ts";

/** Watches a platform without any of the runner's code. */
export interface Witness<Seen> {
  /** What is still in motion, such as a pod that is terminating or a second primary. Empty at rest. */
  unsettled(): Promise<readonly string[]>;
  /** How long nothing may be in motion. Default: 2 s. */
  readonly restMs?: number;
  /** How long the platform may take to get there. Default: 2 min. */
  readonly timeoutMs?: number;
  /** Only waits after *held*, as a sabotaged platform may never come to rest. */
  readonly mayStayBroken?: boolean;
  /** Called once, also if the drill throws. @returns all that it saw */
  stop(): Promise<Seen>;
  /** A sentence for each thing that the report has wrong. Called for every verdict. */
  contradictions(report: JudgedRun, seen: Seen): readonly string[];
}

type Runs = Pick<RunsFolder, "isEmpty" | "report">;

/**
 * Calls `run`, which writes a run to `runs`, and keeps the witness going until the platform is at rest.
 * @throws if it never is, or if the witness then contradicts the report
 */
export async function witnessed<T, Seen>(
  witness: Witness<Seen>,
  runs: Runs,
  run: () => Promise<T>,
): Promise<{ ended: T; seen: Seen }> {
  const { ended, seen, contradictions } = await compareWithWitness(witness, runs, run);
  if (contradictions.length > 0)
    assert.fail([`the witness contradicts “${verdictText(runs.report().verdict)}”`, ...contradictions].join("\n- "));
  return { ended, seen };
}

/** Like `witnessed`, but returns the contradictions. */
export async function compareWithWitness<T, Seen>(
  witness: Witness<Seen>,
  runs: Runs,
  run: () => Promise<T>,
): Promise<{ ended: T; seen: Seen; contradictions: string[] }> {
  const runToRest = async () => {
    const ended = await run();
    const report = runs.isEmpty() ? undefined : runs.report();
    const waits = report && (report.verdict.value === "held" || !witness.mayStayBroken);
    return { ended, report, unsettled: waits ? await waitForRest(witness) : [] };
  };
  const running = runToRest();
  const stopping = Promise.allSettled([running]).then(() => witness.stop());
  // If both fail, the drill's error is the one to show.
  await Promise.allSettled([stopping]);
  const { ended, report, unsettled } = await running;
  const seen = await stopping;
  const contradictions = [
    ...unsettled.map((what) => `the platform never came to rest: ${what}`),
    ...(report ? witness.contradictions(report, seen) : []),
  ];
  return { ended, seen, contradictions };
}

/** @returns what was still in motion at the timeout */
async function waitForRest(witness: Witness<unknown>): Promise<readonly string[]> {
  const { restMs = 2_000, timeoutMs = 120_000 } = witness;
  const deadlineMs = performance.now() + timeoutMs;
  for (let restingSinceMs = Infinity; ; await wait(restMs / 4)) {
    const askedMs = performance.now();
    const unsettled = await witness.unsettled();
    restingSinceMs = unsettled.length > 0 ? Infinity : Math.min(restingSinceMs, performance.now());
    if (askedMs - restingSinceMs >= restMs || (unsettled.length > 0 && askedMs > deadlineMs)) return unsettled;
  }
}
