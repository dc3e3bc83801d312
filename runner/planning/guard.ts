import { observersNeed } from "../../scenarios/observers.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import {
  advice,
  asRefusals,
  count,
  distinctObjections,
  entryOf,
  faultWould,
  idInDrill,
  listed,
  managedKinds,
  refusalText,
  type BlastRadius,
  type Inventory,
  type ManagedKind,
  type Objection,
  type Plan,
  type PlannedFault,
  type Refusal,
} from "../core/index.ts";
import { denyProblems, whyTooLong, type Environment } from "../environment/index.ts";
import { machinesIn, type Kinds, type TrafficDemand } from "../kinds/index.ts";
import {
  alarmsOf,
  awsRefusals,
  etcdRefusals,
  kubernetesRefusals,
  type Identity,
  type OwnHost,
  type OwnPlace,
  type UnverifiedLink,
} from "../platform/index.ts";
import type { Unproven } from "../targets/index.ts";
import { hitsItself } from "./own-place.ts";
import { howToGetApproved, isWithin, whyNotApproved, type GivenApproval } from "./approval.ts";
import { blastRadiusOf, groupSums, missingTargets, passesShare, takenFromZones } from "./blast-radius.ts";
import { outsideHours, type Span } from "./calendar.ts";
import { damageByFaults, damageRefusals, type DamageBy } from "./damage.ts";
import { etcdRateRefusal, trafficRefusals, type EtcdDemand } from "./traffic.ts";
import { allHarmed, harmOf, type Harm } from "./harm.ts";
import { passedLimits, tooManyExternal, unknownFor } from "./limits.ts";
import { tasksNotKnown, tooManyTasksOfService } from "./managed-guard.ts";
import { machinesAmongUnknownNodes } from "./unknown-nodes.ts";
import { nodePoolSums } from "./node-pool-sums.ts";
import { hitsOwnMachine, withOwnPod } from "./own-machine.ts";
import { already } from "./quorum.ts";
import { quorumLossForbidden, quorumLost, tooManyMembersDown, unlistedQuorumLost } from "./quorum-guard.ts";
import { rebalancingNotAllowed } from "./rebalancing.ts";
import { worstTurns } from "./repeats.ts";
import { outsideScope } from "./scope.ts";
import { namespaceRefusals } from "./allowed-namespaces.ts";
import { targetPolicyRefusals } from "./target-policy.ts";
import { whyNotTolerated } from "./tolerance.ts";
import { tooManyPodsOfWorkload } from "./workload-limits.ts";

/** All of it is live: just read from the platform. */
export interface GuardInput {
  readonly scenario: Scenario;
  readonly environment: Environment;
  readonly inventory: Inventory;
  /** What is about to be broken: the whole plan before the run, one fault before its injection. */
  readonly faults: readonly PlannedFault[];
  /** What earlier faults have already broken; empty before the run. */
  readonly hit: readonly PlannedFault[];
  /** From their records; absent before the run. */
  readonly unproven?: Unproven | undefined;
  /** The platform as it was before the first fault; the same as `inventory` before the run. */
  readonly before: Inventory;
  readonly identity: Identity;
  readonly shortcomings?: readonly string[];
  /** The plan that somebody has approved, once the run has begun with it. */
  readonly approved?: Plan | undefined;
  /** The environment's name as the user typed it with --allow-protected. */
  readonly allowProtected?: string | undefined;
  readonly unverified?: readonly UnverifiedLink[] | undefined;
  /** The drill as it was approved, before its probes were resolved. */
  readonly written?: Scenario | undefined;
  readonly planHash?: string | undefined;
  /** A second person's approval; `later` if the plan is only being shown. */
  readonly approval?: GivenApproval | "later" | undefined;
  /** What the drill would send; checked only before the run, since it doesn't change. */
  readonly traffic?: readonly TrafficDemand[];
  /** The same for its etcd operations, apart from the usual probes. */
  readonly asksEtcd?: readonly EtcdDemand[];
  /** What its probes do beyond reading; it matters only for a drill without faults. */
  readonly probeChanges?: readonly string[];
  /** Which of its probes log in; likewise. */
  readonly probeLogins?: readonly string[];
  /** What its probes and responses may destroy for good; checked only before the run. */
  readonly otherDamage?: readonly DamageBy[];
  /** Where the harness itself runs, if it is a pod. */
  readonly ownPlace?: OwnPlace | undefined;
  readonly ownHost?: OwnHost | undefined;
  /** Now, and how long it may take from now until everything has recovered. */
  readonly span?: Span | undefined;
}

/** One of the worst moments of a plan, with all that would be harmed by then. */
interface Moment extends GuardInput {
  readonly harms: readonly Harm[];
  /** The harms of `hit`. */
  readonly earlier: readonly Harm[];
  /** Of both together. */
  readonly totals: Omit<BlastRadius, "etcdMembersDown">;
}

