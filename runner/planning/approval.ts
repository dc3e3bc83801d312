import type { Scenario } from "../../scenarios/schema.ts";
import { approvalRule, type Environment } from "../environment/index.ts";
import type { Approval } from "../journal/index.ts";
import { drillFingerprint } from "./fingerprint.ts";

/** An approval passed to a run, with the result of checking it. */
export interface GivenApproval extends Approval {
  /** Why it proves nothing: the signature is bad, or its signer may not approve. */
  readonly doubt?: string;
  /** Why it counts as self-approval by whoever runs the drill. */
  readonly own?: string;
  /**
   * The best of the file's other approvals, where the environment requires two. It may be that of whoever runs the
   * drill.
   */
  readonly cosigner?: GivenApproval;
}

/** What may need a second person's approval, and the approval given, if any. */
export interface ToApprove {
  readonly scenario: Scenario;
  readonly environment: Environment;
  /** What `firedrill plan` calls the plan; undefined for a drill that has none yet. */
  readonly planHash: string | undefined;
  /** `later` for a plan that is only shown. */
  readonly approval: GivenApproval | "later" | undefined;
  /** Milliseconds since 1970. */
  readonly nowMs: number;
}

const hourMs = 3_600_000;
/** How far the clocks of two machines may differ. */
const clocksDifferMs = 5 * 60_000;

/** Why this lacks a second person's approval; empty if it has one, or needs none. */
export function whyNotApproved(input: ToApprove): string[] {
  const { environment, approval } = input;
  const rule = approvalRule(environment);
  if (approval === "later" || (!rule && !approval)) return [];
  if (!approval)
    return [
      `environment ${environment.name} requires ${rule?.needsTwo ? "the signatures of two people" : "an approval"}, and nobody has approved ${subjectOf(input)}`,
    ];
  if (!rule?.needsTwo) return flawsOf(approval, input);

  const { cosigner, own: _own, ...first } = approval;
  if (cosigner && !isSameSigner(approval, cosigner)) return [approval, cosigner].flatMap((one) => flawsOf(one, input));
  const flaws = flawsOf(first, input);
  return flaws.length > 0
    ? flaws
    : [
        `only ${approval.by} has signed ${subjectOf(input)}, and environment ${environment.name} requires two signers, since nothing proves who starts a run (to accept one, set requireApproval.signatures: 1)`,
      ];
}

/** One person may have several keys, and one key several certificates. */
export function isSameSigner(one: Approval, other: Approval): boolean {
  return one.by === other.by || (one.key !== undefined && one.key === other.key);
}

function subjectOf({ scenario, planHash }: ToApprove): string {
  return planHash === undefined ? `drill ${scenario.name}` : `plan ${planHash}`;
}

function flawsOf({ by, at, hash, verified, doubt, own }: GivenApproval, input: ToApprove): string[] {
  const { scenario, environment, planHash, nowMs } = input;
  const rule = approvalRule(environment);
  const isOfDrill = hash === drillFingerprint(scenario, environment);
  if (!isOfDrill && hash !== planHash) return [`the approval by ${by} is for ${hash}, but this is ${subjectOf(input)}`];
  if (isOfDrill && rule && rule.drillValidMs === undefined)
    return [
      `the approval by ${by} is for the whole drill, but environment ${environment.name} only accepts approvals of plans (requireApproval.drillDays)`,
    ];
  const ageMs = nowMs - Date.parse(at);
  const validMs = (isOfDrill ? rule?.drillValidMs : rule?.validMs) ?? Infinity;
  const valid = isOfDrill ? `${validMs / hourMs / 24} days` : `${validMs / hourMs} h`;
  return [
    ...(doubt === undefined ? [] : [`the approval by ${by} can't be trusted: ${doubt}`]),
    ...(rule?.signers !== undefined && !verified && doubt === undefined
      ? [`the approval by ${by} is not signed, but environment ${environment.name} requires a signature`]
      : []),
    ...(own === undefined ? [] : [`whoever runs a drill can't approve it, and ${own}`]),
    ...(rule && !(ageMs <= validMs)
      ? [`the approval by ${by} is dated ${at}, and is only valid for ${valid} in environment ${environment.name}`]
      : []),
    ...(ageMs < -clocksDifferMs
      ? [`the approval by ${by} is dated ${at}, which is in the future: the clock of one of the two machines is wrong`]
      : []),
  ];
}
