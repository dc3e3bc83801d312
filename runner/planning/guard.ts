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
  type Target,
} from "../core/index.ts";
import { denyProblems, whyTooLong, type Environment } from "../environment/index.ts";
import { machinesIn, type Kinds, type TrafficDemand } from "../kinds/index.ts";
import {
  unlistedMember,
  alarmsOf,
  usesPorts,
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
import { groupSums, missingTargets, passesShare, takenFromZones } from "./blast-radius.ts";
import { outsideHours, type Span } from "./calendar.ts";
import { damageByFaults, damageRefusals, type DamageBy } from "./damage.ts";
import { etcdRateRefusal, trafficRefusals, type EtcdDemand } from "./traffic.ts";
import { passedLimits, tooManyExternal, tooManyPodsOfWorkload } from "./limits.ts";
import { tooManyTasksOfService } from "./managed-guard.ts";
import { machinesAmongUnknownNodes } from "./namespaced.ts";
import { nodePoolSums } from "./node-pool-sums.ts";
import { hitsOwnMachine, withOwnPod } from "./own-machine.ts";
import { reachOf, takenAtOnce } from "./plan.ts";
import { already, describeSum, isHealthy, quorumSum } from "./quorum.ts";
import { worstTurns } from "./repeats.ts";
import { outsideScope } from "./scope.ts";
import { namespaceRefusals } from "./allowed-namespaces.ts";
import { targetPolicyRefusals } from "./target-policy.ts";
import { whyNotTolerated } from "./tolerance.ts";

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

type Check = (input: GuardInput) => Objection | readonly Objection[] | undefined;

const environmentChecks: readonly Check[] = [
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
  outsideScope,
  ownPlaceHit,
  tooManyZones,
  tooMany("instance"),
  tooMuchOfGroup,
  tooManyMembersDown,
  quorumLossForbidden,
  quorumLost,
  clusterNotKnown,
  machinesAmongUnknownNodes,
  namespaceNotAllowed,
  namespaceTerminating,
  tooMany("pod"),
  tooMany("node"),
  (input) => tooManyPodsOfWorkload(input, takenAtOnce),
  ...managedKinds.map(tooMany),
  tooManyTasksOfService,
  (input) => tooManyExternal(input, blastRadius(input)),
];

const selectFewer = "select fewer members";
const lookAgain = (): string => `look again: ${advice("plan")}`;

/** Why these faults must not be injected now; empty if they may. Anything that can't be determined is a reason too. */
export function guardRefusals(input: GuardInput): Refusal[] {
  const failures = (checks: readonly Check[], of = input): Objection[] => checks.flatMap((check) => check(of) ?? []);
  const ofTargets = worstTurns(input.faults).flatMap(({ faults, hit }) =>
    failures(targetChecks, { ...input, faults, hit: [...input.hit, ...hit] }),
  );
  return [
    ...asRefusals("environment", failures(environmentChecks)),
    ...input.faults.flatMap(({ id, objections }) => asRefusals("objection", objections, { kind: "fault", id })),
    ...asRefusals("target", distinctObjections(ofTargets)),
    ...damageRefusals([...damageByFaults(input.faults), ...(input.otherDamage ?? [])], input.environment),
    ...asRefusals("probe", failures([trafficNotAllowed, etcdAskedTooOften])),
  ];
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

/** Falls back on the inventory from before the run: the API that knows where the harness runs may be broken by now. */
function ownPlaceHit(input: GuardInput): Objection[] {
  const { ownPlace, ownHost, environment, faults, inventory, before } = input;
  const { zonesLost } = blastRadius(input);
  const seen = { ...inventory, kubernetes: inventory.kubernetes ?? before.kubernetes };
  const place = withOwnPod(ownPlace, ownHost, seen);
  const asPod = faults.flatMap((fault) => hitsItself(fault, zonesLost, place, environment, seen));
  return asPod.length > 0 ? asPod : faults.flatMap((fault) => hitsOwnMachine(fault, ownHost, environment, seen));
}

function tooManyZones(input: GuardInput): string | undefined {
  const { zonesLost } = blastRadius(input);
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
    const hit = blastRadius(input)[`${what}s`] ?? 0;
    const passed = passedLimits(input, `${what}s`, (limit) => hit > limit);
    return passed && `${count(hit, what)} would be hit, ${passed}`;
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

function tooManyMembersDown(input: GuardInput): string | undefined {
  const targets = input.faults.flatMap(takenAtOnce);
  const sum = quorumSum(targets, input.inventory);
  if (!sum)
    return (
      input.environment.etcd && unknownFor(input, "etcdMembersDown", "cannot tell how many etcd members would be down")
    );
  const doubtful = mayHostMembers(targets, input.inventory);
  const down = sum.down + sum.taken;
  const passed = passedLimits(input, "etcdMembersDown", (limit) => down > limit);
  if (passed !== undefined)
    return `${count(down, "etcd member")} would be down${already(sum.down, "unhealthy")}, ${membersUnlisted(input.inventory) ?? passed}`;
  const mayPass = passedLimits(input, "etcdMembersDown", (limit) => down + doubtful > limit);
  return (
    mayPass &&
    `${count(down + doubtful, "etcd member")} might be down, since the machines of ${doubtful} of them are unknown, and ${mayPass}`
  );
}

/**
 * Regardless of this plan's targets: a drill that permits quorum loss will cause it on a day when a member is already
 * down.
 */
function quorumLossForbidden({ scenario, environment }: GuardInput): string | undefined {
  if (environment.limits.quorumLoss !== "never" || scenario.limits.quorumLoss !== "expected") return undefined;
  return `drill ${scenario.name} says limits.quorumLoss: expected, but environment ${environment.name} says limits.quorumLoss: never; run it where etcd may lose its quorum`;
}

/** Members that can't be asked count as down, and raising a limit would be the wrong remedy. */
function membersUnlisted({ etcd }: Inventory): string | undefined {
  const unlisted = etcd?.members.filter(({ silence }) => silence === unlistedMember) ?? [];
  if (unlisted.length === 0) return undefined;
  return `counting ${unlisted.map(({ name, id }) => name || id).join(", ")}, to which no endpoint leads; list each member's own address under etcd.endpoints, not a load balancer's`;
}

function quorumLost({ scenario, environment, faults, inventory }: GuardInput): string | undefined {
  const takes = targetsOf(faults).length > 0;
  if (!environment.etcd || !takes || scenario.limits.quorumLoss === "expected") return undefined;
  const sum = quorumSum(faults.flatMap(takenAtOnce), inventory);
  if (!sum) return `quorum could not be calculated: etcd did not list its members; ${lookAgain()}`;
  const unless =
    environment.limits.quorumLoss === "never" ? selectFewer : "if that is intended, set limits.quorumLoss: expected";
  if (!sum.holds) return `etcd would lose quorum: ${describeSum(sum)}; ${membersUnlisted(inventory) ?? unless}`;
  const doubtful = mayHostMembers(faults.flatMap(takenAtOnce), inventory);
  if (sum.voters - sum.down - sum.taken - doubtful >= sum.needed) return undefined;
  return `etcd might lose quorum: ${describeSum(sum)}, but ${count(doubtful, "more voter")} may be on the machines to be hit, since their location is unknown; use the Name tags of the machines as member host names, or ${unless}`;
}

/** How many healthy voters with unknown machines could be on targets that host no known member. */
function mayHostMembers(targets: readonly Target[], inventory: Inventory): number {
  const homeless = inventory.etcd?.members.filter(
    (member, _, members) =>
      !member.learner &&
      targets.some(({ ports }) => usesPorts(member, members, ports)) &&
      member.instanceId === undefined &&
      isHealthy(member, inventory) &&
      !targets.some(({ etcdMember }) => etcdMember === member.id),
  );
  return Math.min(
    homeless?.length ?? 0,
    targets.filter(({ kind, etcdMember }) => kind === "instance" && etcdMember === undefined).length,
  );
}

function clusterNotKnown({ inventory, faults }: GuardInput): Objection[] {
  return faults.flatMap(({ id, targets }) =>
    missingTargets(targets, inventory.kubernetes).map((what) => faultWould(id, `hit ${what}; ${lookAgain()}`)),
  );
}

function namespaceNotAllowed({ scenario, environment, faults }: GuardInput): Objection[] {
  return faults.flatMap((fault) => namespaceRefusals(fault, scenario, environment));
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

function blastRadius({ faults, hit, before }: GuardInput): BlastRadius {
  return reachOf([...hit, ...faults], before);
}

function targetsOf(faults: readonly PlannedFault[]): PlannedFault["targets"] {
  return faults.flatMap((fault) => fault.targets);
}

/** The refusal when a limited quantity is unknown; undefined if no such limit is set. */
function unknownFor(
  { scenario, environment }: GuardInput,
  key: "zones" | "groupPercent" | "etcdMembersDown",
  says: string,
): string | undefined {
  const limit = scenario.limits[key] ?? environment.limits[key];
  return limit === undefined ? undefined : `${says}, and limits.${key} is ${limit}; ${lookAgain()}`;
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
