import type { Scenario } from "../../scenarios/schema.ts";
import { listed, type Inventory, type Plan } from "../core/index.ts";
import type { NotReplaced } from "../journal/index.ts";
import { whyNotReplaced } from "../targets/index.ts";

const reasons: Readonly<Record<NotReplaced, string>> = {
  "no-group": "in no Auto Scaling Group or pool",
  "no-workload": "without an owner",
  "node-without-group": "on a node that nothing replaces",
  "launch-suspended": "in a group whose Launch is suspended",
  "not-serving": "not serving now",
  drill: "comesBack: false",
};

/** Says beforehand which targets needn't recover; all others must. */
export function notReplacedWarnings({ faults: specs }: Scenario, { faults }: Plan, baseline: Inventory): string[] {
  return faults.flatMap((plan) => {
    const spec = specs.find(({ id }) => id === plan.id)!;
    return [...Map.groupBy(plan.targets, (target) => whyNotReplaced(target, { plan, spec, baseline }))].flatMap(
      ([why, targets]) => {
        const names = listed(
          targets.map(({ name }) => name),
          4,
        );
        return why ? [`fault ${plan.id}: the run will not wait for ${names} to come back (${reasons[why]})`] : [];
      },
    );
  });
}
