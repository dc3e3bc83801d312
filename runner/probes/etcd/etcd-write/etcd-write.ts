import { z } from "zod";
import { observersSchema } from "../../../../scenarios/observers.ts";
import { duration } from "../../../../scenarios/schema.ts";
import { ExpectedError, slackMs } from "../../../core/index.ts";
import { defineProbe, type ProbeContext, type ProbeStream, type WritesSettings } from "../../../kinds/index.ts";
import type { EtcdFleet } from "../../../platform/index.ts";
import { throughAnyMember } from "./any-member.ts";
import { MemberWatch, withConnectedClients } from "./connected-clients.ts";
import { dialTimeoutMs, folderUndo, ownKeys, type OwnKeys } from "../keyspace/keys.ts";
import { recordedWrites } from "./recorded-writes.ts";
import { majorityPrediction, refusalPrediction } from "../../predictions.ts";
import { needsEach, etcdMembers } from "../../affected-by.ts";

const defaults = { everyMs: 100, timeoutMs: 1000 };

export default defineProbe<{ hedge?: number | undefined; via: "any" | "each"; readBack?: WritesSettings | undefined }>({
  summary: "checks that a quorum of etcd acknowledges a small write",
  notes: [
    "With `via: any`, a member that is down is no outage, because clients connect to another.",
    "If a member accepts connections but hangs or rejects writes, its clients don't move to another. The probe counts that as an outage once it has lasted for `timeout`. The member that the drill hit is expected to be down, so the probe writes through the others until that member works again.",
    "With `hedge`, `readBack` or `observers`, writes always move on to another member, so a member that hangs or rejects writes causes no outage. The verdict notes this gap under Not tested.",
    "For some faults, such as a `command`, firedrill can't tell which member was hit. A member that hangs is then listed as not tested, and causes no outage.",
  ],
  example: { every: "20ms" },
  schema: z.strictObject({
    via: z
      .enum(["any", "each"])
      .default("any")
      .describe(
        "`any` writes like a client that fails over, starting with a different member each time; `each` writes through every member, and reports each one separately",
      ),
    hedge: duration
      .optional()
      .describe(
        "With `via: any`: how long to wait for a member before also trying the next. If you set this key, a member that hangs no longer counts as an outage",
      ),
    observers: observersSchema,
    readBack: recordedWrites.schema
      .optional()
      .describe(
        "Gives each write a key of its own, and reads them all back after recovery, for the SLOs `lossless` and `rpo`",
      ),
  }),
  recordsWrites: true,
  recordsOnlyWith: "readBack",
  etcd: { rights: ["keys"] },
  isClient: true,
  traits: {
    wording: {
      failed: "etcd writes failed",
      stalled: "etcd writes stalled",
      still: "etcd writes were still failing",
      fine: "no etcd write failed",
    },
    layer: "etcd",
    needsMajority: true,
    measuresEtcdWrites: true,
  },
  affectedBy: etcdMembers,
  needsTargets: ({ via }, hits) => via === "each" && needsEach({}, hits),
  needs: ["etcd"],
  defaults,
  // Unlike an HTTP probe's rate, the interval isn't shared: it decides how exact each observer is.
  etcdRate: ({ every = defaults.everyMs, via, readBack }, observers, members) =>
    observers > 0 ? (observers * (via === "each" ? members : 1) * 1_000) / every : readBack?.rate,

  streamRate: ({ readBack }) => readBack?.rate ?? Infinity,

  predict: (_spec, input) => refusalPrediction(input) ?? majorityPrediction(input, true),

  cannotDecide: (spec, slo) => spec.readBack && recordedWrites.cannotDecide!({ ...spec, ...spec.readBack }, slo),

  async preflight(spec, context) {
    if (!spec.readBack) return {};
    if (spec.via === "each" || spec.hedge !== undefined || ("observers" in spec && spec.observers !== undefined)) {
      const reason = "readBack doesn't work with via: each, hedge or observers; use a second probe";
      throw ExpectedError.ofProbe(context.name, reason);
    }
    return recordedWrites.preflight!({ ...spec, ...spec.readBack }, context);
  },

  async open(spec, context) {
    if (spec.readBack) return recordedWrites.open({ ...spec, ...spec.readBack }, context);
    const fleet = await context.world.etcd();
    await fleet.warm(dialTimeoutMs);
    const keys = await ownKeys(fleet, context);
    if (spec.via === "any" && "observers" in spec && spec.observers !== undefined)
      context.recordUntested?.({
        service: "etcd",
        names: fleet.members.map(({ name }) => name),
        why: `the observers of probe ${context.name} fail over; only via: each sees a member that hangs`,
      });
    const streams =
      spec.via === "each"
        ? eachMember(fleet, keys, context)
        : [{ name: context.name, check: anyMember(fleet, keys, spec.hedge, context) }];
    return { streams, close: () => keys.close() };
  },
  ...folderUndo,
});

function anyMember({ members }: EtcdFleet, keys: OwnKeys, hedgeMs: number | undefined, context: ProbeContext) {
  const watch = new MemberWatch(members, keys, context);
  const failover = throughAnyMember(members, { ...keys, put: watch.put }, hedgeMs, context);
  if (hedgeMs === undefined) return withConnectedClients(members, watch, context, failover);
  let turn = 0;
  const hedged: ProbeStream["check"] = (signal, report) => {
    watch.listIfStuck(members[turn++ % members.length]!, "hedge");
    return failover(signal, report);
  };
  return hedged;
}

function eachMember(fleet: EtcdFleet, keys: OwnKeys, { name, run, timeoutMs }: ProbeContext): ProbeStream[] {
  return fleet.members.map((member) => {
    return {
      name: `${name}/${member.name}`,
      async check() {
        await keys.put(member, member.name, run.id, timeoutMs + slackMs);
        return { value: "good" };
      },
    };
  });
}
