/** What would keep a cell from running, according to the checks that its run makes. Changes nothing. */
import type { Scenario } from "../../../../scenarios/schema.ts";
import {
  asRefusals,
  messageOf,
  objectionText,
  reasonsOf,
  refusalText,
  Refused,
  type Clock,
  type Plan,
  type Refusal,
} from "../../../core/index.ts";
import type { Environment } from "../../../environment/index.ts";
import { preflightFault } from "../../../execution/index.ts";
import type { Kinds } from "../../../kinds/index.ts";
import { guardRefusals, notGranted, patiently, planFaults, prepare } from "../../../planning/index.ts";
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

/**
 * Cells that differ only in their workload's names have the same probes, permissions and limits. The first of them gets
 * all checks, and the others only those that depend on their pods.
 */
export function cellCheck(live: World, checks: RunChecks): CellCheck {
  const snapshot = snapshotWorld(live);
  const worlds = new Map<string, World>();
  // What is requested only matters to the limits of a login.
  const ignored = live.environment.credentials ? names : [...names, "port", "path", "http-headers"];
  const firsts = new Map<string, Promise<Found>>();
  return async (entry, known) => {
    const lifted = known.flatMap((one) => (one.code === "over-limits" && one.limit) || []);
    const world = worlds.get(lifted.join()) ?? { ...snapshot, environment: withoutLimits(live.environment, lifted) };
    worlds.set(lifted.join(), world);
    const isOptedIn = known.every(({ code }) => code !== "not-opted-in");
    const inFull = (): Promise<Found> =>
      checks
        .load(entry)
        .then((scenario) =>
          isOptedIn ? checkRun(scenario, world, checks, entry.set) : checkRights(scenario, world, checks),
        )
        .catch(refused);
    const unnamed = Object.entries(entry.set).map(([key, value]) => [
      key,
      ignored.includes(key) ? value !== "" : value,
    ]);
    const key = JSON.stringify([entry.drill, unnamed, lifted, isOptedIn]);
    const first = firsts.get(key);
    if (!first) firsts.set(key, inFull());
    const found = await firsts.get(key)!;
    const { refusals, warnings = [] } = first ? await (found.forAlike?.(entry)?.catch(refused) ?? inFull()) : found;
    const details = new Set([...(checks.forAll ?? []), ...refusals]);
    return { obstacles: [...details].map((detail) => ({ code: "refused", detail })), warnings };
  };
}

/** The parameters that tell such cells apart. */
const names = ["workload", "service", "container"];

/** The limits are raised rather than removed, because a missing limit is a reason to refuse too. */
function withoutLimits(environment: Environment, keys: readonly string[]): Environment {
  const limits = { ...environment.limits, ...Object.fromEntries(keys.map((key) => [key, Number.MAX_SAFE_INTEGER])) };
  return { ...environment, limits };
}

interface Found {
  readonly refusals: readonly string[];
  readonly warnings?: readonly string[];
  /** The same for a cell like this one; undefined if that needs all checks. */
  forAlike?(entry: SuiteEntry): Promise<Found> | undefined;
}

const refused = (error: unknown): Found => ({ refusals: reasonsOf(error) });

/** Planning a fault may run a command in its pods, which those that haven't opted in are spared. */
async function checkRights(scenario: Scenario, world: World, { kinds }: RunChecks): Promise<Found> {
  const refusals = (await notGranted({ scenario, kinds, hasWatchdog: true }, world, () => [])).says;
  return { refusals, forAlike: async () => ({ refusals }) };
}

