import { z } from "zod";
import type { Pod } from "../../../core/index.ts";
import type { ByHandContext, FaultContext, InjectContext, ObserveContext, PlanContext } from "../../../kinds/index.ts";
import type { V1Pod } from "../../../platform/index.ts";
import { machineRef } from "../../undo-records.ts";
import { runtimeIdSchema, type MainProcess } from "./container-cgroup.ts";
import type { ContainerBefore, SignalName } from "./container-processes.ts";

/** In the order in which they are tried: the last leaves an entry in the pod. */
export const wayNames = ["exec", "node", "ephemeral-container"] as const;
export type WayName = (typeof wayNames)[number];

/** What a fault leaves on each pod before it freezes it. */
export const signalMark = z.strictObject({
  container: z.string(),
  isShared: z.boolean().optional(),
  /** Absent for exec. */
  via: z.enum(wayNames).optional(),
  runtimeId: runtimeIdSchema.optional(),
  /** The ephemeral container runs as root. */
  asRoot: z.boolean().optional(),
});

export const signalTarget = signalMark.extend({
  namespace: z.string(),
  name: z.string(),
  uid: z.string(),
  machine: machineRef.optional(),
});
export type SignalTarget = z.output<typeof signalTarget>;

export interface Freeze {
  readonly fault: string;
  readonly lastsMs: number;
}

export interface SignalRequest {
  readonly pod: Pod;
  readonly live: V1Pod;
  readonly container: string;
  readonly signal: SignalName;
}

export interface OpenWay {
  readonly target: Pick<SignalTarget, "isShared" | "runtimeId" | "asRoot" | "machine">;
  /** For the plan: the way, its rights, and what it leaves. */
  readonly says: string;
  readonly before?: Pick<ContainerBefore, "processes" | "spared">;
}

export interface ClosedWay {
  readonly refused: string;
  /** No other way would work either. */
  readonly isFinal?: boolean;
}

/** A way to get a signal to a container. */
export interface SignalWay {
  /** Changes nothing. */
  preflight(request: SignalRequest, context: Pick<PlanContext, "world" | "inventory">): Promise<OpenWay | ClosedWay>;
  /** Does what is slow but harmless, and returns the call that sends the signal. A freeze ends by itself. */
  prepare(
    target: SignalTarget,
    signal: SignalName,
    freeze: Freeze | undefined,
    context: InjectContext,
  ): Promise<() => Promise<void>>;
  /** For the ways from outside; undefined if the container has exited. */
  mainProcess?(
    target: SignalTarget,
    live: V1Pod,
    context: ObserveContext,
  ): Promise<Pick<MainProcess, "name" | "isStopped"> | undefined>;
  /**
   * @param live undefined if the pod is gone
   * @throws if a process is still stopped
   */
  resume(target: SignalTarget, live: V1Pod | undefined, context: FaultContext & Freeze): Promise<void>;
  byHand(target: SignalTarget, context: ByHandContext): string;
}

/** When a timer in the pod ends a freeze. It leaves time for the regular undo. */
export const timerSeconds = ({ lastsMs }: Pick<Freeze, "lastsMs">): number => Math.ceil(lastsMs / 1_000) + 10;
