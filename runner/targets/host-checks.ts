import {
  forEachConcurrently,
  messageOf,
  withDeadline,
  type Clock,
  type FaultPlan,
  type Inventory,
} from "../core/index.ts";
import { hasOwnHealthCheck, type Requirement, type TargetRecord } from "../journal/index.ts";
import type { MachineRef, World } from "../platform/index.ts";
import { peerRequirements } from "./peer-connections.ts";

const maxAtOnce = 20;
const hostTimeoutMs = 15_000;

/** Asks hosts themselves. Only what answered before the first fault has to answer afterwards. */
export class HostChecks {
  readonly #world: World;
  readonly #clock: Clock;
  readonly #hosts = new Set<string>();
  readonly #peers = new Map<string, Requirement[]>();

  constructor(world: World, clock: Clock) {
    this.#world = world;
    this.#clock = clock;
  }

  /**
   * Finds out which hosts can be asked from here.
   *
   * @returns what went wrong, other than that something didn't answer
   */
  preflight(hosts: readonly MachineRef[], signal: AbortSignal): Promise<unknown[]> {
    return forEachConcurrently(hosts, maxAtOnce, async (host) => {
      if ((await this.whyHostIsSilent(host, signal)) === undefined) this.#hosts.add(host.id);
    });
  }

  /**
   * Finds out which targets of a fault are connected to peers, unless the environment has a health check for them.
   *
   * @returns what went wrong
   */
  preflightPeers(plan: FaultPlan, records: readonly TargetRecord[], inventory: Inventory, signal: AbortSignal) {
    const unchecked = plan.targets.filter(({ survives }, index) => {
      const { notReplaced, maySurvive, requires } = records[index]!;
      return (survives ?? maySurvive) && !notReplaced && !hasOwnHealthCheck(requires);
    });
    const context = { world: this.#world, clock: this.#clock, signal };
    return forEachConcurrently(unchecked, maxAtOnce, async (target) => {
      const ports = target.kind === "process" ? (plan.ports?.[target.id] ?? []) : undefined;
      this.#peers.set(target.id, await peerRequirements(target, ports, inventory, context));
    });
  }

  peersOf(id: string): Requirement[] {
    return this.#peers.get(id) ?? [];
  }

  reachesHost(id: string): boolean {
    return this.#hosts.has(id);
  }

  /** Undefined if it runs a command. Throws the signal's reason. */
  async whyHostIsSilent({ id, name, address }: MachineRef, stop: AbortSignal): Promise<string | undefined> {
    try {
      const machines = await this.#world.machines();
      const run = (signal: AbortSignal) => machines.run({ id, name, address }, "true", { signal });
      await withDeadline(this.#clock, hostTimeoutMs, name, run, stop);
      return undefined;
    } catch (error) {
      stop.throwIfAborted();
      return messageOf(error);
    }
  }
}
