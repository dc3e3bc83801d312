// What the judge and the reports know about a kind. A run copies it into its journal, so they never load the kind.
import { z } from "zod";
import { flag, list, text } from "./shapes.ts";

export const probeWordingSchema = z
  .object({
    failed: text.describe("Followed by a duration: `lookups failed`"),
    still: text.describe("Followed by the time since the fault: `lookups were still failing`"),
    stalled: text.optional().describe("Replaces `failed` if answers were only late: `lookups stalled`"),
    fine: text.optional().describe("Only for what users notice: `no lookup failed`"),
  })
  .meta({ id: "probeWording", description: "How headlines describe what a kind of probe watches" });

/** `machines` and `volumes` are as the cloud's API reports them, whatever runs there. */
type Layer = "machines" | "volumes" | "etcd" | "api-server" | "nodes";

const probeTraitsSchema = z.object({
  /** Without it, headlines say `checks failed` and name the probe. */
  wording: probeWordingSchema.optional(),
  /**
   * The part of the platform that it watches, which narrows down the causes of an outage. By default it watches a
   * service, which may depend on any pod, node or process.
   */
  layer: (text as z.ZodType as z.ZodType<Layer>).optional(),
  /** Its outage proves that a fault took effect, though its streams are `indirect`. A direct stream's always does. */
  provesEffect: flag,
  /** It needs a majority of etcd's voters, rather than every one. */
  needsMajority: flag,
  /** It counts targets, each of which is missing until one of these steps of its recovery. */
  recoverySteps: list(text).optional(),
  /** A bad answer is a finding in itself, so no cause is looked for among the targets. */
  isSecurityCheck: flag,
  /** A bad answer means that a forbidden connection got through. */
  detectsBreaches: flag,
  /** Its checks wait for silent targets, so reports don't chart how long they take. */
  hidesLatency: flag,
  /** It waits for pods to be deleted, not for their replacements. */
  waitsForDeletion: flag,
  /** Its answers are requests like those of a load, and headlines count them. */
  countsRequests: flag,
  /** It asks as a client does, though its wording has no `fine`, which says so for other kinds. */
  sendsRequests: flag,
  /** It needs every etcd member, and headlines name those that are down. */
  countsMembers: flag,
  /** Its outages are the times when etcd accepted no writes. */
  measuresEtcdWrites: flag,
  /** If it is always good, etcd has lost no acknowledged write. */
  provesDurability: flag,
  /** Copied from the kind, so that a missing record is still known to be about writes. */
  recordsWrites: flag,
});

const faultTraitsSchema = z.object({
  /** How headlines describe it, by a participle or a clause. Without either, the fault `hit` its targets. */
  wording: z
    .object({
      /** Follows `was` or `were`: `killed`. */
      participle: text.optional(),
      /** Takes precedence if the fault lasted for a time: `frozen`. */
      lastingParticiple: text.optional(),
      /** Such as `{targets} lost {its disk|their disks}`, with a singular and a plural form. */
      clause: text.optional(),
    })
    .optional(),
  /** Its injection begins and its undo ends with harmless work, such as starting and removing a pod. */
  hasSetup: flag,
  /** It is routine work that is over when its injection is, so headlines say how long it took. */
  isChore: flag,
  /** Its targets may keep answering, but are cut off from the `peers` that the drill gives, by default all others. */
  cutsOffPeers: flag,
  /**
   * How requests are meant to fail under it, as callers' proxies count them. Its undo record says which: `percent` of
   * those to `service` in `namespace`.
   */
  failsRequests: list(text).optional(),
  /** The etcd alarm that it raises on purpose. */
  raisesAlarm: text.optional(),
});

/** By the name of each kind that a run uses. */
export const kindTraitsSchema = z.object({
  probes: z.record(text, probeTraitsSchema),
  faults: z.record(text, faultTraitsSchema),
});

export type ProbeWording = z.output<typeof probeWordingSchema>;
export type ProbeTraits = z.output<typeof probeTraitsSchema>;
export type FaultTraits = z.output<typeof faultTraitsSchema>;
export type KindTraits = z.output<typeof kindTraitsSchema>;
