import type { HealthCheck, WatchedPod, WayToPods } from "../core/index.ts";
import { workloadKey } from "../kinds/index.ts";
import type { PodSays, PodsClient } from "../platform/index.ts";

/** One lost packet, or a moment without CPU, doesn't count as silence. */
export const failureThreshold = 2;

/** Load balancer targets have an empty namespace. */
export interface CheckedPod extends Pick<WatchedPod, "uid" | "namespace" | "name" | "workload"> {
  readonly address: string;
  readonly healthChecks: readonly HealthCheck[];
}

export interface CheckResult {
  readonly check: HealthCheck;
  readonly says: PodSays;
  readonly way: WayToPods;
}

/**
 * Runs the health checks of pods, and learns before the first fault which of them work from here, and by which way. A
 * container may declare a port that it never listens on, and a firewall may let only some ports through.
 */
export class HealthChecker {
  readonly #client: PodsClient;
  /** By workload and container: how the check first passed. */
  readonly #ways = new Map<string, WayToPods>();
  /** By workload and container: the checks that were dropped for at least one pod. */
  readonly #unreliable = new Set<string>();
  /** By pod and container: consecutive failures of a check that isn't required; 0 once it has passed. */
  readonly #failures = new Map<string, number>();
  readonly #proxies = new Map<string, Promise<boolean>>();
  #hasBegun = false;

  constructor(client: PodsClient) {
    this.#client = client;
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

  wayOf(pod: CheckedPod, check: HealthCheck): WayToPods | undefined {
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
    const says = (["silent", "unsure", "answers"] as const).find((worst) => decisive.some((one) => one.says === worst));
    return { says: says ?? "unsure", passed };
  }

  #isRequired(pod: CheckedPod, check: HealthCheck): boolean {
    if (!this.#hasBegun || this.wayOf(pod, check) === undefined) return false;
    const failures = this.#failures.get(ofPod(pod, check));
    // An extra port that only some pods listen on, such as a leader's, can't be expected of a replacement.
    const isOptional = !check.http && pod.healthChecks.length > 1 && this.#unreliable.has(ofWorkload(pod, check));
    return isOptional ? failures === 0 : (failures ?? 0) < failureThreshold;
  }

  #learn(pod: CheckedPod, { check, says, way }: CheckResult): void {
    if (says === "answers") {
      this.#ways.set(ofWorkload(pod, check), this.wayOf(pod, check) ?? way);
      this.#failures.set(ofPod(pod, check), 0);
    } else if (says === "silent" && !this.#isRequired(pod, check)) {
      const failures = (this.#failures.get(ofPod(pod, check)) ?? 0) + 1;
      this.#failures.set(ofPod(pod, check), failures);
      if (failures >= failureThreshold) this.#unreliable.add(ofWorkload(pod, check));
    }
  }

  async #runOne(pod: CheckedPod, check: HealthCheck): Promise<CheckResult> {
    const by = async (way: WayToPods): Promise<CheckResult> => ({
      check,
      way,
      says: await this.#client.ask({ ...pod, healthChecks: [check] }, way).catch(() => "unsure" as const),
    });
    const known = this.wayOf(pod, check);
    const first = await by(known ?? "direct");
    if (known !== undefined || first.says === "answers" || pod.namespace === "") return first;
    return (await this.#hasProxy(pod.namespace)) ? by("proxy") : first;
  }

  #hasProxy(namespace: string): Promise<boolean> {
    const known = this.#proxies.get(namespace) ?? this.#client.hasProxy(namespace).catch(() => false);
    this.#proxies.set(namespace, known);
    return known;
  }
}

function ofPod({ uid }: CheckedPod, { container = "" }: HealthCheck): string {
  return `${uid} ${container}`;
}

function ofWorkload(pod: CheckedPod, { container = "" }: HealthCheck): string {
  return `${workloadKey(pod)} ${container}`;
}
