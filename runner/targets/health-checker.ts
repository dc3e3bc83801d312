import { forEachConcurrently, type HealthCheck, type Pod, type WatchedPod, type WayToPods } from "../core/index.ts";
import { workloadKey } from "../kinds/index.ts";
import { worstSaid, type PodSays, type World } from "../platform/index.ts";
import { isReady, ownerKeyOf } from "./serving.ts";

/** One lost packet, or a moment without CPU, doesn't count as silence. */
export const failureThreshold = 2;

const maxAtOnce = 20;

/** Load balancer targets have an empty namespace. */
export interface CheckedPod extends Pick<WatchedPod, "uid" | "namespace" | "name" | "workload"> {
  readonly address: string;
  readonly healthChecks: readonly HealthCheck[];
}

type AnyPod = CheckedPod | Pod;

interface Sample {
  readonly pod: Pod;
  readonly check: HealthCheck;
}

export interface CheckResult {
  readonly check: HealthCheck;
  readonly says: PodSays;
  readonly way: WayToPods;
}

/**
 * Runs the health checks of pods, and learns before the first fault which of them work from here, and by which way. A
 * container may declare a port that it never listens on, and a firewall may let only some ports through. So a check
 * is dropped if it fails {@link failureThreshold} times in a row before it is required, and never afterwards.
 *
 * A run has one, for its probes and for the proof that its targets are back.
 */
export class HealthChecker {
  readonly #world: Pick<World, "pods">;
  /** By owner and container: how the check passed on all samples of the preflight; undefined if it was dropped. */
  readonly #sampled = new Map<string, WayToPods | undefined>();
  /** By workload and container: how the check first passed. */
  readonly #ways = new Map<string, WayToPods>();
  /** By workload and container: the checks that were dropped for at least one pod. */
  readonly #unreliable = new Set<string>();
  /** By pod and container: consecutive failures of a check that isn't required; 0 once it has passed. */
  readonly #failures = new Map<string, number>();
  readonly #proxies = new Map<string, Promise<boolean>>();
  #hasBegun = false;

  constructor(world: Pick<World, "pods">) {
    this.#world = world;
  }

  /**
   * Tries the checks on samples of each owner's pods, which no probe may be asking.
   *
   * @returns what went wrong, other than that something didn't answer
   */
  preflight(pods: readonly Pod[], signal: AbortSignal): Promise<unknown[]> {
    return forEachConcurrently([...Map.groupBy(pods, ownerKeyOf).values()], maxAtOnce, async (owned) => {
      const all = samplesOf(owned).flatMap((pod) => pod.healthChecks!.map((check) => ({ pod, check })));
      const byContainer = Map.groupBy(all, ({ pod, check }) => ofOwner(pod, check));
      const failures = await forEachConcurrently([...byContainer], maxAtOnce, async ([key, samples]) => {
        const way = await this.#findWay(samples, signal);
        this.#sampled.set(key, way);
        if (way) for (const { pod, check } of samples) this.#learnWay(pod, check, way);
      });
      if (failures.length > 0) throw failures[0];
    });
  }

