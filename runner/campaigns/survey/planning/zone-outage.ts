/** Which zones can be taken away, and from which services. Only reads. */
import { loadScenario } from "../../../../scenarios/load.ts";
import { formatWorkloadId, reasonsOf, count, type Clock, type Inventory, type Pod } from "../../../core/index.ts";
import { approvalRule } from "../../../environment/index.ts";
import { loadKinds, withDefaults } from "../../../kinds/index.ts";
import { discover, mostDown, podLimitOf } from "../../../planning/index.ts";
import { membersThere, type World } from "../../../platform/index.ts";
import type { PlannedCell, SkipReason, SurveyOptions, SurveyPlan, SurveyService } from "../result.ts";
import { isZoneRun } from "../zone-cells.ts";
import { checkRun } from "./obstacles.ts";
import type { Platform } from "./read.ts";
import { limitReason, zonesOf, type Row, type View } from "./row.ts";
import { runOverheadMs } from "./timing.ts";
import { zoneDrill } from "./zone-drill.ts";

export interface ZoneOptions extends Pick<SurveyOptions, "only" | "includeOutages"> {
  readonly clock: Clock;
  readonly signal?: AbortSignal | undefined;
  /** The plan will be saved, and run by a gate. */
  readonly isForSuite?: boolean | undefined;
}

export interface ZoneRun {
  /** Absent if the zone isn't taken away. */
  readonly drill?: NonNullable<Awaited<ReturnType<typeof zoneDrill>>>;
  /** By the id of each cell that takes no part: why, or undefined if its service has nothing in the zone. */
  readonly leftOut: ReadonlyMap<string, SkipReason | undefined>;
}

const notApplicable = (detail: string): SkipReason => ({ code: "not-applicable", detail });

/** Adds a cell that is hit and measured like the row's `zone-lost`, and has the same obstacles. */
export function withOutageCell<R extends Row>(row: R): R {
  const { cells, ignoresCordons } = row;
  const draft = cells.find(({ failure }) => failure === "zone-lost");
  if (!draft) return row;
  const excluded = ignoresCordons ? notApplicable("its pods also start on cordoned nodes") : draft.excluded;
  return { ...row, cells: [...cells, { ...draft, failure: "zone-outage", excluded }] };
}

/** Decides which zones are taken away. If none is, the plan says why once, and loses the column unless `only` names it. */
export async function withZoneOutage(
  plan: SurveyPlan,
  world: World,
  platform: Platform,
  options: ZoneOptions,
): Promise<SurveyPlan> {
  const column = plan.cells.filter(({ failure }) => failure === "zone-outage");
  if (column.length === 0) return plan;
  const members = plan.cells.filter(isZoneRun);
  const services = plan.services.filter(({ id }) => members.some(({ service }) => service === id));
  const nodes = services.some(({ kind }) => kind === "workload") ? platform.inventory.kubernetes!.nodes : [];
  const all = [...new Set([...zonesOf(nodes), ...services.flatMap(({ zones }) => zones)])].sort();
  const forAll = whyNoZone(members, platform, options);
  const runs = await Promise.all(
    (forAll ? [] : all).map(async (zone) => ({ zone, ...(await planIn(zone, plan, world, platform, options)) })),
  );
  const awayMs = Math.max(0, ...runs.map(({ drill }) => drill?.awayMs ?? 0));
  const skipsOf = (some: typeof runs) => some.flatMap(({ leftOut }) => [...leftOut.values()].filter((one) => !!one));
  const whyNot = awayMs > 0 ? undefined : (forAll ?? skipsOf(runs)[0] ?? notApplicable("no service is in a zone"));
  // Pods may have moved into an empty zone by the time that its turn comes.
  const zones = whyNot ? [] : runs.filter((run) => run.drill ?? skipsOf([run]).length === 0).map(({ zone }) => zone);
  const refused = runs.flatMap((run) =>
    whyNot || zones.includes(run.zone) ? [] : { zone: run.zone, skipped: skipsOf([run])[0]! },
  );
  const runMs = Math.max(awayMs + runOverheadMs, ...members.map(({ estimatedMs = 0 }) => estimatedMs));
  const isNamed = options.only?.some((word) => word.split("/").at(-1) === "zone-outage");
  const cells = plan.cells.flatMap((cell): PlannedCell[] => {
    if (cell.failure !== "zone-outage") return [cell];
    if (whyNot && !isNamed) return [];
    if (!cell.entry) return [cell];
    const { entry: _entry, estimatedMs: _ms, ...rest } = cell;
    const own =
      whyNot ??
      (runs.some(({ drill, leftOut }) => drill && !leftOut.has(cell.id))
        ? undefined
        : runs.map(({ leftOut }) => leftOut.get(cell.id)).find(Boolean));
    return [own ? { ...rest, skipped: own } : cell];
  });
  const share = (zones.length * runMs) / cells.filter(isZoneRun).length;
  const timed = cells.map((cell) => (isZoneRun(cell) ? { ...cell, estimatedMs: share } : cell));
  return {
    ...plan,
    failures: plan.failures.filter((failure) => timed.some((cell) => cell.failure === failure)),
    cells: timed,
    estimatedMs: timed.reduce((sum, { estimatedMs = 0 }) => sum + estimatedMs, 0),
    zoneOutage: { zones, awayMs, leftOut: whyNot ? [{ skipped: whyNot }] : refused },
  };
}

