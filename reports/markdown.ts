import { count } from "../runner/core/counts.ts";
import { time } from "../runner/core/durations.ts";
import type { JudgedChange, JudgedFault, JudgedResponses, JudgedRun, Recovery } from "../runner/judging/index.ts";
import { defineFormat } from "./format.ts";
import { callOf, notesBesides, outagesByStep, purposeOf } from "./words/events.ts";
import { consistencyInWords, counterexamples, operationLines } from "./words/findings.ts";
import { fieldMarkdown } from "./fields/render.ts";
import { requestHeads, requestRows, shadowsInWords } from "./words/requests.ts";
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
import {
  criticalPath,
  inForceInWords,
  recoveryName,
  recoveryTime,
  unseenWay,
  worthInWords,
  stepName,
} from "./words/recoveries.ts";
import { exitMeaning, plainWords, responsibility, runLine, tally } from "./words/verdicts.ts";
import { alsoHitInWords, targetsInWords } from "./words/faults.ts";
import { callersHeads, callersTable, callersTitle } from "./words/callers.ts";
import { capacityHeads, capacityTable, capacityTitle } from "./words/capacity.ts";
import { outputsInWords, outputsTitle } from "./words/outputs.ts";
import { moment, momentWithError, nothing, utcOf, zeroOf } from "./words/times.ts";
import { writesInLines, writesTitle } from "./words/writes.ts";
import { lookOf, signs } from "./words/looks.ts";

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
  consistency: 500,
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
    ...callers(run),
    ...(run.measured ? work(run) : faults(run)),
    ...(run.responses ? ["## What was done about it", responses(run, run.responses)] : []),
    ...(run.waterfall.length > 0 ? ["## Recovery of each target", overview(run), ...waterfalls(run)] : []),
    ...capacity(run),
    ...writes(run),
    ...outputs(run),
    ...consistency(run),
    ...requests(run),
    ...shadows(run),
    ...(run.changes?.length ? ["## Calls that changed something", changes(run.changes)] : []),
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

function writes(run: JudgedRun): string[] {
  const lines = writesInLines(run, 5).map((line) => `- ${escaped(line, mostCharacters.sentence)}`);
  const { shown, more } = fitting(lines, mostBytes.writes);
  const rest = more === 0 ? [] : [`- … and ${count(more, "more line")}`];
  return lines.length > 0 ? [`## ${writesTitle}`, [...shown, ...rest].join("\n")] : [];
}

function callers(run: JudgedRun): string[] {
  const found = callersTable(run);
  if (!found) return [];
  const rows = found.rows.map(({ cells }) => cells.map((text) => escaped(text)));
  return [`## ${callersTitle}`, found.caption, rows.length > 0 ? table(callersHeads, rows, mostBytes.callers) : ""];
}

