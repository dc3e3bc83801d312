import type { Finding } from "./facts.ts";

export type { Counterexample, Finding, FindingBasis, NamedOperation, ShownOperation, Violation } from "./facts.ts";
export type Verdict = Finding["verdict"];
export type CheckName = Finding["check"];

/** How much a check may take. */
export interface Budget {
  /** Whether the time is over. */
  over(): boolean;
  readonly memoryBytes: number;
}

export const noLimit: Budget = { over: () => false, memoryBytes: Infinity };
