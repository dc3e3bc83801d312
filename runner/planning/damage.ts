/** Permanent damage: faults and probes declare it, and the environment has to allow each loss by its name. */
import type { Scenario } from "../../scenarios/schema.ts";
import type { Damage, Inventory, PlannedFault, Refusal, Subject } from "../core/index.ts";
import { allowsLoss, howToAllowLoss, type Environment } from "../environment/index.ts";
import type { Kinds } from "../kinds/index.ts";

export interface DamageBy extends Damage {
  readonly subject: Subject;
}

export function damageByFaults(faults: readonly PlannedFault[], kind: "fault" | "response" = "fault"): DamageBy[] {
  return faults.flatMap(({ id, damage = [] }) => damage.map((one) => ({ ...one, subject: { kind, id } })));
}

export function damageByProbes({ probes }: Pick<Scenario, "probes">, kinds: Kinds, inventory: Inventory): DamageBy[] {
  return Object.entries(probes).flatMap(([id, spec]) =>
    (kinds.probes[spec.kind]?.damage?.(spec, inventory) ?? []).map((one) => ({
      ...one,
      subject: { kind: "probe" as const, id },
    })),
  );
}

/** One refusal for each damage that is neither allowed nor optional. Each has the line that allows them all. */
export function damageRefusals(damage: readonly DamageBy[], environment: Environment): Refusal[] {
  const refused = damage.filter((one) => one.otherwise === undefined && !allowsLoss(environment, one));
  return refused.map(({ subject, says, loss }) => ({
    code: subject.kind === "probe" ? "probe" : "target",
    subject,
    message: `${says}; that can't be undone, and environment ${environment.name} does not allow the loss of ${loss}; to allow it, ${howToAllowLoss(environment, refused)}`,
    summary: `${says}; allowLoss does not list ${loss}`,
  }));
}

/** What the drill leaves out for want of consent, and so does not prove. */
export function damageCaveats(damage: readonly DamageBy[], environment: Environment): string[] {
  return damage.flatMap((one) =>
    one.otherwise === undefined || allowsLoss(environment, one)
      ? []
      : `${one.subject.kind} "${one.subject.id}" ${one.otherwise}; to accept the risk, ${howToAllowLoss(environment, [one])}`,
  );
}

/** For the plan: what the drill may destroy, one line each. */
export function damageInWords(damage: readonly DamageBy[], environment: Environment): string[] {
  return damage
    .filter((one) => one.otherwise === undefined || allowsLoss(environment, one))
    .map(({ subject, loss, says }) => `${loss}, by ${subject.kind} ${subject.id}: ${says}`);
}
