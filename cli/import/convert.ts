import { fromChaosMesh, fromWorkflow } from "./chaos-mesh.ts";
import { fromChaosToolkit } from "./chaos-toolkit.ts";
import { withConfiguration } from "./configuration.ts";
import { ended, type Experiment } from "./experiment.ts";
import { fromFis } from "./fis.ts";
import { fromLitmus } from "./litmus.ts";
import { readDocuments, type Left, type Part } from "./source.ts";

export interface Converted {
  readonly experiments: readonly Experiment[];
  readonly left: readonly Left[];
}

/** The experiments of a file, whatever tool it is for. Pure. @throws ExpectedError when it can't be read */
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
