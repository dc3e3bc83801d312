import type { Scenario } from "../../../scenarios/schema.ts";
import { askedService, injectedInto } from "../callers/limits.ts";
import type { History, ProbeHistory } from "../run-history.ts";
import type { Window } from "../slo/finding.ts";

/** The share of failures that a drill says it accepts from a probe: by `badAbove`, or by its strictest `availability`. */
export function statedShare(probe: string, { probes, slos }: Pick<Scenario, "probes" | "slos">): number {
  const { badAbove = 0 } = (probes[probe] ?? {}) as { badAbove?: number };
  const limits = slos.flatMap((slo) => (slo.probe === probe && slo.during !== "recovery" && slo.availability) || []);
  return Math.max(badAbove, limits.length === 0 ? 0 : 1 - Math.max(...limits));
}

/** The share that may keep failing in this period: what the drill accepts, or what its faults are meant to fail. */
export function toleratedShare(probe: ProbeHistory, { fromMs, toMs }: Window, history: History): number {
  const service = askedService(probe.destination);
  const injected = (service === undefined ? [] : injectedInto(service, history))
    .filter((one) => one.fromMs <= toMs && fromMs <= one.toMs)
    .map(({ share }) => share);
  return Math.max(statedShare(probe.name, history.started.scenario), ...injected);
}
