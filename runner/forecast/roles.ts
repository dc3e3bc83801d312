import type { Doubts } from "./doubts.ts";
import type { Cell } from "./effect.ts";
import { placeAsThing, type Place, type Thing } from "./failure.ts";
import type { Places } from "./places.ts";
import type { Service } from "./services.ts";

/** For each role, in order, the machine whose loss hurts a service most. */
export type RoleCells = (service: Service) => Cell[];

const badness = { down: 0, unknown: 1, weaker: 2, fine: 3 } as const;

/**
 * Predicts what the loss of one machine of each role does to a service.
 *
 * @param cellFor what a failure does to a service
 * @param worstAmong the place whose loss takes down most of a service's replicas
 */
export function lossesByRole(
  { all, roles }: Places,
  services: readonly Service[],
  { suspectsAmong }: Doubts,
  worstAmong: (service: Service, places?: ReadonlySet<Place>) => Place | undefined,
  cellFor: (service: Service, things: readonly Thing[]) => Cell,
): RoleCells {
  const used = new Set(services.flatMap(({ replicas, besides = [] }) => [...replicas, ...besides.flat()]));
  const known = roles.map((role) => {
    const own = new Set(all.filter((place) => place.roles?.includes(role)));
    return { own, isUsed: [...own].some((place) => used.has(place)), suspects: suspectsAmong([...own]) };
  });
  return (service) =>
    known.map(({ own, isUsed, suspects }): Cell => {
      const now = cellFor(service, []);
      if (now.state === "down" || service.unknown !== undefined) return now;
      if (!isUsed)
        return { things: [], state: "unknown", left: 0, why: "nothing that was read runs on machines of this role" };
      const worst = worstAmong(service, own);
      // Even with no replica there, the service may be preempted or lose DNS.
      const cells = (worst ? [worst] : suspects).map((place) => cellFor(service, [placeAsThing(place)]));
      const cell = cells.sort((a, b) => badness[a.state] - badness[b.state])[0] ?? now;
      const why =
        service.vague ??
        ([service.replicas, ...(service.besides ?? [])].some((some) => some.some((place) => place.roles === undefined))
          ? "the roles of some of its machines are not known"
          : undefined);
      return cell.state === "down" || why === undefined ? cell : { ...cell, state: "unknown", why };
    });
}
