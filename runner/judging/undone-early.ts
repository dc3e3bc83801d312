import type { RunFacts, SloFacts } from "./judged-run.ts";
import type { History } from "./run-history.ts";

/** When the faults were ended early, and why; undefined if they weren't. */
export function undoneEarlyIn({ notes }: Pick<History, "notes">): RunFacts["run"]["undoneEarly"] {
  return notes.flatMap(({ atMs, fact }) =>
    fact.code === "undone-early" ? { slo: fact.slo, ...(fact.caller && { caller: fact.caller }), atMs } : [],
  )[0];
}

/** What held under shortened faults wasn't tested, and neither was what only broke because they were gone. */
export function adjustForEarlyUndo(facts: SloFacts, history: History): SloFacts {
  const early = history.notes.find(({ fact }) => fact.code === "undone-early" || fact.code === "watching");
  if (!early) return facts;
  const { verdict, basis, form } = facts;
  const isUntested =
    verdict === "held" ||
    basis.code === "unwatched" ||
    basis.code === "until-undo" ||
    basis.code === "not-exercised" ||
    (basis.code === "not-fired" && basis.faultLastedMs !== undefined) ||
    (basis.code === "wrong-answer" && form === "never" && basis.atMs >= early.atMs);
  return isUntested ? { ...facts, verdict: "inconclusive", used: null, basis: { code: "undone-early" } } : facts;
}
