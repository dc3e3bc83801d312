import type { Scenario } from "../../scenarios/schema.ts";
import {
  breaksNothing,
  messageOf,
  withDeadline,
  type Clock,
  type Inventory,
  type Plan,
  type Pod,
  type WatchedPod,
  type WatchedWorkload,
} from "../core/index.ts";
import { isOwnPod } from "../kinds/index.ts";
import { isActivePod } from "../kubernetes-model/index.ts";
import { patiently } from "../planning/index.ts";
import { deletePodsByHand, unlessForbidden, watchCluster, type World } from "../platform/index.ts";
import { missingContainersSince, onNode } from "../probes/index.ts";
import { noteFact, type Recording } from "./record.ts";

interface ProxyCheckInput extends Recording {
  readonly scenario: Scenario;
  readonly plan: Plan;
  readonly inventory: Inventory;
  readonly world: World;
  readonly clock: Clock;
}

const checkTimeoutMs = 30_000;
const workloadKinds = ["deployments", "statefulsets", "daemonsets"] as const;

/**
 * Finds the pods that have come back without their mesh's proxy. They are ready and answer, so a drill's probes may
 * never notice.
 */
export class ProxyCheck {
  readonly #input: ProxyCheckInput;
  #namespaces: readonly string[] = [];
  #workloads: readonly WatchedWorkload[] = [];
  #hasLostProxy: ((pod: WatchedPod) => boolean) | undefined;

  constructor(input: ProxyCheckInput) {
    this.#input = input;
  }

  /**
   * Notes which workloads have a proxy, before anything is broken.
   *
   * @param atRisk the pods that faults may replace; all workloads in the namespaces of the meshed ones are checked
   * @throws if they can't be read
   */
  async begin(atRisk: readonly Pod[], stop: AbortSignal): Promise<void> {
    const { scenario, plan, inventory } = this.#input;
    const isMeasured = breaksNothing(scenario);
    const watched = isMeasured && inventory.kubernetes ? await this.#podsOfEnvironment(stop) : atRisk;
    this.#namespaces = [
      ...new Set([
        ...watched.flatMap(({ mesh, namespace }) => (mesh ? [namespace] : [])),
        ...plan.faults.flatMap(({ meshNamespaces = [] }) => meshNamespaces),
      ]),
    ];
    if (this.#namespaces.length === 0) return;
    const pods = await this.#read(stop);
    const known = new Set(pods.map(({ uid }) => uid));
    // A pod that already lacks its proxy doesn't excuse the next.
    const meshed = pods.filter(({ mesh }) => mesh);
    const missingFrom = missingContainersSince(meshed, () => this.#workloads, isMeasured);
    this.#hasLostProxy = (pod) =>
      !pod.mesh && !known.has(pod.uid) && missingFrom(pod).some((proxy) => proxy !== onNode || pod.started);
  }

  /** Writes what it finds to the journal. Never throws. */
  async end(): Promise<void> {
    if (!this.#hasLostProxy) return;
    const { clock, world } = this.#input;
    try {
      const all = await withDeadline(clock, checkTimeoutMs, "listing pods", (signal) => this.#read(signal));
      const pods = all.filter(this.#hasLostProxy).map(({ namespace, name }) => ({ namespace, name }));
      if (pods.length > 0)
        noteFact(this.#input, { code: "no-proxy", pods, byHand: deletePodsByHand(world.environment, pods).join("\n") });
    } catch (error) {
      noteFact(this.#input, { code: "proxies-unchecked", why: messageOf(error) });
    }
  }

  async #podsOfEnvironment(stop: AbortSignal): Promise<WatchedPod[]> {
    const namespaces = this.#input.world.environment.kubernetes?.namespaces ?? [undefined];
    // A measurement needs no rights on pods, and has noted that it lacks them.
    return (await unlessForbidden(this.#list("pods", namespaces, stop))) ?? [];
  }

  /** Updates the workloads, and returns their pods with the proxy as their only container. */
  async #read(stop: AbortSignal): Promise<WatchedPod[]> {
    const pods = await this.#list("pods", this.#namespaces, stop);
    this.#workloads = (await Promise.all(workloadKinds.map((kind) => this.#list(kind, this.#namespaces, stop)))).flat();
    return pods
      .filter((pod) => isActivePod(pod) && !isOwnPod(pod))
      .map((pod) => ({ ...pod, containers: pod.mesh ? [pod.mesh.proxy ?? onNode] : [] }));
  }

  async #list<C extends "pods" | (typeof workloadKinds)[number]>(
    collection: C,
    namespaces: readonly (string | undefined)[],
    stop: AbortSignal,
  ) {
    const { world, clock } = this.#input;
    const cluster = watchCluster({ api: async () => (await world.kubernetes()).connection, clock, note: () => {} });
    const list = () => Promise.all(namespaces.map((namespace) => cluster.list({ collection, namespace })));
    return (await patiently(world, clock, list, { stop })).flat();
  }
}
