import { trackedDrill } from "../../scenarios/former-names.ts";
import { approvalsGivenBy } from "../../scenarios/given-by.ts";
import { writtenIn, type Scenario } from "../../scenarios/schema.ts";
import { advice, hashOf, workOfCommand, slowHashOf, type Plan, type PlannedFault } from "../core/index.ts";
import {
  approvalRule,
  mayHavePrivateValues,
  platformIdentity,
  sharedSettings,
  type Environment,
} from "../environment/index.ts";
import type { Approval } from "../journal/index.ts";
import { routeOf } from "../kinds/index.ts";
import type { Identity } from "../platform/index.ts";
import { scopeOf } from "./repeats.ts";

export interface GivenApproval extends Approval {
  /** Why it proves nothing: the signature is bad, or its signer may not approve. */
  readonly doubt?: string;
  /** Why it counts as self-approval by whoever runs the drill. */
  readonly own?: string;
  /** The best of the file's other approvals, if the environment requires two. It may be the runner's own. */
  readonly cosigner?: GivenApproval;
}

interface ToApprove {
  readonly scenario: Scenario;
  readonly environment: Environment;
  readonly planHash: string | undefined;
  /** `later` for a plan that is only shown. */
  readonly approval: GivenApproval | "later" | undefined;
  /** Unix time. */
  readonly nowMs: number;
}

const hourMs = 3_600_000;
const clocksDifferMs = 5 * 60_000;

