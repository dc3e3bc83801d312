import { hasKind, type WatchedPod } from "../../../core/index.ts";
import type { Count } from "../../lost-zones.ts";

export function isOfJob({ workload }: Pick<WatchedPod, "workload">): boolean {
  return hasKind(workload, "job");
}

/** A Job's pod that has done its work leaves no gap, whether or not the Job starts another. */
export class FinishedPods {
  /** By the key that they count towards. */
  readonly #finished = new Map<string, number>();
  #atStart: ReadonlyMap<string, Count> | undefined;

  /** @param pod one that counted until now, and no longer does */
  add(key: string, pod: WatchedPod | undefined): void {
    if (pod?.phase === "Succeeded" && !pod.terminating && isOfJob(pod))
      this.#finished.set(key, (this.#finished.get(key) ?? 0) + 1);
  }

  /** Work that was done before a fault doesn't make up for the pod that it takes. */
  beforeHit(running: ReadonlyMap<string, Count>): void {
    for (const [key, finished] of this.#finished) {
      const gap = (this.#atStart?.get(key)?.good ?? 0) - (running.get(key)?.good ?? 0);
      this.#finished.set(key, Math.max(0, Math.min(finished, gap)));
    }
  }

  with(running: ReadonlyMap<string, Count>): ReadonlyMap<string, Count> {
    this.#atStart ??= structuredClone(running);
    if (this.#finished.size === 0) return running;
    return new Map(
      [...running].map(([key, count]) => [key, { ...count, good: count.good + (this.#finished.get(key) ?? 0) }]),
    );
  }
}
