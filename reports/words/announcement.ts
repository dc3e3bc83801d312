import type { DayBodies, PlannedStep } from "../../runner/campaigns/index.ts";
import { time } from "../../runner/core/durations.ts";

export interface AnnouncementInput {
  readonly gameday: DayBodies["day.started"]["gameday"];
  readonly environment: string;
  readonly seed: number;
  readonly steps: readonly PlannedStep[];
  /** UTC, milliseconds since 1970. */
  readonly wallMs: number;
  /** What ends a drill from any terminal. */
  readonly stopCommand: string;
}

/** What is planned today, a line for each step. */
export function dayText(steps: readonly PlannedStep[]): string[] {
  let drills = 0;
  return steps.map((step) => {
    if (step.kind === "pause") return `    pause of ${time(step.forMs)}`;
    if (step.kind === "question") return `    question: ${step.ask}`;
    drills += 1;
    const set = step.set.length > 0 ? `, ${step.set.join(", ")}` : "";
    return ` ${String(drills).padStart(2)}. ${step.title} (${step.drill}${set}${step.drawnBy === null ? "" : `; drawn by "${step.drawnBy}"`})`;
  });
}

/** A step in a few words, for what comes next: `drill 2 of 3, Lose the leader`. */
export function stepText(steps: readonly PlannedStep[], index: number): string {
  const step = steps[index];
  if (!step) return "the end of the day";
  if (step.kind === "pause") return `a pause of ${time(step.forMs)}`;
  if (step.kind === "question") return `a question: ${step.ask}`;
  const drills = steps.filter(({ kind }) => kind === "drill");
  return `drill ${drills.indexOf(step) + 1} of ${drills.length}, ${step.title}`;
}

/** The announcement, as text to copy into a chat or a mail. Ends without a newline. */
export function announcementText({
  gameday,
  environment,
  seed,
  steps,
  wallMs,
  stopCommand,
}: AnnouncementInput): string {
  const { title, why, tell, announcement, timeZone } = gameday;
  const lines = [
    `Game day: ${title}`,
    `When: from ${whenText(wallMs, timeZone)}`,
    `Where: environment ${environment}`,
    ...(why === undefined ? [] : [`Why: ${why.trim()}`]),
    ...(announcement === undefined ? [] : ["", announcement.trim()]),
    "",
    `What will be done, in this order (seed ${seed}):`,
    ...dayText(steps),
    "",
    `To end it at once, from any terminal: ${stopCommand}`,
  ];
  return `${lines.join("\n")}${tell.length === 0 ? "" : `\n\nTo: ${tell.map(({ who, where }) => (where === undefined ? who : `${who} (${where})`)).join(", ")}`}`;
}

function whenText(wallMs: number, timeZone: string | undefined): string {
  const utc = `${new Date(wallMs).toISOString().slice(0, 16).replace("T", " ")} UTC`;
  if (timeZone === undefined || timeZone === "UTC") return utc;
  const there = new Intl.DateTimeFormat("en-GB-u-ca-gregory-nu-latn", {
    timeZone,
    hour: "2-digit",
    minute: "2-digit",
    hourCycle: "h23",
  }).format(wallMs);
  return `${utc} (${there} in ${timeZone})`;
}

/** What the day begins with: what it is, and what is planned. */
export function openingText(
  { gameday, environment, seed, steps, unattended }: DayBodies["day.started"],
  folder: string,
): string {
  return [
    `Game day: ${gameday.title}, in ${environment}, with seed ${seed}`,
    `Journal and report: ${folder}`,
    ...(unattended ? ["No questions are asked (--yes), which goes on record."] : []),
    "",
    "Planned:",
    ...dayText(steps),
    "",
  ].join("\n");
}
