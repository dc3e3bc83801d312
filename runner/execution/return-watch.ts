import type { Scenario } from "../../scenarios/schema.ts";
import {
  messageOf,
  shortName,
  type Clock,
  type Cluster,
  type Group,
  type Inventory,
  type Target,
} from "../core/index.ts";
import type { Absence, EntryBodies, RunNote } from "../journal/index.ts";
import { needsOf, workloadKey, type Kinds } from "../kinds/index.ts";
import { discover, namespacesHit } from "../planning/index.ts";
import { isDenied, KubernetesFailure, resources, type V1Job, type World } from "../platform/index.ts";
import { noteFact, type Recording } from "./record.ts";

/** Each check lists the whole platform, which may be large. */
const lookAgainMs = { first: 1_000, most: 10_000 };

export interface ReturnWatchInput extends Recording {
  readonly scenario: Scenario;
  readonly kinds: Kinds;
  readonly world: World;
  readonly clock: Clock;
  readonly inventory: Inventory;
  hit(): readonly Target[];
  missing(signal: AbortSignal): Promise<readonly string[]>;
}

/** Checks whether what was hit is back. Probes may be good before that: writes only need a majority. */
export class ReturnWatch {
  readonly #input: ReturnWatchInput;
  readonly #sinceMs: number;
  readonly #noted = new Set<string>();
  #last:
    | { readonly hits: number; readonly isBack: boolean; readonly againMs: number; readonly pauseMs: number }
    | undefined;
  found: EntryBodies["returned"] | undefined;

  constructor(input: ReturnWatchInput) {
    this.#input = input;
    this.#sinceMs = input.clock.wall();
  }

