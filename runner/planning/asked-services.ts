import type { Scenario } from "../../scenarios/schema.ts";
import { listed, type Inventory, type Plan, type PodQuestion } from "../core/index.ts";
import { matchPods, podsAtRisk, workloadKey, type Kinds } from "../kinds/index.ts";
import { withZones } from "./plan.ts";

/** More would make the plan long. */
const mostNamed = 6;

/** The services that a run checks, and how, as far as the inventory knows them; undefined if there are none. */
export function askedServices(
  scenario: Scenario,
  kinds: Kinds,
  prepared: { readonly plan: Plan; readonly inventory: Inventory },
): string | undefined {
  const asked = [askedPods(scenario, kinds, prepared), askedTargets(scenario, kinds)].filter(
    (one) => one !== undefined,
  );
  return asked.length === 0 ? undefined : asked.join("; ");
}

/** They aren't in the inventory: a run checks the ones it finds. */
function askedTargets(scenario: Scenario, kinds: Kinds): string | undefined {
  const meant = Object.values(scenario.probes).filter(({ kind }) => kinds.probes[kind]?.asksTargets);
  if (meant.length === 0) return undefined;
  const groups = meant.every(({ select }) => select?.names)
    ? `target group ${[...new Set(meant.flatMap(({ select }) => select?.names ?? []))].join(", ")}`
    : "each target group";
  return `the targets of ${groups}: using its health check, each at most once a second`;
}

function askedPods(
  scenario: Scenario,
  kinds: Kinds,
  { plan, inventory: { kubernetes } }: { readonly plan: Plan; readonly inventory: Inventory },
): string | undefined {
  if (!kubernetes) return undefined;
  const isAtRisk = podsAtRisk(
    plan.faults.flatMap(({ targets }) => targets),
    kubernetes.nodes,
    kubernetes.pods,
  );
  const meant = Object.values(scenario.probes).flatMap((spec) => {
    // Names are those of Services or workloads.
    const { names: _names, ...select } = withZones(spec, plan.zones).select ?? {};
    return kinds.probes[spec.kind]?.asksPods && "namespace" in select ? matchPods(kubernetes, select) : [];
  });
  const asked = new Map(
    meant.flatMap((pod) =>
      pod.question && isAtRisk(pod)
        ? [[workloadKey(pod), `${pod.workload ?? pod.name} (${questionText(pod.question)})`]]
        : [],
    ),
  );
  if (asked.size === 0) return undefined;
  return `${listed([...asked.values()], mostNamed)}: whether each pod answers, at most once a second`;
}

function questionText({ port, http }: PodQuestion): string {
  return http ? `GET ${http.isTls ? "https" : "http"}://…:${port}${http.path}` : `port ${port}`;
}
