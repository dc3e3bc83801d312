import type { Forecast, Risk } from "../../runner/forecast/index.ts";
import { visibleJson } from "../words/untrusted.ts";
import { riskText } from "./junit.ts";
import { standing } from "./words.ts";

const levels = { high: "error", medium: "warning", low: "note" } as const;

/**
 * The risks in SARIF 2.1.0, for code review tools. Objects on a platform have no line in a file, so each result names
 * the object. Accepted and refuted risks are suppressed.
 */
export function forecastSarif({ environment, risks }: Forecast): string {
  const kinds = [...new Set(risks.map(({ kind }) => kind))].sort();
  const log = {
    $schema: "https://json.schemastore.org/sarif-2.1.0.json",
    version: "2.1.0",
    runs: [
      {
        tool: {
          driver: {
            name: "firedrill forecast",
            rules: kinds.map((id) => ({ id, shortDescription: { text: id.replaceAll("-", " ") } })),
          },
        },
        automationDetails: { id: `firedrill-forecast/${environment}` },
        results: risks.map((risk) => resultOf(risk, kinds, environment)),
      },
    ],
  };
  return `${visibleJson(JSON.stringify(log, null, 2))}\n`;
}

function resultOf(risk: Risk, kinds: readonly string[], environment: string): object {
  const { id, kind, severity, says, evidence, open } = risk;
  return {
    ruleId: kind,
    ruleIndex: kinds.indexOf(kind),
    level: levels[severity],
    message: { text: `${says}\n\n${riskText(risk)}` },
    // GitHub shows only results that have a file: this one names the platform.
    locations: [
      {
        physicalLocation: { artifactLocation: { uri: encodeURIComponent(environment) } },
        logicalLocations: evidence.slice(0, 1).map(({ object }) => ({ fullyQualifiedName: object, kind: "resource" })),
      },
    ],
    partialFingerprints: { "firedrillRisk/v1": id },
    ...(open ? {} : { suppressions: [{ kind: "external", justification: standing(risk) }] }),
  };
}
