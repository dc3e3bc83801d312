import type { Scenario } from "../../scenarios/schema.ts";
import type { MeasuredWork } from "./judged-run.ts";
import type { FaultHistory, History } from "./run-history.ts";

/**
 * What stands in place of a fault while others work, and while a command runs: firedrill breaks nothing, and knows no
 * targets.
 */
export const workOfOthers = { id: "others", kind: "observe" } as const;
export const workOfCommand = { id: "command", kind: "during" } as const;

/** Whether it is no fault, but the work of others that was measured. */
export function isMeasured({ kind }: Pick<FaultHistory, "kind">): boolean {
  return kind === workOfOthers.kind || kind === workOfCommand.kind;
}

/** Whether a drill only measures: a command, or the work of others. */
export function breaksNothing({ faults }: Pick<Scenario, "faults">): boolean {
  return faults.every(({ kind }) => kind === workOfCommand.kind);
}

/**
 * The work of others that a run has measured; undefined of a drill that broke something itself, and where nothing
 * began.
 */
export function measuredIn({ faults }: Pick<History, "faults">): MeasuredWork | undefined {
  const work = faults.find(isMeasured);
  if (!work) return undefined;
  const { kind, says, intentMs, injectedMs, failedMs, sightings } = work;
  const exitCode = sightings.find((one) => one.exitCode !== undefined)?.exitCode;
  return {
    of: kind === workOfCommand.kind ? "command" : "others",
    says,
    fromMs: intentMs,
    toMs: injectedMs ?? failedMs,
    ...(exitCode === undefined ? {} : { exitCode }),
  };
}
