import type { Plan } from "../../runner/core/index.ts";

interface PrintedPlan {
  readonly hash: string;
  readonly plan: Plan;
  readonly lagMs?: number;
  readonly refusals: readonly string[];
  readonly warnings: readonly string[];
}

export function readPrintedPlan(text: string): PrintedPlan | undefined {
  try {
    return JSON.parse(text) as PrintedPlan;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