  /** Reuses a recent check that found something missing. Throws the signal's reason. */
  async isBack(signal: AbortSignal): Promise<boolean> {
    const { clock, hit } = this.#input;
    const targets = hit();
    if (targets.length === 0) return true;
    const before = this.#last?.hits === targets.length && !this.#last.isBack ? this.#last : undefined;
    if (before && clock.now() < before.againMs) return false;
    this.found = await this.#look(targets, signal);
    const isBack = this.absent().length === 0;
    if (!isBack && !before) noteFact(this.#input, { code: "waiting", absent: this.absent() });
    const pauseMs = before ? Math.min(lookAgainMs.most, 1.5 * before.pauseMs) : lookAgainMs.first;
    this.#last = { hits: targets.length, isBack, againMs: clock.now() + pauseMs, pauseMs };
    return isBack;
  }

  /** At the timeout: what was missing a moment ago may be back. */
  async lastLook(signal: AbortSignal): Promise<void> {
    const targets = this.#input.hit();
    if (targets.length > 0) this.found = await this.#look(targets, signal);
  }

  absent(): readonly Absence[] {
    const { absent = [], unknown } = this.found ?? {};
    return unknown === undefined ? absent : [{ code: "unchecked", why: unknown }];
  }

  #noteOnce(fact: RunNote): void {
    const key = JSON.stringify(fact);
    if (!this.#noted.has(key)) noteFact(this.#input, fact);
    this.#noted.add(key);
  }

  async #look(targets: readonly Target[], signal: AbortSignal): Promise<EntryBodies["returned"]> {
    const { scenario, kinds, world, clock, inventory, missing, words } = this.#input;
    const needs = {
      kubernetes: inventory.kubernetes !== undefined || needsOf(scenario, kinds).kubernetes,
      namespaces: namespacesHit(scenario, kinds, world.environment),
    };
    try {
      const note = (fact: RunNote): void => this.#noteOnce(fact);
      const jobs = inventory.kubernetes ? failedJobs(targets, inventory.kubernetes, world, signal, note) : [];
      const refreshes = inventory.groups.length > 0 ? failedRefreshes(targets, this.#sinceMs, world, signal, note) : [];
      const [now, ofFaults, ...others] = await Promise.all([
        discover(world, clock, needs, signal),
        missing(signal),
        jobs,
        refreshes,
      ]);
      const absent = [
        ...stillMissing(targets, inventory, now.inventory),
        ...ofFaults.map((text): Absence => ({ code: "recorded", text })),
        ...others.flat(),
      ];
      return { missing: absent.map(words.absence), ...(absent.length > 0 && { absent }) };
    } catch (error) {
      signal.throwIfAborted();
      return { missing: [], unknown: messageOf(error) };
    }
  }
}

/**
 * What was hit and is neither back nor replaced. Ignores what was already down, and what nothing replaces (a machine
 * without a group, a pod without a workload). After a scale-down, the lower count is enough.
 */
export function stillMissing(hit: readonly Target[], before: Inventory, now: Inventory): Absence[] {
  const all = [...members(hit, before, now), ...machines(hit, before, now), ...workloads(hit, before, now)];
  return [...new Map(all.map((one) => [JSON.stringify(one), one])).values()];
}

function members(hit: readonly Target[], { etcd: had }: Inventory, { etcd: has }: Inventory): Absence[] {
  if (!had || !has) return [];
  const wanted = had.members.filter(({ status }) => status !== undefined);
  const there = has.members.filter(({ status }) => status !== undefined);
  // A replacement may have a different id and name.
  if (there.length >= wanted.length) return [];
  const isBack = ({ id, name }: { id: string; name: string }): boolean =>
    there.some((one) => one.id === id || (name !== "" && one.name === name));
  const lost = new Set(
    hit.flatMap(({ etcdMember, kind, group, survives }) =>
      kind === "instance" && group === undefined && !survives ? [] : (etcdMember ?? []),
    ),
  );
  return wanted.flatMap((member) => {
    if (!lost.has(member.id) || isBack(member)) return [];
    const silence = has.members.find(({ id }) => id === member.id)?.silence;
    return [{ code: "member", name: member.name || member.id, why: silence }];
  });
}

function machines(hit: readonly Target[], before: Inventory, now: Inventory): Absence[] {
  const short = new Map(
    now.groups.flatMap((group): [string, Absence][] => {
      const had = before.groups.find(({ name }) => name === group.name);
      // A group that may not launch replaces nothing.
      if (!had || group.suspended.includes("Launch")) return [];
      const [wanted, there] = [Math.min(inService(had), group.desired), inService(group)];
      return there < wanted
        ? [[group.name, { code: "group", name: shortName(group.name), counts: "machines", has: there, of: wanted }]]
        : [];
    }),
  );
  return hit.flatMap(({ kind, id, name, group, node, survives }): Absence | Absence[] => {
    if (kind !== "instance" && kind !== "node") return [];
    const [was, is] = [before, now].map(({ instances }) => instances.find((one) => one.id === id)?.state);
    if (was === "running" && is !== "running") {
      if (group !== undefined) return short.get(group) ?? nodesOf(group, before, now);
      return survives ? [{ code: "machine", name, state: is }] : [];
    }
    const [had, has] = [before, now].map(({ kubernetes }) => kubernetes?.nodes.find((one) => one.name === node));
    if (!had?.ready || !now.kubernetes) return [];
    if (!has) return survives ? [{ code: "node", name: shortName(had.name), state: "gone" }] : [];
    if (!has.ready) return [{ code: "node", name: shortName(had.name), state: "not ready" }];
    return has.unschedulable && !had.unschedulable
      ? [{ code: "node", name: shortName(had.name), state: "cordoned" }]
      : [];
  });
}

/** In capacity units. */
function inService({ members }: Group): number {
  return members.reduce(
    (sum, { lifecycle, healthy, weight = 1 }) => sum + (lifecycle === "InService" && healthy ? weight : 0),
    0,
  );
}

/** A running machine may not have joined as a node yet. */
function nodesOf(group: string, before: Inventory, now: Inventory): Absence[] {
  const [had, has] = [before, now].map(({ instances, kubernetes }) => {
    const own = new Set(instances.flatMap((one) => (one.group === group && one.state === "running" ? [one.id] : [])));
    return {
      machines: own.size,
      nodes: kubernetes?.nodes.filter(({ ready, instanceId }) => ready && own.has(instanceId ?? "")).length,
    };
  }) as [Standing, Standing];
  if (had.nodes === undefined || has.nodes === undefined) return [];
  const wanted = Math.min(had.nodes, has.machines);
  return has.nodes < wanted
    ? [{ code: "group", name: shortName(group), counts: "nodes", has: has.nodes, of: wanted }]
    : [];
}

interface Standing {
  readonly machines: number;
  readonly nodes: number | undefined;
}

function workloads(hit: readonly Target[], { kubernetes: had }: Inventory, { kubernetes: has }: Inventory): Absence[] {
  if (!had || !has) return [];
  const lost = new Set([
    ...hit.flatMap(({ namespace, workload }) => (workload === undefined ? [] : [workloadKey({ namespace, workload })])),
    ...onNodes(hit, had),
  ]);
  const now = new Map(has.workloads.map((one) => [workloadKey({ namespace: one.namespace, workload: one.ref }), one]));
  return had.workloads.flatMap(({ namespace, ref, ready }) => {
    const there = now.get(workloadKey({ namespace, workload: ref }));
    if (!there || !lost.has(workloadKey({ namespace, workload: ref }))) return [];
    const wanted = Math.min(ready, there.desired);
    return there.ready < wanted ? [{ code: "workload", namespace, name: ref, has: there.ready, of: wanted }] : [];
  });
}

/** Workloads whose pods were lost with their nodes. Without a replacement node there may be no room for them. */
function onNodes(hit: readonly Target[], { pods }: Cluster): string[] {
  const nodes = new Set(
    hit.flatMap(({ kind, node, group, survives }) =>
      node !== undefined && kind !== "pod" && (survives || group !== undefined) ? [node] : [],
    ),
  );
  return pods.flatMap(({ namespace, node, workload }) =>
    workload !== undefined && nodes.has(node ?? "") ? [workloadKey({ namespace, workload })] : [],
  );
}

/**
 * The Jobs that lost a pod and gave up: only their owners know whether a rerun is safe.
 *
 * @param note called if the credentials lack read access
 */
export async function failedJobs(
  hit: readonly Target[],
  { pods }: Cluster,
  world: Pick<World, "kubernetes">,
  signal: AbortSignal,
  note: (fact: RunNote) => void,
): Promise<Absence[]> {
  const nodes = new Set(hit.flatMap(({ kind, node }) => (kind === "instance" ? (node ?? []) : [])));
  const lost = [...hit, ...pods.filter(({ node, phase }) => nodes.has(node ?? "") && phase === "Running")];
  const owners = new Map(
    lost.flatMap(({ namespace = "", workload }) =>
      workload?.startsWith("job/")
        ? [[`${workload} in ${namespace}`, { namespace, name: workload.slice("job/".length) }] as const]
        : [],
    ),
  );
  const looks = [...owners.values()].map(async (job): Promise<Absence[]> => {
    try {
      const found = await (await world.kubernetes()).find<V1Job>({ resource: resources.jobs, ...job }, { signal });
      const failed = found?.status?.conditions?.find(
        ({ type, status }) => (type === "Failed" || type === "FailureTarget") && status === "True",
      );
      return failed ? [{ code: "job", ...job, why: failed.reason }] : [];
    } catch (error) {
      if (!(error instanceof KubernetesFailure) || error.status !== 403) throw error;
      note({ code: "job-denied", ...job });
      return [];
    }
  });
  return (await Promise.all(looks)).flat();
}

/**
 * Failed instance refreshes of the groups that were hit: only their owners know whether to restart them.
 *
 * @param sinceMs UTC
 * @param note called if the refreshes can't be read
 */
export async function failedRefreshes(
  hit: readonly Target[],
  sinceMs: number,
  world: Pick<World, "autoScaling">,
  signal: AbortSignal,
  note: (fact: RunNote) => void,
): Promise<Absence[]> {
  const groups = new Set(hit.flatMap(({ group }) => group ?? []));
  const looks = [...groups].map(async (group): Promise<Absence[]> => {
    try {
      const refresh = await (await world.autoScaling()).failedRefresh(group, signal);
      if (!refresh || refresh.failedAtMs < sinceMs) return [];
      return [
        { code: "refresh", id: refresh.id, group: shortName(group), status: refresh.status, why: refresh.reason },
      ];
    } catch (error) {
      signal.throwIfAborted();
      note({ code: "refresh-unchecked", ...(!isDenied(error) && { why: messageOf(error) }) });
      return [];
    }
  });
  return (await Promise.all(looks)).flat();
}
