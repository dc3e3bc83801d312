/** A survey's plan as a suite: loaded to be run, or saved for `firedrill gate`. */
import { existsSync } from "node:fs";
import { Document } from "yaml";
import { savedWords } from "../../reports/words/survey-progress.ts";
import { isZoneRun, shownSurveySetting, suiteOfSurvey, type SurveyPlan } from "../../runner/campaigns/index.ts";
import { ExpectedError, messageOf } from "../../runner/core/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { laidOut } from "../../scenarios/layout.ts";
import { textOrEmpty } from "../../scenarios/read-file.ts";
import { defaultHealthyWithinMs, suiteSchema } from "../../scenarios/suite.ts";
import { sizeLimitBytes } from "../../scenarios/yaml-tree.ts";
import type { Platforms } from "../campaign/host.ts";
import { referenceTo, variableFor } from "../gate/asked-values.ts";
import { drillLoader, type LoadedDrill } from "../gate/suite.ts";
import { shellWords, timeBudgetMs } from "../terminal/arguments.ts";
import { commandAgain, typedPlatform, type CommandOptions } from "./scope.ts";
import { writeOutputFile } from "../terminal/output-file.ts";

/** Each drill gets its cell's id. One that doesn't load, as with a bad annotation, costs only its own cell. */
export async function loadCells(
  plan: SurveyPlan,
  platforms: Platforms,
): Promise<{ plan: SurveyPlan; drills: LoadedDrill[] }> {
  if (suiteOfSurvey(plan).drills.length === 0) return { plan, drills: [] };
  const kinds = await loadKinds();
  const suite = suiteSchema.parse(suiteOfSurvey(plan));
  const listed = new Map(suite.drills.map((drill) => [drill.id, drill]));
  const chosen = { suite: { ...suite, healthy: { within: defaultHealthyWithinMs }, drills: [] }, file: undefined };
  const load = await drillLoader(chosen, new Map([[undefined, async () => kinds]]), undefined, platforms);
  const drills: LoadedDrill[] = [];
  const cells = [...plan.cells];
  for (const [index, { entry, estimatedMs: _, ...cell }] of plan.cells.entries()) {
    try {
      if (entry && !isZoneRun({ ...cell, entry }))
        drills.push(await load({ ...listed.get(entry.id)!, id: cell.id, line: null }));
    } catch (error) {
      if (!(error instanceof Error && "exitCode" in error)) throw error;
      cells[index] = { ...cell, skipped: { code: "refused", detail: messageOf(error) } };
    }
  }
  return { plan: { ...plan, cells }, drills };
}

/** @returns what to tell the user */
export async function saveSuite(path: string, plan: SurveyPlan, options: CommandOptions): Promise<string> {
  if (existsSync(path) && !(await textOrEmpty(path, sizeLimitBytes)).startsWith(`# ${savedWords.writtenBy}`))
    throw new ExpectedError(`${path} exists, and no survey wrote it; remove it, or give --save another name`);
  // Unless a gate is given a platform, it runs in a lab.
  const gate = shellWords(["firedrill", "gate", path, ...typedPlatform(options)]);
  const { drills: planned, ...head } = suiteOfSurvey(plan);
  const { drills, variables } = withVariables(planned, plan);
  const within = timeBudgetMs(options) !== undefined && { within: options.within };
  const document = new Document(
    { ...head, ...within, retries: options.retries, drills },
    { aliasDuplicateObjects: false },
  );
  document.commentBefore = savedWords
    .header(plan, commandAgain(options, "--save", path), gate, variables)
    .map((line) => ` ${line}`)
    .join("\n");
  const text = laidOut(document);
  if (Buffer.byteLength(text) > sizeLimitBytes)
    throw new ExpectedError(`${drills.length} drills are too many for one suite; narrow it with --namespace or --only`);
  await writeOutputFile(path, text, { option: "--save" });
  return savedWords.saved(path, plan, gate, variables);
}

type Entry = ReturnType<typeof suiteOfSurvey>["drills"][number];

/**
 * The drills with a variable in place of each private value, as the suite is meant to be committed.
 *
 * @returns as `variables`, each one's name with its value as records may have it
 */
function withVariables(entries: readonly Entry[], { cells }: SurveyPlan) {
  const byValue = new Map<string, string>();
  const variables = new Map<string, string>();
  const drills = entries.map((entry) => {
    const set = Object.entries(entry.set).map(([name, value]) => {
      const shown = shownSurveySetting(name, String(value));
      if (shown === String(value)) return [name, value];
      const variable = byValue.getOrInsertComputed(`${name}=${value}`, () => {
        const usual = variableFor(cells.find((cell) => cell.entry === entry)!.service, name);
        return variables.has(usual) ? `${usual}_${variables.size + 1}` : usual;
      });
      variables.set(variable, shown);
      return [name, referenceTo(variable)];
    });
    return { ...entry, set: Object.fromEntries(set) };
  });
  return { drills, variables };
}
