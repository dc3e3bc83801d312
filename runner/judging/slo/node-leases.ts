import { toleranceOf } from "../../../scenarios/slo-forms.ts";
import type { SloFacts } from "../judged-run.ts";
import type { History, ProbeHistory } from "../run-history.ts";
import { notMeasured } from "./finding.ts";

/** How long Kubernetes reports a silent node as ready: the default of `--node-monitor-grace-period`. */
const gracePeriodMs = 50_000;

/**
 * Without the nodes' leases, a node probe misses any outage shorter than the grace period, and the start of a longer
 * one. An SLO then only holds if it has room for that.
 */
export function adjustForMissingLeases(
  found: SloFacts,
  { rules, notes }: Pick<History, "rules" | "notes">,
  probe: ProbeHistory | undefined,
): SloFacts {
  if (rules < 3 || probe?.traits.layer !== "nodes" || found.verdict !== "held" || found.form === "never") return found;
  const denied = notes.map(({ fact }) => fact).find((fact) => fact.code === "leases-denied");
  if (!denied) return found;
  const { times = [], ...untimed } = found;
  const { outageMs = 0, recoveryMs = 0 } = toleranceOf(found.slo);
  // A recovery counts from the fault, however late the outage was noticed.
  if (recoveryMs >= gracePeriodMs) return found;
  if ((times[0]?.length.max ?? 0) + gracePeriodMs > outageMs)
    return { ...untimed, ...notMeasured({ code: "no-leases", namespace: denied.namespace, gracePeriodMs }) };
  return found.measure.code === "no-outage"
    ? { ...found, measure: { ...found.measure, resolutionMs: Math.max(gracePeriodMs, found.measure.resolutionMs) } }
    : found;
}
