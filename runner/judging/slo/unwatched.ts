import type { SloFacts } from "../judged-run.ts";
import type { History } from "../run-history.ts";

/** An objective that was met for as long as it was watched: in a run that ended early, that proves nothing. */
export function unwatched(slo: SloFacts, { rules, ended }: Pick<History, "rules" | "ended">): SloFacts {
  if (rules < 2 || slo.verdict !== "held" || ended?.outcome === "finished") return slo;
  return { ...slo, verdict: "inconclusive", used: null, basis: { code: "unwatched", hasEnded: ended !== null } };
}
