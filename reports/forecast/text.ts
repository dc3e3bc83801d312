import { count } from "../../runner/core/counts.ts";
import type { Comparison, Forecast, Risk } from "../../runner/forecast/index.ts";
import { plainStyle, type Style } from "../format.ts";
import { paragraphs, sentenceLines, tableLines } from "../terminal/columns.ts";
import { utcOf } from "../words/times.ts";
import { visible } from "../escaping/untrusted.ts";
import { whatIfTable } from "./table.ts";
import { drillCommand, headline, settledClaims, standing } from "./words.ts";

/** As many as fit a terminal; the page and the JSON have the rest. */
const shownRisks = 8;

const besideSeverity = 8;

/** A forecast for the terminal: the headline, the risks, then the table. */
export function forecastText(forecast: Forecast, style: Style = plainStyle, compared?: Comparison): string {
  const { environment, seenAt, unread, risks } = forecast;
  const open = risks.filter((risk) => risk.open);
  const closed = risks.length - open.length;
  return paragraphs([
    [
      ...sentenceLines(visible(headline(forecast)), style.columns).map(style.strong),
      ...sentenceLines(
        `${visible(environment)}, as it was at ${utcOf(seenAt)}; nothing was touched`,
        style.columns,
      ).map(style.faint),
    ],
    Object.entries(unread).flatMap(([part, why]) =>
      sentenceLines(`? ${part} could not be read: ${visible(why ?? "")}`, style.columns).map(style.inconclusive),
    ),
    claimLines(forecast, style),
    ...(compared ? [comparisonLines(compared, style)] : []),
    ...open.slice(0, shownRisks).map((risk) => riskLines(risk, style)),
    open.length > shownRisks
      ? [`and ${count(open.length - shownRisks, "more risk")}; --html or --json lists them all`]
      : [],
    closed > 0 ? [style.faint(`${count(closed, "risk")} accepted`)] : [],
    whatIfTable(forecast, style),
  ]);
}

function riskLines(risk: Risk, style: Style): string[] {
  const { severity, says, evidence, leads, fix } = risk;
  const colour = { high: style.broken, medium: style.inconclusive, low: style.faint }[severity];
  const drill = drillCommand(risk);
  const columns = style.columns && style.columns - besideSeverity;
  const [first, ...more] = sentenceLines(visible(says), columns);
  const below = [
    ...more.map(style.strong),
    ...[...evidence.slice(0, 3).map(({ object, field, value }) => `${object}: ${field} is ${value}`), leads].flatMap(
      (text) => sentenceLines(visible(text), columns),
    ),
    ...tableLines({ rows: [["fix  ", visible(fix)]] }, columns).flat(),
    // Not wrapped, so that it can be copied.
    ...(drill === undefined ? [] : [visible(`drill   ${drill}`)]),
    ...(risk.proven || risk.accepted ? sentenceLines(visible(standing(risk)), columns) : []),
  ];
  return [
    `${colour(severity.padEnd(6))}  ${style.strong(first!)}`,
    ...below.map((line) => `${" ".repeat(besideSeverity)}${line}`),
  ];
}

function claimLines(forecast: Forecast, style: Style): string[] {
  return settledClaims(forecast)
    .slice(0, shownRisks)
    .map(({ says, as, run }) =>
      (as === "refuted" ? style.broken : style.held)(visible(`${as.padEnd(9)}  ${says} (${run})`)),
    );
}

function comparisonLines({ before, worse, better, newRisks, goneRisks }: Comparison, style: Style): string[] {
  const lines = [
    ...worse.map(({ service, says }) => style.broken(visible(`worse   ${service}: ${says}`))),
    ...newRisks.map(({ says }) => style.broken(visible(`new     ${says}`))),
    ...better.map(({ service, says }) => style.held(visible(`better  ${service}: ${says}`))),
    ...goneRisks.map(({ says }) => style.held(visible(`gone    ${says}`))),
  ];
  return [style.strong(`Since ${utcOf(before)}`), ...(lines.length === 0 ? ["nothing got better or worse"] : lines)];
}
