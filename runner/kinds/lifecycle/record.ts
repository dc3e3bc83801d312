/** What the engine asks a fault about one of its undo records. None of it acts on the platform. */
import type { FaultSpec } from "../../../scenarios/schema.ts";
import type { FaultPlan, Group, UndoRecord } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import type { MachineRef } from "../../platform/index.ts";
import type { TaggedResource } from "../fault-context.ts";
import type { Fault } from "../fault.ts";
import { storedState } from "./steps.ts";

/** The ids of what only one fault can change at a time. */
export function claimedBy(kind: Fault | undefined, record: UndoRecord | null): readonly string[] {
  return (record && kind?.claims?.(storedState(kind, record))) ?? [];
}

/** The Auto Scaling Groups that a fault keeps from replacing unhealthy machines. */
export function protectedGroups(
  kind: Fault | undefined,
  record: UndoRecord | null,
): readonly Pick<Group, "name" | "suspended">[] {
  return (record && kind?.aws?.protects?.(storedState(kind, record))) ?? [];
}

/** The machines or pods that the undo of a fault contacts. */
export function reachedBy(
  kind: Fault | undefined,
  record: UndoRecord,
  environment: Environment,
): readonly MachineRef[] {
  return kind?.reaches?.(storedState(kind, record), environment) ?? [];
}

/** The settings with which a fault whose targets have grown takes no more of them than was planned, if it has any. */
export function reducedToPlan(
  kind: Fault | undefined,
  spec: FaultSpec,
  planned: FaultPlan,
  now: FaultPlan,
): FaultSpec | undefined {
  return kind?.withinPlan?.(spec, storedState(kind, planned.undo!), storedState(kind, now.undo!));
}

/** The undo record for the resources that one fault of one run has marked. @throws as `fromTags` does */
export function recordFromTags(kind: Fault, fault: string, resources: readonly TaggedResource[]): UndoRecord {
  return { fault, lastsMs: 0, ...(kind.fromTags!(resources, fault) as object) };
}