function whyNoZone(
  members: readonly PlannedCell[],
  { environment, inventory }: View,
  { isForSuite }: ZoneOptions,
): SkipReason | undefined {
  const { name, limits } = environment;
  if (members.length === 0)
    return inventory.kubernetes?.namespaced ? { code: "nodes-unreadable" } : notApplicable("no service can take part");
  if (isForSuite) return notApplicable("a suite can't do that, as it depends on where the replicas are at that moment");
  if (approvalRule(environment))
    return notApplicable(`environment ${name} requires approvals, and that drill is only written when its turn comes`);
  return limits.zones === 0 ? notApplicable(`limits.zones is 0 in environment ${name}`) : undefined;
}

/**
 * The run for a zone, going by where the replicas are now: earlier runs have moved them.
 *
 * @throws ExpectedError if the platform can't be read
 */
export async function planZoneRun(
  zone: string,
  plan: SurveyPlan,
  world: World,
  options: ZoneOptions,
): Promise<ZoneRun> {
  const namespaces = plan.services.flatMap((one) => (one.kind === "workload" ? one.namespace : []));
  const needs = { kubernetes: namespaces.length > 0, namespaces: [...new Set(namespaces)] };
  const { inventory } = await discover(world, options.clock, needs, options.signal);
  return planIn(zone, plan, world, { environment: world.environment, inventory }, options);
}

async function planIn(
  zone: string,
  plan: SurveyPlan,
  world: World,
  view: View,
  options: ZoneOptions,
): Promise<ZoneRun> {
  const { environment, inventory } = view;
  const { includeOutages = false } = options;
  const leftOut = new Map<string, SkipReason | undefined>();
  const services = new Map(plan.services.map((one) => [one.id, one]));
  const byWorkload = Map.groupBy(inventory.kubernetes?.pods ?? [], ({ workload }) => workload);
  const candidates = plan.cells.filter(isZoneRun).flatMap((cell) => {
    const service = services.get(cell.service)!;
    const replicas = replicasOf(service, inventory, byWorkload);
    const there = replicas.ready.filter((one) => one.zone === zone).map(({ id }) => id);
    const reason = whySpared(service, replicas, there.length, view, includeOutages);
    // A workload without a pod there is kept out and measured all the same.
    if (!reason && (there.length > 0 || service.kind === "workload")) return { cell, service, there };
    leftOut.set(cell.id, reason);
    return [];
  });
  const ofKind = (kind: SurveyService["kind"]) => {
    const own = candidates.filter(({ service }) => service.kind === kind);
    if (own.some(({ there }) => there.length > 0)) return [own];
    for (const { cell } of own) leftOut.set(cell.id, undefined);
    return [];
  };
  // An environment may allow this for its cluster and not for its groups, or the other way round.
  const kinds = [...ofKind("workload"), ...ofKind("group")];
  for (const members of kinds.length > 1 ? [kinds.flat(), ...kinds] : kinds) {
    const cells = members.map(({ cell }) => cell);
    const workloads = members.flatMap(({ service: one }) =>
      one.kind === "workload" ? formatWorkloadId(one.namespace, one.workload) : [],
    );
    const instances = members.flatMap(({ service, there }) => (service.kind === "group" ? there : []));
    const nodes = workloads.length > 0 ? inventory.kubernetes!.nodes.filter((node) => node.zone === zone).length : 0;
    const overLimit = limitReason(environment, "nodes", nodes, "the nodes");
    const drill = overLimit
      ? undefined
      : await zoneDrill({ zone, cells, workloads, instances, includeOutages }, environment);
    const whyNoDrill = overLimit
      ? `${zone} has ${count(nodes, "node")} to cordon, but limits.nodes is ${environment.limits.nodes} in environment ${environment.name}`
      : `${count(cells.length, "service")} are too many for one drill; survey fewer at a time, with --namespace or --only`;
    const refusal = drill ? await refusalOf(drill.text, world, options) : whyNoDrill;
    for (const { id } of cells)
      if (refusal === undefined) leftOut.delete(id);
      else leftOut.set(id, notApplicable(refusal));
    if (drill && refusal === undefined) return { drill, leftOut };
  }
  return { leftOut };
}

