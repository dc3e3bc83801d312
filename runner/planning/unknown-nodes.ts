import type { Scenario } from "../../scenarios/schema.ts";
import { faultWould, listed, type Inventory, type Objection } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { beyondNamespaces } from "../platform/index.ts";
import { withUnknownPods, type Harm } from "./harm.ts";
import { asksForPods, whyPodsUnknown } from "./target-policy.ts";

/** A machine may be a node. Its pods would then escape every limit, and probes would count them as ready. */
export function machinesAmongUnknownNodes(input: {
  readonly scenario: Scenario;
  readonly environment: Environment;
  readonly inventory: Inventory;
  readonly harms: readonly Harm[];
}): Objection[] {
  const { scenario, environment, inventory, harms } = input;
  const { kubernetes } = environment;
  if (!kubernetes) return [];
  const hasRule = [scenario.limits, environment.limits]
    .flatMap(({ nodes, pods, podsOfWorkload }) => [nodes, pods, podsOfWorkload, kubernetes.namespaces])
    .some((rule) => rule !== undefined && rule !== "all");
  return harms.flatMap((harm) => {
    const names = withUnknownPods(harm, inventory).flatMap(({ kind, name }) => (kind === "eks-cluster" ? [] : name));
    if (names.length === 0) return [];
    if (inventory.kubernetes?.namespaced)
      return faultWould(harm.fault.id, beyondNamespaces("hit machines that may be nodes", kubernetes).reasons[0]!);
    // With `deny` or an opt-in by labels, the target policy gives the same refusal.
    if (!hasRule || asksForPods(environment)) return [];
    return faultWould(harm.fault.id, `hit ${listed(names, 3)}, ${whyPodsUnknown(inventory)}`);
  });
}
