import { z } from "zod";
import { messageOf } from "../../../core/index.ts";
import { defineFault } from "../../../kinds/index.ts";
import {
  alarmTexts,
  anyMember,
  etcdctl,
  oneMember,
  ownAlarmId,
  type EtcdMemberClient,
  type World,
} from "../../../platform/index.ts";
import { alarmKey, etcdAlarm, lookUntilFound, ownershipTagsFor, readLeft } from "../../../undoing/index.ts";
import { memberTargets } from "../chores/targets.ts";

/** Stored in the marker key next to the alarm. The alarm's id is derived from the run and the fault. */
const left = z.strictObject({ alarm: z.literal("NOSPACE") });

const answersWithinMs = 5_000;
/** An unanswered call may still be applied this much later: by default, etcd gives up on a request after 7 s. */
const arrivesWithinMs = 10_000;

/**
 * Simulates etcd over its quota by raising the same alarm: the state is identical, and there is no data to clean up.
 */
export default defineFault({
  name: "etcd-space",
  summary: "makes etcd refuse writes, as when it is out of space",
  description:
    "It raises the `NOSPACE` alarm, as etcd does when it exceeds `--quota-backend-bytes`. The whole cluster then refuses writes and new leases; reads, deletes and compactions still work. No data is written to fill it.",
  undoneBy: "disarming the alarm that it raised",
  notes: [
    "It counts as the loss of every member, so the drill needs `quorumLoss: expected`, and `limits.etcdMembersDown` has to allow all members. It is refused if the watchdog runs as a Kubernetes Job (`watchdog.job`), because that Job can't reach etcd to undo it.",
    "The alarm is raised under an id that belongs to no member. To see whether a drill raised it, run `firedrill status --health`. `etcdctl alarm disarm` clears it by hand, along with all other alarms. If a member really runs out of space meanwhile, its alarm stays and the drill can't pass.",
    "Some health checks restart an etcd that has an alarm. Don't rely on the built-in drill `etcd-out-of-space` to reveal that problem. That drill only raises the alarm for 20s by default, and it can pass even if a member restarts.",
    "If authentication is enabled, etcd 3.5.30 requires its role `root` to raise or disarm alarms; 3.5.16 doesn't.",
  ],
  example: { for: "30s" },
  schema: z.strictObject({}),
  wording: { clause: "etcd was out of space" },

  prepare(_settings, { world, refuse }) {
    // The Job has neither etcd's addresses nor its certificates, and gets no heartbeats while its cluster's etcd
    // refuses writes.
    if (world.environment.watchdog?.job)
      refuse(
        "the watchdog of this environment is a Job in the cluster and cannot undo this fault; remove watchdog.job",
      );
    return {};
  },
  describe: () => "make etcd refuse all writes by raising its NOSPACE alarm (undone by disarming the alarm)",

  async inject(_settings, context) {
    const { world, run, fault, lastsMs, targets, strike } = context;
    const etcd = await world.etcd();
    const id = ownAlarmId(run.id, fault);
    // The marker comes first, because nothing can be written while the alarm is raised.
    const tags = ownershipTagsFor(fault, lastsMs, { alarm: "NOSPACE" } satisfies z.input<typeof left>, context);
    await oneMember(etcd, (member) =>
      member.put(alarmKey(world.environment, id), JSON.stringify(tags), answersWithinMs),
    );
    const ids = targets.map((target) => target.id);
    await strike(ids, () => oneMember(etcd, (member) => member.setNoSpace(id, true, answersWithinMs)));
  },

  /** All members apply the same log, so if one refuses writes, they all do. */
  async isActive(_settings, { world, run, fault, isUndoing }) {
    if (isUndoing) return (await alarms(world, ownAlarmId(run.id, fault))).length > 0;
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
    return { active: refused > 0 && taken === 0, partly: refused === 0 && taken === 0, says };
  },

  async undo(_settings, { world, clock, signal, run, fault, notAsBefore, progress }) {
    const etcd = await world.etcd();
    const id = ownAlarmId(run.id, fault);
    if ((await alarms(world, id)).length === 0) {
      const marks = await lookUntilFound(clock, signal, () =>
        anyMember(etcd, (member) => member.keys(alarmKey(world.environment, id), answersWithinMs)),
      );
      if (marks.length === 0) return "nothing to undo: etcd has no alarm from this fault";
      await lookUntilFound(clock, signal, () => alarms(world, id), arrivesWithinMs);
    }
    await anyMember(etcd, (member) => member.setNoSpace(id, false, answersWithinMs));
    const standing = await alarms(world);
    if (standing.some(({ memberId }) => memberId === id))
      throw new Error("etcd still has the NOSPACE alarm from this fault");
    progress?.done("alarm");
    await anyMember(etcd, (member) => member.deletePrefix(alarmKey(world.environment, id), answersWithinMs));
    // A member may really have run out of space in the meantime. Writes are then still refused, and that alarm is not
    // ours to disarm.
    if (standing.length > 0)
      for (const alarm of alarmTexts(standing, await anyMember(etcd, (member) => member.members(answersWithinMs))))
        notAsBefore?.(`etcd ${alarm}`);
    return "disarmed the NOSPACE alarm from this fault";
  },

  needs: ["etcd"],
  etcd: { rights: ["alarms", "keys"] },
  traits: { raisesAlarm: "NOSPACE" },
  selects: [],
  pick: ({ id }, { inventory }) => ({ targets: memberTargets(id, inventory) }),
  isKnownInactive: true,
  earlyEnd: "watched",
  record: z.object({}),
  fromTags(resources) {
    readLeft(resources, etcdAlarm, left);
    return {};
  },
  byHand: (_state, { fault, environment, run, isPending }) => [
    ...(isPending("alarm") ? [etcdctl(environment, "alarm", "disarm")] : []),
    etcdctl(environment, "del", alarmKey(environment, ownAlarmId(run.id, fault))),
  ],
});

/** All alarms, or those with this id. */
async function alarms(world: World, id?: string) {
  const all = await anyMember(await world.etcd(), (member) => member.alarms(answersWithinMs));
  return all.filter(({ memberId }) => id === undefined || memberId === id);
}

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
