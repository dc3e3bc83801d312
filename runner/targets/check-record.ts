import { isDaemon, shortName, type Inventory, type Pod, type Target } from "../core/index.ts";
import type { Absence, Evidence, Requirement, Resize, TargetCheck, TargetRecord } from "../journal/index.ts";
import type { MissingTarget } from "../kinds/index.ts";
import { requiredAfterResize } from "../kubernetes-model/index.ts";
import { membersThere, unitsOf } from "../platform/index.ts";
import { etcdAbsences } from "./etcd-cluster.ts";
import { countContainers, indexPods, isReady, ownerKey, readyNodes, runningIn, servingMembers } from "./serving.ts";

/** All that was read and asked for one check of the records. */
export interface Snapshot {
  readonly inventory: Inventory;
  /** The ids of what was killed: APIs go on listing it for a while. */
  readonly killed: ReadonlySet<string>;
  /** By uid, for the pods that were asked: whether they passed their health checks. */
  readonly answers: ReadonlyMap<string, boolean>;
  /** The uids of the pods that have run to completion since the first fault. */
  readonly completed: ReadonlySet<string>;
  /** The groups whose latest launch failed. */
  readonly failingGroups: ReadonlySet<string>;
  /** The node pools that have fewer machines than before, and need no more. */
  readonly shrunkPools?: ReadonlySet<string>;
  /** The ids of the nodes that an autoscaler has chosen to remove while they worked, and of their machines. */
  readonly scaledIn?: ReadonlySet<string>;
  /** Whether the etcd member with this id needn't keep it. */
  readonly mayBeReplaced?: (id: string) => boolean;
  /** What was found by other means than counting, by {@link keyOf}. */
  readonly found: ReadonlyMap<string, readonly Absence[] | undefined>;
  /** Other people removed the targets, and may well remove their owners or change their containers. */
  readonly isMeasured: boolean;
}

export type Finding = Pick<TargetCheck, "absent" | "evidence" | "resized" | "wasRestarted">;
export type RequirementOf<Code> = Extract<Requirement, { code: Code }>;

interface Checked {
  readonly absent: readonly Absence[];
  /** Absent if meeting it doesn't show that the target is back. */
  readonly evidence?: Evidence | undefined;
  readonly resized?: Resize | undefined;
  /** The ids of those that serve. A target that is among them is back, whatever happened to the others. */
  readonly serving?: ReadonlySet<string>;
}

/** The same for the requirements of all targets that share an owner. */
export function keyOf(requirement: Requirement): string | undefined {
  if ("id" in requirement) return `${requirement.code} ${requirement.id}`;
  if ("namespace" in requirement) return `${requirement.code} ${ownerKey(requirement)}`;
  return "name" in requirement ? `${requirement.code} ${requirement.name}` : undefined;
}

const strongestFirst: readonly Evidence[] = ["answered", "reported", "undone"];

/**
 * Compares records with the platform as it is now. Pure.
 *
 * @returns the check of one record; `missing` is what its fault's own check has found
 */
export function recordChecker(
  snapshot: Snapshot,
): (target: Target, record: TargetRecord, missing: readonly MissingTarget[]) => Finding {
  const known = new Map<Requirement, Checked>();
  return (target, { requires, notReplaced, maySurvive }, found) => {
    // The fault's effect on a target that is gone never ends, and other requirements ask for its replacement.
    const missing = maySurvive && isReplaced(target, requires, snapshot.inventory) ? [] : found;
    const all = requires.map((requirement): Checked => {
      if (snapshot.scaledIn?.has(target.id) && (requirement.code === "node" || requirement.code === "machine"))
        return { absent: [], evidence: "reported" };
      const checked = known.get(requirement) ?? check(requirement, snapshot, missing);
      known.set(requirement, checked);
      return checked.serving?.has(target.machine ?? target.id) ? { absent: [], evidence: checked.evidence } : checked;
    });
    const absent = [
      ...all.flatMap((one) => one.absent),
      ...requires.flatMap((one) => snapshot.found.get(keyOf(one) ?? "") ?? []),
    ];
    if (absent.length > 0 || notReplaced) return { absent };
    const resized = all.flatMap((one) => one.resized ?? []);
    const evidence = strongestFirst.find((kind) => all.some((one) => one.evidence === kind));
    if (!evidence) return { absent: [{ code: "unprovable", name: target.name }] };
    return { absent, evidence, ...(resized.length > 0 && { resized }) };
  };
}

