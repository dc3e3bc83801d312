import { stripVTControlCharacters } from "node:util";
import type { ChalkInstance } from "chalk";
import {
  allBack,
  elapsedInWords,
  lastSeenInWords,
  nextInWords,
  phaseInWords,
  timeLeftInWords,
} from "../../reports/words/live.ts";
import { visible } from "../../reports/escaping/untrusted.ts";
import { outlookOf, recentMs, type Progress, type StreamProgress } from "./progress.ts";

const rank = { g: 1, u: 2, b: 3 };
const probeValues = { g: "good", b: "bad", u: "unknown" };
const alertValues = { g: "quiet", b: "firing", u: "unknown" };

/**
 * The view that updates in place.
 * @param size no line is longer, and lists are shortened to fit
 */
export function drawBoard(
  progress: Progress,
  nowMs: number,
  { columns, rows }: { readonly columns: number; readonly rows: number },
  style: ChalkInstance,
): string {
  const outlook = outlookOf(progress, nowMs);
  const times = [timeLeftInWords(outlook), elapsedInWords(nowMs, progress.firstFaultMs, progress.measures)];
  const head = [
    `${style.bold(visible(progress.title) || "starting")}  ${style.dim(`${progress.drill} · seed ${progress.seed}`)}`,
    ...flowed([phaseWord(progress, style), ...times.flatMap((one) => one ?? [])], columns, "  "),
  ];
  const foot = [
    ...missingLines(progress, columns, style),
    ...(outlook.next ? flowed([`${style.dim("next")} `, ...nextInWords(outlook.next).split(" ")], columns, " ") : []),
  ];
  // Two rows go to the labels of the lists.
  const room = rows - head.length - foot.length - 2;
  const faults = atMost(
    [...progress.faults].map(([id, { says, state }]) => `  ${mark(state, style)} ${style.bold(id)}  ${visible(says)}`),
    Math.max(room - progress.streams.size, Math.floor(room / 3)),
  );
  const probes = streamLines(progress, nowMs, { columns, rows: room - faults.length }, style);
  const under = (label: string, list: string[]): string[] => (list.length > 0 ? [style.dim(label), ...list] : []);
  return [
    ...head,
    ...under("probes, last minute", probes),
    ...under(progress.measures ? "measured" : "hit", faults),
    ...foot,
  ]
    .map((line) => cut(line, columns))
    .join("\n");
}

function phaseWord({ phase, measures }: Progress, style: ChalkInstance): string {
  const colours = {
    baseline: style.cyan,
    inject: measures ? style.cyan : style.red,
    recover: style.yellow,
    undo: style.yellow,
    done: style.green,
  };
  return (phase ? colours[phase] : style.dim)(phaseInWords(phase, measures));
}

function missingLines({ missing, hit }: Progress, columns: number, style: ChalkInstance): string[] {
  if (missing.size === 0) return hit.size > 0 ? [style.green(allBack)] : [];
  const all = [...missing].map(
    ([name, last]) => `${visible(name)} ${style.dim(`(${visible(lastSeenInWords(last))})`)}`,
  );
  const showing = (count: number): string[] =>
    flowed(
      [
        style.dim("not recovered yet"),
        ...all.slice(0, count),
        ...(count < all.length ? [`and ${all.length - count} more`] : []),
      ],
      columns,
      "  ",
    );
  let count = 1;
  while (count < all.length && showing(count + 1).length <= 3) count += 1;
  return showing(count);
}

function streamLines(
  { streams }: Progress,
  nowMs: number,
  { columns, rows }: { columns: number; rows: number },
  style: ChalkInstance,
): string[] {
  const all = [...streams].map(([name, stream]) => ({ name: visible(name), ...stream }));
  // If they don't all fit, leave out the good ones.
  if (all.length > rows) all.sort((one, other) => rank[other.value] - rank[one.value]);
  const width = Math.min(Math.floor(columns * 0.4), Math.max(0, ...all.map(({ name }) => name.length)));
  // The longest strip that leaves room for the value, and if possible for its reason.
  const cells = [60, 30, 20].find((count) => width + count + 30 <= columns) ?? 12;
  const lines = all.map(({ name, value, why, recent, isAlert }) => {
    const colours = { g: style.green, b: isAlert ? style.blue : style.red, u: style.yellow };
    // Names of one probe's streams differ at their ends.
    const label = name.length > width ? `…${name.slice(1 - width)}` : name.padEnd(width);
    const reason = value === "g" ? "" : style.dim(`  ${visible(why)}`);
    return `  ${label} ${strip(recent, nowMs, cells, colours)} ${colours[value]((isAlert ? alertValues : probeValues)[value])}${reason}`;
  });
  return atMost(lines, rows);
}

/** The last minute, newest on the right; a cell shows its worst value. Shapes differ, not just colours. */
function strip(
  recent: StreamProgress["recent"],
  nowMs: number,
  count: number,
  colours: Record<StreamProgress["value"], ChalkInstance>,
): string {
  const cellMs = recentMs / count;
  const cells = new Array<"g" | "b" | "u" | undefined>(count).fill(undefined);
  for (const { atMs, value } of recent) {
    const index = count - 1 - (Math.floor(nowMs / cellMs) - Math.floor(atMs / cellMs));
    if (index < 0 || index >= count) continue;
    const known = cells[index];
    if (!known || rank[value] > rank[known]) cells[index] = value;
  }
  const glyphs = { g: colours.g("▁"), u: colours.u("▒"), b: colours.b("█") };
  return cells.map((cell) => (cell ? glyphs[cell] : " ")).join("");
}

function mark(state: string, style: ChalkInstance): string {
  if (state === "failed") return style.red("!");
  return state === "under way" ? style.yellow("…") : state === "undone" ? style.green("✓") : style.red("●");
}

function atMost(lines: string[], rows: number): string[] {
  const shown = Math.max(1, rows - 1);
  return lines.length <= shown + 1 ? lines : [...lines.slice(0, shown), `  and ${lines.length - shown} more`];
}

function flowed([first = "", ...parts]: readonly string[], columns: number, gap: string): string[] {
  const lines = [first];
  for (const part of parts) {
    const longer = `${lines.at(-1)!}${gap}${part}`;
    if (stripVTControlCharacters(longer).length <= columns) lines[lines.length - 1] = longer;
    else lines.push(`  ${part}`);
  }
  return lines;
}

/** Truncates a line, keeping its colours: a wrapped line would shift the view. */
export function cut(line: string, columns: number): string {
  if (stripVTControlCharacters(line).length <= columns) return line;
  let room = Math.max(0, columns - 1);
  // oxlint-disable-next-line no-control-regex -- the codes for colours
  const parts = line.split(/(\u001b\[[\d;]*m)/).map((part, index) => {
    if (index % 2 === 1) return part;
    const kept = part.slice(0, room);
    room -= kept.length;
    return kept;
  });
  return `${parts.join("")}…`;
}
