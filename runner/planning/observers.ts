import { placesOf, type Place } from "../../scenarios/observers.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { formatRate } from "../../scenarios/values.ts";
import {
  count,
  ExpectedError,
  listed,
  mostObserversApart,
  NothingSelected,
  observersOf,
  rounded,
  seeded,
  seedFor,
  shortName,
  type Inventory,
  type ObserverGroup,
  type Plan,
  type Target,
} from "../core/index.ts";
import { hasCredentials, observersNamespace, type Environment } from "../environment/index.ts";
import {
  clientsOf,
  describeSelect,
  machinesIn,
  matchInstances,
  observerRules,
  pickFrom,
  routeOf,
  targetOf,
  whatIsThere,
  type Kinds,
} from "../kinds/index.ts";
import { emptyFault, targetPolicyRefusals } from "./target-policy.ts";

/**
 * Where the observers of a drill's probes will run. Probes that name the same place share its observers.
 *
 * @throws NothingSelected when a place doesn't exist
 */
export function placeObservers(
  { probes }: Scenario,
  inventory: Inventory,
  seed: number,
  faults: Plan["faults"] = [],
): ObserverGroup[] {
  const avoidNodes = nodesHit(faults, inventory);
  const groups = new Map<string, ObserverGroup>();
  let [pods, sources] = [0, 0];
  for (const [probe, spec] of Object.entries(probes)) {
    const { namespace, mesh, ways } = routeOf(spec) ?? {};
    const beside = { ...(namespace && { namespace }), ...(mesh && { mesh }) };
    const route = JSON.stringify(beside);
    const join = (key: string, make: () => ObserverGroup): void => {
      const group = groups.get(key) ?? make();
      groups.set(key, { ...group, probes: [...new Set([...group.probes, probe])] });
    };
    for (const node of ways?.fromNodes ?? [])
      join(`node ${node} ${route}`, () => {
        const { length } = [...groups.values()].filter((group) => group.in === "pods" && group.node === node);
        const names = [length === 0 ? clientsOf(node) : `${clientsOf(node)} (${length + 1})`];
        return { in: "pods", node, names, probes: [], ...beside };
      });
    for (const place of ways?.fromNodes ? [] : placesOf(spec)) {
      if (place === "here") join(place, () => ({ in: "here", names: [place], probes: [] }));
      else if (place === "each-zone" || "zone" in place)
        for (const zone of zonesOf(place, probe, inventory))
          join(`zone ${zone} ${route}`, () => {
            const { length } = [...groups.values()].filter((group) => group.in === "pods" && group.zone === zone);
            return { in: "pods", zone, names: [length === 0 ? zone : `${zone}-${length + 1}`], probes: [], ...beside };
          });
      else if ("pods" in place)
        join(`pods ${place.pods} ${route}`, () => ({
          in: "pods",
          names: Array.from({ length: place.pods }, () => `pod-${(pods += 1)}`),
          probes: [],
          ...beside,
          ...(namespace && avoidNodes.length > 0 && { avoidNodes }),
        }));
      else for (const group of machinesOf(place, probe, inventory, seed)) join(group.machine.id, () => group);
    }
    const { extraSources } = ways ?? {};
    if (extraSources)
      join(`sources ${extraSources} ${route}`, () => ({
        in: "pods",
        names: Array.from({ length: extraSources }, () => `source-${(sources += 1)}`),
        probes: [],
        ...beside,
        ...(avoidNodes.length > 0 && { avoidNodes }),
        areExtraSources: true,
      }));
  }
  return [...groups.values()];
}

/** The nodes that go down or are emptied with these targets. */
export function nodesOf(targets: readonly Target[], bystanders: readonly Target[] = []): string[] {
  return [...targets.filter(({ kind }) => kind !== "pod"), ...bystanders].flatMap(({ kind, name, node }) =>
    kind === "node" ? name : (node ?? []),
  );
}

/** An observer on one of these would measure its own loss. Empty if no node would be left for it. */
function nodesHit(faults: Plan["faults"], { kubernetes }: Inventory): string[] {
  const hit = faults.flatMap(({ targets, bystanders, repeat }) => nodesOf(repeat?.candidates ?? targets, bystanders));
  const hasOther = kubernetes?.nodes.some((node) => node.ready && !node.unschedulable && !hit.includes(node.name));
  return hasOther ? [...new Set(hit)].sort() : [];
}

function zonesOf(place: "each-zone" | { zone: string }, probe: string, { kubernetes }: Inventory): string[] {
  // The guard says that the environment lacks Kubernetes.
  if (!kubernetes) return [];
  if (kubernetes.namespaced) {
    const reason = "zones are unknown without the right to read nodes; give observers: { pods: 3 } instead";
    throw NothingSelected.ofProbe(probe, reason);
  }
  const zones = [...new Set(kubernetes.nodes.map(({ zone }) => zone))].filter((zone) => zone !== "").sort();
  if (zones.length === 0) {
    const reason = "no node has the label topology.kubernetes.io/zone; give observers: { pods: 3 } instead";
    throw NothingSelected.ofProbe(probe, reason);
  }
  if (place === "each-zone") return zones;
  if (zones.includes(place.zone)) return [place.zone];
  throw NothingSelected.ofProbe(probe, `no node is in zone ${place.zone}; there are nodes in ${listed(zones)}`);
}

