/** A broker is back once its cluster is as well replicated as it was before the first fault. */
import type { Scenario } from "../../scenarios/schema.ts";
import { mayHitAnything, messageOf, type Clock, type FaultPlan, type Inventory, type Target } from "../core/index.ts";
import type { Absence } from "../journal/index.ts";
import { podCandidate, wasHit, type Kinds } from "../kinds/index.ts";
import {
  allMachines,
  brokerPods,
  runsOn,
  withAddresses,
  type Candidate,
  type ClusterMember,
  type World,
} from "../platform/index.ts";
import type { RequirementOf } from "./check-record.ts";
import { readReplication, replicationAbsences, type Replication } from "./replication.ts";

interface BrokerChecksInput {
  readonly world: World;
  readonly clock: Clock;
  readonly kinds: Kinds;
  readonly scenario?: Partial<Pick<Scenario, "probes">>;
}

type Plan = Pick<FaultPlan, "targets" | "groups" | "ports">;

export class BrokerChecks {
  readonly #input: BrokerChecksInput;
  /** Undefined if the cluster couldn't be read. */
  #baseline: Replication | undefined;
  /** Brokers and controllers; without a baseline, the addresses in the environment file. */
  #members: readonly (ClusterMember & { readonly port?: number })[] = [];
  /** Every machine or pod that a member was seen on, as pods move. */
  readonly #places: { readonly member: string; readonly place: Candidate }[] = [];

  constructor(input: BrokerChecksInput) {
    this.#input = input;
  }

  /** Reads the cluster before anything is broken. @returns why it couldn't be read */
  async preflight(signal?: AbortSignal): Promise<string | undefined> {
    const { world, clock } = this.#input;
    const { events } = world.environment;
    if (!events) return undefined;
    const addresses = events.kafka?.brokers ?? events.nats!.servers;
    this.#members = addresses.map((name) => ({ name, hosts: [name.replace(/^\[|\]?:\d+$/g, "")] }));
    try {
      const baseline = await readReplication(world, clock, signal);
      this.#members = await withAddresses([...baseline.brokers, ...(baseline.voters ?? [])], await world.dns());
      this.#baseline = baseline;
      return undefined;
    } catch (error) {
      return messageOf(error);
    }
  }

  /** What was out of sync even before the first fault, and so is not waited for. */
  absentBefore(): Absence[] {
    return this.#baseline ? replicationAbsences(this.#baseline) : [];
  }

  /** The topics with a partition that has all its replicas on these targets. */
  topicsOnlyOn(targets: readonly Target[]): string[] {
    // A machine may run several brokers, of which a process is only one.
    const members = targets.flatMap((target) =>
      this.membersOn([target]).filter((name) => target.kind !== "process" || this.#listens([name], [target.port ?? 0])),
    );
    const partitions = [...(this.#baseline?.partitions.values() ?? [])];
    const lost = partitions.filter(
      ({ replicas }) => replicas.length > 0 && replicas.every((one) => members.includes(one)),
    );
    return [...new Set(lost.map(({ topic }) => topic))];
  }

  /** The members that go down with these targets. */
  membersOn(targets: readonly Target[]): string[] {
    return [...new Set(this.#places.flatMap(({ member, place }) => (wasHit(place, targets) ? [member] : [])))];
  }

  /** @returns the requirement of one target or, without one, that of a fault that doesn't say what it hits */
  requirements(plan: Plan, live: Inventory): (target?: Target) => RequirementOf<"in-sync">[] {
    if (this.#members.length === 0) return () => [];
    const { world, kinds, scenario } = this.#input;
    this.#locate(live);
    const base = { code: "in-sync", name: world.environment.events!.kafka ? "Kafka" : "NATS" } as const;
    const anywhere = { ...base, isIndirect: true as const, ...(!this.#baseline && { unchecked: "replicas" as const }) };
    // Behind a proxy or a load balancer, a broker may be on any target.
    const isAboutEvents = Object.values(scenario?.probes ?? {}).some(({ kind }) =>
      kinds.probes[kind]?.needs?.includes("events"),
    );
    return (target) => {
      if (!target || mayHitAnything([target])) return mayHitAnything(plan.targets) && !plan.groups ? [anywhere] : [];
      const brokers = this.membersOn([target]);
      if (brokers.length === 0) return isAboutEvents ? [anywhere] : [];
      // It may be a controller, or have nothing to do with the brokers on its machine.
      if (target.kind === "process" && !this.#listens(brokers, plan.ports?.[target.id])) return [anywhere];
      const unchecked = this.#unchecked(brokers);
      const isIndirect = unchecked === "replicas" || !this.#isOnlyBroker(target);
      return [{ ...base, brokers, ...(isIndirect && { isIndirect }), ...(unchecked && { unchecked }) }];
    };
  }

  /** @param excused the targets whose brokers needn't be in sync */
  async check(excused: readonly Target[], signal: AbortSignal): Promise<Absence[]> {
    if (!this.#baseline) return [];
    try {
      const now = await readReplication(this.#input.world, this.#input.clock, signal);
      return replicationAbsences(now, this.#baseline, this.membersOn(excused));
    } catch (error) {
      signal.throwIfAborted();
      return [{ code: "brokers-silent", why: messageOf(error) }];
    }
  }

  #locate({ instances, machines = [], kubernetes }: Inventory): void {
    const hosts = [...allMachines(this.#input.world, instances), ...machines].map(({ id, name, address }) => ({
      id,
      name,
      address,
    }));
    for (const member of this.#members) {
      const pods = brokerPods([member], kubernetes).map(podCandidate);
      const nodes = (kubernetes?.nodes ?? [])
        .filter(({ name }) => pods.some(({ node }) => node === name))
        .map((node) => ({
          id: node.instanceId ?? node.name,
          name: node.name,
          address: undefined,
          node: node.name,
          nodeIdentity: node,
        }));
      for (const place of [...pods, ...nodes, ...hosts.filter((host) => runsOn(member, host))])
        this.#places.push({ member: member.name, place });
    }
  }

  #unchecked(members: readonly string[]): RequirementOf<"in-sync">["unchecked"] {
    if (!this.#baseline) return "replicas";
    const { brokers, partitions, voters } = this.#baseline;
    const isProvable = (name: string): boolean => {
      const own = [...partitions.values()].filter(({ replicas }) => replicas.includes(name));
      return own.length > 0 && own.every(({ inSync }) => inSync.includes(name));
    };
    if (brokers.some(({ name }) => members.includes(name) && !isProvable(name))) return "replicas";
    return voters?.every(({ name, inSync }) => inSync || !members.includes(name)) ? undefined : "controllers";
  }

  /** Whether the brokers' being in sync says that the whole target is healthy. */
  #isOnlyBroker(target: Target): boolean {
    if (target.kind === "pod" || target.kind === "workload" || target.kind === "process") return true;
    const isNode = this.#places.some(({ place }) => place.node !== undefined && wasHit(place, [target]));
    return !isNode && target.roles.length <= 1;
  }

  #listens(members: readonly string[], ports: readonly number[] = []): boolean {
    return this.#members.some(({ name, port }) => members.includes(name) && port !== undefined && ports.includes(port));
  }
}
