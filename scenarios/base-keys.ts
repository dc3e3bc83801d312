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
      "How long the fault lasts before it is undone. It can last up to a minute longer if it has to overlap with another fault that starts late. By default, it lasts for the longest outage or alert delay that an SLO allows, up to `recovery.timeout`, and waits for the faults that have to overlap with it. If there is nothing to wait for, it is undone as soon as it has taken effect. The environment's `maxFaultMinutes` caps the default, and a longer `for` is refused. A fault that keeps a group from replacing machines stays until the other faults on those machines have ended",
    ),
  minDuration: positiveDuration
    .optional()
    .describe("Instead of `for`: it stays at least this long, and then ends like any fault without `for`"),
  until: z
    .enum(["etcd-snapshot"])
    .optional()
    .describe(
      "A condition that ends the fault. The fault ends after `for` at the latest, or after `recovery.timeout` if it has no `for`. `etcd-snapshot` waits until the etcd member that was hit is so far behind that it needs a snapshot. To get there sooner, firedrill adds empty entries to etcd's log, using the part of `etcd.maxRate` that the probes don't use",
    ),
  rolling: z
    .literal(true)
    .optional()
    .describe(
      "Hits one target after another. Before each target, it waits until every probe has been good for `recovery.stableFor`. If a target does not recover within `recovery.timeout`, no more targets are hit. It only applies to faults without an undo, including `command` and `container-signal` faults that have none",
    ),
  repeat: z
    .union([z.int().min(1).max(maxRepeats), z.strictObject({ for: positiveDuration })], {
      error: `give a number of times from 1 to ${maxRepeats}, or a time such as { for: 5m }`,
    })
    .optional()
    .describe(
      "Injects it this many times, or with `{ for: 5m }` until that time is over. Each repeat picks its targets afresh, is undone if it has an undo, and is followed by a wait for recovery. Faults that repeat take turns. If something does not recover within `recovery.timeout`, nothing more is hit",
    ),
  overlaps: z
    .literal(true)
    .optional()
    .describe(
      "Lets the fault hit the same targets as other faults of the drill. Faults that have `overlaps` and the same `select` pick the same targets. Each `zone: any` is still drawn separately, so use one parameter to get the same zone. Without `overlaps`, the fault skips a pod or a whole machine that an earlier fault targets, unless that target holds the selected `roleLookups` role",
    ),
  optional: z
    .boolean()
    .optional()
    .describe(
      "Skips the fault if its `select` matches nothing. The plan says when that happens. Planning fails if no fault or no SLO remains, or if a zone outage would then hit only databases and caches",
    ),
  comesBack: z
    .boolean()
    .optional()
    .describe(
      "Set it to `false` if the targets don't have to recover. The pods of a lost node still have to recover, except those of DaemonSets and etcd. By default, every target has to recover, unless the plan says otherwise or the target is removed by scaling during the run",
    ),
  failover: z
    .enum(["required", "optional"])
    .optional()
    .describe(
      "Whether the selected role, such as a primary, has to move to another server for the drill to hold. The default is `required` if firedrill keeps the role's holder stopped, frozen or cut off from all other candidates. That default doesn't apply with `overlaps` or `outageUntilUndo: expected`. Set this key yourself for `command` and `chaos-mesh` faults",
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
      "How long after that fault it begins: the time that people or automation need to notice and act; by default at once",
    ),
  for: positiveDuration
    .optional()
    .describe(
      "Undo it after this time, by default when all faults are undone, or at `recovery.timeout` or `maxFaultMinutes` if that is sooner",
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
    .describe("Its original name, if it was renamed: baselines, histories and metrics keep using that one"),
});
