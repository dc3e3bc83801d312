import type { Scenario } from "../../scenarios/schema.ts";
import { ExpectedError, forEachConcurrently, messageOf, refusalText } from "../core/index.ts";
import type { Clock, Inventory, Plan, Refusal } from "../core/index.ts";
import type { Environment, EnvironmentPart } from "../environment/index.ts";
import type { Kinds } from "../kinds/index.ts";
import type { Identity, World } from "../platform/index.ts";
import { longestDrillMs } from "./calendar.ts";
import { demandsOf, etcdDemandsOf } from "./traffic.ts";
import { guardRefusals } from "./guard.ts";
import { absentParts, rightsOf } from "./permissions.ts";
import { preflightProbes } from "./preflight.ts";
import { planDrill } from "./resolve-probes.ts";
import { unlimitedKinds } from "./safeguards.ts";
import { optInCommandsFor } from "./target-policy.ts";
import { withZoneNames } from "./zone-names.ts";

export interface Fit {
  readonly scenario: Scenario;
  /** Why not; undefined when it can. */
  readonly reason: string | undefined;
  /** The reason for a list of drills: it names no fault or probe, one pod at most, and one missing part at most. */
  readonly problem?: string;
  /** The commands that would opt its targets in, if nothing else is in the way. */
  readonly allow?: readonly string[];
}

export interface FitsInput {
  readonly world: World;
  readonly kinds: Kinds;
  /** One snapshot of the platform, used to plan all drills. */
  readonly inventory: Inventory;
  readonly identity: Identity;
  readonly seed: number;
  readonly clock: Clock;
}

/** Loads a drill with one choice of parameters. */
export type Variant = () => Promise<Scenario>;

/** Planning queries APIs and machines about individual targets, so many drills at once would be throttled. */
const atOnce = 4;

const withoutPart: { readonly [K in EnvironmentPart]?: string } = {
  aws: "no AWS",
  kubernetes: "no Kubernetes",
  etcd: "no etcd",
  reach: "no access to machines (reach)",
  events: "no event log (events)",
  commands: "no commands in the environment file (commands)",
  prometheus: "no Prometheus",
  datadog: "no Datadog",
  roleLookups: "no roles to look up (roleLookups)",
};

/**
 * Which of these drills can run on the platform as it is, found by planning each. Those that fit come first, least
 * harmful at the top; the rest keep their order. Ignores what refuses all drills alike: hours, approvals, missing
 * permissions, and an environment without limits or an opt-in. Touches nothing.
 */
export async function fitsOf(
  scenarios: readonly Scenario[],
  input: FitsInput,
  variantsOf = (scenario: Scenario): readonly Variant[] => [async () => scenario],
): Promise<Fit[]> {
  const found = new Map<Scenario, Planned>();
  await forEachConcurrently(
    scenarios,
    atOnce,
    async (scenario) => void found.set(scenario, await bestOf(scenario, variantsOf, input).catch(unfit)),
  );
  // A survey's own drills are meant to be run by it, so none is the one to begin with.
  const rank = (scenario: Scenario): readonly number[] => {
    const { plan, allow } = found.get(scenario)!;
    return plan ? [allow ? 1 : 0, Number(scenario.tags.includes("survey")), ...harmOf(scenario, plan)] : [2];
  };
  const ranked = scenarios.toSorted((a, b) => compare(rank(a), rank(b)));
  return ranked.map((scenario) => {
    const { variant = scenario, reason, problem = reason, allow } = found.get(scenario)!;
    return { scenario: variant, reason, ...(problem !== undefined && { problem }), ...(allow && { allow }) };
  });
}

/** The plan of a drill that fits, or would if it were allowed to hit its targets. */
interface Planned extends Partial<Pick<Fit, "reason" | "problem" | "allow">> {
  readonly plan?: Plan;
  readonly variant?: Scenario;
}

function unfit(error: unknown): Planned {
  return { reason: messageOf(error), ...(error instanceof ExpectedError && { problem: error.detail }) };
}

function refusedBy(refusal: Refusal): Planned {
  return { reason: refusalText(refusal), problem: refusal.summary ?? refusal.message };
}

