import type { SloFacts } from "./judged-run.ts";
import type { History } from "./run-history.ts";

export function failedLogins({ notes }: Pick<History, "notes">) {
  return notes.flatMap(({ fact }) => (fact.code === "login-failed" ? [fact] : []));
}

/** What a probe saw without a valid login says nothing about its service. */
export function adjustForFailedLogin(slo: SloFacts, history: History): SloFacts {
  const failed = history.faults.length > 0 && failedLogins(history).find(({ probes }) => probes.includes(slo.probe));
  return failed
    ? { ...slo, verdict: "inconclusive", used: null, basis: { code: "login-failed", origin: failed.origin } }
    : slo;
}