type Check<Input = Moment> = (input: Input) => Objection | readonly Objection[] | undefined;

const environmentChecks: readonly Check<GuardInput>[] = [
  protectedEnvironment,
  tlsNotVerified,
  ({ environment }) => denyProblems(environment).map(({ message }) => message),
  otherAccountOrRegion,
  otherCluster,
  otherKubernetes,
  alarmRaised,
  rightsMissing,
  notAsApproved,
  approvedByNobodyElse,
  outOfHours,
];

const targetChecks: readonly Check[] = [
  lastsTooLong,
  outlastsTolerance,
  bystandersHit,
  deniedOrNotOptedIn,
  rebalancingNotAllowed,
  outsideScope,
  ownPlaceHit,
  tooManyZones,
  tooMany("instance"),
  tooMuchOfGroup,
  tooManyMembersDown,
  quorumLossForbidden,
  quorumLost,
  unlistedQuorumLost,
  clusterNotKnown,
  machinesAmongUnknownNodes,
  namespaceNotAllowed,
  namespaceTerminating,
  tooMany("pod"),
  tooMany("node"),
  tooManyPodsOfWorkload,
  ...managedKinds.map(tooMany),
  tooManyTasksOfService,
  tasksNotKnown,
  (input) => tooManyExternal(input, input.totals),
];

const lookAgain = (): string => `look again: ${advice("plan")}`;

/** Why these faults must not be injected now; empty if they may. Anything that can't be determined is a reason too. */
export function guardRefusals(input: GuardInput): Refusal[] {
  const failures = (checks: readonly Check<GuardInput>[]): Objection[] => checks.flatMap((check) => check(input) ?? []);
  const ofTargets = worstMoments(input).flatMap((moment) => targetChecks.flatMap((check) => check(moment) ?? []));
  return [
    ...asRefusals("environment", failures(environmentChecks)),
    ...input.faults.flatMap(({ id, objections }) => asRefusals("objection", objections, { kind: "fault", id })),
    ...asRefusals("target", distinctObjections(ofTargets)),
    ...damageRefusals([...damageByFaults(input.faults), ...(input.otherDamage ?? [])], input.environment),
    ...asRefusals("probe", failures([trafficNotAllowed, etcdAskedTooOften])),
  ];
}

/** Falls back on what was read before the run: a fault that needs no cluster is planned without its API, which may be down. */
function worstMoments(input: GuardInput): Moment[] {
  const { before } = input;
  const inventory = { ...input.inventory, kubernetes: input.inventory.kubernetes ?? before.kubernetes };
  return worstTurns(input.faults, inventory).map(({ faults, hit }) => {
    const harms = faults.map((fault) => harmOf(fault, inventory));
    const earlier = [...input.hit, ...hit].map((fault) => harmOf(fault, before));
    const totals = blastRadiusOf([...earlier, ...harms], before);
    return { ...input, inventory, faults, harms, earlier, totals };
  });
}

/** The guard's refusals in words. */
export const refusalsFor = (input: GuardInput): string[] => guardRefusals(input).map(refusalText);

/**
 * Drops refusals that don't apply to a drill that only measures, and names the probes if they alone are why it does
 * more.
 */
function unlessOnlyLooking({ scenario, probeChanges = [] }: GuardInput, reasons: string[]): string[] {
  if (onlyLooks(scenario, probeChanges)) return [];
  return onlyLooks(scenario, [])
    ? reasons.map((reason) => `${reason} (this applies because ${probeChanges.join(", and ")})`)
    : reasons;
}

function protectedEnvironment(input: GuardInput): string[] {
  const reasons = protectionRefusals(input.environment, input.allowProtected);
  return input.allowProtected === undefined ? unlessOnlyLooking(input, reasons) : reasons;
}

/** A different name means the user has a different environment in mind, whether or not this one is protected. */
export function protectionRefusals(
  { name, protected: isProtected }: Environment,
  allowProtected: string | undefined,
): string[] {
  if (allowProtected !== undefined && allowProtected !== name)
    return [
      `--allow-protected names ${allowProtected || "nothing"}, but this is environment ${name}; check that you have the right environment file`,
    ];
  if (!isProtected || allowProtected === name) return [];
  return [`environment ${name} is protected; run it where it does no harm, or pass --allow-protected ${name}`];
}

/**
 * A man in the middle could impersonate the platform and steal the credentials. Also called on its own, before any
 * connection is made.
 */
export function tlsNotVerified({
  environment,
  unverified = [],
}: Pick<GuardInput, "environment" | "unverified">): string[] {
  if (!environment.protected) return [];
  return unverified.map(({ says, fix }) => `environment ${environment.name} is protected, and ${says}; ${fix}`);
}