/** @param set the parameters of its cell */
export async function checkRun(
  written: Scenario,
  world: World,
  checks: Omit<RunChecks, "load">,
  set: SuiteEntry["set"] = {},
): Promise<Found> {
  const { kinds, clock, allowProtected, unverified = [] } = checks;
  const { environment, ownPlace, ownHost } = world;
  const planning = { world, kinds, seed: 0, clock };
  const { plan, identity, inventory, refusals } = await prepare({
    isSurvey: true,
    ...planning,
    scenario: written,
    shortcomings: (instancesFor, scenario, planned) =>
      notGranted({ scenario, plan: planned, kinds, hasWatchdog: true }, world, instancesFor),
    allowProtected,
    unverified,
    approval: "later",
  });
  if (otherPlatform(environment, identity).length > 0) return { refusals: refusals.map(refusalText) };
  const shared = refusals.filter(({ code }) => code === "environment");
  const inCluster = inventory.kubernetes?.pods.filter(({ namespace }) => namespace === set["namespace"]) ?? [];
  // A mesh has policies for each Service, and some faults need permissions only for some pods.
  const meshed = new Set<unknown>(inCluster.flatMap(({ mesh, workload }) => (mesh ? workload : [])));
  const isTypical =
    set["workload"] !== undefined &&
    !meshed.has(set["workload"]) &&
    written.faults.every(
      ({ kind, select }) => select?.owner === set["workload"] && !kinds.faults[kind]!.conditionalPermissions,
    ) &&
    refusals.every((refusal) => refusal.code === "environment" || isAboutTargets(refusal));
  const forAlike = async (other: SuiteEntry): Promise<Found> => {
    const faults = written.faults.map((fault) => ({
      ...fault,
      ...(fault["container"] !== undefined && { container: other.set["container"] }),
      select: { ...fault.select, owner: String(other.set["workload"]) },
    }));
    const scenario = { ...written, faults, probes: {} };
    const planned = await patiently(world, clock, () => planFaults({ ...planning, scenario, inventory }));
    const live = { environment, inventory, before: inventory, identity, ownPlace, ownHost };
    const own = guardRefusals({ ...live, scenario, faults: planned.faults, hit: [] }).filter(isAboutTargets);
    return withPreflights([...shared, ...own], planned, written.name, planning);
  };
  return {
    ...(await withPreflights(refusals, plan, written.name, planning)),
    forAlike: (other) => (isTypical && !meshed.has(other.set["workload"]) ? forAlike(other) : undefined),
  };
}

const isAboutTargets = ({ code }: Refusal): boolean => code === "target" || code === "objection";

async function withPreflights(
  ofGuard: readonly Refusal[],
  plan: Plan,
  drill: string,
  context: Pick<RunChecks, "kinds" | "clock"> & { readonly world: World },
): Promise<Found> {
  const refusals = [...ofGuard];
  // AWS has no dry run for some calls, so their preflight makes real ones that change nothing. Only a run may do that.
  for (const fault of plan.faults.filter(({ targets }) => targets.every(({ kind }) => clusterTargets.includes(kind))))
    await preflightFault(fault, { ...context, plan, run: { id: "plan", drill } }).catch((error: unknown) =>
      refusals.push(...(error instanceof Refused ? error.refusals : asRefusals("other", [messageOf(error)]))),
    );
  const general = (text: string): string => withoutPodNames(text, plan);
  return {
    refusals: refusals.map((refusal) =>
      general(hasObviousSubject(refusal) ? objectionText(refusal) : refusalText(refusal)),
    ),
    warnings: plan.faults.flatMap(({ warnings = [] }) => warnings.map(general)),
  };
}

const clusterTargets: readonly string[] = ["pod", "workload", "node"];

/** A cell already stands for its fault and for the requests to its service. */
function hasObviousSubject({ subject }: Refusal): boolean {
  return subject?.kind === "fault" || (subject?.kind === "probe" && ["requests", "kept"].includes(subject.id));
}

/**
 * Masks the names of the planned pods and their containers in a text of any origin, such as the API server or a plugin.
 * Cells with the same obstacle can then be listed together, and a run picks its own pods anyway.
 */
function withoutPodNames(text: string, { faults }: Plan): string {
  const pods = faults.flatMap(({ targets }) => targets.filter(({ kind }) => kind === "pod"));
  const masks = pods.flatMap(({ name, container }) => [
    { name: `pod ${name}`, mask: "the pod" },
    { name, mask: "the pod" },
    // A container's name is often an ordinary word, or the start of another's, so it is only masked as a whole phrase.
    ...(container ? [{ name: `container ${container} `, mask: "the container " }] : []),
  ]);
  return masks
    .toSorted((a, b) => b.name.length - a.name.length)
    .reduce((masked, { name, mask }) => masked.replaceAll(name, mask), text);
}
