import {
  controlPlaneOf,
  lossOf,
  lossWithoutApi,
  returnsOn,
  smallestOf,
  worstFirst,
  type Cell,
  type Comeback,
  type ControlPlane,
  type Effect,
  type Returns,
  type WithoutApi,
} from "./effect.ts";
import { doubtsOn, nameServersAmong, type Doubts } from "./doubts.ts";
import { lossWithoutMesh, meshOf, type Mesh, type WithoutMesh } from "./mesh.ts";
import { isLost, placeAsThing, placesOf, type Place, type Places, type Thing } from "./places.ts";
import { roomOf, type Room } from "./room.ts";
import { servicesOf, type Service } from "./services.ts";
import type { Snapshot } from "./snapshot.ts";

export interface Downfall extends Comeback {
  readonly things: readonly Thing[];
}

export interface ServiceForecast {
  readonly id: string;
  readonly name: string;
  readonly kind: Service["kind"];
  readonly wants: number;
  readonly needs: number;
  /** How many replicas are working now. */
  readonly works: number;
  readonly at: readonly string[];
  /** For a topic: where the replicas of its other partitions are; each partition needs the same number. */
  readonly besides?: readonly (readonly string[])[];
  /** For a Kafka topic: the id of its controllers' quorum, without which it can't lose any replica. */
  readonly quorum?: string;
  readonly unknown?: string;
  /** One cell per zone, in order. */
  readonly zones: readonly Cell[];
  /** The machine or node whose loss hurts it most; undefined if it has none. */
  readonly worst?: Cell;
  /** For each role, in order, the machine whose loss hurts it most. */
  readonly roles: readonly Cell[];
  /** With the mesh daemon on one node lost; absent if no pods are seen to use one. */
  readonly withoutMesh?: WithoutMesh;
  /** With a majority of the control plane lost; absent if the cluster shows no such nodes. */
  readonly withoutApi?: WithoutApi;
  /** All minimal failures of up to three things that take it down. An empty one means that it is down now. */
  readonly smallest: readonly Downfall[];
  /** Why there may be others. */
  readonly incomplete?: string;
}

export interface Outlook {
  readonly places: Places;
  readonly services: readonly Service[];
  readonly forecasts: readonly ServiceForecast[];
  readonly room: Room;
  readonly control: ControlPlane | undefined;
  readonly mesh: Mesh | undefined;
  effectOn(service: Service, things: readonly Thing[]): Effect;
}

/** What would break, based on a snapshot of the platform. Pure. */
export function outlookOf(snapshot: Snapshot): Outlook {
  const places = placesOf(snapshot);
  const services = servicesOf(snapshot, places);
  const room = roomOf(snapshot, places.byKey);
  const returns = returnsOn(snapshot, room);
  const doubts = doubtsOn(snapshot, services, room, returns);
  const effectOn: Outlook["effectOn"] = (service, things) => effectOf(service, things, returns, doubts);
  const control = controlPlaneOf(room);
  const mesh = meshOf(snapshot);
  const withoutApi = control && lossWithoutApi(control, nameServersAmong(services, snapshot), returns);
  const withoutMesh = mesh && lossWithoutMesh(mesh, snapshot);
  const byRole = lossesByRole(places, services, doubts, (service, things) => ({
    things,
    ...effectOn(service, things),
  }));
  const forecasts = services.map((service): ServiceForecast => ({
    ...forecastOf(service, places, returns, effectOn, byRole),
    ...(withoutMesh ? { withoutMesh: withoutMesh(service) } : {}),
    ...(withoutApi ? { withoutApi: withoutApi(service) } : {}),
  }));
  return { places, services, room, control, mesh, effectOn, forecasts };
}

function effectOf(service: Service, things: readonly Thing[], returns: Returns, doubts: Doubts): Effect {
  const loss = lossOf(service, things);
  if (loss.state === "down") return { ...loss, ...returns.of(service, things) };
  const alone = loss.state === "weaker" ? zonesLeftAlone(service, things) : [];
  if (alone.length > 0)
    return {
      ...loss,
      why: `nothing answers in ${alone.join(", ")} until DNS drops that zone: its load balancer does not send across zones`,
    };
  const why = loss.state === "unknown" ? undefined : doubts.about(service, things);
  return why === undefined ? loss : { ...loss, state: "unknown", why };
}