function capacity(run: JudgedRun): string[] {
  const groups = capacityTable(run);
  if (!groups) return [];
  const rows = groups.rows.map(({ cells }) => cells.map((text) => escaped(text)));
  return [
    `## ${capacityTitle}`,
    escaped(groups.caption, mostCharacters.sentence),
    table(capacityHeads, rows, mostBytes.capacity),
  ];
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

function work(run: JudgedRun): string[] {
  const outages = outagesByStep(run).map(({ atMs, stream, lasted, why, after }) => [
    moment(atMs),
    code(stream),
    escaped(lasted),
    escaped(why),
    after === undefined ? nothing : code(after),
  ]);
  const heads = ["from", "what was down", "for", "reason", "after this line of output"];
  return outages.length === 0 ? [] : ["## Outages", table(heads, outages, mostBytes.faults)];
}

function faults(run: JudgedRun): string[] {
  if (run.faults.length === 0) return [];
  const rows = run.faults.map((fault) => [
    fault.injectedMs === null ? "not injected" : moment(fault.injectedMs),
    code(fault.id),
    code(fault.kind),
    `${escaped(targetsInWords(fault))}${escaped(alsoHitInWords(fault, run), mostCharacters.sentence)}`,
    escaped(undoState(fault)),
    escaped(fault.sum),
  ]);
  return ["## Faults", table(["when", "fault", "kind", "targets", "undo", "quorum"], rows, mostBytes.faults)];
}

function responses(run: JudgedRun, { given, leftOut }: JudgedResponses): string {
  const lines = [
    ...(leftOut ? [plainWords.noResponses] : []),
    ...worthInWords(run).map((text) => escaped(text, mostCharacters.sentence)),
    ...given.map(
      (one) =>
        `${code(one.id)} (${code(one.kind)}) ${escaped(`${inForceInWords(one)}; ${undoState(one)}`, mostCharacters.sentence)}`,
    ),
  ];
  return fitting(
    lines.map((line) => `- ${line}`),
    mostBytes.notes,
  ).shown.join("\n");
}

function undoState(fault: JudgedFault): string {
  const failed = fault.error === null ? "" : `failed: ${fault.error}; `;
  if (fault.undone !== null) {
    const how = fault.undone.verified ? "undone" : "NOT verified as undone";
    return `${failed}${how} at ${moment(fault.undone.atMs)}: ${fault.undone.said}`;
  }
  if (fault.open) return `${failed}NOT UNDONE`;
  return fault.error === null ? "nothing to undo" : `failed: ${fault.error}`;
}

function overview(run: JudgedRun): string {
  return table(
    ["target", "zone", "fault", "recovery", "slowest step"],
    run.waterfall.map((recovery) => [
      escaped(recoveryName(recovery)),
      escaped(recovery.zone),
      code(recovery.fault),
      wayBack(recovery, (text) => `**${text}**`),
      escaped(criticalPath(recovery) ?? nothing),
    ]),
    mostBytes.overview,
  );
}

function waterfalls(run: JudgedRun): readonly string[] {
  const parts = run.waterfall.map((recovery) => {
    const rows = recovery.steps.map((step) => [
      step.step === recovery.slowest ? `**${escaped(stepName(step.step))}** (slowest)` : escaped(stepName(step.step)),
      step.at === null ? "not seen" : momentWithError(step.at),
      step.tookMs === null ? nothing : time(step.tookMs),
      escaped(step.source),
      escaped(step.note),
    ]);
    return details(title(recovery), table(["step", "at", "took", "source", "note"], rows, mostBytes.waterfalls));
  });
  const { shown, more } = fitting(parts, mostBytes.waterfalls);
  return more === 0 ? shown : [...shown, `… and ${count(more, "more target")}, in report.json.`];
}

function title(recovery: Recovery): string {
  const zone = recovery.zone === "" ? "" : ` (${escaped(recovery.zone)})`;
  return `${escaped(recoveryName(recovery))}${zone}: ${wayBack(recovery)}`;
}

function wayBack(recovery: Recovery, marked = (text: string): string => text): string {
  const time = recoveryTime(recovery);
  return time === null ? marked(escaped(unseenWay(recovery))) : escaped(time);
}

function requests(run: JudgedRun): readonly string[] {
  const rows = requestRows(run).map((row) => row.map((text) => escaped(text)));
  return rows.length === 0 ? [] : ["## Requests", table(requestHeads, rows, mostBytes.requests)];
}

function shadows(run: JudgedRun): readonly string[] {
  const lines = shadowsInWords(run).flatMap(({ sentence, differences }) => [
    `- ${escaped(sentence, mostCharacters.sentence)}`,
    ...differences.map((one) => `  - ${escaped(one, mostCharacters.sentence)}`),
  ]);
  const { shown, more } = fitting(lines, mostBytes.shadows);
  return [(more === 0 ? shown : [...shown, `- … and ${count(more, "more line")}, in report.json`]).join("\n")];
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

function consistency(run: JudgedRun): readonly string[] {
  if (!run.consistency?.length) return [];
  const lines = run.consistency.flatMap((one) => {
    const { verdict, cost } = consistencyInWords(one);
    return [
      `- ${code(one.probe)}: ${escaped(verdict, mostCharacters.sentence)}`,
      ...(cost === null ? [] : [`  - ${escaped(cost)}`]),
    ];
  });
  return ["## Consistency", fitting(lines, mostBytes.consistency).shown.join("\n")];
}

function changes(all: readonly JudgedChange[]): string {
  const rows = all.map((change) => [
    moment(change.atMs),
    code(callOf(change)),
    escaped(change.target),
    escaped(purposeOf(change)),
    change.requestId === null ? nothing : code(change.requestId),
    escaped(change.outcome),
  ]);
  return table(["when", "call", "on", "for", "request id", "outcome"], rows, mostBytes.changes);
}

function notes(run: JudgedRun): string {
  const { shown, more } = fitting(
    notesBesides(run).map((note) => `- ${moment(note.atMs)} ${paragraphs(note.text, mostCharacters.cell, "  ")}`),
    mostBytes.notes,
  );
  return (more === 0 ? shown : [...shown, `- … and ${more} more`]).join("\n");
}
