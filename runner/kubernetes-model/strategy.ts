/** How many pods a rollout replaces at a time. */
import { isDaemon } from "../core/index.ts";
import { podCount } from "./quantities.ts";
import type { Strategy } from "./schemas.ts";

interface Pace {
  readonly maxUnavailable?: number | string;
  readonly maxSurge?: number | string;
  readonly partition?: number;
}

interface WrittenStrategy {
  readonly type?: string;
  readonly rollingUpdate?: Pace;
  readonly canary?: Pace;
  readonly blueGreen?: Pace;
}

interface RawSpec {
  readonly paused?: boolean;
  readonly strategy?: WrittenStrategy | undefined;
  readonly updateStrategy?: WrittenStrategy;
}

/** With the API's defaults. For an Argo Rollout, it is how that restarts. @param kind `deployment` */
export function strategyOf(kind: string, spec: RawSpec = {}): Strategy {
  if (kind === "rollout") {
    const { maxUnavailable = "25%" } = spec.strategy?.canary ?? spec.strategy?.blueGreen ?? {};
    return { type: "RollingUpdate", maxUnavailable: String(maxUnavailable), maxSurge: "0", partition: 0 };
  }
  const isDeployment = kind === "deployment";
  const { type, rollingUpdate } = (isDeployment ? spec.strategy : spec.updateStrategy) ?? {};
  const {
    maxUnavailable = isDeployment ? "25%" : 1,
    maxSurge = isDeployment ? "25%" : 0,
    partition = 0,
  } = rollingUpdate ?? {};
  return {
    type: spec.paused ? "Paused" : type || "RollingUpdate",
    maxUnavailable: String(maxUnavailable),
    maxSurge: String(maxSurge),
    partition,
  };
}

/** How many pods keep the old template. */
export function heldBack({ type, partition }: Strategy): number {
  return type === "OnDelete" || type === "Paused" ? Infinity : partition;
}

/** How many pods a rollout may take away, and how many it may add, rounded as each controller does. */
export function rolloutLimits(
  ref: string,
  { type, maxUnavailable, maxSurge, partition }: Strategy,
  replicas: number,
): { unavailable: number; surge: number } {
  if (type !== "RollingUpdate") return { unavailable: type === "Recreate" ? replicas : 0, surge: 0 };
  const surge = podCount(maxSurge, replicas, Math.ceil);
  // The API's reference says that a StatefulSet rounds up, but its controller rounds down.
  const allowed = podCount(maxUnavailable, replicas, isDaemon({ ref }) ? Math.ceil : Math.floor);
  // If both come to 0, one pod is taken down anyway.
  return { unavailable: Math.min(Math.max(allowed, surge === 0 ? 1 : 0), Math.max(0, replicas - partition)), surge };
}

/** Whether a rollout stops every pod before a new one is ready. */
export function stopsAllPods(ref: string, strategy: Strategy, replicas: number): boolean {
  return rolloutLimits(ref, strategy, replicas).unavailable >= replicas;
}