function isReplaced({ kind, id }: Target, requires: readonly Requirement[], inventory: Inventory): boolean {
  if (kind === "pod" && requires.some(({ code }) => code === "workload" || code === "job"))
    return inventory.kubernetes?.pods.every(({ uid }) => uid !== id) ?? false;
  return requires.some((one) => one.code === "machine" && one.isReplaceable && isEnded(stateOf(one.id, inventory)));
}

function check(requirement: Requirement, snapshot: Snapshot, missing: readonly MissingTarget[]): Checked {
  switch (requirement.code) {
    case "member":
      return { absent: member(requirement, snapshot.inventory), evidence: "answered" };
    case "etcd":
      return { absent: etcdAbsences(requirement, snapshot.inventory, snapshot.mayBeReplaced) };
    case "machine":
      return { absent: machine(requirement, snapshot.inventory), evidence: "reported" };
    case "node":
      return { absent: node(requirement, snapshot.inventory), evidence: "reported" };
    case "group":
      return group(requirement, snapshot);
    case "pool":
      return pool(requirement, snapshot);
    case "workload":
      return workload(requirement, snapshot);
    case "fault-check":
      return {
        absent: missing.flatMap(({ says: text, isUndoPending }) =>
          text === undefined ? [] : { code: "recorded", text, ...(isUndoPending && { isUndoPending }) },
        ),
        evidence: requirement.ports ? "answered" : "undone",
      };
    // Their answers are in `found`.
    case "lease":
    case "old-pods":
    case "peers":
    case "role":
      return { absent: [] };
    case "in-sync":
      return { absent: [], evidence: requirement.isIndirect ? undefined : "answered" };
    case "health-check":
    case "host":
      return { absent: [], evidence: "answered" };
    case "managed":
    case "ecs-service":
    case "target-group":
      return { absent: [], evidence: "reported" };
    case "job":
      return snapshot.found.get(keyOf(requirement)!)
        ? { absent: [], evidence: "reported" }
        : workload(podOwnerOf(requirement)[0]!, snapshot);
    // No record is checked before its fault's undo is verified.
    case "undo":
      return { absent: [], evidence: "undone" };
  }
}

function member({ id, name, serving }: RequirementOf<"member">, inventory: Inventory): Absence[] {
  const now = servingMembers(inventory);
  const isIt = (one: { id: string; name: string }): boolean => one.id === id || (name !== "" && one.name === name);
  // A replacement may have a different id and name.
  if (now.some(isIt) || now.length >= serving) return [];
  const listed = inventory.etcd?.members.find(isIt);
  return [
    listed?.status
      ? { code: "member-apart", name: name || id }
      : { code: "member", name: name || id, why: listed?.silence },
  ];
}

function stateOf(id: string, { instances, machines = [] }: Inventory) {
  return [...instances, ...machines].find((one) => one.id === id)?.state;
}

function isEnded(state: ReturnType<typeof stateOf>): boolean {
  return state === undefined || state === "shutting-down" || state === "terminated";
}

function machine({ id, name, isReplaceable }: RequirementOf<"machine">, inventory: Inventory): Absence[] {
  const state = stateOf(id, inventory);
  return state === "running" || (isEnded(state) && isReplaceable) ? [] : [{ code: "machine", name, state }];
}

function node({ name, wasCordoned, isReplaceable }: RequirementOf<"node">, { kubernetes }: Inventory): Absence[] {
  const now = kubernetes?.nodes.find((one) => one.name === name);
  const absent = (state: "gone" | "not ready" | "cordoned"): Absence[] => [
    { code: "node", name: shortName(name), state },
  ];
  if (!now) return isReplaceable ? [] : absent("gone");
  if (!now.ready) return absent("not ready");
  return now.unschedulable && !wasCordoned ? absent("cordoned") : [];
}

