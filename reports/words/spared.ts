import { count, listed } from "../../runner/core/counts.ts";
import type { Plan, SparedInZone } from "../../runner/core/index.ts";

const isWhole = ({ resources, unknown }: SparedInZone): boolean => resources.length + unknown.length === 0;

/** The zones in which everything is known to be hit. */
function wholeZones({ spared = [] }: Pick<Plan, "spared">): string[] {
  return spared.filter(isWhole).map(({ zone }) => zone);
}

/** The zones in which everything is hit, and those in which all machines of the targeted kind are. */
export function zonesInWords(plan: Pick<Plan, "spared" | "blastRadius">): string[] {
  const whole = wholeZones(plan);
  const others = plan.blastRadius.zonesLost.filter((zone) => !whole.includes(zone));
  return [
    ...(whole.length > 0 ? [`whole zones hit: ${listed(whole)}`] : []),
    ...(others.length > 0 ? [`every machine of their role in ${listed(others)} is hit`] : []),
  ];
}

/** For each zone that is not hit as a whole: `in eu-west-1a: database orders; 2 machines (bastion, vpn)`. */
export function sparedByZone({ spared = [] }: Pick<Plan, "spared">, maxNames = 50): string[] {
  return spared
    .filter((one) => !isWhole(one))
    .map(({ zone, resources, unknown }) => {
      const known = resources.map(({ type, count: total, names }) =>
        total === 1
          ? `${type} ${names[0]}`
          : `${count(total, type)} (${[...names.slice(0, maxNames), ...(names.length > maxNames ? ["…"] : [])].join(", ")})`,
      );
      return `in ${zone}: ${[...known, ...unknown].join("; ")}`;
    });
}
