import { count } from "../runner/core/counts.ts";
import { time } from "../runner/core/durations.ts";
import type { JudgedRun } from "../runner/judging/index.ts";
import { defineFormat } from "./format.ts";
import { notesBesides } from "./words/events.ts";
import { operationLines, consistencyTable } from "./words/findings.ts";
import { counterexamples } from "./data/counterexamples.ts";
import { fieldMarkdown } from "./fields/render.ts";
import { requestsTable, shadowsTable } from "./tables/requests.ts";
import {
  code,
  codeBlock,
  details,
  escaped,
  fitting,
  mostCharacters,
  paragraphs,
  table,
  textBlock,
} from "./escaping/markdown.ts";
import { recoveryName, comparisonTable, stepName } from "./words/recoveries.ts";
import { exitMeaning, plainWords, responsibility, runLine, tally } from "./words/verdicts.ts";
import { callersTable } from "./words/callers.ts";
import { capacityTable } from "./words/capacity.ts";
import { outputsInWords, outputsTitle } from "./words/outputs.ts";
import { moment, momentWithError, nothing, utcOf, zeroOf } from "./words/times.ts";
import { writesInLines, writesTitle } from "./words/writes.ts";
import { lookOf, signs } from "./words/looks.ts";
import { withKeyRepeats } from "./data/repeats.ts";
import { changesTable, faultsTable, outagesTable, recoveriesTable, responsesTable } from "./tables/run.ts";
import { headsOf, type Table } from "./tables/table.ts";

/** Keeps any report under the limit of a pull request comment (65 536 characters): each part gets a share in bytes. */
const mostBytes = {
  objectives: 15_000,
  faults: 11_000,
  overview: 6_000,
  waterfalls: 12_000,
  requests: 5_000,
  shadows: 2_000,
  capacity: 2_000,
  callers: 2_000,
  writes: 2_000,
  changes: 4_000,
  notes: 3_000,
  outputs: 4_000,
  counterexample: 1_500,
  consistency: 1_500,
};

export default defineFormat({
  summary: "For pull requests and chats: the verdict, the SLOs, the recovery of each target, the faults.",
  extension: "md",
  render: (run) => `${fitted(sections(run).filter((section) => section !== "")).join("\n\n")}\n`,
});

/** Each part has its share, but with heavy escaping the total may still be too long. */
const wholeBytes = 59_000;

/** As many sections as fit; if some don't, a note on that and the command to run it again. */
function fitted(all: readonly string[]): readonly string[] {
  const closing = [plainWords.tooLong, ...all.slice(-2)];
  let sizeBytes = Buffer.byteLength(closing.join("\n\n"));
  const tooMuch = all.findIndex((section) => (sizeBytes += Buffer.byteLength(section) + 2) > wholeBytes);
  if (tooMuch === -1 || tooMuch >= all.length - 2) return all;
  const kept = all.slice(0, tooMuch);
  // Drop headings whose content was cut.
  while (kept.at(-1)?.startsWith("## ")) kept.pop();
  return [...kept, ...closing];
}

function sections(run: JudgedRun): string[] {
  const { sign, label } = lookOf(run.verdict);
  return [
    `# ${sign} ${label.toUpperCase()}: ${escaped(run.run.title)}`,
    headline(run),
    fieldMarkdown(run.verdict.fields, 8),
    ...counterexample(run),
    ...surprises(run),
    about(run),
    "## SLOs",
    objectives(run),
    ...tableSection(callersTable(run), mostBytes.callers),
    ...tableSection(outagesTable(run), mostBytes.faults),
    ...tableSection(faultsTable(run), mostBytes.faults),
    ...tableSection(responsesTable(run), mostBytes.notes),
    ...tableSection(comparisonTable(run), mostBytes.notes),
    ...tableSection(recoveriesTable(run), mostBytes.overview),
    ...waterfalls(run),
    ...tableSection(capacityTable(run), mostBytes.capacity),
    ...tableSection({ title: writesTitle, rows: [], notes: writesInLines(run, 5) }, mostBytes.writes),
    ...outputs(run),
    ...tableSection(consistencyTable(run), mostBytes.consistency),
    ...tableSection(requestsTable(run), mostBytes.requests),
    ...tableSection(shadowsTable(run), mostBytes.shadows),
    ...tableSection(changesTable(run), mostBytes.changes),
    ...(notesBesides(run).length > 0 ? ["## Notes", notes(run)] : []),
    ...(run.run.by ? ["## Who ran what", whoRanWhat(run)] : []),
    "## Run it again",
    codeBlock(run.run.command),
  ];
}

function headline({ verdict: { summary, exitCode } }: JudgedRun): string {
  const text = paragraphs(summary, 2 * mostCharacters.sentence, "", (first) => `**${first}**`);
  return `${text}${text.includes("\n") ? "\n\n" : " "}Exit code ${exitCode} (${exitMeaning(exitCode)}).`;
}

