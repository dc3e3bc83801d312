import { stuckInWords, sweepWords } from "../../reports/words/cleanup.ts";
import { realClock } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import type { Stuck } from "../../runner/recovery/index.ts";
import { noticeAbout, sendNotice } from "../platform/notify.ts";
import { warn } from "../terminal/output.ts";

/** Sends a `broken` notice for each run of which a sweep has left something: nobody reads a timer's output. */
export async function notifyStuck(all: readonly Stuck[], environment: Environment): Promise<void> {
  const at = new Date(realClock.wall()).toISOString();
  const faults = all.flatMap((stuck) => {
    if (stuck.code === "not-searched" || stuck.code === "not-described") return [];
    const about = "found" in stuck ? stuck.found : "untagged" in stuck ? stuck.untagged : stuck;
    return { drill: "", since: at, ...about, words: stuckInWords(stuck) };
  });
  for (const [run, some] of Map.groupBy(faults, (one) => one.run)) {
    const { drill, words } = some[0]!;
    const notice = {
      id: `${run}/broken/sweep`,
      about: "broken" as const,
      ...noticeAbout({ run, drill }, environment),
      says: sweepWords.forHuman(words),
      broken: some.map(({ fault, since, words: { what, why } }) => ({ fault, says: what, since, tried: why })),
    };
    for (const failure of await sendNotice(notice, environment)) warn(failure);
  }
}