/** The first variant that fits; else the first that only lacks an opt-in; else the first. */
async function bestOf(
  scenario: Scenario,
  variantsOf: (scenario: Scenario) => readonly Variant[],
  input: FitsInput,
): Promise<Planned> {
  const [{ environment }, { kinds }] = [input.world, input];
  const absent = absentParts(environment, rightsOf([scenario], kinds, { environment })).map(
    (part) => withoutPart[part] ?? `no ${part}`,
  );
  if (absent.length > 0) return { reason: absent.join(", "), problem: absent[0]! };
  const tried: Planned[] = [];
  for (const load of variantsOf(scenario)) {
    const found = await load().then(
      async (variant) => ({ ...(await planned(variant, input).catch(unfit)), variant }),
      unfit,
    );
    if (found.reason === undefined) return found;
    tried.push(found);
  }
  return tried.find(({ allow }) => allow) ?? tried[0]!;
}

async function planned(
  written: Scenario,
  { world, kinds, inventory, identity, seed, clock }: FitsInput,
): Promise<Planned> {
  const { environment } = world;
  const input = {
    scenario: await withZoneNames({ scenario: written, world, inventory }),
    world,
    kinds,
    inventory,
    seed,
  };
  const { scenario, plan, refusals: ofProbes } = await planDrill({ ...input, clock, isHurried: true });
  if (ofProbes.length > 0) return refusedBy(ofProbes[0]!);
  await preflightProbes({ scenario, world, kinds, clock }, plan, inventory);
  // Who may run it, and when, has nothing to do with whether it fits the platform.
  const { requireApproval: _approval, windows: _windows, blackouts: _blackouts, ...always } = environment;
  /** Limits built here have no source file, so refusals don't name one. */
  const refusals = (own: Scenario["limits"], its: Environment["limits"], file = always): Refusal[] =>
    guardRefusals({
      scenario: { ...scenario, limits: own },
      environment: { ...file, limits: its, protected: false },
      inventory,
      before: inventory,
      faults: plan.faults,
      hit: [],
      identity,
      traffic: demandsOf(scenario, kinds, plan),
      asksEtcd: etcdDemandsOf(scenario, kinds),
      ownPlace: world.ownPlace,
      ownHost: world.ownHost,
      span: { wallMs: clock.wall(), takesMs: longestDrillMs(scenario, [...plan.faults, ...(plan.responses ?? [])]) },
    });
  // A refusal that no limit could lift is more informative than an exceeded limit.
  const { quorumLoss, podsOfWorkload, podsOfOtherWorkloads, namespaces = [], bystanders = [] } = scenario.limits;
  const unlimited = unlimitedKinds(environment, plan);
  const [refusal] = [
    ...refusals({ quorumLoss, podsOfWorkload, podsOfOtherWorkloads, namespaces, bystanders }, {}),
    ...refusals({ ...scenario.limits }, { ...environment.limits }),
    ...unlimited,
  ];
  if (!refusal) return { plan };
  const isAllowable =
    environment.optIn !== undefined &&
    unlimited.length === 0 &&
    refusals({ ...scenario.limits }, { ...environment.limits }, { ...always, optIn: undefined }).length === 0;
  return {
    ...refusedBy(refusal),
    ...(isAllowable && {
      plan,
      allow: plan.faults.flatMap((fault) => optInCommandsFor(fault, environment, inventory)),
    }),
  };
}

/** In order of weight: lost writes, what isn't undone, zones, whole machines, the number of targets, duration. */
function harmOf(
  { limits, faults }: Scenario,
  {
    faults: hit,
    blastRadius: { zonesLost, instances, nodes = 0, pods = 0, databases = 0, caches = 0, tasks = 0 },
  }: Plan,
): readonly number[] {
  const kills = hit.filter(({ undo, targets }) => undo === null || targets.some(({ survives }) => !survives)).length;
  const whole = hit.flatMap(({ targets }) =>
    targets.filter(({ kind }) => kind === "instance" || kind === "node"),
  ).length;
  return [
    Number(limits.quorumLoss === "expected"),
    kills,
    zonesLost.length,
    whole + databases + caches,
    instances + nodes + pods + tasks,
    Math.max(0, ...faults.map((fault) => fault.for ?? fault.minDuration ?? 0)),
  ];
}

function compare(a: readonly number[], b: readonly number[]): number {
  const differs = a.findIndex((value, index) => value !== b[index]);
  return differs < 0 ? 0 : a[differs]! - b[differs]!;
}
