/** What would keep a cell from running, according to the checks that its run makes. Changes nothing. */
import type { Scenario } from "../../../../scenarios/schema.ts";
import { messageOf, Refused, type Clock, type Plan } from "../../../core/index.ts";
import type { Environment } from "../../../environment/index.ts";
import { preflightFault } from "../../../execution/index.ts";
import type { Kinds } from "../../../kinds/index.ts";
import { notGranted, prepare } from "../../../planning/index.ts";
import { otherPlatform, snapshotWorld, type UnverifiedLink, type World } from "../../../platform/index.ts";
import type { SkipReason, SuiteEntry } from "../result.ts";

/** What a run is given, beyond its cell. */
export interface RunChecks {
  readonly kinds: Kinds;
  readonly clock: Clock;
  readonly allowProtected?: string | undefined;
  readonly unverified?: readonly UnverifiedLink[];
  /** What refuses every run, such as a hold. */
  readonly forAll?: readonly string[];
  load(entry: SuiteEntry): Promise<Scenario>;
}

export interface Checked {
  readonly obstacles: readonly SkipReason[];
  readonly warnings: readonly string[];
}

/** @param known the obstacles that the cell's row has found, which aren't named again */
export type CellCheck = (entry: SuiteEntry, known: readonly SkipReason[]) => Promise<Checked>;

export function cellCheck(live: World, checks: RunChecks): CellCheck {
  const snapshot = snapshotWorld(live);
  const worlds = new Map<string, World>();
  return async (entry, known) => {
    const lifted = known.flatMap((one) => (one.code === "over-limits" && one.limit) || []);
    const world = worlds.get(lifted.join()) ?? { ...snapshot, environment: withoutLimits(live.environment, lifted) };
    worlds.set(lifted.join(), world);
    const isOptedIn = known.every(({ code }) => code !== "not-opted-in");
    const { refusals, warnings = [] } = await checks
      .load(entry)
      .then((scenario) => (isOptedIn ? checkRun : checkRights)(scenario, world, checks))
      .catch((error: unknown): Found => ({ refusals: reasonsOf(error) }));
    const details = new Set([...(checks.forAll ?? []), ...refusals]);
    return { obstacles: [...details].map((detail) => ({ code: "refused", detail })), warnings };
  };
}

function withoutLimits(environment: Environment, keys: readonly string[]): Environment {
  const limits = { ...environment.limits, ...Object.fromEntries(keys.map((key) => [key, undefined])) };
  return { ...environment, limits };
}

interface Found {
  readonly refusals: readonly string[];
  readonly warnings?: readonly string[];
}

export const reasonsOf = (error: unknown): readonly string[] =>
  error instanceof Refused ? error.reasons : [messageOf(error)];

/** Planning a fault may run a command in its pods, which those that haven't opted in are spared. */
async function checkRights(scenario: Scenario, world: World, { kinds }: RunChecks): Promise<Found> {
  return { refusals: (await notGranted({ scenario, kinds, hasWatchdog: true }, world, () => [])).says };
}

export async function checkRun(scenario: Scenario, world: World, checks: Omit<RunChecks, "load">): Promise<Found> {
  const { kinds, clock, allowProtected, unverified = [] } = checks;
  const { plan, identity, ...prepared } = await prepare({
    scenario,
    world,
    kinds,
    seed: 0,
    clock,
    shortcomings: (instancesFor, resolved, planned) =>
      notGranted({ scenario: resolved, plan: planned, kinds, hasWatchdog: true }, world, instancesFor),
    allowProtected,
    unverified,
    approval: "later",
  });
  const refusals = [...prepared.refusals];
  const input = { plan, kinds, world, clock, run: { id: "plan", drill: scenario.name } };
  // AWS has no dry run for some calls, so their preflight makes real ones that change nothing. Only a run may do that.
  const inCluster = plan.faults.filter(({ targets }) => targets.every(({ kind }) => clusterTargets.includes(kind)));
  for (const fault of otherPlatform(world.environment, identity).length > 0 ? [] : inCluster)
    await preflightFault(fault, input).catch((error: unknown) => refusals.push(...reasonsOf(error)));
  const general = (text: string): string => withoutNames(text, plan);
  return {
    refusals: refusals.map(general),
    warnings: plan.faults.flatMap(({ warnings = [] }) => warnings.map(general)),
  };
}

const clusterTargets: readonly string[] = ["pod", "workload", "node"];

/** So that the cells with the same obstacle can be listed together. The run picks its own pods anyway. */
function withoutNames(text: string, { faults }: Plan): string {
  const pods = faults.flatMap(({ targets }) => targets.filter(({ kind }) => kind === "pod"));
  const replacements = [
    ...faults.map(({ id }) => [`fault ${id}: `, ""] as const),
    ...pods.flatMap(({ name, container }) => (container ? [[`container ${container} of ${name}`, name] as const] : [])),
    ...pods
      .toSorted((a, b) => b.name.length - a.name.length)
      .flatMap(({ name }) => [`pod ${name}`, name].map((named) => [named, "the pod"] as const)),
  ];
  return replacements.reduce((said, [name, general]) => said.replaceAll(name, general), text);
}
