import type { Scenario } from "../../scenarios/schema.ts";
import { advice, asRefusals, type Inventory, type Plan, type PlannedFault, type Refusal } from "../core/index.ts";
import { whyTooLong, type Environment } from "../environment/index.ts";
import { isSameFault } from "./approval.ts";
import { targetPolicyRefusals } from "./target-policy.ts";

interface ResponseGuardInput {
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
}: ResponseGuardInput): Refusal[] {
  return responses.flatMap((response) => {
    const { id, says, objections } = response;
    const was = approved?.responses?.find((one) => one.id === id);
    const isApproved = approved === undefined || (was !== undefined && isSameFault(was, response));
    const changed = `response ${id} no longer matches what was approved: it would now ${says}; approved: ${was?.says ?? "no such response"}; look again: ${advice("plan")}`;
    return [
      ...asRefusals("environment", isApproved ? [] : [changed]),
      ...asRefusals("objection", objections, { kind: "response", id }),
      ...asRefusals("target", tooLong(id, scenario, environment)),
      ...asRefusals("target", targetPolicyRefusals(response, environment, inventory, `response ${id} would change`)),
    ];
  });
}

function tooLong(id: string, { respond = [] }: Scenario, environment: Environment): string[] {
  const why = whyTooLong(respond.find((one) => one.id === id)?.for, "for", environment);
  return why === undefined ? [] : [`response ${id} would ${why}`];
}
