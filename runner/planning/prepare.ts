import { suggest } from "../../scenarios/nearest.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { isWall } from "../../scenarios/values.ts";
import {
  asRefusals,
  withCommandsLast,
  exitCodes,
  ExpectedError,
  messageOf,
  withDeadline,
  type Clock,
  type Counterpart,
  type Expectation,
  type Inventory,
  type Plan,
  type Refusal,
} from "../core/index.ts";
import { wallsOf } from "../environment/index.ts";
import { needsOf, type Kinds } from "../kinds/index.ts";
import {
  askAws,
  askOnce,
  takeInventory,
  withGroups,
  type Identity,
  type Needs,
  type UnverifiedLink,
  type World,
} from "../platform/index.ts";
import { mayStandIn } from "./own-place.ts";
import { fingerprint, whyNotApproved, type GivenApproval } from "./approval.ts";
import { brokerCaveats } from "./broker-caveats.ts";
import { longestDrillMs, withLag } from "./calendar.ts";
import { claimRefusals } from "./claims.ts";
import { damageByFaults, damageByProbes, damageCaveats, damageInWords } from "./damage.ts";
import { coarseWarnings } from "./decidable.ts";
import { replacementDamage, replacementWarnings, unreadableHealthChecks } from "./group-protection.ts";
import { endOfCredentials, lacksAtEtcd, type InstancesFor, type Lacks } from "./doctor.ts";
import { demandsOf, etcdDemandsOf, footprints, forAllAddresses, loadWarnings } from "./traffic.ts";
import { currentRefusals } from "./edited-policy.ts";
import { changesByProbes } from "./guard.ts";
import { observerRefusals, observersInWords, suitObservers } from "./observers.ts";
import { absentFrom, rightsOf } from "./permissions.ts";
import { optedInWarnings } from "./plan.ts";
import { proposeLimits } from "./propose-limits.ts";
import { safeguardRefusals } from "./safeguards.ts";
import { quorumSum } from "./quorum.ts";
import { responseRefusals } from "./response-guard.ts";
import { needsWholeRegion } from "./scope.ts";
import { preflightProbes } from "./preflight.ts";
import { planDrill, type Unmeasured } from "./resolve-probes.ts";
import { asksForPods, namespacesHit } from "./target-policy.ts";
import { durationWarnings } from "./fault-duration.ts";
import { mayHitMachines } from "./host-needs.ts";
import { instancesByAction } from "./instances-by-action.ts";
import { lockHostWarnings } from "./lock-warnings.ts";
import { allowRefusals, logIn, loginsByProbes, loginsInWords, loginWarnings } from "./logins.ts";
import { preflightLookups } from "./lookup-preflight.ts";
import { meshedPortCaveats } from "./meshed-ports.ts";
import { namespacedWarnings } from "./namespaced.ts";
import { notReplacedWarnings } from "./not-replaced.ts";
import { otherWorkloadCaveats } from "./other-workloads.ts";
import { withSpared } from "./spared.ts";
import { vantageWarnings } from "./predict.ts";
import { untriedOf } from "./untried.ts";
import { watchdogWarnings } from "./watchdog-warnings.ts";
import { withZoneNames } from "./zone-names.ts";
import { requiredFailovers, type RequiredFailover } from "./required-failovers.ts";
import { leaderWarnings } from "./role-selection.ts";

const lookDeadlineMs = 30_000;
const lookForMs = 30_000;
/** Fault kinds make their own queries, and wait until an earlier run's leftovers are no longer reported. */
const planDeadlineMs = 90_000;
/** The pauses grow, to back off from an overloaded API. */
const lookAgainAfterMs = { first: 300, most: 5_000 };

const looksInDoubt = 3;
const doubtForMs = 700;

