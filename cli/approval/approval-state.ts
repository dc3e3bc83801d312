import type { ApprovalState } from "../../runner/campaigns/index.ts";
import { ExpectedError, realClock } from "../../runner/core/index.ts";
import { approvalRule, type Environment } from "../../runner/environment/index.ts";
import { drillFingerprint, whyNotApproved } from "../../runner/planning/index.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { drillWords, shellWords, type DrillWords } from "../terminal/arguments.ts";
import { inCheckout } from "../trust/from-branch.ts";
import { approvalPath } from "./approval-file.ts";
import { givenApproval } from "./given-approval.ts";

interface DrillToRun {
  readonly scenario: Scenario;
  readonly environment: Environment;
  /** The plan's hash; omitted when the plan is made too late for anyone to approve it. */
  readonly planHash?: string | undefined;
  readonly drill: DrillWords;
  readonly platform: readonly string[];
  readonly allowProtected: string | undefined;
  readonly out: string;
}

/** Looks for the approval that a drill would get if it ran now. */
export async function approvalState({
  scenario,
  environment,
  planHash,
  drill,
  platform,
  allowProtected,
  out,
}: DrillToRun): Promise<ApprovalState> {
  const rule = approvalRule(environment);
  const words = [
    "firedrill",
    "approve",
    ...(planHash === undefined ? [] : [planHash]),
    ...drillWords({ drill: drill.drill, set: drill.set }, platform.map(inCheckout), allowProtected),
  ];
  const command = `${shellWords(words)}${rule?.signers === undefined ? "" : " --key <your SSH key>"}`;
  const file = inCheckout(approvalPath(planHash ?? drillFingerprint(scenario, environment), environment, out));
  const stateOf = (lacks: readonly string[]): ApprovalState => ({
    lacks,
    refusals: lacks.map((why) => `${why}; a second person must run: ${command}; the resulting file goes here: ${file}`),
    command,
    file,
  });
  if (!rule) return stateOf([]);
  try {
    const approval = await givenApproval({ plan: planHash, out }, environment, scenario);
    const lacks = whyNotApproved({ scenario, environment, planHash, approval, nowMs: realClock.wall() });
    return {
      ...stateOf(lacks),
      ...(approval && lacks.length === 0
        ? { by: [approval.by, ...(approval.cosigner ? [approval.cosigner.by] : [])].join(" and ") }
        : {}),
    };
  } catch (error) {
    if (error instanceof ExpectedError) return stateOf([error.message]);
    throw error;
  }
}