function otherAccountOrRegion({ environment, identity }: GuardInput): string[] {
  return awsRefusals(environment, identity);
}

function otherCluster({ environment, identity, inventory }: GuardInput): string[] {
  const strangers = inventory.etcd?.strangers ?? [];
  return [
    ...etcdRefusals(environment, identity),
    ...strangers.map(
      ({ endpoint, why }) =>
        `${endpoint} ${why}, but etcd.endpoints in the environment file lists it as a member of ${environment.etcd?.clusterId}: have it rejoin that cluster, or remove it from the file`,
    ),
  ];
}

function otherKubernetes({ environment, inventory, identity }: GuardInput): string[] {
  // If the cluster wasn't read, nothing here touches it.
  return inventory.kubernetes ? kubernetesRefusals(environment, identity) : [];
}

/** An alarm that this drill raised, and will clear, only blocks faults that would raise another. */
function alarmRaised({ inventory, faults, hit }: GuardInput): string[] {
  const raises = (some: readonly PlannedFault[]): boolean => targetsOf(some).some(({ kind }) => kind === "member");
  return alarmsOf(inventory, { withOwn: !raises(hit) || raises(faults) }).map((alarm) => `etcd ${alarm}`);
}

function outOfHours(input: GuardInput): string[] {
  return unlessOnlyLooking(input, outsideHours(input.environment, input.span));
}

/** Permissions for the undo count as much as those for the injection: what can't be restored must not be broken. */
function rightsMissing({ shortcomings = [] }: GuardInput): readonly string[] {
  return shortcomings;
}

function notAsApproved({ approved, faults }: GuardInput): string[] {
  if (!approved) return [];
  return faults.flatMap((fault) => {
    const was = approved.faults.find(({ id }) => id === idInDrill(fault));
    if (was && isWithin(was, fault)) return [];
    return [
      `fault ${fault.id} no longer matches what was approved: it would now ${fault.says}; approved: ${was?.says ?? "no such fault"}; ${lookAgain()}`,
    ];
  });
}

/**
 * If the time is unknown, an approval counts as expired. A login needs one even to read, as it may read anybody's data.
 * Protection and hours guard against breaking things, and a freeze is when one most wants to watch.
 */
function approvedByNobodyElse(input: GuardInput): string[] {
  const { written: scenario = input.scenario, environment, planHash, approval, span } = input;
  const again = howToGetApproved(scenario, environment, planHash);
  return unlessOnlyLooking(
    { ...input, probeChanges: [...(input.probeChanges ?? []), ...(input.probeLogins ?? [])] },
    whyNotApproved({ scenario, environment, planHash, approval, nowMs: span?.wallMs ?? Infinity }).map(
      (why) => `${why}; ${again}`,
    ),
  );
}

/** Only faults with an undo have a duration. */
function lastsTooLong({ scenario, environment, faults }: GuardInput): Objection[] {
  return faults.flatMap((fault) => {
    const spec = entryOf(fault, scenario.faults);
    const key = spec?.for === undefined ? "minDuration" : "for";
    const why = fault.undo === null ? undefined : whyTooLong(spec?.[key], key, environment);
    return why === undefined ? [] : [faultWould(fault.id, why)];
  });
}

function outlastsTolerance({ scenario, written = scenario, environment, faults }: GuardInput): string[] {
  return faults.flatMap((fault) => whyNotTolerated(fault, written, environment) ?? []);
}

function bystandersHit({ scenario, faults }: GuardInput): Objection[] {
  const allowed = scenario.limits.bystanders ?? [];
  return faults.flatMap((fault) => {
    const others = (fault.bystanders ?? []).filter(({ roles }) => !roles.some((role) => allowed.includes(role)));
    if (others.length === 0) return [];
    const who = others.map(({ name, id, roles }) => `${name} (${id}, ${roles.join(", ") || "no role"})`).join(", ");
    return [
      faultWould(fault.id, `hit ${who} as well, without selecting them; allow them by role with limits.bystanders`),
    ];
  });
}

function deniedOrNotOptedIn({ environment, faults, inventory }: GuardInput): Objection[] {
  return faults.flatMap((fault) => {
    const messages = targetPolicyRefusals(fault, environment, inventory);
    if (messages.length === 0) return [];
    const summaries = targetPolicyRefusals(fault, environment, inventory, "would hit", { namesAllPods: false });
    return messages.map((message, index) => ({ message, summary: summaries[index]! }));
  });
}

function ownPlaceHit({ ownPlace, ownHost, environment, faults, inventory, totals }: Moment): Objection[] {
  const place = withOwnPod(ownPlace, ownHost, inventory);
  const asPod = faults.flatMap((fault) => hitsItself(fault, totals.zonesLost, place, environment, inventory));
  return asPod.length > 0 ? asPod : faults.flatMap((fault) => hitsOwnMachine(fault, ownHost, environment, inventory));
}

