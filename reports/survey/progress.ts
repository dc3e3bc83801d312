// The progress of a survey in a terminal.
import type { SurveyCell, SurveyService } from "../../runner/campaigns/index.ts";
import { clockTime, inMinutes, roughTime } from "../../runner/core/durations.ts";
import { visible } from "../escaping/untrusted.ts";
import type { Style } from "../format.ts";
import { lookOf } from "../words/looks.ts";
import { cellLabel, skipWords } from "../words/survey.ts";

interface Position {
  readonly done: number;
  readonly all: number;
  readonly runningMs: number;
  readonly leftMs: number;
}

const barWidth = 20;
const timeLeft = (ms: number): string => (ms >= 1_000 ? `about ${inMinutes(ms)} left` : "");

export function progressBar({ done, all, runningMs, leftMs }: Position, cell: string | undefined): string {
  const bar = "█".repeat(all === 0 ? 0 : Math.floor((barWidth * done) / all)).padEnd(barWidth, "░");
  const doing = cell === undefined ? "checking health" : `${visible(cell)} ${clockTime(runningMs)}`;
  return `${bar} ${done}/${all}  ${doing}  ${timeLeft(leftMs)}`.trimEnd();
}

export function endedLine(
  cell: SurveyCell,
  service: SurveyService,
  { done, all, leftMs }: Position,
  idWidth: number,
  style: Style,
): string {
  const { zone, ...rest } = cell;
  const { id, state, tookMs, skipped } = rest;
  const { colour } = lookOf({ ...rest, value: state === "held" || state === "broken" ? state : "inconclusive" });
  const label = style[colour](cellLabel(rest, service).padEnd(14));
  const notes = skipped ? [skipWords(skipped).reason] : [`took ${roughTime(tookMs ?? 0)}`, timeLeft(leftMs)];
  const number = `${String(done).padStart(String(all).length)}/${all}`;
  return `${number}  ${visible(id).padEnd(idWidth)}  ${label}  ${style.faint(visible([zone, ...notes].filter(Boolean).join(", ")))}`;
}
