/** Connects faults to the SLOs that they can affect: to choose targets that do, and to refuse a drill that can't. */
import type { FaultSpec, Scenario } from "../../scenarios/schema.ts";
import type { Select } from "../../scenarios/select.ts";
import {
  linkName,
  listed,
  maxLinkNames,
  type FaultPlan,
  type Inventory,
  type Link,
  type Plan,
  type PlannedFault,
  type Reach,
  type Target,
} from "../core/index.ts";
import {
  cannotTell,
  machinesIn,
  matchMachines,
  matchNodes,
  matchPods,
  nodeTarget,
  podTarget,
  targetOf,
  type Affects,
  type AffectsContext,
  type Kinds,
} from "../kinds/index.ts";

/** What affects each probe, by the probe's name. */
export type Relation = ReadonlyMap<string, Affects>;

/** @param probes with their zones resolved */
export async function relationOf(probes: Scenario["probes"], kinds: Kinds, context: AffectsContext): Promise<Relation> {
  const relation = new Map<string, Affects>();
  for (const [name, spec] of Object.entries(probes))
    relation.set(name, (await kinds.probes[spec.kind]?.affectedBy?.(spec, context)) ?? cannotTell);
  return relation;
}

/** The probes that say what a drill is about: those with an SLO, except any that only follow what the faults hit. */
export function subjectsOf({ probes, slos }: Pick<Scenario, "probes" | "slos">, kinds: Kinds): Scenario["probes"] {
  const judged = Object.entries(probes).filter(([name]) => slos.some(({ probe }) => probe === name));
  const subjects = judged.filter(([, { kind }]) => !kinds.probes[kind]?.followsTargets);
  return Object.fromEntries(subjects.length > 0 ? subjects : judged);
}

/** A link from each fault to each probe. */
export function linksOf(
  faults: readonly PlannedFault[],
  relation: Relation,
  { scenario, kinds, inventory }: { readonly scenario: Scenario; readonly kinds: Kinds; readonly inventory: Inventory },
): Link[] {
  return faults.flatMap((fault) => {
    const spec = scenario.faults.find(({ id }) => id === fault.id);
    const namesWorkloads = !!spec && !!kinds.faults[fault.kind]?.involves?.(spec).some(({ owner }) => owner);
    return [...relation].map(([probe, affects]): Link => {
      const link = { fault: fault.id, probe };
      if (fault.surge?.probe === probe) return { ...link, reach: "yes" };
      const loaded = fault.loadedPods?.filter((pod) => affects(pod) === "yes") ?? [];
      if (loaded.length > 0) return { ...link, reach: "yes", through: namesOf(loaded) };
      const { reach, through } = reachOf(fault, affects, namesWorkloads);
      if (reach === "yes") return { ...link, reach, through: namesOf(through) };
      if (reach === "unknown") return { ...link, reach, ...(affects.isOpaque && { isOpaque: true }) };
      const instead = namesOf(alternatives(fault, {}, inventory).filter((one) => affects(one) === "yes"));
      return { ...link, reach, ...(instead.length > 0 && { instead }) };
    });
  });
}

function namesOf(targets: readonly Target[]): string[] {
  return [...new Set(targets.map(linkName))].slice(0, maxLinkNames + 1);
}

/** @param namesWorkloads the drill chose the pods themselves, and not only their nodes */
function reachOf(
  { targets, movesTargets }: FaultPlan,
  affects: Affects,
  namesWorkloads = false,
): { reach: Reach; through: Target[] } {
  // A node whose pods are moved stays up, so it only matters through them.
  const through = targets.filter((one) => !(movesTargets && one.kind === "node") && affects(one) === "yes");
  if (through.length > 0) return { reach: "yes", through };
  const nodes = new Set(targets.flatMap(({ kind, node }) => (kind === "pod" ? [] : (node ?? []))));
  const chosen = targets.filter(({ kind, node = "" }) => namesWorkloads || kind !== "pod" || !nodes.has(node));
  const isCertain = chosen.length > 0 && chosen.every((one) => affects(one) !== "unknown");
  return { reach: isCertain ? "no" : "unknown", through };
}

