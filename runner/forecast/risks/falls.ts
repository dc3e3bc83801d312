import type { Cell } from "../effect.ts";
import type { ServiceForecast } from "../forecast.ts";

/** The smallest failure that takes a service down. */
export type Fall =
  | { readonly kind: "down" }
  /** One machine, or else one zone. */
  | { readonly kind: "one-machine" | "one-zone"; readonly name: string; readonly cell: Cell };

/**
 * The smallest failure that takes a service down: it is already down, one machine, or each zone that does. Empty if it
 * takes more.
 */
export function fallsOf({ works, needs, worst, zones, unknown }: ServiceForecast): Fall[] {
  if (unknown !== undefined) return [];
  if (works < needs || !worst) return [{ kind: "down" }];
  if (worst.state === "down") return [{ kind: "one-machine", name: worst.things[0]!.name, cell: worst }];
  return zones
    .filter(({ state }) => state === "down")
    .map((cell) => ({ kind: "one-zone", name: cell.things[0]!.name, cell }));
}
