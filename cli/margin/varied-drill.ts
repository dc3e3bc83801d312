import { stringify } from "yaml";
import { written, type Range } from "../../runner/campaigns/index.ts";
import { ExpectedError } from "../../runner/core/index.ts";
import { type Environment } from "../../runner/environment/index.ts";
import { hideDrillSecrets, privateParameters, withSecretsAsParameters } from "../../runner/environment/index.ts";
import type { Kinds } from "../../runner/kinds/index.ts";
import type { DrillFile } from "../../scenarios/find.ts";
import { ScenarioError } from "../../scenarios/load.ts";
import { suggest } from "../../scenarios/nearest.ts";
import { currentName } from "../../scenarios/parameters.ts";
import type { Limits, Scenario } from "../../scenarios/schema.ts";
import { settingTexts } from "../../scenarios/values.ts";
import { isMapping, pathKeys, readYaml } from "../../scenarios/yaml-tree.ts";
import { completeSet, declaredIn, drillIn, findVariant } from "../drills/drill.ts";
import { mask } from "../terminal/output.ts";

type Mapping = Record<string, unknown>;

/** A drill with one value left open. */
export interface VariedDrill {
  readonly read: DrillFile;
  /** The probes and loads whose request rate is the value. */
  readonly loads: readonly string[];
  /** Only then can the value change what is hit. */
  readonly isInFault: boolean;
  /**
   * The drill at a value, as a file that `firedrill run` takes. Only secrets and common parameters are left to `set`.
   *
   * @param limits in place of its own
   * @throws ExpectedError when the drill can't have that value
   */
  at(
    value: number,
    limits?: Limits,
  ): { readonly text: string; readonly set: readonly string[]; readonly scenario: Scenario };
}

