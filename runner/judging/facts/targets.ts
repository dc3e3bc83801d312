import { z } from "zod";
import { list, number, targetSchema, text } from "../../core/index.ts";
import {
  absenceSchema,
  evidenceSchema,
  notReplacedSchema,
  requirementSchema,
  resizeSchema,
} from "../../journal/index.ts";
import { part } from "./part.ts";
import { bar, remarkSchema } from "./run.ts";

const notReplaced = z.enum([...notReplacedSchema.options, "scaled-down"]);

export const targetFactsSchema = z.object({
  fault: text,
  id: text,
  name: text,
  kind: targetSchema.shape.kind,
  before: list(requirementSchema).describe("What it was before the fault; empty in runs of older rules"),
  state: z
    .enum(["back", "gone-for-good", "not-proven"])
    .describe(
      "gone-for-good: the drill or the plan said beforehand that it needn't recover, or its owner was scaled down",
    ),
  down: bar.nullable().describe("When it went down; null if it wasn't seen to"),
  back: bar.nullable().describe("When it, or its replacement, recovered; null if it didn't, or was never down"),
  evidence: evidenceSchema.optional(),
  absent: list(absenceSchema).optional().describe("Why it was not seen to recover"),
  notReplaced: notReplaced.optional().describe("Why it needn't recover"),
  resized: list(resizeSchema).optional(),
});

export type TargetFacts = z.output<typeof targetFactsSchema>;

const failoverSchema = z.object({
  fault: text,
  role: text,
  from: text.describe("Its holder before the fault"),
  to: text.nullable().describe("The first other holder; null if the role didn't move"),
  at: bar.nullable().describe("When that one took it"),
  last: text.optional().describe("Its holder at the end of the run, if it moved again"),
});

const electionSchema = z.object({
  fault: text,
  lease: text.describe("As `namespace/name`"),
  namespace: text,
  workload: text,
  from: text.describe("The pod that held it before the fault"),
  wasHit: z.boolean().describe("Whether the fault hit that pod"),
  to: text.optional().describe("The identity of whoever took it, after the longest time without a leader"),
  leaderless: bar
    .optional()
    .describe("That time, from the last renewal or the fault; unbounded if it didn't end. Absent if there was none"),
  back: bar
    .optional()
    .describe("From the fault, or from when a rollout or scale-down reached the leader, until it had one for good"),
});

/** The keys of a run that say who took over from whom. */
export const leadership = {
  failovers: list(failoverSchema).optional().describe("For each fault on the holder of a role, where the role went"),
  elections: list(electionSchema)
    .optional()
    .describe("For each fault on a workload that elects its leader through a Lease, how that went"),
};

export const uncheckedSchema = z.object({
  code: z
    .enum([
      "health",
      "pods",
      "targets",
      "role",
      "service",
      "command",
      "replicas",
      "controllers",
      "leader",
      "callers",
      "ways",
      "reach",
      "slos",
    ])
    .describe(
      "health: machines or processes; pods, targets: those of workloads or target groups; role: possible former primaries; service: what AWS manages; command: one that doesn't say what it hits; replicas, controllers: whether those of brokers are in sync; leader: whether a workload elects one through a Lease; callers: those in a mesh, for the reasons in `callers`; ways: ways in which users reach a Kubernetes Service or etcd; reach: targets that no SLO is known to depend on, while no probe failed; slos: those about the recovery of something that was not hit",
    ),
  names: list(text),
  key: z.enum(["healthChecks", "roleLookups", "probes", "hits"]).optional().describe("The key that would ask them"),
  right: text.optional().describe("The right in Kubernetes that is missing"),
  service: text.optional().describe("The Service that the ways lead to, such as shop/web, or else etcd"),
  why: text
    .optional()
    .describe(
      "Why the Leases were not read, or those ways not tested; absent if their observer was removed from its node",
    ),
});

export type ElectionFacts = z.output<typeof electionSchema>;
export type FailoverFacts = z.output<typeof failoverSchema>;
export type Unchecked = z.output<typeof uncheckedSchema>;

export const step = part({
  keys: {
    step: text.describe("Such as: leader elected, new instance running, member caught up, ready, SLO met"),
    at: bar.nullable().describe("Null if it wasn't seen"),
    tookMs: number.nullable().describe("Since the previous step, midpoint to midpoint"),
    source: text,
  },
  facts: { remark: remarkSchema.optional() },
  words: { note: text },
});
export const recovery = part({
  keys: {
    target: text,
    zone: text,
    node: text.optional().describe("For a machine that was a Kubernetes node, that node"),
    fault: text,
    slowest: text.nullable().describe("The step that took longest"),
    whole: bar
      .nullable()
      .describe(
        "From its fault until it was healthy; zero if it was never seen down; null if it wasn't seen to recover",
      ),
  },
  facts: {
    id: text.optional().describe("With `fault`, identifies its record in `targets`"),
    until: z
      .enum(["load-carried", "scaled"])
      .optional()
      .describe("It was scaled up rather than hit, and `whole` ends with this"),
    notReplaced: notReplaced.optional().describe("Why nothing replaces it; `whole` then ends when it was gone"),
  },
  words: { forGood: text.optional().describe("Why nothing replaces it") },
});
