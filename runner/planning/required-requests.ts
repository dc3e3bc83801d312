/** Drills that have to measure requests, because the environment or a gate says so. */
import type { Scenario } from "../../scenarios/schema.ts";
import { mayHitAnything, measuresRequests, type Inventory, type Plan, type Pod } from "../core/index.ts";
import { servicesOfWorkload, throughPods, type Kinds, type ResolveContext } from "../kinds/index.ts";
import { unlessForbidden } from "../platform/index.ts";

export const noRequestsWarning = (why: string): string => `no requests are measured, because ${why}`;

/** Whether an SLO of the drill is about requests, writes or events. */
export function judgesRequests({ probes, slos }: Scenario, kinds: Pick<Kinds, "probes">): boolean {
  return slos.some(({ probe }) => measuresRequests(kinds.probes[probes[probe]?.kind ?? ""]?.traits ?? {}));
}

interface Unmeasured {
  /** Why the drill's probes for requests are left out, if it has any. */
  readonly why: string | undefined;
  readonly plan: Plan;
  /** By `--require-requests`, or a suite. */
  readonly isAsked: boolean;
  /** A survey has its own rule for Services that get no requests, and cells that need none. */
  readonly isSurvey: boolean;
}

/**
 * For a drill without an SLO on requests. It is refused if they are required, unless a mesh may count the calls of real
 * callers: the judge then decides.
 */
export async function requireRequests(
  { why, plan, isAsked, isSurvey }: Unmeasured,
  context: ResolveContext,
): Promise<{ requiresRequests?: true; refusal?: string }> {
  const { name, requireRequests: setting } = context.world.environment;
  if (!isAsked && setting !== true && !(setting === "services" && !isSurvey && (await hitsService(context)))) return {};
  if (mayHaveCallers(plan, context.inventory)) return { requiresRequests: true };
  const who = isAsked ? "this run requires" : `environment ${name} requires`;
  const lack = why ?? "it has no SLO on them. Add one, or set the parameter that gives the drill its URL";
  const otherwise = isAsked ? "" : ". To run it without requests, set requireRequests: false";
  return {
    requiresRequests: true,
    refusal: `${who} measured requests. This drill would measure none: ${lack}${otherwise}`,
  };
}

/** A pod whose Services can't be read may have one. */
async function hitsService({ hit, backends, inventory }: ResolveContext): Promise<boolean> {
  // A fault on a node's process leaves its pods running.
  const targets = hit.filter(({ kind }) => kind !== "process");
  const isAnyHit = (pods: readonly Pod[]): boolean => targets.map(throughPods(pods, inventory)).includes("yes");
  for (const [namespace, pods] of Map.groupBy(inventory.kubernetes?.pods ?? [], (pod) => pod.namespace)) {
    if (!isAnyHit(pods)) continue;
    const read = await unlessForbidden(backends(namespace));
    if (!read) return true;
    for (const [workload, own] of Map.groupBy(pods, (pod) => pod.workload))
      if (workload && isAnyHit(own) && servicesOfWorkload(workload, read).length > 0) return true;
  }
  return false;
}

function mayHaveCallers({ faults }: Plan, { kubernetes }: Inventory): boolean {
  const targets = faults.flatMap((fault) => fault.targets);
  return (
    faults.some(({ meshNamespaces }) => meshNamespaces) ||
    (kubernetes?.pods ?? []).some(
      (pod) => pod.mesh && (mayHitAnything(targets) || targets.some(({ namespace }) => namespace === pod.namespace)),
    )
  );
}
