import { formatDuration } from "../../scenarios/duration.ts";
import type { Scenario, Slo } from "../../scenarios/schema.ts";
import { toleranceOf } from "../../scenarios/slo-forms.ts";
import {
  listed,
  mayHitAnything,
  type Expectation,
  type HealthCheck,
  type Inventory,
  type Plan,
  type PlannedFault,
} from "../core/index.ts";
import {
  matchPods,
  podsAtRisk,
  workloadKey,
  type PredictionInput,
  type Kinds,
  type Prediction,
  type ProbeLocation,
} from "../kinds/index.ts";
import { withZones } from "./choose-zones.ts";

/** Shorter outages are too brief for a plan to predict. */
const momentMs = 1_000;

/** What follows from a plan for the drill's SLOs, as far as its probes can tell. Pure. */
export function predict(
  scenario: Scenario,
  kinds: Kinds,
  { plan, inventory }: { readonly plan: Plan; readonly inventory: Inventory },
): Expectation[] {
  // What a chore takes down, and for how long, depends on how it is done.
  if (plan.faults.some(({ kind }) => kinds.faults[kind]?.traits?.isChore)) return [];
  // A command that names no machine or pod may hit anything.
  if (
    plan.faults.some(({ kind, targets }) => mayHitAnything(targets) && kinds.faults[kind]?.needs?.includes("commands"))
  )
    return [];
  // Several faults may hit the same target.
  const hit = [
    ...new Map(
      plan.faults.flatMap(({ targets }) => targets).map((target) => [`${target.kind} ${target.id}`, target]),
    ).values(),
  ];
  const killed = plan.faults.flatMap(({ undo, targets }) =>
    undo === null ? targets.filter(({ survives }) => survives !== true) : [],
  );
  const input: PredictionInput = { inventory, hit, killed, quorum: plan.quorum };
  return scenario.slos.flatMap((slo) => {
    const spec = scenario.probes[slo.probe];
    const prediction = spec && kinds.probes[spec.kind]?.predict?.({ ...spec, ...withZones(spec, plan.zones) }, input);
    return prediction
      ? expectationOf(slo, {
          ...prediction,
          says: `${prediction.says}${prediction.down === "no" ? "" : lasting(scenario, killed.length > 0)}`,
        })
      : [];
  });
}

/** The duration, if the drill determines it: a killed target stays down until the platform replaces it. */
function lasting({ faults }: Scenario, isKilled: boolean): string {
  const longestMs = Math.max(...faults.map((fault) => fault.for ?? Infinity));
  return isKilled || longestMs === Infinity ? "" : `, for ${formatDuration(longestMs)}`;
}

function expectationOf(slo: Slo, { down, says }: Prediction): Expectation[] {
  const { name, always } = slo;
  const { failedShare, outageMs, recoveryMs } = toleranceOf(slo);
  const timed = outageMs !== undefined ? "longest outage" : recoveryMs !== undefined ? "recovery" : undefined;
  if (timed === undefined && failedShare === undefined) return [];
  const base = { slo: name, runs: 0 };
  if (down === "no")
    return [
      { ...base, verdict: "held", ...(timed ? { times: [{ of: timed, minMs: 0, maxMs: momentMs }] } : {}), says },
    ];
  return [{ ...base, ...(down === "yes" && always ? { verdict: "broken" as const } : {}), says }];
}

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
  const meant = Object.values(scenario.probes).filter(({ kind }) => kinds.probes[kind]?.checksTargetsDirectly);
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
    return kinds.probes[spec.kind]?.checksPodsDirectly && "namespace" in select ? matchPods(kubernetes, select) : [];
  });
  const asked = new Map(
    meant.flatMap((pod) =>
      pod.healthChecks && isAtRisk(pod)
        ? [[workloadKey(pod), `${pod.workload ?? pod.name} (${pod.healthChecks.map(healthCheckText).join(", ")})`]]
        : [],
    ),
  );
  if (asked.size === 0) return undefined;
  return `${listed([...asked.values()], mostNamed)}: whether each pod answers, at most once a second`;
}

function healthCheckText({ port, http }: HealthCheck): string {
  return http ? `GET ${http.isTls ? "https" : "http"}://…:${port}${http.path}` : `port ${port}`;
}

/**
 * Probes that run on something the faults hit, and so also measure their own outage. Only a warning, since a drill may
 * intend it.
 */
export function vantageWarnings({ probes }: Pick<Scenario, "probes">, { faults }: Pick<Plan, "faults">): string[] {
  const targets = faults.flatMap((fault) => fault.targets);
  return Object.entries(probes).flatMap(([name, spec]) => {
    const { from } = spec as ProbeLocation;
    if (typeof from !== "object") return [];
    const hit = targets.find((target) =>
      "zone" in from ? target.zone === from.zone : [nodeOf(target), target.id].includes(from.node),
    );
    if (!hit) return [];
    const where = "zone" in from ? `in zone ${from.zone}` : `on node ${from.node}`;
    return [
      `probe ${name} runs ${where}, where ${hit.name} is to be hit: it will also measure what happens to itself; run it outside, or ignore this if intended`,
    ];
  });
}

function nodeOf({ kind, node, name }: PlannedFault["targets"][number]): string {
  return node ?? (kind === "node" ? name : "");
}