/** @throws ExpectedError, ScenarioError when the drill is wrong, or has nothing of the range's name */
export async function variedDrill(
  source: string,
  range: Range,
  kinds: Kinds,
  given: readonly string[],
  environment?: Environment,
): Promise<VariedDrill> {
  const { unit } = range;
  const read = await findVariant(source, { set: given, variantFor: environment });
  const declarations = declaredIn(read);
  const name = currentName(declarations, range.name);
  const { value: original } = readYaml(read.text, { quiet: true });
  const isParameter = isMapping(original) && isMapping(original.parameters) && Object.hasOwn(original.parameters, name);
  if (given.some((one) => currentName(declarations, one.split("=")[0]!) === name))
    throw new ExpectedError(`--set and --vary both name ${name}; leave out the --set`);
  const set = await completeSet(read, given, environment);
  const { scenario: loaded } = drillIn(read, source, kinds, {
    variantFor: environment,
    set: isParameter ? [...set, `${name}=${written(range.from, unit)}`] : set,
  });
  const { parameters, faults } = loaded;
  if (faults.length === 0)
    throw new ExpectedError(`${source} has no faults; margin needs a drill that breaks something`);
  const path = isParameter ? ["parameters", name, "default"] : pathIn(original as Mapping, name);
  const places = isParameter ? parameters[name]!.usedAt.map(pathKeys) : [path.map(String)];
  const inFaults = places.filter(([section]) => section === "faults");

  const secrets = privateParameters(loaded, kinds);
  // The parameters that every drill takes have no declaration that could hold their value.
  const secretSet = Object.entries(parameters).flatMap(([key, { value }]) =>
    secrets.includes(key) || !declarations.has(key) ? [`${key}=${value}`] : [],
  );

  const at: VariedDrill["at"] = (value, limits) => {
    const { margin, parameters: _declared, failsWhen: _tests, ...drill } = structuredClone(original) as Mapping;
    if (isMapping(margin)) {
      drill.probes = { ...(drill.probes as Mapping), ...(margin.probes as Mapping) };
      drill.slos = [drill.slos, margin.slos].flat();
    }
    // The question is then how long a fault may last, so the shorter ones are meant to be ended by their undo.
    if (inFaults.some((keys) => ["for", "minDuration"].includes(keys.at(-1)!)))
      drill.slos = (drill.slos as Mapping[]).map((slo) => ({ ...slo, outageUntilUndo: "expected" }));
    if (limits) drill.limits = limits;
    const declared = Object.entries(parameters).map(([key, one]) => [
      key,
      { ...(!secrets.includes(key) && { default: one.value }), description: one.description, formerly: one.formerly },
    ]);
    const unset = [...declarations]
      .filter(([key]) => !(key in parameters))
      .map(([key, { default: _value, names: _names, ...one }]) => [key, { ...one, optional: true }]);
    const whole: Mapping = { ...drill, parameters: Object.fromEntries([...declared, ...unset]) };
    const parent = path.slice(0, -1).reduce((part, key) => part[key] as Mapping, whole);
    parent[path.at(-1)!] = written(value, unit);
    // The loader refuses a parameter whose only use has just been overwritten.
    const rest = JSON.stringify({ ...whole, parameters: undefined });
    whole.parameters = Object.fromEntries(
      Object.entries(whole.parameters as Mapping).filter(([key]) => rest.includes(`"$${key}"`)),
    );
    const file = withSecretsAsParameters(whole, kinds);
    const text = stringify(file.drill, { aliasDuplicateObjects: false });
    const left = [...secretSet, ...settingTexts(file.set)];
    try {
      const { scenario } = drillIn({ ...read, text }, source, kinds, { set: left, variantFor: environment });
      hideDrillSecrets(scenario, kinds, mask);
      return { text, set: left, scenario };
    } catch (error) {
      if (!(error instanceof ScenarioError)) throw error;
      // Its line numbers are those of a file that the user has never seen.
      const problems = error.problems.map((problem) => problem.text).join("\n");
      throw new ExpectedError(`--vary ${name} can't be ${written(value, unit)} in ${source}: ${problems}`);
    }
  };
  for (const end of [range.from, range.to]) at(end);
  return {
    read,
    at,
    isInFault: inFaults.length > 0,
    loads: places.flatMap(([section, sender, key]) =>
      (section === "probes" || section === "load") && key === "rate" ? sender! : [],
    ),
  };
}

/** `faults.majority.select.pick`: an item of a list goes by its id or its index. The last key may be left to its default. */
function pathIn(drill: Mapping, name: string): (string | number)[] {
  const keys = pathKeys(name);
  const wrong = (problem: string): ExpectedError => new ExpectedError(`--vary names ${name}, and ${problem}`);
  if (keys.length === 1) {
    const known = Object.keys(isMapping(drill.parameters) ? drill.parameters : {});
    throw wrong(
      `the drill has no such parameter; ${suggest(name, known, "parameters")}; or give a path, such as probes.requests.rate`,
    );
  }
  if (["limits", "parameters", "margin", "failsWhen"].includes(keys[0]!))
    throw wrong(
      `nothing under ${keys[0]} can be varied; give a parameter's name, or a path into a fault, probe or load`,
    );
  if (keys[0] === "probes")
    keys[1] =
      Object.entries(drill.probes as Record<string, Mapping>).find(([, one]) => one.formerly === keys[1])?.[0] ??
      keys[1]!;
  let part: unknown = drill;
  return keys.map((key, depth) => {
    const known = Array.isArray(part)
      ? part.map((item: Mapping, index) => String(item.id ?? index))
      : Object.keys(isMapping(part) ? part : {});
    const own = !Array.isArray(part) ? key : /^\d+$/.test(key) ? Number(key) : known.indexOf(key);
    const isThere = typeof own === "number" ? own in known : known.includes(own);
    if (!isThere && !(depth === keys.length - 1 && isMapping(part)))
      throw wrong(`${keys.slice(0, depth).join(".") || "the drill"} has no ${key}; ${suggest(key, known, "keys")}`);
    part = (part as Mapping)[own];
    return own;
  });
}
