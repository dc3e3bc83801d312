import { existsSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import type { DrillCall, GateDrill, Place } from "../../runner/campaigns/index.ts";
import { formerMeasuresOf, measureOf } from "../../runner/history/index.ts";
import { ExpectedError, ignoreError } from "../../runner/core/index.ts";
import { isSuite, loadSuite, sloLines, suiteOf, type Suite, type SuiteDrill } from "../../scenarios/suite.ts";
import { FileRefused, readText } from "../../scenarios/read-file.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { settingTexts } from "../../scenarios/values.ts";
import { sizeLimitBytes } from "../../scenarios/yaml-tree.ts";
import { chooseDrill, chooseListedDrill, requireParameters, type KindsFor } from "../drills/drill.ts";
import { repositoryTop } from "../git.ts";
import type { Platforms } from "../campaign/host.ts";
import { recordedDrill } from "../../runner/environment/index.ts";
import { withAskedValues } from "./asked-values.ts";

export interface ChosenSuite {
  readonly suite: Suite;
  /** Its file, as messages name it; undefined for drills that were named one by one. */
  readonly file: string | undefined;
  readonly baselinePath: string;
}

/** @param what a suite's path, or drills by name or path */
export async function chooseSuite(what: readonly string[]): Promise<ChosenSuite> {
  const suites = await Promise.all(what.map(suiteText));
  const index = suites.findIndex((text) => text !== undefined);
  if (index === -1) return { suite: suiteOf(what), file: undefined, baselinePath: "firedrill.baseline.json" };
  if (what.length > 1) throw new ExpectedError(`${what[index]} is a suite; give one suite, or drills, not both`);
  const file = what[0]!;
  const suite = loadSuite(suites[0]!, file);
  const beside = `${basename(file).replace(/\.ya?ml$/, "")}.baseline.json`;
  return { suite, file, baselinePath: join(dirname(file), suite.baseline ?? beside) };
}

/** Undefined for a drill, or the name of one. */
async function suiteText(name: string): Promise<string | undefined> {
  if (!existsSync(name)) return undefined;
  // The drill loader reports what is wrong with a file that is refused.
  const text = await ignoreError((error) => error instanceof FileRefused, readText(name, sizeLimitBytes));
  return text !== undefined && isSuite(text) ? text : undefined;
}

export interface LoadedDrill {
  readonly drill: GateDrill;
  readonly scenario: Scenario;
  readonly call: DrillCall;
}

export async function loadDrills(...input: Parameters<typeof drillLoader>): Promise<LoadedDrill[]> {
  const [{ suite }] = input;
  return Promise.all(suite.drills.map(await drillLoader(...input)));
}

/**
 * @param repeat overrides the suite's
 * @param platforms once they are known: each drill is then the variant that will run there
 */
export async function drillLoader(
  { suite, file }: Pick<ChosenSuite, "suite" | "file">,
  kindsFor: ReadonlyMap<string | undefined, KindsFor>,
  repeat: number | undefined,
  platforms?: Platforms,
): Promise<(listed: SuiteDrill) => Promise<LoadedDrill>> {
  const folder = file === undefined ? "." : dirname(file);
  const top = (await repositoryTop(folder)) ?? resolve(".");
  const fromTop = (path: string): string => relative(top, resolve(path));
  const choose = file === undefined ? chooseDrill : chooseListedDrill;
  return async (listed) => {
    const environment = listed.in ?? null;
    const source = sourceOf(listed, folder);
    const set = settingTexts(withAskedValues(listed, process.env));
    const kinds = await kindsFor.get(listed.in)!(source);
    const variantFor = platforms?.get(environment)?.environment;
    const { scenario, read } = await choose(source, kinds, { set, variantFor });
    if (variantFor) requireParameters(read, set);
    const ownFile = fromTop(read.file);
    const place: Place =
      file === undefined || listed.line === null
        ? { file: ownFile, line: 1 }
        : { file: fromTop(file), line: listed.line };
    // A drill from an installed catalogue is not part of any diff that could be annotated.
    const isOurs = !ownFile.startsWith("..") && !read.file.split("/").includes("node_modules");
    const drill: GateDrill = {
      id: listed.id,
      formerly: listed.formerly,
      name: scenario.name,
      title: scenario.title,
      tags: [...new Set([...scenario.tags, ...listed.tags])],
      repeat: repeat ?? listed.repeat ?? suite.repeat,
      slower: listed.slower ?? suite.slower,
      after: listed.after,
      beside: listed.beside,
      environment,
      measure: measureOf(recordedDrill(scenario, kinds)),
      formerMeasures: formerMeasuresOf(scenario),
      place,
      slos: sloLines(read.text).map((line) => (isOurs ? { file: ownFile, line } : place)),
    };
    const { requireRequests } = suite;
    return { drill, scenario, call: { drill: source, set, undoEarly: listed.undoEarly, requireRequests, environment } };
  };
}

/** A path is relative to the suite's folder; a name refers to the catalogue. */
function sourceOf({ drill }: SuiteDrill, folder: string): string {
  if (!/[/.]/.test(drill)) return drill;
  return resolve(drill) === drill ? drill : join(folder, drill);
}
