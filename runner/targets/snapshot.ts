import { messageOf, shortName, type Clock, type Inventory, type Pod, type Target } from "../core/index.ts";
import type { Absence, Requirement, RunNote } from "../journal/index.ts";
import { isNodeOf, matchInstances } from "../kinds/index.ts";
import {
  isDenied,
  KubernetesFailure,
  launchesFail,
  needsFocus,
  resources,
  takeInventory,
  type Focus,
  type Needs,
  type V1Job,
  type World,
} from "../platform/index.ts";
import type { BrokerChecks } from "./broker-checks.ts";
import { keyOf, podOwnerOf, type RequirementOf, type Snapshot } from "./check-record.ts";
import type { HealthChecker } from "./health-checker.ts";
import type { HostChecks } from "./host-checks.ts";
import type { MachineServices } from "./machine-services.ts";
import { oldPods } from "./old-pods.ts";
import { peerAbsences } from "./peer-connections.ts";
import { needsNoMoreMachines } from "./pool-demand.ts";
import { indexPods, isReady, ownerKey, runningIn } from "./serving.ts";
import type { LeaseChecks } from "./lease-checks.ts";
import type { LookupChecks } from "./lookup-checks.ts";
import { isLookup, settingsOf } from "./lookups.ts";
import { managedAbsences } from "./managed.ts";

export interface SnapshotInput extends Pick<Snapshot, "killed" | "isMeasured"> {
  readonly world: World;
  readonly clock: Clock;
  readonly healthChecker: HealthChecker;
  readonly hosts: HostChecks;
  readonly lookups: LookupChecks;
  readonly leases: LeaseChecks;
  readonly brokers: BrokerChecks;
  readonly services: MachineServices;
  readonly requirements: readonly Requirement[];
  readonly targets: readonly Target[];
  /** The targets that needn't answer lookups: their fault is still in force, or they are gone for good. */
  readonly excused: readonly Target[];
  /** What the plan was made from. In a large account, `baseline` only has the part that the drill selects. */
  readonly planned: Inventory;
  readonly baseline: Inventory;
  /** When the run began, UTC. */
  readonly sinceMs: number;
  readonly signal: AbortSignal;
  note(fact: RunNote): void;
}

/**
 * Reads and asks what these requirements are about.
 *
 * @throws if the platform can't be read
 */
export async function takeSnapshot(input: SnapshotInput): Promise<Snapshot> {
  const { world, healthChecker, baseline, signal, killed, isMeasured } = input;
  const requirements = [...new Map(input.requirements.map((one) => [keyOf(one), one])).values()];
  const [inventory, found] = await Promise.all([
    takeInventory(world, { ...needsOf(requirements, world), focus: focusOn(input), skipsGuard: true }, signal),
    Promise.all(requirements.map(async (one) => [keyOf(one) ?? "", await lookUp(one, input)] as const)),
  ]);
  const pods = requirements
    .flatMap(podOwnerOf)
    .flatMap((one) => indexPods(inventory.kubernetes).byOwner.get(ownerKey(one)) ?? []);
  const before = indexPods(baseline.kubernetes).byUid;
  const completed = pods.filter(
    ({ uid, apart, phase }) => apart && phase === "Succeeded" && before.get(uid)?.phase !== "Succeeded",
  );
  const [answers, failingGroups, shrunkPools, aftermath, registered] = await Promise.all([
    healthChecker.askPods(inDoubt(pods, inventory, input), signal),
    failingAmong(requirements, inventory, input),
    shrunkAmong(requirements, inventory, input),
    aftermathOf(requirements, inventory, input),
    input.services.check(requirements, { ...input, inventory }, signal),
  ]);
  return {
    inventory,
    killed,
    isMeasured,
    answers,
    failingGroups,
    shrunkPools,
    found: new Map([...found, ...aftermath, ...registered]),
    completed: new Set(completed.map(({ uid }) => uid)),
  };
}

function needsOf(requirements: readonly Requirement[], { environment }: World): Needs {
  const scopes = requirements.map((one) => (isLookup(one) ? settingsOf(one, environment).among : one));
  const namespaces = [...new Set(scopes.flatMap((one) => ("namespace" in one ? (one.namespace ?? []) : [])))];
  const hasNodes = requirements.some((one) => one.code === "node" || ("nodes" in one && Boolean(one.nodes)));
  return { kubernetes: hasNodes || namespaces.length > 0, namespaces };
}

function focusOn({ requirements, baseline, planned, world: { environment } }: SnapshotInput): Focus | undefined {
  if (!needsFocus(baseline)) return undefined;
  const candidates = requirements
    .filter(isLookup)
    .map((one) => settingsOf(one, environment).among)
    .flatMap((among) => (among.namespace ? [] : matchInstances(planned, among).map(({ id }) => id)));
  return {
    ids: [...requirements.flatMap((one) => (one.code === "machine" ? [one.id] : [])), ...candidates],
    groups: requirements.flatMap((one) => (one.code === "group" ? [one.name] : [])),
    pools: requirements.flatMap((one) => (one.code === "pool" ? [one.name] : [])),
  };
}