function group(was: RequirementOf<"group">, snapshot: Snapshot): Checked {
  const { inventory, killed, failingGroups } = snapshot;
  const name = shortName(was.name);
  const now = inventory.groups.find((one) => one.name === was.name);
  const members = now ? membersThere(now, inventory, killed) : [];
  // An autoscaler lowers the size when it gives up on a launch.
  const gaveUp = now && now.desired < was.desired && failingGroups.has(was.name);
  const { required: wanted, resized } = requiredAfterResize(
    was,
    gaveUp ? was.desired : now?.desired,
    snapshot.isMeasured,
  );
  const [ids, has] = [members.map(({ instanceId }) => instanceId), unitsOf(members)];
  const absent: Absence[] =
    has < wanted
      ? [{ code: "group", name, counts: "machines", has, of: wanted, ...(gaveUp && { loweredTo: now.desired }) }]
      : notJoined(name, was.nodes, ids, inventory);
  return {
    absent,
    evidence: "reported",
    resized: resized && { name, ...resized },
    serving: servingMachines(was, ids, inventory),
  };
}

function pool(was: RequirementOf<"pool">, { inventory, killed, shrunkPools }: Snapshot): Checked {
  const { name, serving } = was;
  const ids = runningIn(name, inventory).flatMap(({ id }) => (killed.has(id) ? [] : [id]));
  const resized = shrunkPools?.has(name) ? { name, from: serving, to: ids.length, byDemand: true as const } : undefined;
  const absent: Absence[] =
    ids.length < serving && !resized
      ? [{ code: "group", name, counts: "machines", has: ids.length, of: serving }]
      : notJoined(name, was.nodes, ids, inventory);
  return { absent, evidence: "reported", resized, serving: servingMachines(was, ids, inventory) };
}

/** A running machine may not have joined the cluster yet. */
function notJoined(name: string, before = 0, ids: readonly string[], inventory: Inventory): Absence[] {
  const [has = 0, of] = [readyNodes(ids, inventory), Math.min(before, ids.length)];
  return has < of ? [{ code: "group", name, counts: "nodes", has, of }] : [];
}

function servingMachines(
  { nodes = 0 }: RequirementOf<"group" | "pool">,
  ids: readonly string[],
  inventory: Inventory,
): ReadonlySet<string> {
  return new Set(nodes === 0 ? ids : ids.filter((id) => readyNodes([id], inventory) === 1));
}

function workload(was: RequirementOf<"workload">, snapshot: Snapshot): Checked {
  const { inventory, killed, answers, completed, isMeasured } = snapshot;
  const { namespace, name } = was;
  const now = inventory.kubernetes?.workloads.find((one) => one.namespace === namespace && one.ref === name);
  // A DaemonSet's size follows the number of nodes, which have records of their own.
  const followsNodes = now !== undefined && isDaemon(now);
  const { required: wanted, resized } = requiredAfterResize(was, now?.desired, isMeasured || followsNodes);
  const ready = (indexPods(inventory.kubernetes).byOwner.get(ownerKey(was)) ?? []).filter(
    (pod) => !killed.has(pod.uid) && (isReady(pod) || completed.has(pod.uid)),
  );
  const serving = ready.filter(({ uid }) => answers.get(uid) !== false);
  const silent = ready.length - serving.length;
  const short: Absence[] =
    serving.length < wanted
      ? [{ code: "workload", namespace, name, has: serving.length, of: wanted, ...(silent > 0 && { silent }) }]
      : [];
  return {
    absent: short.length > 0 || isMeasured ? short : lackedContainers(was, serving, wanted),
    evidence: serving.some(({ uid }) => answers.has(uid)) ? "answered" : "reported",
    resized: followsNodes ? undefined : resized && { name, ...resized },
    serving: new Set(serving.map(({ uid }) => uid)),
  };
}

/** A pod that starts while its mesh's injector is down is ready, but has no proxy. */
function lackedContainers(was: RequirementOf<"workload">, serving: readonly Pod[], wanted: number): Absence[] {
  const now = new Map(Object.entries(countContainers(serving)));
  return Object.entries(was.containers).flatMap(([container, before]): Absence[] => {
    const [has = 0, of] = [now.get(container), before - (was.serving - wanted)];
    return has < of ? [{ code: "container", namespace: was.namespace, name: was.name, container, has, of }] : [];
  });
}

/** The owner whose pods a requirement counts, if it has one. */
export function podOwnerOf(requirement: Requirement): RequirementOf<"workload">[] {
  if (requirement.code === "job") return [{ ...requirement, code: "workload", name: `job/${requirement.name}` }];
  return requirement.code === "workload" ? [requirement] : [];
}
