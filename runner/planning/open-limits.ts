import type { Environment } from "../environment/index.ts";

/** The parts of an environment file that keep drills within bounds. */
export type Bound = "limits" | "optIn";

/** Those that an environment leaves out. A lab needs none: nobody depends on it. */
export function missingBounds({
  enter,
  limits,
  optIn,
}: Pick<Environment, "enter" | "limits" | "optIn">): readonly Bound[] {
  if (enter) return [];
  const { quorumLoss: _, ...caps } = limits;
  const missing: [Bound, boolean][] = [
    ["limits", Object.keys(caps).length === 0],
    ["optIn", optIn === undefined],
  ];
  return missing.flatMap(([bound, isMissing]) => (isMissing ? bound : []));
}

/** The warning for an environment that lacks them; undefined if nothing is missing. */
export function openLimits(environment: Environment): string | undefined {
  const missing = missingBounds(environment);
  if (missing.length === 0) return undefined;
  const open = { limits: "how much", optIn: "what" };
  return (
    `environment ${environment.name} has no ${missing.join(" and no ")}, so only the drill itself limits ${missing.map((bound) => open[bound]).join(" and ")} it hits; ` +
    `the next major version of firedrill will refuse drills there; firedrill plan and firedrill doctor suggest what to add`
  );
}