/** What the faults set in motion besides their targets' return, by {@link keyOf}. */
async function aftermathOf(requirements: readonly Requirement[], inventory: Inventory, input: SnapshotInput) {
  const lookups = requirements.filter(isLookup);
  const ofPods = requirements
    .filter((one) => one.code === "old-pods")
    .map((one) => [keyOf(one)!, oldPods(one, inventory, input.baseline)] as const);
  // In a large account, only the machines that were hit are read again.
  const unread = inventory.isFocused ? (input.planned.machines ?? []) : [];
  const machines = new Map([...unread, ...(inventory.machines ?? [])].map((one) => [one.id, one]));
  const withPlanned = { ...inventory, machines: [...machines.values()] };
  const ofPeers = requirements
    .filter((one) => one.code === "peers")
    .map(async (one) => {
      const absent = await peerAbsences(one, withPlanned, input).catch((error: unknown): Absence[] => [
        { code: "host", name: shortName(one.machine), why: messageOf(error) },
      ]);
      return [keyOf(one)!, absent] as const;
    });
  const absent = await input.lookups.check(lookups, inventory, input);
  const ofLookups = lookups.map((one, index) => [keyOf(one)!, absent[index]] as const);
  return [
    ...ofPods,
    ...input.leases.check(requirements, inventory, input.killed),
    ...ofLookups,
    ...(await Promise.all(ofPeers)),
  ];
}

/** The ready pods that are new, were hit, or are on a node that was. Nothing has happened to the others. */
function inDoubt(pods: readonly Pod[], { kubernetes }: Inventory, input: SnapshotInput): Pod[] {
  const { targets, baseline, killed } = input;
  const before = indexPods(baseline.kubernetes).byUid;
  const ids = new Set(targets.map(({ id }) => id));
  const others = targets.filter(({ kind }) => kind !== "pod");
  const nodes = new Set(
    kubernetes?.nodes.flatMap((node) => (others.some((target) => isNodeOf(target, node)) ? [node.name] : [])),
  );
  const wasHit = ({ uid, node = "", namespace, workload }: Pod): boolean =>
    ids.has(uid) || nodes.has(node) || others.some((one) => one.namespace === namespace && one.workload === workload);
  return pods.filter((pod) => isReady(pod) && !killed.has(pod.uid) && (!before.get(pod.uid)?.ready || wasHit(pod)));
}

/** Only groups whose size was lowered are looked at. */
async function failingAmong(
  requirements: readonly Requirement[],
  { groups }: Inventory,
  { world, signal }: SnapshotInput,
): Promise<ReadonlySet<string>> {
  const lowered = groups.filter(({ name, desired }) =>
    requirements.some((was) => was.code === "group" && was.name === name && desired < was.desired),
  );
  const failing = lowered.map(async ({ name: group }) =>
    launchesFail(group, await (await world.autoScaling()).activities({ group, signal })) ? [group] : [],
  );
  return new Set((await Promise.all(failing)).flat());
}

async function shrunkAmong(
  requirements: readonly Requirement[],
  inventory: Inventory,
  { world, signal, baseline, killed }: SnapshotInput,
): Promise<ReadonlySet<string>> {
  const instances = inventory.instances.filter(({ id, state }) => state === "running" && !killed.has(id));
  const shrunk = requirements.map(async (was) => {
    if (was.code !== "pool" || runningIn(was.name, { ...inventory, instances }).length >= was.serving) return [];
    const [member] = runningIn(was.name, baseline);
    return member && (await needsNoMoreMachines(member, instances, world, signal)) ? [was.name] : [];
  });
  return new Set((await Promise.all(shrunk)).flat());
}

async function lookUp(requirement: Requirement, input: SnapshotInput): Promise<Absence[] | undefined> {
  if (requirement.code === "in-sync") return input.brokers.check(input.excused, input.signal);
  if (requirement.code === "job") return stalledJob(requirement, input);
  if (requirement.code === "group") return failedRefresh(requirement, input);
  if (requirement.code === "managed" || requirement.code === "ecs-service") return managedAbsences(requirement, input);
  if (requirement.code !== "host") return [];
  const why = await input.hosts.whyHostIsSilent(requirement, input.signal);
  return why === undefined ? [] : [{ code: "host", name: shortName(requirement.name), why }];
}

type LookUpInput<Client extends keyof World> = Pick<SnapshotInput, "signal" | "note"> & {
  readonly world: Pick<World, Client>;
};

/**
 * A Job that lost a pod must run again or finish. If it gave up, only its owners know whether a rerun is safe.
 *
 * @returns undefined if its pods have to tell: it is running, or the credentials may not read it
 */
export async function stalledJob(
  { namespace, name }: Pick<RequirementOf<"job">, "namespace" | "name">,
  { world, signal, note }: LookUpInput<"kubernetes">,
): Promise<Absence[] | undefined> {
  const job = { namespace, name };
  try {
    const found = await (await world.kubernetes()).find<V1Job>({ resource: resources.jobs, ...job }, { signal });
    const { conditions = [] } = found?.status ?? {};
    const condition = (...types: string[]) =>
      conditions.find(({ type, status }) => types.includes(type) && status === "True");
    const failed = condition("Failed", "FailureTarget");
    if (failed) return [{ code: "job", ...job, why: failed.reason }];
    // Finished Jobs are often deleted at once.
    return !found || condition("Complete", "SuccessCriteriaMet") ? [] : undefined;
  } catch (error) {
    if (!(error instanceof KubernetesFailure) || error.status !== 403) throw error;
    note({ code: "job-denied", ...job });
    return undefined;
  }
}

/** An instance refresh that failed during the run: only the group's owners know whether to restart it. */
export async function failedRefresh(
  { name }: Pick<RequirementOf<"group">, "name">,
  { world, signal, note, sinceMs }: LookUpInput<"autoScaling"> & Pick<SnapshotInput, "sinceMs">,
): Promise<Absence[]> {
  try {
    const refresh = await (await world.autoScaling()).failedRefresh(name, signal);
    if (!refresh || refresh.failedAtMs < sinceMs) return [];
    return [{ code: "refresh", id: refresh.id, group: shortName(name), status: refresh.status, why: refresh.reason }];
  } catch (error) {
    signal.throwIfAborted();
    note({ code: "refresh-unchecked", ...(!isDenied(error) && { why: messageOf(error) }) });
    return [];
  }
}