/** Why this lacks a second person's approval; empty if it has one, or needs none. */
export function whyNotApproved(input: ToApprove): string[] {
  const { environment, approval } = input;
  const rule = approvalRule(environment);
  if (rule?.lacksSigners) return [lackOfSigners(environment)];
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

/** The refusal for an environment whose approvals anybody could forge, with the lines to add. */
export function lackOfSigners({ name, limits, requireApproval }: Environment): string {
  const line = (setting: string): string =>
    requireApproval === true ? `"requireApproval: { ${setting} }"` : `"${setting}"`;
  const file = writtenIn(limits) ?? "its file";
  return `environment ${name} requires an approval, but names no signers, so anybody could forge one; list the approvers' public keys in an allowed signers file, and ${requireApproval === true ? "write in" : "add under requireApproval in"} ${file} ${line("signers: approvers")}, or accept unsigned approvals with ${line("signatures: 0")}`;
}

/** What the user of the running command can do about a missing approval. */
export function howToGetApproved({ faults }: Scenario, environment: Environment, planHash: string | undefined): string {
  const rule = approvalRule(environment);
  const key = rule?.signers === undefined && !rule?.lacksSigners ? "" : " --key <your SSH key>";
  switch (approvalsGivenBy()) {
    case "option":
      return `a second person has to approve it: ${advice("approve", planHash ?? "<hash>")}${key}; then add --plan and --approval`;
    case "folder":
      return `a second person has to approve it, and put the file into the approvals folder: ${advice("approve")}${key}`;
    case "none":
      return faults.some(({ kind }) => kind === workOfCommand.kind)
        ? `this command takes no approval, so run your command yourself; probes that only read and don't log in can watch meanwhile without one: ${advice("during --for", "<time>")}`
        : "this command takes no approval, so put the probes into a drill with faults: [], and use firedrill run";
  }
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

export interface Fingerprinted {
  readonly scenario: Scenario;
  readonly environment: Environment;
  readonly identity: Identity;
  readonly plan: Plan;
  readonly seed: number;
}

/**
 * Identifies what a drill would hit and how: the resolved drill, the platform's identity, the environment file, and
 * each fault's targets and originals. It starts with the seed, so that the same targets can be drawn again. Never
 * shorten it: finding two drills with the same 64 bits takes only 2^32 tries.
 *
 * @returns `<seed>-<SHA-256>`
 */
export function fingerprint({ scenario, environment, identity, plan, seed }: Fingerprinted): string {
  // Further sources only share the requests of the observer that was approved.
  const observers = plan.observers?.filter((group) => !("areExtraSources" in group)) ?? [];
  return `${seed}-${hashFor(scenario, environment)([whatItDoes(scenario), platformIdentity(environment), whatItSays(environment), environment.watchdog ?? null, identity, plan.zones, plan.faults.map(essence), ...(plan.responses ? [plan.responses.map(essence)] : []), ...observers])}`;
}

/** Journals and approvals have the hash, and all that went into it except the private values. */
function hashFor(scenario: Scenario, environment: Environment): (value: unknown) => string {
  return mayHavePrivateValues(scenario, environment) ? slowHashOf : hashOf;
}

/**
 * Identifies a resolved drill on one platform, whatever targets it draws. Its selections and limits are included.
 *
 * @returns `<name>-<SHA-256>`
 */
export function drillFingerprint(scenario: Scenario, environment: Environment): string {
  return `${scenario.name}-${hashFor(scenario, environment)([whatItDoes(scenario), platformIdentity(environment), whatItSays(environment)])}`;
}

function whatItDoes(scenario: Scenario): unknown {
  // An approval is for the faults' full time, which undoEarly can only shorten.
  const { title: _title, why: _why, failsWhen: _tests, undoEarly: _undoEarly, ...drill } = trackedDrill(scenario);
  // Stored approvals of the autoscaling drills are hashes with this value, and `lab` doesn't affect what a run does.
  if (drill.lab === "autoscaling") drill.lab = "none";
  // It is for a Service, whichever pods and ways in it has at the time.
  const ofServices = Object.entries({ ...drill.probes }).flatMap(([name, spec]) => {
    const { pods, ways, ...serviceRoute } = routeOf(spec) ?? {};
    const every = ways?.everyAlone === undefined ? {} : { every: ways.everyAlone };
    return pods || ways ? [[name, { ...spec, ...every, serviceRoute }] as const] : [];
  });
  return ofServices.length === 0 ? drill : { ...drill, probes: { ...drill.probes, ...Object.fromEntries(ofServices) } };
}

/**
 * Everything in an environment that affects what a run does, including keys added later. Excludes what may differ
 * between two people who mean the same: how they log in, where their files are, and who is notified. Clusters and
 * accounts are identified by id. The watchdog counts only for a plan: a schedule generated for a cluster adds one, and
 * must keep its drills' approvals.
 */
function whatItSays(environment: Environment): unknown {
  const shared = sharedSettings(environment) as Partial<Environment>;
  const { events, prometheus } = shared;
  // Stored approvals are hashes of this layout. It leaves nothing out.
  return {
    reach: {},
    commands: {},
    ...shared,
    events: { ...events, nats: unwrapped(events?.nats), kafka: unwrapped(events?.kafka) },
    prometheus: unwrapped(prometheus),
  };
}

/** A section that has only its address stands for that address. */
function unwrapped(section: object | undefined): unknown {
  const values: unknown[] = Object.values(section ?? {});
  return values.length === 1 ? values[0] : section;
}

/** The seed of a fingerprint; undefined if the text isn't one. */
export function seedOf(print: string): number | undefined {
  const seed = Number(/^(\d{1,10})-[0-9a-f]{64}$/.exec(print)?.[1]);
  return Number.isInteger(seed) && seed < 2 ** 32 ? seed : undefined;
}

/** Whether a replanned fault, or a step of it, does nothing that its approved plan doesn't cover. */
export function isWithin(approved: PlannedFault, fault: PlannedFault): boolean {
  const { repeat, rolling, targets } = approved;
  if (repeat) return scopeOf(fault).every((one) => repeat.scope.includes(one));
  if (rolling) return fault.targets.every(({ id }) => targets.some((target) => target.id === id));
  return isSameFault(approved, fault);
}

/** Whether a replanned fault is unchanged: the same targets, settings and originals. */
export function isSameFault(one: PlannedFault, other: PlannedFault): boolean {
  return hashOf(essence(one)) === hashOf(essence(other));
}

/**
 * Only the identity of targets counts. Their other details, such as who leads or a pod's node, may change at any time.
 */
function essence({ id, kind, targets, undo, settings, repeat }: PlannedFault): unknown {
  // The environment's part of the hash covers the code of an undo.
  const { undoDigest: _undoDigest, ...record } = undo ?? {};
  return [
    id,
    kind,
    targets.map((target) => [target.kind, target.id, target.name, target.namespace].join(" ")).sort(),
    undo && record,
    settings ?? null,
    ...(repeat ? [repeat.scope] : []),
  ];
}
