/** What the engine asks a fault about one of its undo records. None of it acts on the platform. */
import type { FaultSpec } from "../../../scenarios/schema.ts";
import type { FaultPlan, Group, UndoRecord } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import {
  destinationSchema,
  type ProgramDestination,
  type IdentifiedPart,
  type MachineRef,
  type World,
} from "../../platform/index.ts";
import type { TaggedResource } from "../fault-context.ts";
import type { Fault } from "../fault.ts";
import { storedState } from "./steps.ts";

function runsPrograms(kind: Fault): boolean {
  return kind.host !== undefined || kind.needs?.includes("commands") === true;
}

/**
 * What a stored record has besides the planned one: the cluster and the account that the fault's commands or plugin go
 * to. Those differ between people, so the plan that they approve doesn't have them.
 */
export async function destinationPart(kind: Fault, world: World): Promise<UndoRecord> {
  return runsPrograms(kind) ? { programDestination: (await world.programs()).destination } : {};
}

/** Undefined for a fault without programs, and in the records of earlier versions. */
export function destinationIn(record: UndoRecord): ProgramDestination | undefined {
  return destinationSchema.safeParse(record["programDestination"]).data;
}

/** The platforms that the undo of such a fault may change. */
export function platformsOf(kind: Fault, { reach }: Environment): IdentifiedPart[] {
  const { needs = [], permissions } = kind;
  // A fault on a machine is undone through whatever reaches that machine.
  const own = needs.includes("reach")
    ? { aws: reach?.ssm !== undefined, kubernetes: reach?.kubernetes !== undefined }
    : { aws: permissions.iam.length > 0, kubernetes: needs.includes("kubernetes") || kind.requirements !== undefined };
  const uses = {
    aws: own.aws || runsPrograms(kind),
    kubernetes: own.kubernetes || runsPrograms(kind),
    etcd: needs.includes("etcd"),
  };
  return (["aws", "kubernetes", "etcd"] as const).filter((part) => uses[part]);
}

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
