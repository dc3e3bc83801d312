/** A survey's plan as a suite: loaded to be run, or saved for `firedrill gate`. */
import { existsSync } from "node:fs";
import { Document } from "yaml";
import { savedWords } from "../../reports/words/survey-progress.ts";
import { isZoneRun, suiteOfSurvey, type SurveyPlan } from "../../runner/campaigns/index.ts";
import { ExpectedError, messageOf } from "../../runner/core/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { laidOut } from "../../scenarios/layout.ts";
import { textOrEmpty } from "../../scenarios/read-file.ts";
import { defaultHealthyWithinMs, suiteSchema } from "../../scenarios/suite.ts";
import { sizeLimitBytes } from "../../scenarios/yaml-tree.ts";
import type { Platforms } from "../campaign/host.ts";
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
  const { drills, ...head } = suiteOfSurvey(plan);
  const within = timeBudgetMs(options) !== undefined && { within: options.within };
  const document = new Document(
    { ...head, ...within, retries: options.retries, drills },
    { aliasDuplicateObjects: false },
  );
  document.commentBefore = savedWords
    .header(plan, commandAgain(options, "--save", path), gate)
    .map((line) => ` ${line}`)
    .join("\n");
  const text = laidOut(document);
  if (Buffer.byteLength(text) > sizeLimitBytes)
    throw new ExpectedError(`${drills.length} drills are too many for one suite; narrow it with --namespace or --only`);
  await writeOutputFile(path, text, { option: "--save" });
  return savedWords.saved(path, plan, gate);
}
