import type { Scenario } from '../../scenarios/schema.ts';
import { approvalRule, type Environment } from '../environment/index.ts';
import type { Approval } from '../journal/index.ts';
import { drillFingerprint } from './fingerprint.ts';

/** An approval passed to a run, with the result of checking it. */
export interface GivenApproval extends Approval {
  /** Why it proves nothing: the signature is bad, or its signer may not approve. */
  readonly doubt?: string;
  /** Why it counts as self-approval by whoever runs the drill. */
  readonly own?: string;
}

/** What may need a second person's approval, and the approval given, if any. */
export interface ToApprove {
  readonly scenario: Scenario;
  readonly environment: Environment;
  /** What `firedrill plan` calls the plan; undefined for a drill that has none yet. */
  readonly planHash: string | undefined;
  /** `later` for a plan that is only shown. */
  readonly approval: GivenApproval | 'later' | undefined;
  /** Milliseconds since 1970. */
  readonly nowMs: number;
}

const hourMs = 3_600_000;
/** How far the clocks of two machines may differ. */
const clocksDifferMs = 5 * 60_000;

/** Why this lacks a second person's approval; empty if it has one, or needs none. */
export function whyNotApproved({ scenario, environment, planHash, approval, nowMs }: ToApprove): string[] {
  const rule = approvalRule(environment);
  if (approval === 'later' || (!rule && !approval)) return [];
  const what = planHash === undefined ? `drill ${scenario.name}` : `plan ${planHash}`;
  if (!approval) return [`environment ${environment.name} requires an approval, and nobody has approved ${what}`];

  const { by, at, hash, verified, doubt, own } = approval;
  const isOfDrill = hash === drillFingerprint(scenario, environment);
  if (!isOfDrill && hash !== planHash) return [`the approval by ${by} is for ${hash}, but this is ${what}`];
  if (isOfDrill && rule && rule.drillValidMs === undefined) return [`the approval by ${by} is for the whole drill, but environment ${environment.name} only accepts approvals of plans (requireApproval.drillDays)`];
  const ageMs = nowMs - Date.parse(at);
  const validMs = (isOfDrill ? rule?.drillValidMs : rule?.validMs) ?? Infinity;
  const valid = isOfDrill ? `${validMs / hourMs / 24} days` : `${validMs / hourMs} h`;
  return [
    ...(doubt === undefined ? [] : [`the approval by ${by} can't be trusted: ${doubt}`]),
    ...(rule?.signers !== undefined && !verified && doubt === undefined ? [`the approval by ${by} is not signed, but environment ${environment.name} requires a signature`] : []),
    ...(own === undefined ? [] : [`whoever runs a drill can't approve it, and ${own}`]),
    ...(rule && !(ageMs <= validMs) ? [`the approval by ${by} is dated ${at}, and is only valid for ${valid} in environment ${environment.name}`] : []),
    ...(ageMs < -clocksDifferMs ? [`the approval by ${by} is dated ${at}, which is in the future: the clock of one of the two machines is wrong`] : []),
  ];
}
