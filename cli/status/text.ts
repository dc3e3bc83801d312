import { sentenceLines } from "../../reports/words/columns.ts";
import { statusWords } from "../../reports/words/status.ts";
import type { Status } from "../../runner/campaigns/index.ts";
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
    "last verdicts": or(last.map(statusWords.last), "no runs yet"),
    "under way": underWay.map((run) => `run ${run}`),
    "broken now": or([...broken.map(statusWords.broken), ...breaking.map(statusWords.breaking)], "nothing known"),
    elsewhere: elsewhere.map(statusWords.elsewhere),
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
