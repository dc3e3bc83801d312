import { existsSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parse } from "yaml";
import { exitCodes, ExpectedError, messageOf } from "../../runner/core/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { loadScenario, ScenarioError } from "../../scenarios/load.ts";
import { FileRefused, readText } from "../../scenarios/read-file.ts";
import { visibleLines } from "../terminal/visible-lines.ts";
import { convert } from "./convert.ts";
import { drillText } from "./drill-text.ts";
import type { Experiment } from "./experiment.ts";

const mostBytes = 1_000_000;
const say = (line: string): void => void process.stdout.write(`${visibleLines(line)}\n`);

/**
 * `firedrill import`: writes drills from other tools' experiments, and lists line by line what was left out.
 *
 * @returns 0 when every experiment became a drill, 4 when one had nothing that could be carried over
 * @throws ExpectedError when a file can't be read or has no experiment, or a drill would be overwritten
 */
export async function importCommand(files: readonly string[], { to }: { readonly to: string }): Promise<number> {
  const vocabulary = await loadKinds();
  const used = new Set<string>();
  let isWhole = true;
  for (const file of files) {
    const { experiments, left } = convert(await textOf(file), file);
    if (experiments.length === 0)
      throw new ExpectedError(
        `${file} has no Chaos Toolkit, LitmusChaos (ChaosEngine), Chaos Mesh or AWS FIS experiment`,
      );
    for (const experiment of experiments) {
      if (experiment.faults.length === 0) {
        isWhole = false;
        say(`${file}: ${experiment.name}: no drill, as none of its faults can be carried over`);
        continue;
      }
      const named = { ...experiment, name: freeName(experiment.name, used) };
      const path = join(to, `${named.name}.yaml`);
      const text = drillText(named);
      const parameters = Object.keys((parse(text) as { parameters?: object }).parameters ?? {});
      // A URL is valid wherever an experiment may have a variable.
      const set = Object.fromEntries(parameters.map((one) => [one, "http://a/"]));
      const wrong = problemOf(() => loadScenario(text, { file: path, vocabulary, set }));
      if (wrong !== undefined) {
        isWhole = false;
        say(`${file}: ${experiment.name}: no drill, as it would be invalid: ${wrong}`);
        continue;
      }
      await write(to, path, text);
      say(`${path}: ${summary(named)}`);
      if (parameters.length > 0) say(`  run it with ${parameters.map((one) => `--set ${one}=…`).join(" ")}`);
      for (const remark of named.remarks) say(`  ${remark}`);
    }
    for (const { line, path, why } of left) say(`${file}:${line}: not carried over: ${path}: ${why}`);
  }
  return isWhole ? exitCodes.held : exitCodes.inconclusive;
}

/** A value may be one that no drill takes, such as a share of 150%. */
function problemOf(load: () => void): string | undefined {
  try {
    load();
    return undefined;
  } catch (error) {
    if (error instanceof ScenarioError) return error.message;
    throw error;
  }
}

function summary({ faults, probes }: Experiment): string {
  const watched =
    probes.length === 0
      ? "a default probe and SLO were added: check that they suit you"
      : `${probes.length} of its probes`;
  return `${faults.map(({ piece }) => piece.kind).join(", ")}; ${watched}`;
}

async function textOf(file: string): Promise<string> {
  try {
    return await readText(file, mostBytes);
  } catch (error) {
    if (error instanceof FileRefused) throw new ExpectedError(`${file} ${error.message}`);
    throw error;
  }
}

function freeName(name: string, used: Set<string>): string {
  let free = name;
  for (let number = 2; used.has(free); number += 1) free = `${name}-${number}`;
  used.add(free);
  return free;
}

async function write(folder: string, path: string, text: string): Promise<void> {
  if (existsSync(path)) throw new ExpectedError(`${path} already exists; give another folder with --to, or remove it`);
  try {
    await mkdir(folder, { recursive: true });
    await writeFile(path, text, { flag: "wx" });
  } catch (error) {
    throw new ExpectedError(`${path} can't be written: ${messageOf(error)}`, undefined, { cause: error });
  }
}