interface Replicas {
  readonly desired: number;
  readonly ready: readonly { readonly id: string; readonly zone: string }[];
}

function replicasOf(
  service: SurveyService,
  inventory: Inventory,
  byWorkload: ReadonlyMap<Pod["workload"], Pod[]>,
): Replicas {
  if (service.kind !== "workload") {
    const group = inventory.groups.find(({ name }) => name === service.name);
    const members = group ? membersThere(group, inventory) : [];
    const ready = inventory.instances.filter(({ id }) => members.some(({ instanceId }) => instanceId === id));
    // With weights, the desired capacity isn't a number of machines.
    const isWeighted = members.some(({ weight }) => weight !== undefined);
    return { desired: isWeighted ? ready.length : (group?.desired ?? service.replicas), ready };
  }
  const { namespace, workload, replicas } = service;
  const { workloads } = inventory.kubernetes!;
  const pods = byWorkload.get(workload) ?? [];
  return {
    desired: workloads.find((one) => one.namespace === namespace && one.ref === workload)?.desired ?? replicas,
    ready: pods
      .filter((pod) => pod.namespace === namespace && pod.ready && !pod.terminating)
      .map(({ uid, zone }) => ({ id: uid, zone })),
  };
}

/** One service's obstacle must not have the guard refuse the run for all. */
function whySpared(
  service: SurveyService,
  { desired, ready }: Replicas,
  takes: number,
  { environment, inventory }: View,
  includeOutages: boolean,
): SkipReason | undefined {
  const { kind } = service;
  if (ready.length < desired) return { code: "unhealthy", ready: ready.length, desired };
  if (takes === 0) return undefined;
  if (takes === ready.length && !includeOutages)
    return notApplicable("all its replicas are in one zone by now; add --include-outages to take that too");
  if (kind === "workload" && zonesOf(inventory.kubernetes!.nodes).length < 3 && !includeOutages)
    return notApplicable(
      "with only two zones, all pods would move to one and stay there; add --include-outages to try it",
    );
  const key = kind === "workload" ? "podsOfWorkload" : "groupPercent";
  const size = count(desired, kind === "workload" ? "pod" : "machine");
  const limit =
    kind === "workload"
      ? podLimitOf(environment, { ...service, ref: service.workload })
      : environment.limits.groupPercent;
  const over = limitReason(environment, key, takes, size, mostDown(limit, desired));
  return over && "detail" in over ? notApplicable(over.detail) : undefined;
}

/** The first thing that its run would be refused for. */
async function refusalOf(text: string, world: World, { clock }: ZoneOptions): Promise<string | undefined> {
  const kinds = await loadKinds(world.environment);
  try {
    const scenario = withDefaults(loadScenario(text, { file: "survey-zone-outage", vocabulary: kinds }), kinds);
    // A protected environment refuses the survey as a whole.
    return (await checkRun(scenario, world, { kinds, clock, allowProtected: world.environment.name })).refusals[0];
  } catch (error) {
    return reasonsOf(error)[0];
  }
}
