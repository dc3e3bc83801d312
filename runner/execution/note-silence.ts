import type { PodAnswers } from "../core/index.ts";
import type { Journal } from "../journal/index.ts";

/** A fault may silence thousands, and one is proof enough. */
const mostTold = 20;

/** Records which of the services being asked stop answering: for some faults that is the only evidence. */
export function noteSilence(answers: PodAnswers, journal: Pick<Journal, "append" | "runTime">): () => void {
  const silent = new Set<string>();
  let told = 0;
  return answers.onChange(({ uid, notYetMs, seenMs }) => {
    if (answers.of(uid)?.answers !== false) return void silent.delete(uid);
    if (silent.has(uid)) return;
    silent.add(uid);
    if ((told += 1) <= mostTold)
      journal.append("silent", { id: uid, notYet: journal.runTime(notYetMs), seen: journal.runTime(seenMs) });
  });
}
