/** What else a fault on a part of a mesh affects. */
import { count, listed, type Pod } from "../../../core/index.ts";
import { podTarget, type ControlPlane, type PlanContext, type PlanDetails } from "../../../kinds/index.ts";
import { denialOfPod } from "../../../planning/index.ts";
import { meshFacts } from "../../../platform/index.ts";
import { podNames } from "../../kubernetes/objects/pods.ts";

/** A plan whose description the functions for meshes extend. */
export type DraftPlan = PlanDetails & { readonly says: string };

/** Adds the pods behind a ztunnel to a plan, so that the guard counts them. */
export function withCutOff(plan: DraftPlan, pods: readonly Pod[]): DraftPlan {
  return {
    ...plan,
    says: `${plan.says}; that cuts off ${count(pods.length, "pod")} on the same node: ${podNames(pods)}`,
    bystanders: pods.map((pod) => ({ ...podTarget(pod), roles: ["pods"], survives: true, isCutOff: true })),
    alsoHit: pods.map(({ name }) => name),
  };
}

/** Adds to a plan that it affects the whole mesh. The control plane's opt-in covers that, but `deny` still applies. */
export function withWholeMesh(plan: DraftPlan, { mesh, served }: ControlPlane, context: PlanContext): DraftPlan {
  const namespaces = [...new Set(served.map(({ namespace }) => namespace))].sort();
  const cluster = context.inventory.kubernetes!;
  const denied = Map.groupBy(served, (pod) => denialOfPod(context.world.environment, pod, cluster));
  denied.delete(undefined);
  return {
    ...plan,
    says: `${plan.says}; this affects the whole mesh (${meshFacts[mesh.kind].title}: ${count(served.length, "pod")} in ${listed(namespaces, 5)})`,
    meshNamespaces: namespaces,
    meshPods: served.length,
    objections: [
      ...(plan.objections ?? []),
      ...[...denied].map(([why, pods]) => `the control plane also serves ${podNames(pods)}, ${why}`),
    ],
  };
}
