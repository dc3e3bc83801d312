import {
  messageOf,
  shortName,
  withDeadline,
  type Clock,
  type Instance,
  type Inventory,
  type ManagedResource,
  type PlannedFault,
  type Target,
} from "../core/index.ts";
import type { Absence, Requirement, RunNote, TargetRecord } from "../journal/index.ts";
import type { HitTarget } from "../kinds/index.ts";
import { isDenied, isNotServed, usuallyNoticedMs, type RegisteredTarget, type World } from "../platform/index.ts";
import { keyOf, type Snapshot } from "./check-record.ts";
import { serviceRequirement } from "./managed.ts";
import { notServing, registrationOf, type Registration, type TargetHealth } from "./target-groups.ts";

/** No call finds the target groups of a machine, so those that its group doesn't name are read one by one. */
const maxSearched = 20;
const attempts = 3;
const readWithinMs = 30_000;

type Unchecked = Extract<RunNote, { code: "services-unchecked" }>;

interface Input {
  readonly world: World;
  readonly clock: Clock;
  note(fact: RunNote): void;
}

/**
 * What EC2 machines serve: their target groups, and the ECS services that have tasks on them. Classic Load Balancers
 * are ignored. So are health checks on a separate NodePort, because their result depends on where pods run.
 */
export class MachineServices {
  readonly #input: Input;
  #before: Inventory | undefined;
  #targetGroups: readonly TargetHealth[] = [];
  #tasks: readonly ManagedResource[] = [];
  /** From when the load balancer must have checked a machine since its fault. */
  readonly #freshMs = new WeakMap<Registration, number>();

  constructor(input: Input) {
    this.#input = input;
  }