  /**
   * By uid, whether each pod is proven to serve: only an answer counts. Those that can't be asked are left out.
   *
   * @throws if the API server fails to forward a request, which says nothing about the pod
   */
  async askPods(pods: readonly Pod[], signal: AbortSignal): Promise<ReadonlyMap<string, boolean>> {
    const answers = new Map<string, boolean>();
    const failures = await forEachConcurrently(pods, maxAtOnce, async (pod) => {
      signal.throwIfAborted();
      const asked = (pod.healthChecks ?? []).flatMap((check) => {
        const way = this.#wayToAnyPod(pod, check);
        return way ? [this.#ask(pod, check, way)] : [];
      });
      const said = await Promise.all(asked);
      if (said.includes("unsure") && !said.includes("silent"))
        throw new Error("the API server did not pass a request on to a pod");
      if (said.length > 0) answers.set(pod.uid, !said.includes("silent"));
    });
    if (failures.length > 0) throw failures[0];
    return answers;
  }

  /** Ends the baseline: from now on, the checks that have worked are required. */
  begin(): void {
    this.#hasBegun = true;
  }

  /** The pod's checks that have not been dropped. */
  checksOf(pod: CheckedPod): readonly HealthCheck[] {
    const kept = pod.healthChecks.filter((check) => (this.#failures.get(ofPod(pod, check)) ?? 0) < failureThreshold);
    if (!this.mustAnswer(pod)) return kept;
    // Waiting for a check that has never worked would make a replacement seem slower than it is.
    return kept.filter(
      (check) => this.wayOf(pod, check) !== undefined || !this.#unreliable.has(ofWorkload(pod, check)),
    );
  }

  wayOf(pod: AnyPod, check: HealthCheck): WayToPods | undefined {
    return this.#ways.get(ofWorkload(pod, check));
  }

  /** Whether silence means that the pod is down: it, or another pod of its workload, has answered before. */
  mustAnswer(pod: CheckedPod): boolean {
    return pod.healthChecks.some((check) => this.#isRequired(pod, check));
  }

  /** Checks each container. The pod is silent if a required check fails; any other is dropped if it keeps failing. */
  async run(pod: CheckedPod): Promise<{ readonly says: PodSays; readonly passed: readonly CheckResult[] }> {
    const results = await Promise.all(this.checksOf(pod).map((check) => this.#runOne(pod, check)));
    const required = results.filter(({ check }) => this.#isRequired(pod, check));
    const passed = results.filter(({ says }) => says === "answers");
    for (const result of results) this.#learn(pod, result);
    const decisive = [required, passed].find((some) => some.length > 0) ?? results;
    return { says: worstSaid(decisive.map(({ says }) => says)), passed };
  }

  #isRequired(pod: CheckedPod, check: HealthCheck): boolean {
    if (!this.#hasBegun || this.wayOf(pod, check) === undefined) return false;
    const failures = this.#failures.get(ofPod(pod, check));
    // An extra port that only some pods listen on, such as a leader's, can't be expected of a replacement.
    const isOptional = !check.http && pod.healthChecks.length > 1 && this.#unreliable.has(ofWorkload(pod, check));
    return isOptional ? failures === 0 : (failures ?? 0) < failureThreshold;
  }

  /** A replacement may run on any node and in any role, so only a check that worked on all can prove it back. */
  #wayToAnyPod(pod: Pod, check: HealthCheck): WayToPods | undefined {
    if (this.#sampled.has(ofOwner(pod, check))) return this.#sampled.get(ofOwner(pod, check));
    return this.#unreliable.has(ofWorkload(pod, check)) ? undefined : this.wayOf(pod, check);
  }

  async #findWay(samples: readonly Sample[], signal: AbortSignal): Promise<WayToPods | undefined> {
    const failing = { direct: samples, proxy: samples };
    const allPass = async (way: WayToPods): Promise<boolean> => {
      signal.throwIfAborted();
      const said = await Promise.all(failing[way].map(({ pod, check }) => this.#ask(pod, check, way)));
      failing[way] = failing[way].filter((_, index) => said[index] !== "answers");
      return failing[way].length === 0;
    };
    for (let failures = 0; failures < failureThreshold; failures += 1) {
      if (await allPass("direct")) return "direct";
      if ((await this.#hasProxy(samples[0]!.pod.namespace)) && (await allPass("proxy"))) return "proxy";
    }
    return undefined;
  }

  #learnWay(pod: AnyPod, check: HealthCheck, way: WayToPods): void {
    this.#ways.set(ofWorkload(pod, check), this.wayOf(pod, check) ?? way);
  }

  #learn(pod: CheckedPod, { check, says, way }: CheckResult): void {
    if (says === "answers") {
      this.#learnWay(pod, check, way);
      this.#failures.set(ofPod(pod, check), 0);
    } else if (says !== "unsure" && !this.#isRequired(pod, check)) {
      const failures = (this.#failures.get(ofPod(pod, check)) ?? 0) + 1;
      this.#failures.set(ofPod(pod, check), failures);
      if (failures >= failureThreshold) this.#unreliable.add(ofWorkload(pod, check));
    }
  }

  async #runOne(pod: CheckedPod, check: HealthCheck): Promise<CheckResult> {
    const by = async (way: WayToPods): Promise<CheckResult> => ({
      check,
      way,
      says: await this.#ask(pod, check, way).catch(() => "unsure" as const),
    });
    const known = this.wayOf(pod, check);
    const first = await by(known ?? "direct");
    if (known !== undefined || first.says === "answers" || pod.namespace === "") return first;
    return (await this.#hasProxy(pod.namespace).catch(() => false)) ? by("proxy") : first;
  }

  async #ask({ namespace, name, address }: AnyPod, check: HealthCheck, way: WayToPods): Promise<PodSays> {
    if (address === undefined) return "silent";
    return (await this.#world.pods()).ask({ namespace, name, address, healthChecks: [check] }, way);
  }

  #hasProxy(namespace: string): Promise<boolean> {
    const known = this.#proxies.get(namespace) ?? this.#world.pods().then((client) => client.hasProxy(namespace));
    this.#proxies.set(namespace, known);
    return known.catch((error: unknown) => {
      this.#proxies.delete(namespace);
      throw error;
    });
  }
}

/** Two pods on different nodes, if there are any: a network policy may admit only a pod's own node. */
function samplesOf(pods: readonly Pod[]): Pod[] {
  const [first, ...others] = pods.filter((pod) => isReady(pod) && pod.healthChecks);
  const second = others.find(({ node }) => node !== first?.node);
  return [first, second].filter((pod) => pod !== undefined);
}

function ofOwner(pod: Pod, { container = "" }: HealthCheck): string {
  return `${ownerKeyOf(pod)} ${container}`;
}

function ofPod({ uid }: CheckedPod, { container = "" }: HealthCheck): string {
  return `${uid} ${container}`;
}

function ofWorkload(pod: AnyPod, { container = "" }: HealthCheck): string {
  return `${workloadKey(pod)} ${container}`;
}
