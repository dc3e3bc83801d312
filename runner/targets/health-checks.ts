import {
  fewAtOnce,
  messageOf,
  withDeadline,
  type Clock,
  type Cluster,
  type FaultPlan,
  type HealthCheck,
  type Inventory,
  type Pod,
  type WayToPods,
} from "../core/index.ts";
import { hasOwnHealthCheck, type Requirement, type TargetRecord } from "../journal/index.ts";
import type { MachineRef, World } from "../platform/index.ts";
import { peerRequirements } from "./peer-connections.ts";
import { indexPods, isReady, ownerKeyOf } from "./serving.ts";

const maxAtOnce = 20;
const hostTimeoutMs = 15_000;

/** How the pods of one owner answered before the first fault. */
interface Route {
  readonly way: WayToPods;
  readonly containers: ReadonlySet<HealthCheck["container"]>;
}

/** Asks pods and hosts themselves. Only what answered before the first fault has to answer afterwards. */
export class HealthChecks {
  readonly #world: World;
  readonly #clock: Clock;
  readonly #routes = new Map<string, Route>();
  readonly #hosts = new Set<string>();
  readonly #peers = new Map<string, Requirement[]>();

  constructor(world: World, clock: Clock) {
    this.#world = world;
    this.#clock = clock;
  }

  /**
   * Finds out which of these owners' pods and which hosts can be asked from here.
   *
   * @returns what went wrong, other than that something didn't answer
   */
  async preflight(
    { owners, hosts }: { readonly owners: ReadonlySet<string>; readonly hosts: readonly MachineRef[] },
    cluster: Cluster | undefined,
    signal: AbortSignal,
  ): Promise<unknown[]> {
    const samples = [...owners].map((key) => ({ key, pods: sampleOf(indexPods(cluster).byOwner.get(key) ?? []) }));
    const failures = await Promise.all([
      fewAtOnce(samples, maxAtOnce, async ({ key, pods }) => {
        signal.throwIfAborted();
        const route = await this.#findRoute(pods);
        if (route) this.#routes.set(key, route);
      }),
      fewAtOnce(hosts, maxAtOnce, async (host) => {
        if ((await this.whyHostIsSilent(host, signal)) === undefined) this.#hosts.add(host.id);
      }),
    ]);
    return failures.flat();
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
    return fewAtOnce(unchecked, maxAtOnce, async (target) => {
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

  /** By uid, whether each pod passes; those that can't be asked are left out. */
  async askPods(pods: readonly Pod[], signal: AbortSignal): Promise<ReadonlyMap<string, boolean>> {
    const answers = new Map<string, boolean>();
    const failures = await fewAtOnce(pods, maxAtOnce, async (pod) => {
      signal.throwIfAborted();
      const route = this.#routes.get(ownerKeyOf(pod));
      const checks = pod.healthChecks?.filter(({ container }) => route?.containers.has(container)) ?? [];
      if (route && checks.length > 0) answers.set(pod.uid, await this.#passes(pod, checks, route.way));
    });
    if (failures.length > 0) throw failures[0];
    return answers;
  }

  async #findRoute(pods: readonly Pod[]): Promise<Route | undefined> {
    if (!pods[0]) return undefined;
    const direct = await this.#tryRoute(pods, "direct");
    if (direct || !(await (await this.#world.pods()).hasProxy(pods[0].namespace))) return direct;
    return this.#tryRoute(pods, "proxy");
  }

  async #tryRoute(pods: readonly Pod[], way: WayToPods): Promise<Route | undefined> {
    const tried = await Promise.all(
      pods.flatMap((pod) =>
        pod.healthChecks!.map(async (check) => ({ ...check, passes: await this.#passes(pod, [check], way) })),
      ),
    );
    const containers = new Set(tried.map(({ container }) => container));
    for (const { container, passes } of tried) if (!passes) containers.delete(container);
    return containers.size > 0 ? { way, containers } : undefined;
  }

  async #passes(
    { namespace, name, address }: Pod,
    healthChecks: readonly HealthCheck[],
    way: WayToPods,
  ): Promise<boolean> {
    if (address === undefined) return false;
    return (await (await this.#world.pods()).ask({ namespace, name, address, healthChecks }, way)) === "answers";
  }
}

/** Two pods on different nodes, if there are any: a network policy may admit only a pod's own node. */
function sampleOf(pods: readonly Pod[]): Pod[] {
  const [first, ...others] = pods.filter((pod) => isReady(pod) && pod.healthChecks);
  const second = others.find(({ node }) => node !== first?.node);
  return [first, second].filter((pod) => pod !== undefined);
}
