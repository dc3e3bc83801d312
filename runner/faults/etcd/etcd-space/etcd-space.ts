import { z } from "zod";
import { messageOf } from "../../../core/index.ts";
import { defineFault } from "../../../kinds/index.ts";
import { alarmTexts, anyMember, oneMember, ownAlarmId, type EtcdMemberClient } from "../../../platform/index.ts";
import {
  alarmKey,
  etcdAlarm,
  etcdctl,
  lookUntilFound,
  ownershipTagsFor,
  readLeft,
  waitUntil,
} from "../../../undoing/index.ts";
import { memberTargets } from "../chores/targets.ts";

/** Stored in the marker key next to the alarm. The alarm's id is derived from the run and the fault. */
const left = z.strictObject({ alarm: z.literal("NOSPACE") });
const record = z.object({ fault: z.string(), lastsMs: z.number() });

const answersWithinMs = 5_000;
/** An unanswered call may still be applied this much later: by default, etcd gives up on a request after 7 s. */
const arrivesWithinMs = 10_000;

/**
 * Simulates etcd over its quota by raising the same alarm: the state is identical, and there is no data to clean up.
 */
export default defineFault({
  summary: "makes etcd refuse writes, as when it is out of space",
  description:
    "Raises the `NOSPACE` alarm, as etcd does when it exceeds `--quota-backend-bytes`. The whole cluster then refuses writes and new leases; reads, deletes and compactions still work. No data is written to fill it.",
  undoneBy: "disarming that alarm only",
  notes: [
    "It counts as the loss of every member, so it needs `quorumLoss: expected` and an `etcdMembersDown` that allows them all. It is refused with `watchdog.job`, which can't reach etcd.",
    "The alarm's id belongs to no member; `firedrill status --health` says whose it is. `etcdctl alarm disarm` clears it by hand, along with all other alarms. If a member really runs out of space meanwhile, its alarm stays and the run is inconclusive.",
    "Some health checks restart an etcd that has an alarm. The drill `etcd-out-of-space` detects that.",
    "With authentication, etcd 3.5.30 requires the role `root` for alarms; 3.5.16 doesn't.",
  ],
  example: { for: "30s" },
  schema: z.strictObject({}),
  selects: [],
  needs: ["etcd"],
  etcd: { rights: ["alarms", "keys"] },
  traits: { wording: { clause: "etcd was out of space" }, raisesAlarm: "NOSPACE" },

  async plan(spec, { inventory, lastsMs, world }) {
    return {
      targets: memberTargets(spec.id, inventory),
      says: "make etcd refuse all writes by raising its NOSPACE alarm (undone by disarming the alarm)",
      undo: { fault: spec.id, lastsMs },
      // The Job has neither etcd's addresses nor its certificates, and gets no heartbeats while its cluster's etcd
      // refuses writes.
      objections: world.environment.watchdog?.job
        ? ["the watchdog of this environment is a Job in the cluster and cannot undo this fault; remove watchdog.job"]
        : [],
    };
  },

  async inject({ undo, targets }, context) {
    const { fault, lastsMs } = record.parse(undo);
    const { world, run, strike } = context;
    const etcd = await world.etcd();
    const id = ownAlarmId(run.id, fault);
    const tags = ownershipTagsFor(fault, lastsMs, { alarm: "NOSPACE" } satisfies z.input<typeof left>, context);
    // Write the marker first: nothing can be written while the alarm is raised.
    await oneMember(etcd, (member) =>
      member.put(alarmKey(world.environment, id), JSON.stringify(tags), answersWithinMs),
    );
    await strike(
      targets.map((target) => target.id),
      () => oneMember(etcd, (member) => member.setNoSpace(id, true, answersWithinMs)),
    );
  },

  /** All members apply the same log, so if one refuses writes, they all do. */
  async observe({ targets }, { world }) {
    const { members } = await world.etcd();
    const folder = alarmKey(world.environment, "");
    const answers = await Promise.all(members.map((member) => triesToWrite(member, folder)));
    const refused = answers.filter((answer) => answer === "refused").length;
    const taken = answers.filter((answer) => answer === "taken").length;
    const says =
      taken > 0
        ? "etcd accepts writes"
        : refused > 0
          ? `etcd refuses writes at ${refused} of ${members.length} endpoints`
          : `etcd does not answer: ${answers[0] ?? "it has no endpoints"}`;
    return targets.map(({ id }) => ({ id, took: refused > 0 && taken === 0, inForce: taken === 0, says }));
  },

  async undo(undoRecord, context) {
    const { fault } = record.parse(undoRecord);
    const { world, clock, signal, run } = context;
    const etcd = await world.etcd();
    const id = ownAlarmId(run.id, fault);
    const key = alarmKey(world.environment, id);
    const standing = () => anyMember(etcd, (member) => member.alarms(answersWithinMs));
    const ours = async () => (await standing()).filter(({ memberId }) => memberId === id);
    if ((await ours()).length === 0) {
      const marks = await lookUntilFound(clock, signal, () =>
        anyMember(etcd, (member) => member.keys(key, answersWithinMs)),
      );
      if (marks.length === 0) return "nothing to undo: etcd has no alarm from this fault";
      await lookUntilFound(clock, signal, ours, arrivesWithinMs);
    }
    await anyMember(etcd, (member) => member.setNoSpace(id, false, answersWithinMs));
    await waitUntil(
      context,
      answersWithinMs,
      "etcd still has the NOSPACE alarm from this fault",
      async () => (await ours()).length === 0,
    );
    await anyMember(etcd, (member) => member.deletePrefix(key, answersWithinMs));
    // A member may really have run out of space in the meantime. Writes are then still refused, and that alarm is not
    // ours to disarm.
    const others = await standing();
    if (others.length > 0)
      for (const alarm of alarmTexts(others, await anyMember(etcd, (member) => member.members(answersWithinMs))))
        context.notAsBefore?.(`etcd ${alarm}`);
    return "disarmed the NOSPACE alarm from this fault";
  },

  fromTags(fault, things) {
    readLeft(things, etcdAlarm, left);
    return { fault, lastsMs: 0 };
  },

  byHand(undoRecord, environment, run) {
    const { fault } = record.parse(undoRecord);
    return [
      etcdctl(environment, "alarm", "disarm"),
      etcdctl(environment, "del", alarmKey(environment, ownAlarmId(run.id, fault))),
    ];
  },
});

/**
 * Uses a write that has no effect if accepted, since no key has a version below 0. etcd still refuses it, because it
 * could add data.
 */
async function triesToWrite(member: EtcdMemberClient, folder: string): Promise<string> {
  try {
    await member.store(folder).txn([["none", "version", "<", 0]], [["put", "none", ""]], [], answersWithinMs);
    return "taken";
  } catch (error) {
    const why = messageOf(error);
    return why.includes("database space exceeded") ? "refused" : why;
  }
}
