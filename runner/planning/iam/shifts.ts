import { actsOf, type Scenario } from "../../../scenarios/schema.ts";
import type { Environment } from "../../environment/index.ts";
import type { Kinds } from "../../kinds/index.ts";
import { actions, partitionOf } from "./actions.ts";

/** IAM has no resource type for the zonal shift of a group or a cluster: only this condition key narrows it. */
export const shiftedResourceKey = "arc-zonal-shift:ResourceIdentifier";

export function isShiftAction(action: string): boolean {
  return action.startsWith("arc-zonal-shift:") && action in actions;
}

/** The values of {@link shiftedResourceKey} that these drills need. */
export function shiftedArns(
  scenarios: readonly Scenario[],
  kinds: Kinds,
  { region, accountId }: NonNullable<Environment["aws"]>,
): string[] {
  const shifted = scenarios
    .flatMap(actsOf)
    .flatMap((act) => kinds.faults[act.kind]?.aws?.namedResources?.shifted?.(act) ?? []);
  return [
    ...new Set(
      shifted.map(({ service, path }) => `arn:${partitionOf(region)}:${service}:${region}:${accountId}:${path}`),
    ),
  ];
}
