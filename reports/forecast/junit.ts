import type { ChangeForecast, Forecast, Risk, ServiceForecast } from "../../runner/forecast/index.ts";
import { junitDocument, type TestCase } from "../junit.ts";
import { changeHeadline, detailsOf, sectionsOf } from "./change-words.ts";
import { drillCommand, headline } from "./words.ts";

/** Each service is a test, which fails if a single failure takes it down and that risk isn't accepted. */
export function forecastJunit(forecast: Forecast): string {
  const { environment, seenAt, services, risks } = forecast;
  const open = risks.filter((risk) => risk.open && risk.takesDown);
  // A database has a risk, but no row, so it is named after the object in its evidence.
  const rows = new Set(services.map(({ id }) => id));
  const others = risks.flatMap(({ service: id, evidence }) =>
    id === undefined || rows.has(id) ? [] : [{ id, name: evidence[0]!.object }],
  );
  return junitDocument([
    {
      name: `forecast of ${environment}`,
      startedAt: seenAt,
      tookMs: 0,
      properties: [["headline", headline(forecast)]],
      cases: [...services, ...others].map((service) => testOf(service, open)),
    },
  ]);
}

function testOf(
  { id, name, unknown }: Pick<ServiceForecast, "id" | "name" | "unknown">,
  risks: readonly Risk[],
): TestCase {
  const base = { name: `${name} survives one failure`, className: "forecast", tookMs: 0 };
  if (unknown !== undefined)
    return { ...base, outcome: { kind: "error", type: "unknown", message: unknown, text: "" } };
  const own = risks.filter(({ service }) => service === id);
  if (own.length === 0) return base;
  return {
    ...base,
    outcome: {
      kind: "failure",
      type: own[0]!.kind,
      message: own.map(({ says }) => says).join("; "),
      text: own.map(riskText).join("\n\n"),
    },
  };
}

export function riskText(risk: Risk): string {
  const { evidence, leads, fix } = risk;
  const drill = drillCommand(risk);
  return [
    ...evidence.map(({ object, field, value }) => `${object}: ${field} is ${value}`),
    leads,
    `Fix it: ${fix}`,
    ...(drill === undefined ? [] : [`Drill: ${drill}`]),
  ].join("\n");
}

/** Each finding against a change is a test, which is skipped if it is accepted. A section without any passes. */
export function changeJunit(change: ChangeForecast): string {
  const base = { className: "forecast.change", tookMs: 0 };
  const cases = sectionsOf(change).flatMap(({ check, level, findings, sentence }): TestCase[] => {
    if (check === undefined) return [];
    if (findings.length === 0) return [{ ...base, name: check }];
    const kind = level === "error" ? "failure" : "error";
    return findings.map((finding) => ({
      ...base,
      name: finding.id,
      outcome: {
        kind: finding.open ? kind : "skipped",
        type: finding.kind,
        message: sentence(finding),
        text: detailsOf(finding).join("\n"),
      },
    }));
  });
  return junitDocument([
    {
      name: `forecast of a change to ${change.environment}`,
      startedAt: change.seenAt,
      tookMs: 0,
      properties: [["headline", changeHeadline(change)]],
      cases,
    },
  ]);
}
