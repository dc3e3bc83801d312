import { randomSeed, realClock, type Inventory, type Workload } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { readPlatform, type Snapshot } from "../../runner/forecast/index.ts";
import { loadKinds, type Kinds } from "../../runner/kinds/index.ts";
import {
  absentFrom,
  discover,
  fitsOf,
  requireVerifiedTls,
  rightsOf,
  type Fit,
  type FitsInput,
} from "../../runner/planning/index.ts";
import type { World } from "../../runner/platform/index.ts";
import { catalogue } from "../../scenarios/find.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { withWorld } from "../platform/connect.ts";
import { chooseDrill } from "./drill.ts";

export type FittingDrill = {
  readonly name: string;
  readonly title: string;
  readonly tags: readonly string[];
  /** The parameters that point it at this platform, as `--set` takes them; omitted if it needs none. */
  readonly set?: readonly string[];
} & (
  | { readonly fits: true }
  | {
      readonly fits?: never;
      readonly reason: string;
      /** The commands that would let it hit its targets, if nothing else is in the way. */
      readonly allow?: readonly string[];
    }
);

/**
 * Plans every catalogue drill on the platform, read-only. Those that fit come first, led by the best one to start with:
 * harmless, quick and self-undoing.
 */
export async function fittingDrills(environment: Environment, known?: Kinds): Promise<FittingDrill[]> {
  const kinds = known ?? (await loadKinds());
  return lookThere(environment, kinds, async (input) => {
    const things = await thingsHere(input.world, input.inventory);
    const sets = new Map<Scenario, readonly string[]>();
    for (const name of await catalogue()) {
      const { scenario } = await chooseDrill(name, kinds, {});
      const set = parametersHere(scenario, things);
      sets.set(set.length === 0 ? scenario : (await chooseDrill(name, kinds, { set })).scenario, set);
    }
    const fits = await fitsOf([...sets.keys()], input);
    return fits.map(({ scenario, reason, allow }) => {
      const set = sets.get(scenario)!;
      const drill = { name: scenario.name, title: scenario.title, tags: scenario.tags, ...(set.length > 0 && { set }) };
      return reason === undefined ? { ...drill, fits: true } : { ...drill, reason, ...(allow && { allow }) };
    });
  });
}

export function fitsHere(scenarios: readonly Scenario[], environment: Environment, kinds: Kinds): Promise<Fit[]> {
  return lookThere(environment, kinds, (input) => fitsOf(scenarios, input));
}

async function lookThere<T>(
  environment: Environment,
  kinds: Kinds,
  plan: (input: FitsInput) => Promise<T>,
): Promise<T> {
  return withWorld(environment, async (world) => {
    await requireVerifiedTls(world, process.env);
    const seen = await discover(world, realClock, {
      kubernetes: environment.kubernetes !== undefined,
      namespaces: "readable",
    });
    return await plan({ ...seen, world, kinds, seed: randomSeed(), clock: realClock });
  });
}

async function thingsHere(world: World, { groups, kubernetes }: Inventory): Promise<ThingsHere> {
  const { environment } = world;
  const cluster = {
    ...world,
    environment: {
      ...environment,
      aws: undefined,
      etcd: undefined,
      events: undefined,
      machines: undefined,
      reach: undefined,
    },
  };
  return {
    groups,
    services: environment.kubernetes ? (await readPlatform(cluster, realClock)).services : [],
    workloads: kubernetes?.workloads ?? [],
    namespaces: environment.kubernetes?.namespaces,
  };
}

/** By default, the catalogue drills that the environment can run, or all if it can run none. */
export async function drillsFor(
  names: readonly string[],
  environment: Environment | undefined,
  kinds: Kinds,
  { set }: { readonly set: readonly string[] },
): Promise<readonly Scenario[]> {
  const chosen = names.length > 0 ? names : await catalogue();
  const all = await Promise.all(chosen.map(async (name) => (await chooseDrill(name, kinds, { set })).scenario));
  if (names.length > 0 || !environment) return all;
  const scenarios = all.filter((scenario) => canRun(scenario, environment, kinds));
  return scenarios.length > 0 ? scenarios : all;
}

/** Whether the environment has the platforms that a drill needs, and allows the namespaces that it names. */
export function canRun(scenario: Scenario, environment: Environment, kinds: Kinds): boolean {
  const rights = rightsOf([scenario], kinds, { environment });
  const allowed = environment.kubernetes?.namespaces;
  const isAllowed = (namespace: string | undefined): boolean =>
    namespace === undefined || !allowed || allowed.includes(namespace);
  return absentFrom(environment, rights).length === 0 && rights.rbac.every(({ namespace }) => isAllowed(namespace));
}

export interface ThingsHere {
  readonly groups: Inventory["groups"];
  readonly services: Snapshot["services"];
  readonly workloads: readonly Pick<Workload, "namespace" | "name" | "ref" | "ready">[];
  /** Where drills may hit pods; undefined: everywhere. */
  readonly namespaces: readonly string[] | undefined;
}

type Values = Readonly<Record<string, string>>;

interface Choice {
  readonly values: Values;
  /** It has a replica to spare, and a controller that replaces it. */
  readonly isGood: boolean;
}

/**
 * `--set` values that point a drill at this platform; none if it has the drill's default target, or nothing of that
 * kind.
 */
export function parametersHere(
  { parameters }: Pick<Scenario, "parameters">,
  { groups, services, workloads, namespaces }: ThingsHere,
): string[] {
  const isMeant = (namespace: string): boolean => namespaces?.includes(namespace) ?? !namespace.startsWith("kube-");
  const served = services.flatMap(({ namespace, name, ready, workloads: [workload, ...others] }): Choice[] =>
    workload === undefined
      ? []
      : [
          {
            values: { namespace, workload, service: name },
            isGood: ready > 1 && others.length === 0 && isMeant(namespace),
          },
        ],
  );
  // The plan then says that its Service is missing, which helps more than hearing that the drill's default names match
  // nothing.
  const unserved = workloads.map(({ namespace, name, ref, ready }): Choice => ({
    values: { namespace, workload: ref, service: name },
    isGood: ready > 1 && isMeant(namespace),
  }));
  const replaced = groups.map(({ name, desired }): Choice => ({
    values: { "auto-scaling-group": name },
    isGood: desired > 1,
  }));
  return [[...served, ...unserved], replaced].flatMap((choices) => {
    const isNamed = ({ values }: Choice): boolean =>
      Object.entries(values).every(([key, value]) => parameters[key]?.value === value);
    const { values = {} } = choices.find(({ isGood }) => isGood) ?? {};
    if (!Object.keys(values).every((key) => key in parameters) || choices.some(isNamed)) return [];
    return Object.entries(values).map(([key, value]) => `${key}=${value}`);
  });
}