  /** Reads them before anything is broken. Never throws: what can't be read is noted. */
  async preflight(faults: readonly PlannedFault[], inventory: Inventory, signal: AbortSignal): Promise<void> {
    const { world } = this.#input;
    if (!world.environment.aws) return;
    const machines = faults.flatMap(({ targets }) => targets.flatMap((one) => machineOf(one, inventory) ?? []));
    if (machines.length === 0) return;
    this.#before = inventory;
    const owners = inventory.groups.filter(({ name }) => machines.some(({ group }) => group === name));
    const attached = new Set(owners.flatMap(({ targetGroups = [] }) => targetGroups));
    const hasHosts = machines.some(({ tags }) => "AmazonECSManaged" in tags);
    [this.#targetGroups, this.#tasks] = await Promise.all([
      this.#read("target groups", attached.size > 0, signal, (own) => this.#search(machines, attached, own)),
      hasHosts || faults.some(({ hitsZone }) => hitsZone)
        ? this.#read("ECS services", hasHosts, signal, async (own) => (await world.ecs()).list(own))
        : [],
    ]);
  }

  /** The record with what its target's machine serves. */
  addTo(record: TargetRecord, target: Target, live: Inventory): TargetRecord {
    const machine = this.#before && machineOf(target, live);
    if (!machine) return record;
    const registrations = this.#targetGroups.flatMap((one) => registrationOf(machine, one, this.#before!));
    const services = new Set(this.#tasks.flatMap(({ host, ecsService }) => (host === machine.id && ecsService) || []));
    // A machine may be gone for good, but its tasks have to run elsewhere.
    const added = [...(record.notReplaced ? [] : registrations), ...[...services].map(serviceRequirement)];
    return { ...record, requires: [...record.requires, ...added] };
  }

  /** The tasks that ended with these targets. ECS reports them as running for a while. */
  lostTasks(hit: readonly Target[]): string[] {
    const hosts = new Set(hit.filter(endsItsTasks).map(({ id }) => id));
    return this.#tasks.flatMap(({ id, host = "" }) => (hosts.has(host) ? [id] : []));
  }

  /**
   * For {@link Snapshot.found}.
   *
   * @throws if AWS can't be read
   */
  async check(
    requirements: readonly Requirement[],
    now: Pick<Snapshot, "inventory" | "killed"> & { readonly targets: readonly HitTarget[] },
    signal: AbortSignal,
  ): Promise<[string, Absence[]][]> {
    const { world, clock } = this.#input;
    const found: [string, Absence[]][] = [];
    const registrations = requirements.filter((one) => one.code === "target-group");
    for (const [arn, some] of Map.groupBy(registrations, (one) => one.arn)) {
      const askedMs = clock.now();
      const targets = await (await world.loadBalancing()).targets(arn, signal);
      for (const was of some) {
        const hit = now.targets.findLast(({ id, machine = id }) => machine === was.machine);
        const isStale = hit && !now.killed.has(was.registeredAs) && askedMs < this.#trustedFromMs(was, hit, targets);
        found.push([
          keyOf(was)!,
          isStale
            ? [{ code: "target-unconfirmed", name: was.name, machine: shortName(hit.name) }]
            : notServing(was, targets, now),
        ]);
      }
    }
    return found;
  }

  /** A target that was down stays `healthy` until it has failed several checks. */
  #trustedFromMs(was: Registration, hit: HitTarget, targets: readonly RegisteredTarget[]): number {
    const isHealthy = targets.some(({ id, state }) => id === was.registeredAs && state === "healthy");
    // Without an undo, as in a reboot, it may have gone down well after the call.
    const downMs = (hit.undoingMs === undefined ? undefined : hit.sentMs) ?? this.#input.clock.now();
    const fromMs =
      isHealthy && (hit.silenced || !hit.survives)
        ? (this.#freshMs.get(was) ?? downMs + (was.noticedMs ?? usuallyNoticedMs))
        : -Infinity;
    this.#freshMs.set(was, fromMs);
    return fromMs;
  }

  async #search(machines: readonly Instance[], attached: ReadonlySet<string>, signal: AbortSignal) {
    const client = await this.#input.world.loadBalancing();
    const inUse = (await client.targetGroups(signal)).filter(({ balancers }) => balancers.length > 0);
    const near = inUse.filter(
      ({ arn, vpc }) => !attached.has(arn) && (!vpc || machines.some((one) => (one.vpc ?? vpc) === vpc)),
    );
    const others = ["instance", "ip"].flatMap((type) => near.filter(({ targetType }) => targetType === type));
    const found: TargetHealth[] = [];
    for (const group of [...inUse.filter(({ arn }) => attached.has(arn)), ...others.slice(0, maxSearched)])
      found.push({ ...group, targets: await client.targets(group.arn, signal) });
    if (others.length > maxSearched)
      this.#input.note({ code: "services-unchecked", what: "target groups", skipped: others.length - maxSearched });
    return found;
  }

  async #read<T>(
    what: Unchecked["what"],
    isInUse: boolean,
    signal: AbortSignal,
    read: (signal: AbortSignal) => Promise<T[]>,
  ): Promise<T[]> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await withDeadline(this.#input.clock, readWithinMs, what, read, signal);
      } catch (error) {
        if (signal.aborted || isNotServed(error)) return [];
        if (!isDenied(error) && attempt < attempts) continue;
        const why = !isDenied(error) && { why: messageOf(error) };
        this.#input.note({ code: "services-unchecked", what, ...why, ...(isInUse && { isCaveat: true }) });
        return [];
      }
    }
  }
}

/** Whether a fault terminates, stops or reboots this machine. */
export function endsItsTasks({ kind, survives, silenced, isCutOff }: Target): boolean {
  return kind === "instance" && (!survives || (silenced === true && !isCutOff));
}

function machineOf(target: Target, { instances, kubernetes }: Inventory): Instance | undefined {
  if (target.kind === "pod") return undefined;
  const node = target.kind === "node" ? kubernetes?.nodes.find(({ uid }) => uid === target.id) : undefined;
  return instances.find(({ id }) => id === (node?.instanceId ?? target.machine ?? target.id));
}
