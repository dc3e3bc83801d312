/** Whether a fault stays within the namespaces that the environment and the drill allow. */
import type { Scenario } from "../../scenarios/schema.ts";
import { entryOf, faultWould, listed, matchesPattern, type Objection } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { allHarmed, goesDown, type Harm } from "./harm.ts";

/** Why a fault may not take down pods in these namespaces, and what would allow it. */
export function namespaceRefusals(
  harm: Harm,
  { limits, faults }: Pick<Scenario, "limits" | "faults">,
  environment: Environment,
): Objection[] {
  const { namespaces, extraNamespaces = [] } = environment.kubernetes ?? {};
  if (!namespaces) return [];
  const { fault } = harm;
  const { id, loadedPods = [] } = fault;
  const targets = [...allHarmed(harm).filter(goesDown), ...loadedPods];
  // A drill can't know what runs on a machine, so the environment alone decides about those pods.
  const aimedAt = new Set(targets.flatMap((one) => ("goesWith" in one ? [] : one.namespace)));
  // A drill can't know where a mesh is installed: selecting one of its parts adds the namespaces that this leads to.
  const { mesh, namespace: named } = entryOf(fault, faults)?.select ?? {};
  const isAdded = (name: string): boolean =>
    !aimedAt.has(name) ||
    limits.namespaces?.includes(name) === true ||
    (mesh !== undefined && named !== undefined && name !== named);
  const isAllowed = (name: string): boolean =>
    namespaces.includes(name) || (isAdded(name) && isExtra(name, extraNamespaces));
  const outside = targets.filter(({ namespace }) => namespace !== undefined && !isAllowed(namespace));
  if (outside.length === 0) return [];
  const places = [...new Set(outside.map(({ namespace }) => namespace!))];
  const notExtra = places.filter((name) => !isExtra(name, extraNamespaces));
  const notAdded = places.filter((name) => !isAdded(name));
  const remedies = [
    ...(notExtra.length > 0 ? [`kubernetes.extraNamespaces: [${notExtra.join(", ")}] to the environment file`] : []),
    ...(notAdded.length > 0 ? [`limits.namespaces: [${notAdded.join(", ")}] to the drill`] : []),
  ];
  const names = outside.map(({ name }) => name);
  return [
    faultWould(
      id,
      `hit ${listed(names, 3)} in ${places.join(", ")}, but environment ${environment.name} allows ${namespaces.join(", ") || "no namespace"}; if that is intended, add ${remedies.join(" and ")}`,
    ),
  ];
}

export function isExtra(name: string, patterns: readonly string[]): boolean {
  return patterns.some((pattern) => matchesPattern(name, pattern));
}
