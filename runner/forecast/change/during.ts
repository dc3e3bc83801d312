import { formatWorkloadId, parseWorkloadId } from "../../core/index.ts";
import { worstFirst } from "../effect.ts";
import type { Outlook } from "../forecast.ts";
import { placeAsThing, type Place } from "../places.ts";
import { identify } from "../risk.ts";
import type { Service } from "../services.ts";
import type { Snapshot } from "../snapshot.ts";
import { replicaNouns } from "./afterwards.ts";
import { finding, indexBy, type ChangeFinding } from "./finding.ts";
import type { Disruption } from "./overlay.ts";

/** What a change's disruptions do to one service, at worst. */
export interface Impact {
  readonly state: "down" | "unknown" | "weaker";
  /** The same as an old weakness, if every rollout takes the service down. */
  readonly routine?: ChangeFinding;
  readonly finding: ChangeFinding;
}

/**
 * What may be down while a change is applied. Its disruptions are taken to coincide, and to pick the machines that hurt
 * each service most.
 *
 * @param snapshot before the change, as is `outlook`
 */
export function impactsOf(disruptions: readonly Disruption[], snapshot: Snapshot, outlook: Outlook): Impact[] {
  if (disruptions.length === 0) return [];
  const byPlace = indexBy(
    disruptions,
    ({ machines }) => machines?.ids.flatMap((id) => outlook.places.byKey.get(id) ?? []) ?? [],
  );
  const byWorkload = indexBy(disruptions, ({ pods }) => (pods && pods.count > 0 ? [pods.workload] : []));
  const byResource = indexBy(disruptions, ({ resource }) => (resource ? [resource.id] : []));
  const services = [...outlook.services, ...otherServices(snapshot, outlook, byWorkload)];
  const names = new Map(services.map(({ id, name }) => [id, name]));
  const whole = [...byResource].map(([id, causes]): Impact => {
    const says = `${names.get(id) ?? causes[0]!.resource!.name} may be unavailable`;
    return { state: "down", finding: finding(identify("during", id), says, causes, { severity: "high", service: id }) };
  });
  const partial = services
    .filter(({ id, replicas, needs }) => replicas.length >= needs && !byResource.has(id))
    .flatMap((service) => {
      const { id, pod, replicas, besides = [] } = service;
      const rollouts = byWorkload.get(pod?.workload ? formatWorkloadId(pod.namespace, pod.workload) : id) ?? [];
      return [replicas, ...besides]
        .flatMap((places) => impactOn({ ...service, replicas: places, besides: [] }, byPlace, rollouts, outlook) ?? [])
        .sort((a, b) => worstFirst[a.state] - worstFirst[b.state])
        .slice(0, 1);
    });
  return [...partial, ...whole];
}

/** What a forecast has no row for, but a change can take down: the control plane, and DaemonSets that roll out. */
function otherServices(
  { pods }: Snapshot,
  { control, services, places }: Outlook,
  rolling: ReadonlyMap<string, unknown>,
): Service[] {
  const known = new Set(services.map(({ id }) => id));
  const podsOf = Map.groupBy(pods, ({ namespace, workload }) => formatWorkloadId(namespace, workload));
  const daemons = [...rolling.keys()]
    .filter((id) => !known.has(id))
    .map((id): Service => {
      const own = podsOf.get(id) ?? [];
      const replicas = own.flatMap(({ ready, node = "" }) => (ready ? (places.byKey.get(node) ?? []) : []));
      const { namespace, name } = parseWorkloadId(id);
      return { id, name: `${namespace}/${name}`, kind: "workload", wants: own.length, needs: 1, replicas };
    });
  if (!control) return daemons;
  const { wants, needs, places: replicas } = control;
  return [{ id: "control-plane", name: "the control plane", kind: "group", wants, needs, replicas }, ...daemons];
}

type ByPlace = ReadonlyMap<Place, readonly Disruption[]>;

function impactOn(
  service: Service,
  byPlace: ByPlace,
  rollouts: readonly Disruption[],
  outlook: Outlook,
): Impact | undefined {
  const { id, name, replicas, needs, wants, vague } = service;
  const lost = worstLoss(replicas, byPlace);
  if (lost.size === 0 && rollouts.length === 0) return undefined;
  const effect = outlook.effectOn(service, [...lost.keys()].map(placeAsThing));
  const left = Math.max(
    0,
    rollouts.reduce((rest, { pods }) => rest - pods!.count, effect.left),
  );
  const causes = [...new Set([...lost.values(), ...rollouts])].sort((a, b) =>
    a.source.address < b.source.address ? -1 : 1,
  );
  const noun = replicaNouns[service.kind];
  const [singular, plural] = [noun, `${noun}s`].map((word) => (id === "etcd" ? `etcd ${word}` : `${word} of ${name}`));
  const fate = causes.every(({ machines }) => machines?.isFinal) ? "terminated" : "replaced";
  const says =
    wants === 1
      ? `the only ${singular} may be ${fate}`
      : `${replicas.length - left} of ${wants} ${plural} may be ${fate} at once`;
  const impact = (state: Impact["state"], leads: string): Impact => ({
    state,
    finding: finding(identify(state === "down" ? "during" : `${state}-during`, id), says, causes, {
      service: id,
      leads,
      severity: state === "down" ? "high" : "low",
    }),
  });
  if (left < needs && service.unknown === undefined) {
    const down = impact(
      "down",
      needs === 1
        ? "The service is down until one is back."
        : `The service needs ${needs} of them, and is down until they are back.`,
    );
    if (!causes.every(({ routine }) => routine)) return down;
    const routine = finding(identify("every-rollout", id), `${name} may be down, as in every rollout`, causes, {
      service: id,
      ...causes[0]!.routine,
    });
    return { ...down, routine };
  }
  const doubt = effect.why ?? (lost.size > 0 ? vague : undefined);
  return doubt === undefined
    ? impact("weaker", `It stays up with ${left}.`)
    : impact("unknown", `It may not stay up: ${doubt}.`);
}

/** The places that hold the most replicas, as many as each disruption may take, each with that disruption. */
function worstLoss(replicas: readonly Place[], byPlace: ByPlace): Map<Place, Disruption> {
  const counts = Map.groupBy(replicas, (place) => place);
  const fullestFirst = [...counts].sort(([, a], [, b]) => b.length - a.length).map(([place]) => place);
  const taken = new Map<Disruption, Place[]>();
  // A bipartite matching: a disruption that is at its count may leave one of its places to another that covers it too.
  const take = (place: Place, tried: Set<Disruption>): boolean =>
    (byPlace.get(place) ?? []).some((disruption) => {
      if (tried.has(disruption)) return false;
      tried.add(disruption);
      const own = taken.get(disruption) ?? [];
      const slot = own.length < disruption.machines!.count ? own.length : own.findIndex((other) => take(other, tried));
      if (slot === -1) return false;
      own[slot] = place;
      taken.set(disruption, own);
      return true;
    });
  const exhausted = new Set<Disruption>();
  for (const place of fullestFirst) if (take(place, exhausted)) exhausted.clear();
  return new Map([...taken].flatMap(([disruption, places]) => places.map((place) => [place, disruption] as const)));
}
