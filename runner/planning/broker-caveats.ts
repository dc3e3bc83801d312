import type { Scenario } from "../../scenarios/schema.ts";
import { listed, type Clock, type Inventory, type Plan } from "../core/index.ts";
import { lookupOf } from "../environment/index.ts";
import type { Kinds } from "../kinds/index.ts";
import type { World } from "../platform/index.ts";
import { BrokerChecks } from "../targets/index.ts";
import { eventRightsOf } from "./event-rights.ts";
import { atOnce, harmOf } from "./harm.ts";

/** What limits the meaning of a drill that hits brokers. */
export async function brokerCaveats(
  faults: Plan["faults"],
  inventory: Inventory,
  input: { readonly scenario: Scenario; readonly world: World; readonly clock: Clock; readonly kinds: Kinds },
): Promise<string[]> {
  if (faults.length === 0) return [];
  const checks = new BrokerChecks(input);
  const why = await checks.preflight();
  const targets = faults.flatMap((fault) => {
    const requirementsOf = checks.requirements(fault, inventory);
    return fault.targets.filter((target) => requirementsOf(target).length > 0);
  });
  if (targets.length === 0) return [];
  if (why !== undefined) return [`the recovery doesn't wait for brokers to be in sync: ${why}`];
  const behind = checks.absentBefore().flatMap((one) => ("name" in one ? [one.name] : []));
  const probed = eventRightsOf([input.scenario], input.kinds).map(({ name }) => name);
  const ofRoles = [...new Set(targets.map(({ holds }) => holds))].flatMap((role) => {
    const { topic } = lookupOf(role, input.world.environment) ?? {};
    return topic !== undefined && probed.length > 0 && !probed.includes(topic)
      ? [
          `the ${role!} is that of ${topic}, which no probe uses; change roleLookups.${role!}.topic, or the drill's topic`,
        ]
      : [];
  });
  // The faults of a drill may take turns, so each is looked at by itself.
  const unreplicated = [
    ...new Set(
      faults.flatMap((fault) =>
        checks.topicsOnlyOn(atOnce(harmOf(fault, inventory)).filter((one) => targets.includes(one))),
      ),
    ),
  ];
  const { seen = [], unseen = [] } = Object.groupBy(unreplicated, (topic) =>
    probed.length === 0 || probed.includes(topic) ? "seen" : "unseen",
  );
  return [
    behind.length > 0 &&
      `replicas on ${listed(behind, 3)} are already out of sync: losing another broker may stop writes, and the recovery doesn't wait for them`,
    unseen.length > 0 &&
      `the drill sends no events to ${listed(unseen, 3)}, so it doesn't measure the outage there; the fault hits every replica of some partitions`,
    seen.length > 0 &&
      `no failover is possible for ${listed(seen, 3)}, because the fault hits every replica of some partitions; more replicas would keep them available`,
    ...ofRoles,
  ].filter((caveat) => caveat !== false);
}
