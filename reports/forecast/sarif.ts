import type { ChangeForecast, Forecast, Source } from "../../runner/forecast/index.ts";
import { visibleJson } from "../escaping/untrusted.ts";
import { detailsOf, sectionsOf } from "./change-words.ts";
import { riskText } from "./junit.ts";
import { standing } from "./words.ts";

const levels = { high: "error", medium: "warning", low: "note" } as const;

/**
 * The risks in SARIF 2.1.0, for code review tools. Objects on a platform have no line in a file, so each result names
 * the object. Accepted and refuted risks are suppressed.
 */
export function forecastSarif({ environment, risks }: Forecast): string {
  const results = risks.map((risk) => ({
    ...risk,
    level: levels[risk.severity],
    text: `${risk.says}\n\n${riskText(risk)}`,
    source: risk.evidence[0] && { address: risk.evidence[0].object },
    suppression: risk.open ? undefined : standing(risk),
  }));
  return sarifLog("firedrill-forecast", environment, results);
}

/** The findings against a change, each at the line of its first cause. */
export function changeSarif(change: ChangeForecast): string {
  const results = sectionsOf(change).flatMap(({ level, findings, sentence }) =>
    level === undefined
      ? []
      : findings.map((finding) => ({
          ...finding,
          level,
          text: [sentence(finding), ...detailsOf(finding)].join("\n"),
          source: finding.causes[0]?.source,
          suppression: finding.open ? undefined : finding.accepted?.why,
        })),
  );
  return sarifLog("firedrill-change", change.environment, results);
}

interface Result {
  readonly id: string;
  readonly kind: string;
  readonly level: string;
  readonly text: string;
  readonly source: Source | undefined;
  readonly suppression: string | undefined;
}

function sarifLog(category: string, environment: string, results: readonly Result[]): string {
  const kinds = [...new Set(results.map(({ kind }) => kind))].sort();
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
        automationDetails: { id: `${category}/${environment}` },
        results: results.map((result) => resultOf(result, kinds, environment)),
      },
    ],
  };
  return `${visibleJson(JSON.stringify(log, null, 2))}\n`;
}

function resultOf(
  { id, kind, level, text, source, suppression }: Result,
  kinds: readonly string[],
  environment: string,
): object {
  // GitHub shows only results that have a file: without one, this names the platform.
  const uri = (source?.file?.split("/") ?? [environment]).map(encodeURIComponent).join("/");
  return {
    ruleId: kind,
    ruleIndex: kinds.indexOf(kind),
    level,
    message: { text },
    locations: [
      {
        physicalLocation: {
          artifactLocation: { uri },
          ...(source?.line !== undefined && { region: { startLine: source.line } }),
        },
        logicalLocations: source ? [{ fullyQualifiedName: source.address, kind: "resource" }] : [],
      },
    ],
    partialFingerprints: { "firedrillRisk/v1": id },
    ...(suppression !== undefined && { suppressions: [{ kind: "external", justification: suppression }] }),
  };
}
