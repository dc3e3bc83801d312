import { z } from "zod";
import { counts, ecsServiceSchema, fact, flag, list, number, oneOf, text } from "../core/index.ts";
import { absenceSchema } from "./run-facts.ts";

const serving = number.describe("How many of its kind were serving");
const desired = number.describe("How many were wanted");
const nodes = number.optional().describe("How many of them were ready nodes");

export const requirementSchema = oneOf("requirement", "What a target was before its fault, and has to be again", [
  fact("member", "An etcd member answered and followed the leader", { id: text, name: text, serving }),
  fact("etcd", "etcd was one cluster with one leader and no alarm; `name` is its id", {
    name: text,
    voters: number.optional().describe("How many voters it had, unless the drill says that one may stay away"),
    members: list(z.object({ id: text, name: text }))
      .optional()
      .describe("Its voters"),
    strangers: list(text).describe("The endpoints that already answered for another cluster"),
  }),
  fact("machine", "A machine was running", { id: text, name: text, isReplaceable: flag }),
  fact("host", "A machine that no API reports ran a command", { id: text, name: text, address: text.optional() }),
  fact("group", "Its Auto Scaling Group, in capacity units", { name: text, serving, desired, nodes }),
  fact("pool", "A group that is only known by a tag of its machines", { name: text, serving, nodes }),
  fact("node", "A node was ready", { name: text, wasCordoned: flag, isReplaceable: flag }),
  fact("workload", "The owner of pods, of any kind; without `desired`, its kind is not one of Kubernetes' own", {
    namespace: text,
    name: text,
    serving,
    desired: desired.optional(),
    containers: counts.describe("How many of the serving pods had each container"),
  }),
  fact("lease", "A pod of this owner held a Lease, and renewed it", {
    id: text.describe("The Lease, as `namespace/name`"),
    namespace: text,
    name: text,
    holder: text.describe("The pod's name"),
  }),
  fact("old-pods", "None of this owner's pods was shutting down", { namespace: text, name: text }),
  fact("role", "A role for which it is a candidate had one holder, and every candidate answered", {
    name: text,
    mustMove: flag.describe("It held the role, which has to move while the fault is in force"),
  }),
  fact("health-check", "It and all other members passed this health check of the environment", {
    name: text,
    isIndirect: flag.describe("It asks a port that the process which was hit doesn't listen on"),
  }),
  fact("in-sync", "The replicas and controllers of Kafka or NATS were in sync", {
    name: text,
    brokers: list(text).optional().describe("Those on this target, if that is known"),
    isIndirect: flag.describe("That doesn't show that the target itself is healthy"),
    unchecked: z.enum(["replicas", "controllers"]).optional().describe("What couldn't be read, or was already behind"),
  }),
  fact("peers", "It had lasting connections on these ports with other machines of its role", {
    id: text,
    machine: text,
    ports: list(number),
  }),
  fact("job", "A Job had not given up; until it has finished, its pods count like a workload's", {
    namespace: text,
    name: text,
    serving,
    containers: counts,
  }),
  fact("managed", "A database or a cache shard was available", {
    kind: z.enum(["database", "cache"]),
    id: text,
    name: text,
    serving,
  }),
  fact("target-group", "A machine was a healthy target of a load balancer", {
    id: text,
    arn: text,
    name: text,
    machine: text,
    registeredAs: text,
    owner: text.optional().describe("The machine's group or pool"),
    serving,
    noticedMs: number.optional().describe("How long a target may be down before it is reported unhealthy"),
    isAttached: flag.describe("Its Auto Scaling Group registers its members there, and only they count"),
    hasStandbys: flag.describe("Other targets were unhealthy, and one of them may take its place"),
  }),
  fact("ecs-service", "The ECS service of a task, or of a task on a machine", { id: text, ...ecsServiceSchema.shape }),
  fact("fault-check", "What only the fault can check, such as processes and the ports that they listened on", {
    ports: list(number).optional(),
  }),
  fact("undo", "The fault has to be undone, and that verified"),
]);

export const notReplacedSchema = z.enum([
  "no-group",
  "no-workload",
  "node-without-group",
  "launch-suspended",
  "not-serving",
  "drill",
]);

export const targetRecordSchema = z.object({
  id: text,
  requires: list(requirementSchema),
  notReplaced: notReplacedSchema.optional(),
  maySurvive: flag,
});

export const evidenceSchema = z
  .enum(["answered", "reported", "undone"])
  .describe("answered: firedrill asked it; reported: Kubernetes or AWS says so; undone: only the undo was verified");

export const resizeSchema = z
  .object({
    name: text,
    from: number,
    to: number,
    byDemand: flag.describe("It is a node pool that needs no more machines"),
  })
  .describe("Somebody lowered the size of a group or workload, and the new size counted");

/** The result of checking one target. It is back if nothing is `absent`, since between `notYet` and `seen`. */
export const targetCheckSchema = z.object({
  fault: text,
  id: text,
  absent: list(absenceSchema),
  evidence: evidenceSchema.optional(),
  resized: list(resizeSchema).optional(),
  wasRestarted: flag,
  notYet: number.optional(),
  seen: number.optional(),
});

export const blockerSchema = z.object({
  id: text.describe("The pod's"),
  by: z
    .enum(["budget", "termination"])
    .describe("budget: its eviction was refused; termination: it was evicted, and didn't go away"),
  names: list(text).describe("Its disruption budgets, if they could be read, or its finalizers"),
  afterMs: number.describe("How long the drain waited for it"),
});

/** A pod that kept a drain from completing. */
export type Blocker = z.output<typeof blockerSchema>;
export type Requirement = z.output<typeof requirementSchema>;
export type NotReplaced = z.output<typeof notReplacedSchema>;
/** Written before the fault. */
export type TargetRecord = z.output<typeof targetRecordSchema>;
export type TargetCheck = z.output<typeof targetCheckSchema>;
export type Evidence = z.output<typeof evidenceSchema>;
export type Resize = z.output<typeof resizeSchema>;

/** Whether a health check speaks for the target itself, and not for a neighbour on its machine. */
export function hasOwnHealthCheck(requires: readonly Requirement[]): boolean {
  return requires.some((one) => (one.code === "health-check" || one.code === "in-sync") && !one.isIndirect);
}
