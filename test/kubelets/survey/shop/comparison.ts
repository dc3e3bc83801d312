// Compares the cells of a survey with what the witness lost in their time.
import type { SurveyCell } from "../../../../runner/campaigns/index.ts";
import type { Answer } from "../../cluster/client-program.ts";
import { summarise } from "../../cluster/client.ts";
import type { Testimony } from "./witness.ts";

export interface TimedCell extends SurveyCell {
  /** When its fault began, since the epoch. Absent if it had none. */
  readonly faultMs?: number | undefined;
}

export interface WitnessedCell extends TimedCell {
  readonly lost: readonly Answer[];
}

/** In these, no request may fail. The others allow failures for some seconds. */
const lossless: readonly string[] = ["evicted", "rollout"];
/** Two clients' first and last failures can be a request's timeout apart. */
const toleranceMs = 2000;

const endOf = ({ atMs, tookMs }: Answer): number => atMs + tookMs;
const spanMs = (lost: readonly Answer[]): number => (lost.length === 0 ? 0 : lost.at(-1)!.atMs - lost[0]!.atMs);
const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

/** Each loss belongs to the last cell whose fault began before it. */
export function compare(
  timed: readonly TimedCell[],
  { lost, terminations }: Testimony,
): { cells: WitnessedCell[]; mismatches: string[] } {
  const ran = timed.filter(({ faultMs }) => faultMs !== undefined).sort((a, b) => a.faultMs! - b.faultMs!);
  const cellAt = (ms: number): TimedCell | undefined => ran.findLast(({ faultMs }) => faultMs! <= ms);
  const lostIn = (cell: TimedCell | undefined) => lost.filter((answer) => cellAt(endOf(answer)) === cell);
  const cells = timed.map((cell) => ({ ...cell, lost: lostIn(cell) }));
  const early = lostIn(undefined);
  return {
    cells,
    mismatches: [
      ...(early.length > 0 ? [`before any fault, the witness lost ${describeLosses(early, early[0]!.atMs)}`] : []),
      ...terminations
        .filter(({ fromMs, toMs }) => toMs > fromMs && cellAt(fromMs) !== cellAt(toMs))
        .map(({ pod, toMs }) => `${pod} was still terminating when ${cellAt(toMs)!.id} began`),
      ...cells.filter(isBetterThanWitnessed).map((cell) => {
        return `${cell.id} is green (${figuresOf(cell)}), but the witness lost ${describeLosses(cell.lost, cell.faultMs!)}`;
      }),
    ],
  };
}

/** To the service and to the entry URLs. */
function countOf({ requests, entryUrls = [] }: SurveyCell, key: "sent" | "failed"): number {
  return entryUrls.reduce((sum, entry) => sum + entry[key], requests?.[key] ?? 0);
}

function isBetterThanWitnessed(cell: WitnessedCell): boolean {
  const { state, failure, outage, lost } = cell;
  if (state !== "held" || lost.length === 0) return false;
  return lossless.includes(failure) || countOf(cell, "failed") === 0 || (outage?.max ?? 0) < spanMs(lost) - toleranceMs;
}

/** What a fix should have ended: any loss where none is allowed, and any cell that isn't green. */
export const isUncured = ({ state, failure, lost }: WitnessedCell): boolean =>
  state !== "held" || (lossless.includes(failure) && lost.length > 0);

function describeLosses(lost: readonly Answer[], faultMs: number): string {
  if (lost.length === 0) return "0";
  const outcomes = Object.entries(summarise(lost, 0).outcomes).map(([outcome, count]) => `${count} × ${outcome}`);
  return `${outcomes.join(", ")}, from ${seconds(lost[0]!.atMs - faultMs)} for ${seconds(spanMs(lost))}`;
}

function figuresOf(cell: SurveyCell): string {
  const { outage, skipped } = cell;
  if (skipped) return skipped.code;
  return `${countOf(cell, "failed")} of ${countOf(cell, "sent")} failed${outage?.max ? `, ${seconds(outage.max)}` : ""}`;
}

export function table(cells: readonly WitnessedCell[]): string {
  const rows = [
    ["cell", "verdict", "figures", "cause", "the witness lost"],
    ...cells.map((cell) => [
      cell.id,
      cell.state,
      figuresOf(cell),
      cell.causes.map(({ code }) => code).join(", "),
      cell.faultMs === undefined ? "" : describeLosses(cell.lost, cell.faultMs),
    ]),
  ];
  const widths = rows[0]!.map((_, column) => Math.max(...rows.map((row) => row[column]!.length)));
  const lineOf = (row: string[]): string => row.map((text, column) => text.padEnd(widths[column]!)).join("  ");
  return rows.map((row) => lineOf(row).trimEnd()).join("\n");
}
