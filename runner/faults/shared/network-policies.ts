import type { Labels } from "../../core/index.ts";
import type { V1NetworkPolicy } from "../../platform/index.ts";

export type PolicyType = "Ingress" | "Egress";
type Selector = NonNullable<V1NetworkPolicy["spec"]>["podSelector"];

/** A pod, as policies select it. */
interface Selected {
  readonly namespace: string;
  readonly name: string;
  readonly labels: Labels;
}

/**
 * Why a deny-all policy would change nothing for a pod. Policies are additive: what another policy allows stays open,
 * and if the existing ones allow nothing, the pod is already cut off.
 *
 * @param types the directions to cut
 * @param policies all policies in the pod's namespace
 */
export function whyNothingIsCut(
  { namespace, name, labels }: Selected,
  types: readonly PolicyType[],
  policies: readonly V1NetworkPolicy[],
): string | undefined {
  const selecting = policies.filter(
    ({ metadata, spec }) => metadata?.namespace === namespace && selects(spec?.podSelector, labels),
  );
  const governing = types.map((type) => ({
    type,
    those: selecting.filter((policy) => typesOf(policy).includes(type)),
  }));
  for (const { type, those } of governing) {
    const open = those.filter(({ spec }) => ((type === "Ingress" ? spec?.ingress : spec?.egress) ?? []).length > 0);
    if (open.length === 0) continue;
    const names = open.map(({ metadata }) => metadata?.name).join(", ");
    const other = types.find(
      (one) => one !== type && governing.some(({ type: its, those: none }) => its === one && none.length === 0),
    );
    const remedy =
      other === undefined
        ? "use another fault, such as pod-kill"
        : `cut ${other.toLowerCase()} only (direction: ${other.toLowerCase()})`;
    return `${type} of ${name} is allowed by network policy ${names} in ${namespace}, and policies are additive: another one cannot block it; ${remedy}`;
  }
  if (governing.some(({ those }) => those.length === 0)) return undefined;
  return `${name} is already cut off by network policy ${[...new Set(selecting.map(({ metadata }) => metadata?.name))].join(", ")} in ${namespace}: nothing would change`;
}

/** The default is Ingress, plus Egress if there are egress rules. */
function typesOf({ spec }: V1NetworkPolicy): readonly string[] {
  return spec?.policyTypes ?? (spec?.egress ? ["Ingress", "Egress"] : ["Ingress"]);
}

function selects(selector: Selector, labels: Labels): boolean {
  const { matchLabels = {}, matchExpressions = [] } = selector ?? {};
  return (
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every(({ key, operator, values = [] }) => {
      const value = labels[key];
      if (operator === "Exists") return value !== undefined;
      if (operator === "DoesNotExist") return value === undefined;
      const isIn = value !== undefined && values.includes(value);
      return operator === "In" ? isIn : !isIn;
    })
  );
}