/** A drill that is ready to run, as far as can be told without touching anything. */
export interface Prepared extends Unmeasured {
  /** The drill to run: its Services have addresses, and optional probes that can't run are left out. */
  readonly scenario: Scenario;
  /** The drill before that, which is what people approve. */
  readonly written?: Scenario;
  /** What its probes ask of Services, from where, and why: one line each. */
  readonly routes?: readonly string[];
  /** The data that its probes write: one line each. */
  readonly writes?: readonly string[];
  /** What it may destroy for good: one line each. */
  readonly damage?: readonly string[];
  /** What it does with the environment's logins: one line each. */
  readonly logins?: readonly string[];
  /** Where its observers will run, and what they will send: one line each. */
  readonly observing?: readonly string[];
  readonly identity: Identity;
  readonly inventory: Inventory;
  readonly plan: Plan;
  readonly planHash: string;
  /** Why it must not run; empty when it may. */
  readonly refusals: readonly Refusal[];
  /** Who would have to grant something; left out where nothing is missing. */
  readonly deniedBy?: Lacks["deniedBy"];
  /** The expected outcome of the drill's SLOs; omitted unless requested. */
  readonly expects?: readonly Expectation[];
  /** Earlier runs to compare the responses with; omitted unless requested. */
  readonly counterparts?: readonly Counterpart[];
  /** Things to consider that are no reason to refuse; omitted if there are none. */
  readonly warnings?: readonly string[];
  /** Those of the warnings that limit what a held verdict proves. */
  readonly caveats?: readonly string[];
  /** The roles that have no single holder even now; omitted if there are none. */
  readonly ignoredRoles?: readonly string[];
  /** Omitted if no role has to move. */
  readonly failovers?: readonly RequiredFailover[];
  /** The longest lag of any probe; omitted if none lags. */
  readonly lagMs?: number;
  /** What can't be tested before something is broken, one sentence each; omitted if there is nothing. */
  readonly untried?: readonly string[];
  readonly unverified?: readonly UnverifiedLink[];
  /** The environment's name as the user typed it, for one that is protected. */
  readonly allowProtected?: string | undefined;
  readonly approval?: GivenApproval | undefined;
}

/**
 * Discovers the platform, plans, and asks the guard. Touches nothing.
 *
 * @throws ExpectedError when the platform can't be reached (exit 4) or a selection matches nothing (exit 2)
 */
