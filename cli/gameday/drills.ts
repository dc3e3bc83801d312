import type { Candidate, Drills } from "../../runner/campaigns/index.ts";
import { privateParameters, type Environment } from "../../runner/environment/index.ts";
import type { Kinds } from "../../runner/kinds/index.ts";
import { catalogue } from "../../scenarios/find.ts";
import { namedIn, type Gameday, type GamedayStep } from "../../scenarios/gameday.ts";
import { maskHeaderList } from "../../scenarios/headers.ts";
import { missingParameters } from "../../scenarios/parameters.ts";
import { settingTexts } from "../../scenarios/values.ts";
import { chooseDrill, chooseListedDrill, declaredIn, requireParameters } from "../drills/drill.ts";
import { canRun } from "../drills/fitting-drills.ts";
import { lacksWorkload } from "../drills/parameters.ts";

/**
 * Loads every drill that a game day names or may draw. `secrets` has its secret parameters, as `name=value`.
 * @param file the game day's, which paths are relative to
 */
export async function drillsOf(
  gameday: Gameday,
  file: string,
  kinds: Kinds,
  environment: Environment,
): Promise<Drills & { readonly secrets: ReadonlySet<string> }> {
  const steps = gameday.drills ?? [];
  const byName = new Map<string, Candidate>();
  const secrets = new Set<string>();
  for (const { drill, draw, set } of steps) {
    // Any drill takes this parameter, also one that is drawn by its tag.
    const headers = String(set?.["http-headers"] ?? "");
    if (maskHeaderList(headers) !== headers) secrets.add(`http-headers=${headers}`);
    const named = [...(drill === undefined ? [] : [drill]), ...(draw && "drills" in draw.of ? draw.of.drills : [])];
    for (const name of named) {
      const path = namedIn(file, name);
      const { scenario, read } = await chooseListedDrill(path, kinds, {
        set: settingTexts(set),
        variantFor: environment,
      });
      requireParameters(read, settingTexts(set));
      const names = privateParameters(scenario, kinds).flatMap((one) => [one, scenario.parameters[one]!.formerly]);
      const secretSet = Object.entries(set ?? {}).filter(([key]) => names.includes(key));
      for (const text of settingTexts(Object.fromEntries(secretSet))) secrets.add(text);
      byName.set(name, { drill: path, title: scenario.title, tags: scenario.tags });
    }
  }
  return { named: (name) => byName.get(name)!, catalogue: await catalogueFor(steps, kinds, environment), secrets };
}

/** Loads the catalogue only if one of the steps or slots draws by tag. */
export async function catalogueFor(
  steps: readonly Pick<GamedayStep, "draw">[],
  kinds: Kinds,
  environment: Environment,
) {
  return steps.some(({ draw }) => draw && "tag" in draw.of) ? candidates(kinds, environment) : [];
}

/** Only the catalogue drills that this environment can run and allows: any other would be refused on the day. */
export async function candidates(kinds: Kinds, environment: Environment): Promise<Candidate[]> {
  const found: Candidate[] = [];
  for (const name of await catalogue()) {
    const { scenario, read } = await chooseDrill(name, kinds, { variantFor: environment });
    const declared = declaredIn(read);
    if (lacksWorkload(declared, {}, environment) || missingParameters(declared, {}).length > 0) continue;
    if (canRun(scenario, environment, kinds)) found.push({ drill: name, title: scenario.title, tags: scenario.tags });
  }
  return found;
}
