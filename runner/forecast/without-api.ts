import type { ControlPlane } from "./control-plane.ts";
import { lossOf, type Effect, type Returns } from "./effect.ts";
import { placeAsThing, type Place, type Thing } from "./failure.ts";
import type { Service } from "./services.ts";

/** What a service loses with a majority of the control plane. */
export interface WithoutApi extends Effect {
  readonly things: readonly Thing[];
  /** It keeps running, but anything else that fails in the meantime is not replaced. */
  readonly frozen?: true;
}

const worstFirst = { down: 0, unknown: 1, weaker: 2, fine: 3 } as const;

/**
 * Predicts what is left of each service when the control plane loses its majority, taking the worst such failure for
 * that service.
 *
 * @param nameServers the cluster's DNS workloads
 */
export function lossWithoutApi(
  { places, needs }: ControlPlane,
  nameServers: readonly Service[],
  returns: Returns,
): (service: Service) => WithoutApi {
  const lost = Math.max(1, places.length - needs + 1);
  const worstFor = (replicas: readonly Place[]): Thing[] => {
    const counts = new Map(places.map((place) => [place, replicas.filter((one) => one === place).length]));
    return places
      .toSorted((a, b) => counts.get(b)! - counts.get(a)! || (a.name < b.name ? -1 : 1))
      .slice(0, lost)
      .map(placeAsThing);
  };
  const [first] = nameServers;
  const namesLost = first && worstFor(first.replicas);
  const mayLoseNames = namesLost !== undefined && nameServers.every((one) => lossOf(one, namesLost).state === "down");
  return (service) => {
    const [worst] = [service.replicas, ...(service.besides ?? [])]
      .map((replicas) => {
        const things = worstFor(replicas);
        return { things, ...lossOf(service, things) };
      })
      .sort((a, b) => worstFirst[a.state] - worstFirst[b.state] || a.left - b.left);
    const { state } = worst!;
    // A service that runs directly on machines needs no API server.
    if (!service.pod) return state === "down" ? { ...worst!, ...returns.of(service, worst!.things) } : worst!;
    if (state === "down") return { ...worst!, back: "stays", why: "nothing is rescheduled without an API server" };
    if (state === "unknown") return worst!;
    if (mayLoseNames && !nameServers.includes(service)) {
      return {
        ...worst!,
        things: namesLost,
        state: "unknown",
        why: "names may not resolve in the meantime: the cluster DNS may be lost with these nodes",
      };
    }
    return { ...worst!, frozen: true };
  };
}