export async function prepare(input: {
  scenario: Scenario;
  world: World;
  kinds: Kinds;
  seed: number;
  clock: Clock;
  /** Checks for missing permissions; skipped if omitted. */
  shortcomings?: (instancesFor: InstancesFor, scenario: Scenario, plan: Plan) => Promise<Lacks>;
  allowProtected?: string | undefined;
  unverified?: readonly UnverifiedLink[];
  /** `later` where the plan is only shown. */
  approval?: GivenApproval | "later" | undefined;
  /** How much longer than the drill itself the run may take. */
  extraMs?: number | undefined;
  requireRequests?: boolean | undefined;
  isSurvey?: boolean | undefined;
  /** For a platform that is only described: it is not discovered, and neither probes nor etcd are tried. */
  described?: Pick<Prepared, "identity" | "inventory">;
}): Promise<Prepared> {
  const { scenario: written, world, kinds, seed, clock, allowProtected, approval, unverified = [] } = input;
  requireWalls(written, world.environment);
  const hitsMachines = written.faults.some((spec) => mayHitMachines(spec, kinds));
  const needs = {
    hostedTasks: hitsMachines,
    kubernetes:
      hitsMachines ||
      needsOf(written, kinds, world.environment).kubernetes ||
      mayStandIn(world.ownPlace, world.environment),
    namespaces: namespacesHit(written, kinds, world.environment),
    wholeRegion: needsWholeRegion(written.faults, kinds),
  };
  const { identity, inventory } =
    input.described ?? (await askOnce(world, ["inventory", needs], () => discoverPatiently(world, clock, needs)));
  const named = { ...input, scenario: await patiently(world, clock, () => withZoneNames({ ...input, inventory })) };
  const planning = { ...named, inventory, checksRights: !!input.shortcomings, isDescribed: !!input.described };
  const {
    scenario,
    plan: planned,
    routes,
    ...resolved
  } = await patiently(world, clock, () => planDrill(planning), {
    deadlineMs: planDeadlineMs,
  });
  const plan = input.described ? planned : await withSpared(planned, planning);
  suitObservers(scenario, plan, kinds);
  const planHash = fingerprint({ scenario, environment: world.environment, identity, plan, seed });
  const absent = absentFrom(world.environment, rightsOf([scenario], kinds, { environment: world.environment })).map(
    (line) => `${line}: add it there`,
  );
  const lacks = await patiently<Lacks>(
    world,
    clock,
    async () =>
      (await input.shortcomings?.(instancesByAction(scenario, plan, inventory, kinds), scenario, plan)) ?? {
        says: [],
        deniedBy: [],
      },
  );
  const toApprove = { scenario: written, environment: world.environment, planHash, approval, nowMs: clock.wall() };
  const isApproved = approval !== "later" && whyNotApproved(toApprove).length === 0;
  // Until that is fixed, probes have nothing to look at, or no permission to.
  const {
    lagMs,
    extraMs,
    caveats: ofProbes,
    probeWarnings,
  } = !input.described && absent.length + lacks.says.length + resolved.refusals.length === 0
    ? await patiently(world, clock, () => preflightProbes({ ...input, scenario, isApproved }, plan, inventory))
    : { lagMs: 0, extraMs: 0, caveats: [], probeWarnings: [] };
  const caveats = [...resolved.caveats, ...ofProbes, ...(input.described ? [] : await meshedPortCaveats(plan, world))];
  const atEtcd = await lacksAtEtcd(input.described ? [] : [scenario], world, kinds);
  const demands = resolved.refusals.length > 0 ? [] : demandsOf(scenario, kinds, plan);
  const span = {
    wallMs: clock.wall(),
    takesMs:
      longestDrillMs(withLag(scenario, { lagMs }), [...plan.faults, ...(plan.responses ?? [])]) +
      extraMs +
      (input.extraMs ?? 0),
  };
  const ofCredentials = await endOfCredentials(world, span, inventory);
  const ofResponses = responseRefusals({
    scenario,
    environment: world.environment,
    responses: plan.responses ?? [],
    inventory,
  });
  const otherDamage = [
    ...damageByFaults(plan.responses ?? [], "response"),
    ...damageByProbes(scenario, kinds, inventory),
    ...replacementDamage({ scenario, faults: plan.faults, kinds }, inventory),
  ];
  const allDamage = [...damageByFaults(plan.faults), ...otherDamage];
  const propose = () => proposeLimits({ scenarios: [written], world, kinds, inventory, identity, seed });
  const refusals = [
    ...resolved.refusals,
    ...(await currentRefusals(
      {
        scenario,
        written,
        environment: world.environment,
        inventory,
        before: inventory,
        faults: plan.faults,
        hit: [],
        identity,
        shortcomings: [...absent, ...lacks.says, ...atEtcd.shortcomings, ...ofCredentials.shortcomings],
        allowProtected,
        unverified,
        planHash,
        approval,
        traffic: input.described ? demands : await forAllAddresses(demands, world),
        probeChanges: changesByProbes(scenario, kinds, world.environment),
        probeLogins: loginsByProbes(scenario, kinds, world.environment),
        otherDamage,
        asksEtcd: etcdDemandsOf(scenario, kinds, plan),
        ownPlace: world.ownPlace,
        ownHost: world.ownHost,
        span,
      },
      world,
    )),
    ...ofResponses,
    ...(await safeguardRefusals({ scenario, environment: world.environment, inventory, plan, propose })),
    ...claimRefusals(scenario, plan, kinds),
    ...unreadableHealthChecks(plan, inventory, kinds),
    ...asRefusals("probe", allowRefusals(scenario, kinds, world.environment)),
    ...asRefusals("probe", observerRefusals(scenario, plan, world.environment, inventory, kinds)),
  ];
  if (refusals.length === 0 && !input.described)
    refusals.push(...asRefusals("probe", await logIn(scenario, plan, kinds, world)));
  const allowed = refusals.length > 0 || input.described ? [] : plan.faults;
  const lookups = await preflightLookups(allowed, inventory, input);
  refusals.push(...asRefusals("other", lookups.refusals));
  caveats.push(...plan.faults.flatMap((fault) => fault.caveats ?? []));
  caveats.push(...damageCaveats(allDamage, world.environment));
  caveats.push(...otherWorkloadCaveats(scenario, plan, inventory));
  caveats.push(...lookups.caveats, ...(await brokerCaveats(allowed, inventory, { ...input, scenario })));
  const warnings = [
    ...plan.faults.flatMap((fault) => fault.warnings ?? []),
    ...namespacedWarnings(inventory),
    ...loginWarnings(scenario, kinds, world.environment),
    ...vantageWarnings(scenario, plan),
    ...durationWarnings(scenario, plan, kinds),
    ...coarseWarnings(scenario, kinds),
    ...leaderWarnings(scenario, plan),
    ...optedInWarnings(planning, plan.zones),
    ...caveats,
    ...resolved.warnings,
    ...probeWarnings,
    ...loadWarnings(scenario),
    ...notReplacedWarnings(scenario, plan, inventory),
    ...replacementWarnings({ scenario, faults: plan.faults, kinds }, inventory),
    ...lockHostWarnings(plan, inventory, world.environment),
    ...watchdogWarnings(scenario, kinds, world.environment),
    ...atEtcd.warnings,
    ...ofCredentials.warnings,
  ];
  const failovers = requiredFailovers(scenario, plan, inventory, { kinds, environment: world.environment });
  const untried = untriedOf(plan, kinds, lacks);
  const logins = loginsInWords(scenario, kinds, world.environment);
  const damage = damageInWords(allDamage, world.environment);
  return {
    scenario,
    written,
    ...(damage.length > 0 && { damage }),
    ...(logins.length > 0 && { logins }),
    ...(routes.length > 0 && { routes }),
    ...footprints(scenario, kinds, world.environment, span.takesMs),
    identity,
    inventory,
    plan,
    planHash,
    refusals: withCommandsLast(refusals),
    ...(plan.observers && { observing: observersInWords(scenario, plan, world.environment, kinds) }),
    ...(untried.length > 0 ? { untried } : {}),
    ...(lacks.deniedBy.length > 0 ? { deniedBy: lacks.deniedBy } : {}),
    ...(warnings.length > 0 ? { warnings } : {}),
    ...(caveats.length > 0 && { caveats }),
    ...resolved.unmeasured,
    ...(lookups.ignoredRoles.length > 0 && { ignoredRoles: lookups.ignoredRoles }),
    ...(failovers.length > 0 && { failovers }),
    ...(lagMs > 0 && { lagMs }),
    ...(unverified.length > 0 ? { unverified } : {}),
    ...(allowProtected === undefined ? {} : { allowProtected }),
    ...(approval === undefined || approval === "later" ? {} : { approval }),
  };
}