function tooManyZones(input: Moment): string | undefined {
  const { zonesLost } = input.totals;
  // Where the environment lists machines and names no zone, there are none to lose.
  const hasZones =
    input.before.instances.length > 0 || machinesIn(input.before).instances.some(({ zone }) => zone !== "");
  const lost = hasZones ? takenFromZones(input.faults).filter(({ zone }) => zone === "") : [];
  if (lost.length > 0)
    return unknownFor(
      input,
      "zones",
      `the zone of ${listed(
        lost.map(({ name }) => name),
        3,
      )} is not known`,
    );
  const passed = passedLimits(input, "zones", (limit) => zonesLost.length > limit);
  return passed && `${count(zonesLost.length, "zone")} would be lost (${zonesLost.join(", ")}), ${passed}`;
}

function tooMany(what: "instance" | "pod" | "node" | ManagedKind): Check {
  return (input) => {
    const hit = input.totals[`${what}s`] ?? 0;
    const passed = passedLimits(input, `${what}s`, (limit) => hit > limit);
    if (passed === undefined) return undefined;
    const hosts = new Set(input.harms.flatMap(allHarmed).map((one) => one.kind === what && one.goesWith));
    const names = targetsOf(input.faults).flatMap(({ id, name, node }) => (hosts.has(id) && !node ? name : []));
    return `${count(hit, what)} would be hit${names.length > 0 ? ` along with ${listed(names, 3)}` : ""}, ${passed}`;
  };
}

/** In a group of one, one instance is 100%: to hit such groups, set no percentage, or 100%. */
function tooMuchOfGroup(input: GuardInput): string[] {
  const { faults, inventory, unproven } = input;
  const { sums, unknown } = groupSums(faults, inventory, unproven);
  return [
    ...unknown.flatMap(
      (what) => unknownFor(input, "groupPercent", `cannot tell how much of the group would be down for ${what}`) ?? [],
    ),
    ...[...sums, ...nodePoolSums(faults, input, unproven?.away)].flatMap((sum) => {
      const { group, isWeighted, size, down, taken } = sum;
      const passed = taken > 0 ? passedLimits(input, "groupPercent", (limit) => passesShare(sum, limit)) : undefined;
      return passed === undefined
        ? []
        : [
            `${down + taken} of ${count(size, isWeighted ? "unit" : "instance")} of group ${group} would be down${already(down, "out of service")}, ${passed}`,
          ];
    }),
  ];
}

function clusterNotKnown({ inventory, faults }: GuardInput): Objection[] {
  return faults.flatMap(({ id, targets }) =>
    missingTargets(targets, inventory.kubernetes).map((what) => faultWould(id, `hit ${what}; ${lookAgain()}`)),
  );
}

function namespaceNotAllowed({ scenario, environment, harms }: Moment): Objection[] {
  return harms.flatMap((harm) => namespaceRefusals(harm, scenario, environment));
}

function namespaceTerminating({ inventory, faults }: GuardInput): string[] {
  const ending =
    inventory.kubernetes?.namespaces.filter(({ terminating }) => terminating).map(({ name }) => name) ?? [];
  const hit = new Set(targetsOf(faults).flatMap(({ namespace }) => namespace ?? []));
  return ending
    .filter((name) => hit.has(name))
    .map((name) => `namespace ${name} is terminating: nothing that is hit there would recover; select another`);
}

function trafficNotAllowed({ traffic = [], environment, span }: GuardInput): string[] {
  return trafficRefusals(traffic, environment, span?.takesMs);
}

function etcdAskedTooOften({ asksEtcd = [], environment }: GuardInput): string | undefined {
  return etcdRateRefusal(asksEtcd, environment);
}

function targetsOf(faults: readonly PlannedFault[]): PlannedFault["targets"] {
  return faults.flatMap((fault) => fault.targets);
}

/** What a drill's probes do beyond reading, one phrase each: `probe pay sends POST requests`. */
export function changesByProbes(
  { probes }: Pick<Scenario, "probes">,
  kinds: Kinds,
  environment: Environment,
): string[] {
  return Object.entries(probes).flatMap(([name, spec]) => {
    const { pods, machines } = observersNeed([spec]);
    const change =
      kinds.probes[spec.kind]?.sideEffect?.(spec, environment) ?? (pods || machines ? "starts observers" : undefined);
    return change === undefined ? [] : [`probe ${name} ${change}`];
  });
}

/**
 * A drill that only measures needs no confirmation, and protection and hours don't apply to it, nor approvals unless it
 * logs in. A load counts as breaking.
 *
 * @param probeChanges from {@link changesByProbes}
 */
export function onlyLooks({ faults, load }: Scenario, probeChanges: readonly string[]): boolean {
  return faults.length === 0 && load === undefined && probeChanges.length === 0;
}