function machinesOf(
  { machines: select }: Extract<Place, { machines: object }>,
  probe: string,
  inventory: Inventory,
  seed: number,
) {
  const { instances } = machinesIn(inventory);
  const rng = seeded(seedFor(seed, `observers ${describeSelect(select)}`));
  const found = pickFrom(matchInstances({ instances }, select), select.pick ?? "all", rng);
  if (found.length === 0) {
    const reason = `observers ${describeSelect(select)} matches no machine; ${whatIsThere(select, inventory)}`;
    throw NothingSelected.ofProbe(probe, reason);
  }
  return found.map(({ id, name, address, zone }) => {
    // The machines of a group share their name.
    const isShared = instances.some((other) => other.id !== id && shortName(other.name) === shortName(name));
    const names = [isShared ? `${shortName(name)}-${id}` : shortName(name)];
    return { in: "machine", names, probes: [], zone, machine: { id, name, address } } as const;
  });
}

/** @throws ExpectedError when a probe or an SLO can't work with that many observers */
export function suitObservers({ probes, slos }: Scenario, plan: Plan, kinds: Kinds): void {
  for (const [name, spec] of Object.entries(probes)) {
    const { length } = observersOf(name, plan);
    const kind = kinds.probes[spec.kind]!;
    const each = (kind.traffic?.(spec, length).perSecond ?? Infinity) / length;
    const everyMs = spec.every ?? kind.defaults.everyMs;
    if (rounded(each * everyMs, 6) < 1_000) {
      const reason = `its rate is shared by ${length} observers, and ${formatRate(each)} is less than one request every ${everyMs}ms; set every to ${Math.ceil(1_000 / each)}ms or more, or raise the rate`;
      throw ExpectedError.ofProbe(name, reason);
    }
    const apart = slos.find(({ probe, latency, observers }) => probe === name && latency && observers);
    if (apart && length > mostObserversApart)
      throw new ExpectedError(
        `SLO “${apart.name}”: the latencies of more than ${mostObserversApart} observers are only recorded together; remove its observers`,
      );
  }
}

/** Why observers must not run on these machines. */
export function observerRefusals(
  scenario: Scenario,
  { observers = [] }: Plan,
  environment: Environment,
  inventory: Inventory,
  kinds: Kinds,
): string[] {
  const { etcd, reach } = environment;
  const groups = observers.filter((group) => group.in === "machine");
  const machines = machinesIn(inventory).instances.filter(({ id }) => groups.some(({ machine }) => machine.id === id));
  if (machines.length === 0) return [];
  const targets = machines.map((machine) => targetOf(machine, inventory));
  const work = { ...emptyFault, id: "observers", kind: "observers", targets };
  const { probes } = scenario;
  const hasSecrets = (name: string): boolean =>
    kinds.probes[probes[name]!.kind]?.needs?.includes("etcd")
      ? (etcd?.password ?? etcd?.tls?.key) !== undefined
      : hasCredentials(probes[name]!);
  const stored = reach?.ssm && groups.flatMap((group) => group.probes).find(hasSecrets);
  return [
    ...targetPolicyRefusals(work, environment, inventory, "observers would run on"),
    ...(stored
      ? [
          `observers on machines would need the credentials of probe ${stored}, and Systems Manager stores every command that it runs; use pods or ssh`,
        ]
      : []),
  ];
}

/** For the plan: where the observers will run, what they will send in all, and the rights that this takes. */
export function observersInWords({ probes }: Scenario, plan: Plan, environment: Environment, kinds: Kinds): string[] {
  const { observers: groups = [], faults } = plan;
  const namespaceOf = (group: { namespace?: string }): string => group.namespace ?? observersNamespace(environment);
  const namespaces = new Set(groups.flatMap((group) => (group.in === "pods" ? namespaceOf(group) : [])));
  const targets = faults.flatMap((fault) => fault.targets);
  const places = groups.map((group) => {
    const { names } = group;
    if (group.in === "here") return "here: firedrill itself";
    const isHit = targets.some((one) =>
      group.in === "machine" ? one.id === group.machine.id : one.kind !== "pod" && one.zone === group.zone,
    );
    const hit = isHit ? "; a fault hits this place too, so it may affect the observer" : "";
    if (group.in === "machine") return `${names[0]}: a process on ${group.machine.name}${hit}`;
    const namespace = namespaceOf(group);
    if (group.node !== undefined) return `${names[0]}: a pod on that node, in namespace ${namespace}`;
    const spread = names.length > 1 ? ", spread over zones and nodes" : "";
    const away = group.avoidNodes ? `, not on ${listed(group.avoidNodes)}` : "";
    return group.zone === undefined
      ? `${[...new Set([names[0], names.at(-1)])].join(" to ")}: ${count(names.length, "pod")} in namespace ${namespace}${spread}${away}`
      : `${group.zone}: a pod in namespace ${namespace}${hit}`;
  });
  const sent = Object.entries(probes).flatMap(([name, spec]) => {
    const { length } = observersOf(name, plan);
    const kind = kinds.probes[spec.kind]!;
    const perSecond =
      kind.traffic?.(spec, length).perSecond ?? kind.etcdRate?.(spec, length, plan.quorum?.voters ?? 1) ?? 0;
    return length === 0 ? [] : [`probe ${name}: ${formatRate(perSecond)} in all, from ${count(length, "observer")}`];
  });
  const rules = [...observerRules.start, ...observerRules.remove];
  const rights = [...Map.groupBy(rules, ({ resources }) => resources.join(" and "))].map(
    ([resources, some]) => `${resources} (${some.flatMap(({ verbs }) => verbs).join(", ")})`,
  );
  return [
    ...places,
    ...sent,
    ...[...namespaces].map(
      (namespace) => `firedrill needs these rights in namespace ${namespace}: ${rights.join("; ")}`,
    ),
  ];
}
