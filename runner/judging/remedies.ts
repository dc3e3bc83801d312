import type { Remedy } from "../core/index.ts";
import type { CallersFacts } from "./facts/callers.ts";
import type { SloFacts } from "./judged-run.ts";
import type { History } from "./run-history.ts";
import { partsOf } from "./fault-times.ts";

/** The remedies of the injected faults that fit what broke. */
export function remediesOf(
  { plan, faults, notes, probes }: History,
  slos: readonly SloFacts[],
  callers?: CallersFacts,
): Remedy[] {
  const symptoms = new Set(slos.filter(({ verdict }) => verdict === "broken").map((slo) => symptomOf(slo, probes)));
  if (notes.some(({ fact }) => fact.code === "no-proxy")) symptoms.add("no-proxy");
  // A remedy for what a fault does is none for other failures, such as 403s under a delay.
  if (callers?.calls.some(({ verdict, finding }) => verdict === "broken" && finding?.code === "over-limit"))
    symptoms.add("failed-requests");
  const fitting = (plan?.faults ?? [])
    .filter(({ id }) => partsOf(id, faults).some(({ injectedMs }) => injectedMs !== null))
    .flatMap(({ remedies = [] }) => remedies)
    .filter(({ symptom }) => symptoms.has(symptom));
  return [...new Map(fitting.map((remedy) => [remedy.command ?? remedy.change, remedy])).values()];
}

function symptomOf({ form, probe }: SloFacts, probes: History["probes"]): Remedy["symptom"] {
  if (form === "latency") return "slow-requests";
  const countsTargets = probes.find(({ name }) => name === probe)?.traits.recoverySteps !== undefined;
  return countsTargets ? "not-ready" : "failed-requests";
}
