import { formatWorkloadId } from "../core/index.ts";
import { isLost, placeAsThing, type Place, type Thing } from "./places.ts";
import { lossOf, type Returns } from "./effect.ts";
import { isMadeAgainElsewhere, movedBy, surelyFits, type Room } from "./room.ts";
import type { Service } from "./services.ts";
import type { Snapshot } from "./snapshot.ts";

export interface Doubts {
  /** How a failure may harm a service that loses no replicas itself; undefined if there is no sign of that. */
  about(service: Service, things: readonly Thing[]): string | undefined;
  /**
   * Places whose loss may harm services that don't run there. If losing any place harms a service, losing one of these
   * does.
   */
  suspectsAmong(places: readonly Place[]): Place[];
}

const nameServer = { namespace: "kube-system", name: "kube-dns" } as const;

/** The workloads behind the cluster's DNS; empty if unknown. */
export function nameServersAmong(services: readonly Service[], snapshot: Pick<Snapshot, "services">): Service[] {
  const behind = snapshot.services.find(
    ({ namespace, name }) => namespace === nameServer.namespace && name === nameServer.name,
  );
  return services.filter(({ id }) =>
    behind?.workloads.some((ref) => id === formatWorkloadId(nameServer.namespace, ref)),
  );
}

export function doubtsOn(snapshot: Snapshot, services: readonly Service[], room: Room, returns: Returns): Doubts {
  const dns = nameServersAmong(services, snapshot);
  const mayEvict = evictions(snapshot, room, returns);
  const takesNames = (things: readonly Thing[]): boolean =>
    dns.length > 0 && dns.every((one) => lossOf(one, things).state === "down");
  const about: Doubts["about"] = (service, things) => {
    if (!service.pod) return undefined;
    if (!dns.includes(service) && takesNames(things))
      return "names do not resolve in the meantime: the cluster DNS is down";
    return snapshot.needs[service.pod.needs]!.priority < mayEvict(things)
      ? "pods with a higher priority may preempt it"
      : undefined;
  };
  return {
    about,
    suspectsAmong(places) {
      const naming = places.find((place) => takesNames([placeAsThing(place)]));
      let [evicting, highest]: [Place | undefined, number] = [undefined, -Infinity];
      for (const place of places) {
        const priority = mayEvict([placeAsThing(place)]);
        if (priority > highest) [evicting, highest] = [place, priority];
      }
      return [naming, evicting].flatMap((place) => place ?? []);
    },
  };
}

/** Pods that need a new node may preempt others. For a failure, returns the priority below which that may happen. */
function evictions(snapshot: Snapshot, room: Room, returns: Returns): (things: readonly Thing[]) => number {
  const priorities = new Set(snapshot.needs.map(({ priority }) => priority));
  const least = Math.min(...priorities);
  const known = new Map<string, number>();
  const byNode =
    priorities.size < 2
      ? undefined
      : Map.groupBy(
          snapshot.pods.filter((pod) => isMadeAgainElsewhere(pod) && snapshot.needs[pod.needs]!.priority > least),
          ({ node }) => node,
        );
  return (things) => {
    if (!byNode) return -Infinity;
    const key = things.map(({ kind, name }) => `${kind} ${name}`).join();
    const before = known.get(key);
    if (before !== undefined) return before;
    const moved = movedBy(things, room);
    let highest = -Infinity;
    for (const { place } of room.nodes) {
      if (isLost(place, things) === false) continue;
      for (const pod of byNode.get(place.name) ?? []) {
        const needs = snapshot.needs[pod.needs]!;
        if (needs.priority <= highest) continue;
        const left = returns.candidates(pod).filter((one) => isLost(one.place, things) === false);
        if (!surelyFits(left, needs, moved)) highest = needs.priority;
      }
    }
    known.set(key, highest);
    return highest;
  };
}
