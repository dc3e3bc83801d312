import { existsSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parse } from "yaml";
import { asBadFile, exitCodes, ExpectedError, uniqueName } from "../../runner/core/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { otherKindIn } from "../../scenarios/file-kinds.ts";
import { loadScenario, ScenarioError, type Vocabulary } from "../../scenarios/load.ts";
import { readText } from "../../scenarios/read-file.ts";
import { print, writing } from "../terminal/output.ts";
import { fromChaosMesh, fromWorkflow } from "./chaos-mesh.ts";
import { fromChaosToolkit } from "./chaos-toolkit.ts";
import { withConfiguration } from "./configuration.ts";
import { drillText, noteText } from "./drill-text.ts";
import { underDrillRules, type Experiment } from "./experiment.ts";
import type { Field, Note } from "./fields.ts";
import { fromFis } from "./fis.ts";
import { fromLitmus } from "./litmus.ts";
import { readDocuments, what } from "./source.ts";

const mostBytes = 1_000_000;

/** @returns 0 if every experiment became a drill, and 4 if one could not */
export async function importCommand(files: readonly string[], { to }: { readonly to: string }): Promise<number> {
  const vocabulary = await loadKinds();
  const used = new Set<string>();
  let isComplete = true;
  for (const file of files) {
    const { experiments, others } = convert(await readText(file, mostBytes).catch(asBadFile(`${what} ${file}`)), file);
    if (experiments.length === 0) throw noExperimentIn(file, others);
    for (const experiment of experiments) {
      const obstacle =
        obstacleTo(experiment) ??
        (await writeDrill({ ...experiment, name: uniqueName(experiment.name, used) }, to, vocabulary));
      if (obstacle !== undefined) {
        isComplete = false;
        print(`${file}: ${experiment.name}: no drill, as ${obstacle}`);
      }
      // Without a drill, only the reasons for that are of interest.
      const shown = obstacle === undefined ? ["differs", "left", "assumed"] : ["left", "invalid"];
      printNotes(
        file,
        experiment.source.notes().filter(({ fate }) => shown.includes(fate)),
      );
    }
    for (const other of others) {
      other.leave(`this ${String(other.at("kind").value ?? "document")} is not an experiment that can be imported`);
      printNotes(file, other.notes());
    }
  }
  return isComplete ? exitCodes.held : exitCodes.inconclusive;
}

function printNotes(file: string, notes: readonly Note[]): void {
  for (const note of notes) print(`${file}:${note.line}: ${noteText(note)}`);
}

function noExperimentIn(file: string, documents: readonly Field[]): ExpectedError {
  const kinds = [...new Set(documents.flatMap((one) => one.at("kind").value ?? []).map(String))];
  const other = kinds.length === 0 ? otherKindIn(documents[0]?.value, what) : undefined;
  if (other !== undefined) return new ExpectedError(`${file}:1:1 ${other}`);
  const found = kinds.length === 0 ? "" : `, only Kubernetes objects of the kind ${kinds.join(", ")}`;
  return new ExpectedError(
    `${file} has no Chaos Toolkit, LitmusChaos (ChaosEngine), Chaos Mesh or AWS FIS experiment${found}`,
  );
}

/** Why an experiment can't become a drill, if it can't. */
export function obstacleTo({ source, faults }: Experiment): string | undefined {
  if (source.notes().some(({ fate }) => fate === "invalid")) return "the experiment has a value that is not understood";
  return faults.length === 0 ? "none of its faults can be carried over" : undefined;
}

/** @returns why it was not written, if it wasn't */
async function writeDrill(experiment: Experiment, folder: string, vocabulary: Vocabulary): Promise<string | undefined> {
  const path = join(folder, `${experiment.name}.yaml`);
  const text = drillText(experiment, vocabulary);
  const parameters = Object.keys((parse(text) as { parameters?: object }).parameters ?? {});
  // A URL is valid wherever an experiment may have a variable.
  const set = Object.fromEntries(parameters.map((one) => [one, "http://a/"]));
  const problem = problemOf(() => loadScenario(text, { file: path, vocabulary, set }));
  if (problem !== undefined) return `it would be invalid: ${problem}`;
  await write(folder, path, text);
  print(`${path}: ${summary(experiment)}`);
  if (parameters.length > 0) print(`  run it with ${parameters.map((one) => `--set ${one}=…`).join(" ")}`);
  return undefined;
}

/** A value may be invalid in a drill, such as a share of 150%. */
function problemOf(load: () => void): string | undefined {
  try {
    load();
    return undefined;
  } catch (error) {
    if (error instanceof ScenarioError) return error.problems.map(({ text }) => text).join("; ");
    throw error;
  }
}

function summary({ faults, probes }: Experiment): string {
  const watched =
    probes.length === 0
      ? "a default probe and SLO were added: check that they suit you"
      : `${probes.length} of its probes`;
  return `${faults.map(({ piece, repeat }) => (repeat === undefined ? piece.kind : `${piece.kind} ${repeat} times`)).join(", ")}; ${watched}`;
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
  /** The file's documents that have no experiment. */
  readonly others: readonly Field[];
}

/** Converts the experiments in a file of any supported tool. */
export function convert(text: string, file: string): Converted {
  const read = readDocuments(text, file, withConfiguration)
    // `kubectl get` prints several objects as one List.
    .flatMap((root) => (root.at("kind").value === "List" ? root.items("items").map(({ field }) => field) : [root]))
    .map((root) => ({ root, experiments: experimentsIn(root).map(underDrillRules) }));
  return {
    experiments: read.flatMap(({ experiments }) => experiments),
    others: read.filter(({ experiments }) => experiments.length === 0).map(({ root }) => root),
  };
}

function experimentsIn(root: Field): Experiment[] {
  const api = String(root.at("apiVersion").value ?? "");
  const kind = String(root.at("kind").value ?? "");
  if (api.startsWith("litmuschaos.io/")) return kind === "ChaosEngine" ? [fromLitmus(root)] : [];
  if (/^(chaos-mesh\.org|pingcap\.com)\//.test(api)) {
    if (kind === "Workflow") return [fromWorkflow(root)];
    return kind === "Schedule" || kind.endsWith("Chaos") ? [fromChaosMesh(root)] : [];
  }
  if (Array.isArray(root.at("method").value)) return [fromChaosToolkit(root)];
  // `aws fis get-experiment-template` prints a template under this key.
  const template = root.at("experimentTemplate").value === undefined ? root : root.at("experimentTemplate");
  if (template.items("actions").some(({ field }) => field.at("actionId").value !== undefined))
    return [fromFis(template)];
  return root
    .items("Resources")
    .filter(({ field }) => field.at("Type").value === "AWS::FIS::ExperimentTemplate")
    .map(({ key, field }) => fromFis(field.at("Properties"), key));
}