/** The surviving zones that have lost all their targets. */
function zonesLeftAlone({ apart = [], replicas }: Service, things: readonly Thing[]): string[] {
  return apart.filter((zone) => {
    const own = replicas.filter((place) => place.zone === zone);
    return (
      own.length > 0 &&
      !things.some(({ name }) => name === zone) &&
      own.every((place) => isLost(place, things) === true)
    );
  });
}

function forecastOf(
  service: Service,
  places: Places,
  returns: Returns,
  effectOn: Outlook["effectOn"],
  byRole: RoleCells,
): ServiceForecast {
  const { id, name, kind, wants, needs, replicas, besides, vague, unknown, quorum } = service;
  const cellFor = (things: readonly Thing[]): Cell => ({ things, ...effectOn(service, things) });
  const worst = worstAmong(service);
  const worstCell = worst && cellFor([placeAsThing(worst)]);
  const incomplete = [replicas, ...(besides ?? [])].some((some) => some.some(({ zone }) => zone === undefined))
    ? "the zones of some of its machines are not known"
    : (vague ?? ((quorum?.unknown ?? quorum?.vague) && "its controllers are not known"));
  return {
    id,
    name,
    kind,
    wants,
    needs,
    works: replicas.length,
    at: replicas.map((place) => place.name),
    ...(besides ? { besides: besides.map((copies) => copies.map((place) => place.name)) } : {}),
    ...(quorum && { quorum: quorum.id }),
    ...(unknown === undefined ? {} : { unknown }),
    zones: places.zones.map((zone) => cellFor([{ kind: "zone", name: zone }])),
    ...(worstCell
      ? {
          worst:
            vague === undefined || worstCell.state === "down"
              ? worstCell
              : { ...worstCell, state: "unknown", why: vague },
        }
      : {}),
    roles: byRole(service),
    smallest:
      unknown === undefined
        ? smallestOf(service).map((things) => ({
            things,
            ...returns.of(service, things),
          }))
        : [],
    ...(incomplete === undefined ? {} : { incomplete }),
  };
}

/** The place, among these or all, whose loss takes down most of a service; undefined if it has nothing there. */
function worstAmong(service: Service, among?: ReadonlySet<Place>): Place | undefined {
  const { replicas, besides = [], kind } = service;
  const own = (places: readonly Place[]): readonly Place[] =>
    among ? places.filter((place) => among.has(place)) : places;
  return kind === "topic" ? worstOfAll(own([replicas, ...besides].flat()), service) : worstPlace(own(replicas));
}

/** Among the places with a replica of any partition, the one whose loss leaves the fewest. */
function worstOfAll(places: readonly Place[], service: Service): Place | undefined {
  const losses = [...new Set(places)].map((place) => ({ place, ...lossOf(service, [placeAsThing(place)]) }));
  const isDown = ({ state }: Pick<Effect, "state">): number => (state === "down" ? 0 : 1);
  return losses.sort((a, b) => isDown(a) - isDown(b) || a.left - b.left || (a.place.name < b.place.name ? -1 : 1))[0]
    ?.place;
}

/** The place with the most replicas; ties are broken by name. */
function worstPlace(replicas: readonly Place[]): Place | undefined {
  const counts = new Map<Place, number>();
  let worst: Place | undefined;
  let max = 0;
  for (const place of replicas) {
    const count = (counts.get(place) ?? 0) + 1;
    counts.set(place, count);
    if (count > max || (count === max && place.name < worst!.name)) worst = place;
    max = Math.max(max, count);
  }
  return worst;
}

type RoleCells = (service: Service) => Cell[];

function lossesByRole(
  { all, roles }: Places,
  services: readonly Service[],
  { suspectsAmong }: Doubts,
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
      const cell = cells.sort((a, b) => worstFirst[a.state] - worstFirst[b.state])[0] ?? now;
      const why =
        service.vague ??
        ([service.replicas, ...(service.besides ?? [])].some((some) => some.some((place) => place.roles === undefined))
          ? "the roles of some of its machines are not known"
          : undefined);
      return cell.state === "down" || why === undefined ? cell : { ...cell, state: "unknown", why };
    });
}
