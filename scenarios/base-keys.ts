// The keys that every fault, response and probe has. Each kind adds its own.
import { z } from "zod";
import { selectSchema } from "./select.ts";
import { duration, identifier, positiveDuration } from "./values.ts";

export const maxRepeats = 1_000;

export const faultBase = z.strictObject({
  id: identifier.describe("Its name in the rest of the drill and in reports"),
  kind: z.string(),
  at: duration
    .optional()
    .describe("When the fault starts, counted from the end of the steady state. By default, it starts at once"),
  after: identifier
    .optional()
    .describe("The id of another fault. This fault starts after that one has been injected, and `at` counts from then"),
  for: positiveDuration
    .optional()
    .describe(
      "How long the fault lasts before it is undone. Without `for`, the SLOs decide. For example, `longestOutage: 10s` keeps the fault in force for 10 seconds, so that this limit is tested. If no SLO has a time limit, the fault is undone as soon as it has taken effect. A `for` that exceeds the environment's `maxFaultMinutes` is refused. firedrill may extend a fault by up to a minute, so that it overlaps as planned with another fault that was slow to take effect. A fault that stops an Auto Scaling Group from replacing machines is not undone while another fault keeps those machines down",
    ),
  minDuration: positiveDuration.optional().describe("The shortest time that a fault without `for` lasts"),
  until: z
    .enum(["etcd-snapshot"])
    .optional()
    .describe(
      "Ends the fault once the etcd member that was hit is so far behind that it needs a snapshot. To get there sooner, firedrill adds empty entries to etcd's log, within the environment's `etcd.maxRate`. The fault ends after `for` at the latest, or after `recovery.timeout` if it has no `for`",
    ),
  rolling: z
    .literal(true)
    .optional()
    .describe(
      "Hits one target after another. Before each target, it waits until every probe has been good for `recovery.stableFor`. If a target does not recover within `recovery.timeout`, no more targets are hit. Only faults without an undo can use this key, such as a kill, or a `command` that defines no undo",
    ),
  repeat: z
    .union([z.int().min(1).max(maxRepeats), z.strictObject({ for: positiveDuration })], {
      error: `give a number of times from 1 to ${maxRepeats}, or a time such as { for: 5m }`,
    })
    .optional()
    .describe(
      "How many times to inject the fault. With `{ for: 5m }`, it is repeated for five minutes. Each repeat picks its targets afresh, is undone if it has an undo, and is followed by a wait for recovery. If several faults repeat, only one of them is in force at a time. Each round injects them all once, in a random order. If something does not recover within `recovery.timeout`, nothing more is hit",
    ),
  overlaps: z
    .literal(true)
    .optional()
    .describe(
      "Lets the fault hit the same targets as other faults of the drill. Faults that have `overlaps` and the same `select` pick the same targets. However, each `zone: any` picks its own zone. To get the same zone, define `zone` under the drill's `parameters`, and write `zone: $zone` in both faults. Without `overlaps`, the fault skips the pods and machines that an earlier fault targets. A fault that selects a database's primary doesn't need this key, and always hits the current primary",
    ),
  optional: z
    .boolean()
    .optional()
    .describe(
      "Skips the fault if its `select` matches nothing. The plan says when that happens. Planning fails if the drill is left without a fault or without an SLO. It also fails if `zone-power-loss` is skipped and only databases and caches would be hit",
    ),
  comesBack: z
    .boolean()
    .optional()
    .describe(
      "Set this key to `false` if the targets may stay down. By default, a drill only passes if its targets recover. firedrill doesn't wait for a target that an autoscaler removes, or that nothing could replace. If the target is a node, its pods still have to recover, except those of DaemonSets and etcd",
    ),
  failover: z
    .enum(["required", "optional"])
    .optional()
    .describe(
      "Whether the selected role, such as a primary, has to move to another server for the drill to pass. By default, a failover is required if the fault keeps the primary stopped, frozen or cut off from all servers that could take over. No failover is required by default if the fault has `overlaps`, or if an SLO says that the outage may last until the undo. Set this key yourself for `command` and `chaos-mesh` faults",
    ),
  select: selectSchema.optional().describe("Its targets"),
});

export const responseBase = z.strictObject({
  id: identifier.describe("Its name in reports"),
  kind: z.string(),
  after: identifier.describe("The id of the fault that it responds to"),
  at: duration
    .optional()
    .describe(
      "How long after that fault the response begins; by default at once. Use it for the time that people or automation need to notice and act",
    ),
  for: positiveDuration
    .optional()
    .describe(
      "How long the response lasts. By default, it lasts until all faults are undone, but no longer than `recovery.timeout` or `maxFaultMinutes`",
    ),
  select: selectSchema.optional().describe("Its targets"),
});

export const probeBase = z.strictObject({
  kind: z.string(),
  every: positiveDuration.optional().describe("How often it checks; a check is skipped if too many are still running"),
  timeout: positiveDuration
    .optional()
    .describe(
      "How long a check may take before it counts as bad. For a probe that reads the platform's state, a timeout counts as unknown instead",
    ),
  select: selectSchema.optional().describe("What it watches"),
  optional: z
    .boolean()
    .optional()
    .describe(
      "Skips the probe if it can't run in the environment. The drill then runs without testing the probe's SLOs",
    ),
  formerly: identifier
    .optional()
    .describe(
      "The probe's original name, if you have renamed it. Saved baselines, the history of runs and metrics keep using the original name",
    ),
});