function requireWalls({ abort }: Scenario, environment: World["environment"]): void {
  const walls = Object.keys(wallsOf(environment).probes);
  for (const [index, { probe }] of abort.entries()) {
    if (isWall(probe) && !walls.includes(probe))
      throw new ExpectedError(
        `abort[${index}].probe is "${probe}", which environment ${environment.name} does not have; ${suggest(probe, walls, "walls")}`,
      );
  }
}

/**
 * Nothing is broken yet, so a member that is silent or has no leader may just have been slow while the harness was
 * starting, or be in an election. It is checked again before the drill is refused.
 */
async function discoverPatiently(
  world: World,
  clock: Clock,
  needs: Needs,
): Promise<{ identity: Identity; inventory: Inventory }> {
  for (let look = 1; ; look += 1) {
    const seen = await discover(world, clock, needs);
    if (look === looksInDoubt || (quorumSum([], seen.inventory)?.down ?? 0) === 0) return seen;
    await clock.sleep(doubtForMs);
  }
}

/**
 * The current state and identity of the platform. Failures are retried for a while: a throttling API or a briefly slow
 * name server is no reason to give up.
 *
 * @throws ExpectedError if it can't be read; the reason of `stop` when that aborts
 */
export async function discover(
  world: World,
  clock: Clock,
  needs: Needs,
  stop?: AbortSignal,
): Promise<{ identity: Identity; inventory: Inventory }> {
  return patiently(world, clock, look, { stop });

  async function look(signal: AbortSignal): Promise<{ identity: Identity; inventory: Inventory }> {
    // Loaded before any request is made, like everything takeInventory needs.
    if (world.environment.aws) await Promise.all([world.sts(), world.ec2()]);
    const [asked, inventory] = await Promise.all([
      world.environment.aws ? askAws(world, signal) : undefined,
      takeInventory(world, { ...needs, kubernetes: needs.kubernetes || asksForPods(world.environment) }, signal),
    ]);
    const aws = asked ? withGroups(asked, inventory) : { accountId: undefined };
    return {
      inventory,
      identity: { ...aws, etcdClusterId: inventory.etcd?.clusterId, clusterUid: inventory.kubernetes?.uid },
    };
  }
}

/** Tries again while the failure may be transient: see {@link discover}. */
export async function patiently<T>(
  world: World,
  clock: Clock,
  look: (signal: AbortSignal) => Promise<T>,
  { stop, deadlineMs = lookDeadlineMs }: { readonly stop?: AbortSignal | undefined; readonly deadlineMs?: number } = {},
): Promise<T> {
  const untilMs = clock.now() + lookForMs;
  for (let pauseMs = lookAgainAfterMs.first; ; pauseMs = Math.min(2 * pauseMs, lookAgainAfterMs.most)) {
    try {
      return await withDeadline(clock, deadlineMs, `environment ${world.environment.name}`, look, stop);
    } catch (error) {
      stop?.throwIfAborted();
      // Retrying won't fix a configuration error.
      if (
        error instanceof ExpectedError &&
        (error.exitCode === exitCodes.badInput || error.exitCode === exitCodes.refused)
      )
        throw error;
      if (clock.now() < untilMs) {
        await clock.sleep(pauseMs, stop);
        continue;
      }
      if (error instanceof ExpectedError) throw error;
      throw new ExpectedError(`the platform could not be read: ${messageOf(error)}`, exitCodes.inconclusive, {
        cause: error,
      });
    }
  }
}
