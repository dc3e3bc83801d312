import { randomSeed, realClock, type Inventory } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { readPlatform } from "../../runner/forecast/index.ts";
import { loadKinds, type Kinds } from "../../runner/kinds/index.ts";
import { discover, fitsOf, requireVerifiedTls, type Fit, type FitsInput } from "../../runner/planning/index.ts";
import { connect, type World } from "../../runner/platform/index.ts";
import { catalogue } from "../../scenarios/find.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { chooseDrill } from "./drill.ts";
import { ownPlace } from "../platform/own-place.ts";
import { parametersHere, type ThingsHere } from "./parameters-here.ts";
import { mask } from "../terminal/secrets.ts";
import { version } from "../version.js";

/** A drill of the catalogue, and whether a platform can run it. */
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
 * Plans all drills of the catalogue on the platform as it is now. Those that fit come first, and at the top the one to
 * begin with: harmless, quick, and undone by itself. Touches nothing.
 *
 * @throws ExpectedError when the platform can't be read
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

/** Whether these can be run there, as they are. */
export function fitsHere(scenarios: readonly Scenario[], environment: Environment, kinds: Kinds): Promise<Fit[]> {
  return lookThere(environment, kinds, (input) => fitsOf(scenarios, input));
}

async function lookThere<T>(
  environment: Environment,
  kinds: Kinds,
  plan: (input: FitsInput) => Promise<T>,
): Promise<T> {
  const world = connect(environment, {
    version: version(),
    clock: realClock,
    mask,
    variables: process.env,
    ownPlace: ownPlace(process.env),
  });
  try {
    await requireVerifiedTls(world, process.env);
    const seen = await discover(world, realClock, {
      kubernetes: environment.kubernetes !== undefined,
      namespaces: "readable",
    });
    return await plan({ ...seen, world, kinds, seed: randomSeed(), clock: realClock });
  } finally {
    await world.close();
  }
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
