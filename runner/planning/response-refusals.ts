import { formatDuration } from "../../scenarios/duration.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import type { Inventory, Plan, PlannedFault } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { isSameFault } from "./fingerprint.ts";
import { targetPolicyRefusals } from "./target-policy.ts";

export interface ResponseGuardInput {
  readonly scenario: Scenario;
  readonly environment: Environment;
  readonly responses: readonly PlannedFault[];
  /** The inventory from before anything was broken: a response has to go out while half the platform is down. */
  readonly inventory: Inventory;
  readonly approved?: Plan | undefined;
}

/** Why these responses are refused. They remove nothing, so no blast radius limit applies. Empty: go ahead. */
export function responseRefusals({
  scenario,
  environment,
  responses,
  inventory,
  approved,
}: ResponseGuardInput): string[] {
  return responses.flatMap((response) => {
    const { id, says, objections } = response;
    const was = approved?.responses?.find((one) => one.id === id);
    const isApproved = approved === undefined || (was !== undefined && isSameFault(was, response));
    return [
      ...(isApproved
        ? []
        : [
            `response ${id} no longer matches what was approved: it would now ${says}; approved: ${was?.says ?? "no such response"}; look again: firedrill plan`,
          ]),
      ...objections.map((objection) => `response ${id}: ${objection}`),
      ...tooLong(id, scenario, environment),
      ...targetPolicyRefusals(response, environment, inventory, `response ${id} would change`),
    ];
  });
}

function tooLong(id: string, { respond = [] }: Scenario, { name, maxFaultMinutes }: Environment): string[] {
  const lastsMs = respond.find((one) => one.id === id)?.for;
  if (maxFaultMinutes === undefined || lastsMs === undefined || lastsMs <= maxFaultMinutes * 60_000) return [];
  return [
    `response ${id} would last ${formatDuration(lastsMs)}, but environment ${name} allows ${maxFaultMinutes} min (maxFaultMinutes); give it a shorter "for"`,
  ];
}
