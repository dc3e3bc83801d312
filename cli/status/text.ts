import { sentenceLines } from "../../reports/words/columns.ts";
import { signs } from "../../reports/words/verdicts.ts";
import type { Broken, Status } from "../../runner/campaigns/index.ts";
import { holdText } from "../../runner/recovery/index.ts";

export function statusText(
  { holds, schedule, last, underWay, breaking, elsewhere, broken, unknown }: Status,
  columns?: number,
): string {
  const or = (texts: readonly string[], none: string): readonly string[] => (texts.length > 0 ? texts : [none]);
  const { scheduler, next = [], open = [] } = schedule ?? {};
  const running = scheduler
    ? `running: process ${scheduler.pid} on ${scheduler.host}, since ${scheduler.since}`
    : "not running";
  const lines = Object.entries({
    "on hold":
      holds?.map((hold) => `${holdText(hold)}, in ${hold.where}; lift it with: firedrill stop --release`) ?? [],
    ...(schedule && { scheduler: [running], "next slots": or(next.map(slotText), "none"), unfinished: open }),
    "last verdicts": or(last.map(lastText), "no runs yet"),
    "under way": underWay.map((run) => `run ${run}`),
    "broken now": or([...broken.map(brokenText), ...breaking.map(breakingText)], "nothing known"),
    elsewhere: elsewhere.map(elsewhereText),
    unknown,
  });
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

function slotText({ of, wall, timeZone, at, begins }: NonNullable<Status["schedule"]>["next"][number]): string {
  return `${of}: ${wall.replace("T", " ")} ${timeZone} (${at}${begins === at ? "" : `, begins ${begins}`})`;
}

function lastText({ drill, running, verdict, exitCode, at, run }: Status["last"][number]): string {
  if (running) return `… ${drill}: running since ${at}, run ${run}`;
  return `${signs[verdict]} ${drill}: ${verdict}, exit code ${exitCode}, ${at}, run ${run}`;
}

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