/** All that a selection matches, of the same sort as what the fault has drawn. */
function alternatives({ targets: [first] }: FaultPlan, select: Select, inventory: Inventory): Target[] {
  const { kubernetes } = inventory;
  if (first?.kind === "pod") return kubernetes ? matchPods(kubernetes, select).map(podTarget) : [];
  if (first?.kind !== "node" && first?.kind !== "instance") return [];
  if (first.node !== undefined && kubernetes) return matchNodes(kubernetes, select).map(nodeTarget);
  const machines = machinesIn(inventory);
  return matchMachines(machines, select).map((one) => targetOf(one, machines));
}

/**
 * The ids to pick from instead, if a draw has missed the SLOs and another would not. A draw that reaches one of them is
 * kept, so that its seed goes on giving the plan that was approved.
 *
 * @param relation is only asked if there is a choice
 */
export async function betterCandidates(
  { select = {} }: FaultSpec,
  drawn: FaultPlan,
  inventory: Inventory,
  relation: () => Promise<Relation>,
): Promise<string[] | undefined> {
  const { pick } = select;
  // A share of fewer candidates would be another number.
  if (typeof pick !== "number" || select.mesh) return undefined;
  const candidates = alternatives(drawn, select, inventory);
  if (candidates.length <= pick) return undefined;
  // A probe that all candidates affect alike is no reason to prefer one.
  const telling = [...(await relation()).values()].filter(
    (affects) => new Set(candidates.map((one) => affects(one) === "yes")).size > 1,
  );
  if (telling.length === 0 || telling.some((affects) => reachOf(drawn, affects).reach === "yes")) return undefined;
  const isBetter = (one: Target): boolean => telling.some((affects) => affects(one) === "yes");
  const better = candidates.filter(isBetter);
  const filling = candidates.filter((one) => !isBetter(one)).slice(0, Math.max(0, pick - better.length));
  return [...better, ...filling].map(({ id }) => id);
}

/**
 * Refuses a drill that waits for a recovery, although it is certain that nothing it watches is hit. One that only
 * requires things to stay up is meant to show that they are unaffected. So is one whose probe selects other machines
 * than its fault: that is the author's choice, not an accident of placement.
 */
export function missRefusals(
  { slos, probes }: Pick<Scenario, "slos" | "probes">,
  { links = [], faults }: Plan,
): string[] {
  const selectsMachines = (probe: string): boolean => {
    const select = probes[probe]?.select;
    return select !== undefined && select.namespace === undefined;
  };
  const waiting = slos.find(
    ({ probe, recoversWithin }) =>
      recoversWithin !== undefined && !selectsMachines(probe) && links.some((link) => link.probe === probe),
  );
  if (!waiting || links.some(({ reach }) => reach !== "no")) return [];
  const hit = namesOf(faults.flatMap(({ targets }) => targets.filter(({ kind }) => kind !== "pod")));
  const instead = [...new Set(links.flatMap((link) => link.instead ?? []))];
  return [
    `nothing that the SLOs watch is on ${listed(hit)}, so the drill would test nothing; ` +
      `${instead.length > 0 ? `select ${instead.slice(0, maxLinkNames).join(" or ")} instead` : "select what they watch"}. ` +
      `To show that it is unaffected, use always: true in place of recoversWithin, as in SLO "${waiting.name}"`,
  ];
}

/** For the plan: what each fault can affect, one line each. */
export function linksInWords({ links = [] }: Pick<Plan, "links">): string[] {
  return [...Map.groupBy(links, ({ fault }) => fault)].map(([fault, own]) => {
    const phrases = Map.groupBy(own, ({ reach, through = [] }) =>
      reach === "yes" && through.length > 0
        ? ` (through ${through.slice(0, maxLinkNames).join(", ")}${through.length > maxLinkNames ? " and more" : ""})`
        : reach,
    );
    const rank = (key: string): number => ["no", "unknown"].indexOf(key);
    return [...phrases]
      .sort(([a], [b]) => rank(a) - rank(b))
      .map(([key, some], index) => {
        const it = index === 0 ? `fault "${fault}"` : "it";
        const probes = `${some.length > 1 ? "probes" : "probe"} ${some.map(({ probe }) => probe).join(", ")}`;
        if (key === "unknown") return `only the run can show whether ${it} affects ${probes}`;
        return key === "no" ? `${it} does not affect ${probes}` : `${it} affects ${probes}${key === "yes" ? "" : key}`;
      })
      .join("; ");
  });
}
