import { shortName, type Cluster, type Group, type Inventory, type Target } from "../core/index.ts";
import type { Absence } from "../journal/index.ts";
import { workloadKey } from "../kinds/index.ts";

/**
 * What was hit and isn't back to its state before the first fault; a replacement will do, it needn't be the same
 * machine or pod. Ignores what was already down, and what nothing replaces (a machine without a group, a pod without a
 * workload). If somebody has scaled down since, the lower count is enough.
 */
export function stillMissing(hit: readonly Target[], before: Inventory, now: Inventory): Absence[] {
  const all = [...members(hit, before, now), ...machines(hit, before, now), ...workloads(hit, before, now)];
  return [...new Map(all.map((one) => [JSON.stringify(one), one])).values()];
}

function members(hit: readonly Target[], { etcd: had }: Inventory, { etcd: has }: Inventory): Absence[] {
  if (!had || !has) return [];
  const wanted = had.members.filter(({ status }) => status !== undefined);
  const there = has.members.filter(({ status }) => status !== undefined);
  // What came in its place may have another id, and another name.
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

/** In units of its capacity. */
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
