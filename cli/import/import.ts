import { existsSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parse } from "yaml";
import { asBadFile, exitCodes, ExpectedError, uniqueName } from "../../runner/core/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { loadScenario, ScenarioError } from "../../scenarios/load.ts";
import { readText } from "../../scenarios/read-file.ts";
import { print, writing } from "../terminal/output.ts";
import { fromChaosMesh, fromWorkflow } from "./chaos-mesh.ts";
import { fromChaosToolkit } from "./chaos-toolkit.ts";
import { withConfiguration } from "./configuration.ts";
import { drillText } from "./drill-text.ts";
import { ended, type Experiment } from "./experiment.ts";
import { fromFis } from "./fis.ts";
import { fromLitmus } from "./litmus.ts";
import { readDocuments, type Left, type Part } from "./source.ts";

const mostBytes = 1_000_000;
/** @returns 0 if every experiment became a drill, 4 if one had nothing that could be converted */
export async function importCommand(files: readonly string[], { to }: { readonly to: string }): Promise<number> {
  const vocabulary = await loadKinds();
  const used = new Set<string>();
  let isWhole = true;
  for (const file of files) {
    const { experiments, left } = convert(await readText(file, mostBytes).catch(asBadFile(file)), file);
    if (experiments.length === 0)
      throw new ExpectedError(
        `${file} has no Chaos Toolkit, LitmusChaos (ChaosEngine), Chaos Mesh or AWS FIS experiment`,
      );
    for (const experiment of experiments) {
      if (experiment.faults.length === 0) {
        isWhole = false;
        print(`${file}: ${experiment.name}: no drill, as none of its faults can be carried over`);
        continue;
      }
      const named = { ...experiment, name: uniqueName(experiment.name, used) };
      const path = join(to, `${named.name}.yaml`);
      const text = drillText(named);
      const parameters = Object.keys((parse(text) as { parameters?: object }).parameters ?? {});
      // A URL is valid wherever an experiment may have a variable.
      const set = Object.fromEntries(parameters.map((one) => [one, "http://a/"]));
      const wrong = problemOf(() => loadScenario(text, { file: path, vocabulary, set }));
      if (wrong !== undefined) {
        isWhole = false;
        print(`${file}: ${experiment.name}: no drill, as it would be invalid: ${wrong}`);
        continue;
      }
      await write(to, path, text);
      print(`${path}: ${summary(named)}`);
      if (parameters.length > 0) print(`  run it with ${parameters.map((one) => `--set ${one}=…`).join(" ")}`);
      for (const remark of named.remarks) print(`  ${remark}`);
    }
    for (const { line, path, why } of left) print(`${file}:${line}: not carried over: ${path}: ${why}`);
  }
  return isWhole ? exitCodes.held : exitCodes.inconclusive;
}

/** A value may be invalid in a drill, such as a share of 150%. */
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

async function write(folder: string, path: string, text: string): Promise<void> {
  if (existsSync(path)) throw new ExpectedError(`${path} already exists; give another folder with --to, or remove it`);
  await writing(path, async () => {
    await mkdir(folder, { recursive: true });
    await writeFile(path, text, { flag: "wx" });
  });
}

interface Converted {
  readonly experiments: readonly Experiment[];
  readonly left: readonly Left[];
}

/** Converts the experiments in a file of any supported tool. */
export function convert(text: string, file: string): Converted {
  const read = readDocuments(text, file, withConfiguration).map(({ root, left }) => ({
    experiments: experimentsIn(root).map(ended),
    left,
  }));
  const known = read.filter(({ experiments }) => experiments.length > 0);
  return { experiments: known.flatMap(({ experiments }) => experiments), left: known.flatMap(({ left }) => left()) };
}

function experimentsIn(root: Part): Experiment[] {
  const api = String(root.at("apiVersion").value ?? "");
  const kind = String(root.at("kind").value ?? "");
  if (api.startsWith("litmuschaos.io/")) return kind === "ChaosEngine" ? [fromLitmus(root)] : [];
  if (/^(chaos-mesh\.org|pingcap\.com)\//.test(api)) {
    if (kind === "Workflow") return [fromWorkflow(root)];
    return kind === "Schedule" || kind.endsWith("Chaos") ? [fromChaosMesh(root)] : [];
  }
  if (Array.isArray(root.at("method").value)) return [fromChaosToolkit(root)];
  // As `aws fis get-experiment-template` prints it, and as it is created.
  const template = root.at("experimentTemplate").value === undefined ? root : root.at("experimentTemplate");
  if (isTemplate(template)) return [fromFis(template)];
  // The rest of a stack is not an experiment.
  for (const { key, part } of root.items()) if (key !== "Resources") part.take();
  return root.items("Resources").flatMap(({ key, part }) => {
    const isExperiment = part.at("Type").value === "AWS::FIS::ExperimentTemplate";
    for (const one of part.items()) if (!isExperiment || one.key !== "Properties") one.part.take();
    return isExperiment ? [fromFis(part.at("Properties"), key)] : [];
  });
}

function isTemplate(part: Part): boolean {
  return part.items("actions").some((action) => action.part.at("actionId").value !== undefined);
}