function tableSection(part: Table, limitBytes: number): string[] {
  const heads = headsOf(part);
  const text = (one: string): string => escaped(one, mostCharacters.sentence);
  const rows = part.rows.map((row) =>
    heads.map((head) => (row[head] && part.code?.includes(head) ? code(row[head]) : text(row[head]!))),
  );
  const { shown, more } = fitting((part.notes ?? []).map(text), limitBytes);
  const blocks = [
    ...(rows.length > 0 ? [table(heads, rows, limitBytes)] : []),
    ...shown,
    ...(more > 0 ? [`… and ${count(more, "more line")}, in report.json.`] : []),
  ];
  return blocks.length > 0 ? [`## ${part.title}`, blocks.join("\n\n")] : [];
}

function outputs(run: JudgedRun): string[] {
  const all = outputsInWords(run)
    .sort((a, b) => Number(b.explainsVerdict) - Number(a.explainsVerdict))
    .map(({ caption, lines }) => `${escaped(caption)}\n\n${textBlock(lines.slice(-10).join("\n"))}`);
  const { shown } = fitting(all, mostBytes.outputs);
  return shown.length > 0 ? [`## ${outputsTitle}`, ...shown] : [];
}

function about(run: JudgedRun): string {
  return [
    `- ${runLine(run, code)}`,
    `- From ${escaped(utcOf(run.run.startedAt))} to ${escaped(utcOf(run.run.endedAt))} (${time(run.run.endMs - run.run.startMs)})`,
    `- \`t\` counts from ${escaped(zeroOf(run))}`,
    ...(run.run.unverified
      ? [`- TLS not verified: ${escaped(run.run.unverified.join("; "), mostCharacters.sentence)}`]
      : []),
    `- firedrill ${escaped(run.run.firedrillVersion)}, Node ${escaped(run.run.nodeVersion)}`,
  ].join("\n");
}

function whoRanWhat(run: JudgedRun): string {
  return responsibility(run)
    .map(({ what, says }) => `- ${what}: ${escaped(says, mostCharacters.sentence)}`)
    .join("\n");
}

function surprises(run: JudgedRun): readonly string[] {
  const lines = run.slos.flatMap(({ name, surprise }) =>
    surprise === undefined ? [] : [`- ${escaped(name)}: ${escaped(surprise, mostCharacters.sentence)}`],
  );
  return lines.length === 0 ? [] : ["## Surprises", fitting(lines, mostBytes.notes).shown.join("\n")];
}

function objectives(run: JudgedRun): string {
  const rows = run.slos.map((slo) => [
    `${signs[slo.verdict]} ${slo.verdict}`,
    escaped(slo.name),
    code(slo.probe),
    escaped(slo.objective),
    escaped(slo.measured),
    escaped(slo.margin === "" ? nothing : slo.margin),
    [escaped(slo.reason), ...(slo.cause === undefined ? [] : [escaped(slo.cause, 2 * mostCharacters.cell)])].join("; "),
  ]);
  return `${tally(run)}\n\n${table(["", "SLO", "probe", "limit", "measured", "margin", "why"], rows, mostBytes.objectives)}`;
}

function waterfalls(run: JudgedRun): readonly string[] {
  const parts = withKeyRepeats(run).waterfall.map((recovery) => {
    const rows = recovery.steps.map((step) => [
      step.step === recovery.slowest ? `**${escaped(stepName(step.step))}** (slowest)` : escaped(stepName(step.step)),
      step.at === null ? "not seen" : momentWithError(step.at),
      step.tookMs === null ? nothing : time(step.tookMs),
      escaped(step.source),
      escaped(step.note),
    ]);
    const title = `${escaped(recoveryName(recovery))}: steps`;
    return details(title, table(["step", "at", "took", "source", "note"], rows, mostBytes.waterfalls));
  });
  const { shown, more } = fitting(parts, mostBytes.waterfalls);
  return more === 0 ? shown : [...shown, `… and ${count(more, "more target")}, in report.json.`];
}

/** Only the first: the others are in report.json. */
function counterexample(run: JudgedRun): readonly string[] {
  const [first] = counterexamples(run);
  if (!first) return [];
  const { shown, more } = fitting(operationLines(first.shown), mostBytes.counterexample);
  const rows = more === 0 ? shown : [...shown, `… and ${count(more, "more operation")}, in report.json`];
  return [
    `## ${escaped(first.check)}: consistency violation`,
    escaped(first.shown.says, mostCharacters.sentence),
    codeBlock(rows.join("\n")),
  ];
}

function notes(run: JudgedRun): string {
  const { shown, more } = fitting(
    notesBesides(run).map((note) => `- ${moment(note.atMs)} ${paragraphs(note.text, mostCharacters.cell, "  ")}`),
    mostBytes.notes,
  );
  return (more === 0 ? shown : [...shown, `- … and ${more} more`]).join("\n");
}
