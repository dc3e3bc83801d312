import type { NodeTerm, PodNeeds, SeenNode } from "./snapshot.ts";

type Requirement = NodeTerm["labels"][number];
type Toleration = PodNeeds["tolerations"][number];
type Taint = SeenNode["taints"][number];

/** Whether a pod with these needs may run on a node, regardless of free capacity. */
export function mayRunOn(needs: PodNeeds, node: SeenNode): boolean {
  if (!node.ready || node.cordoned) return false;
  if (!Object.entries(needs.selector).every(([key, value]) => node.labels[key] === value)) return false;
  if (!matchesAny(needs.nodeTerms, node)) return false;
  return node.taints.every(
    (taint) =>
      taint.effect === "PreferNoSchedule" || needs.tolerations.some((toleration) => tolerates(toleration, taint)),
  );
}

/** @param terms undefined matches any node */
export function matchesAny(terms: readonly NodeTerm[] | undefined, node: SeenNode): boolean {
  return (
    terms === undefined ||
    terms.some(
      ({ labels, fields }) =>
        labels.length + fields.length > 0 &&
        labels.every((one) => holds(one, node.labels)) &&
        fields.every((one) => holds(one, { "metadata.name": node.name })),
    )
  );
}

function holds({ key, operator, values }: Requirement, labels: Readonly<Record<string, string>>): boolean {
  const value = labels[key];
  switch (operator) {
    case "In":
      return value !== undefined && values.includes(value);
    case "NotIn":
      return value === undefined || !values.includes(value);
    case "Exists":
      return value !== undefined;
    case "DoesNotExist":
      return value === undefined;
    case "Gt":
      return value !== undefined && Number(value) > Number(values[0]);
    case "Lt":
      return value !== undefined && Number(value) < Number(values[0]);
    // A newer API may have other operators; don't count on such a node.
    default:
      return false;
  }
}

function tolerates({ key, operator = "Equal", value = "", effect }: Toleration, taint: Taint): boolean {
  if (effect !== undefined && effect !== "" && effect !== taint.effect) return false;
  if (key === undefined || key === "") return operator === "Exists";
  return key === taint.key && (operator === "Exists" || value === taint.value);
}
