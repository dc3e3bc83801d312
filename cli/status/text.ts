import { sentenceLines } from "../../reports/words/columns.ts";
import { signs } from "../../reports/words/verdicts.ts";
import type { Broken, Status } from "../../runner/campaigns/index.ts";
import { holdText } from "../../runner/recovery/index.ts";

/**
 * Where things stand, for people. Ends in a newline.
 *
 * @param columns the terminal's width; undefined without a terminal
 */
export function statusText(
  { holds, schedule, last, underWay, breaking, elsewhere, broken, unknown }: Status,
  columns?: number,
): string {
  const lines: [title: string, texts: string[]][] = [
    ...(holds
      ? [
          [
            "on hold",
            holds.map((hold) => `${holdText(hold)}, in ${hold.where}; lift it with: firedrill stop --release`),
          ] as [string, string[]],
        ]
      : []),
    ...(schedule
      ? ([
          [
            "scheduler",
            [
              schedule.scheduler
                ? `running: process ${schedule.scheduler.pid} on ${schedule.scheduler.host}, since ${schedule.scheduler.since}`
                : "not running",
            ],
          ],
          [
            "next slots",
            schedule.next.length > 0
              ? schedule.next.map(
                  ({ of, wall, timeZone, at, begins }) =>
                    `${of}: ${wall.replace("T", " ")} ${timeZone} (${at}${begins === at ? "" : `, begins ${begins}`})`,
                )
              : ["none"],
          ],
          ...(schedule.open.length > 0 ? [["unfinished", [...schedule.open]]] : []),
        ] as [string, string[]][])
      : []),
    [
      "last verdicts",
      last.length > 0
        ? last.map(({ drill, running, verdict, exitCode, at, run }) =>
            running
              ? `… ${drill}: running since ${at}, run ${run}`
              : `${signs[verdict]} ${drill}: ${verdict}, exit code ${exitCode}, ${at}, run ${run}`,
          )
        : ["no runs yet"],
    ],
    ...(underWay.length > 0 ? [["under way", underWay.map((run) => `run ${run}`)] as [string, string[]]] : []),
    [
      "broken now",
      broken.length + breaking.length > 0
        ? [...broken.map(brokenText), ...breaking.map(breakingText)]
        : ["nothing known"],
    ],
    ...(elsewhere.length > 0 ? [["elsewhere", elsewhere.map(elsewhereText)] as [string, string[]]] : []),
    ...(unknown.length > 0 ? [["unknown", [...unknown]] as [string, string[]]] : []),
  ];
  const beside = columns === undefined ? undefined : columns - titleWidth;
  return lines
    .flatMap(([title, texts]) =>
      texts
        .flatMap((text) => sentenceLines(text, beside))
        .map((text, index) => `${(index === 0 ? title : "").padEnd(titleWidth)}${text}\n`),
    )
    .join("");
}

const titleWidth = 15;

function breakingText({ run, fault, says }: Status["breaking"][number]): string {
  return `fault ${fault} of run ${run}, which is under way: ${says}`;
}

function elsewhereText({ run, environment, folder, underWay }: Status["elsewhere"][number]): string {
  return `run ${run} in ${environment} ${underWay ? "is under way" : "has died, and may have left something"}; its records are in ${folder}`;
}

function brokenText({ what, todo, since, tried = [] }: Broken): string {
  const failed = tried.map(({ at, said }) => `; tried at ${at}: ${said}`).join("");
  return `${what}${since === undefined ? "" : `, since ${since}`}${failed}; undo it with: ${todo}`;
}
