import { createHash } from "node:crypto";
import type { EtcdAlarm, Inventory } from "../../core/index.ts";

const means: Readonly<Record<string, string>> = {
  NOSPACE: "it refuses writes because it is out of space: compact and defragment it, then run etcdctl alarm disarm",
  CORRUPT: "its data differs from that of the other members: replace it, then run etcdctl alarm disarm",
};

/** What the id begins with, in ASCII: `fire`. */
const own = "66697265";

/**
 * The id under which a fault raises its alarm. No member has it, so the alarm is recognizable as ours, and clearing it
 * can't clear one that a member raised itself.
 */
export function ownAlarmId(run: string, fault: string): string {
  return `${own}${createHash("sha256").update(`${run} ${fault}`).digest("hex").slice(0, 8)}`;
}

/** No fault uses these last digits, so this id can be used to test whether we may clear alarms. */
export const noAlarmId = `${own}00000000`;

export function isOwnAlarm({ memberId }: Pick<EtcdAlarm, "memberId">): boolean {
  return memberId.length === noAlarmId.length && memberId.startsWith(own);
}

/**
 * etcd's active alarms, each as a phrase that follows "etcd". A drill clears the ones it raised; only a human clears
 * the others.
 */
export function alarmsOf({ etcd }: Pick<Inventory, "etcd">, { withOwn = true } = {}): string[] {
  const raised = etcd?.members.flatMap(({ status }) => status?.alarms ?? []) ?? [];
  return alarmTexts(
    raised.filter((alarm) => withOwn || !isOwnAlarm(alarm)),
    etcd?.members ?? [],
  );
}

export function alarmTexts(
  alarms: readonly EtcdAlarm[],
  members: readonly { readonly id: string; readonly name: string }[],
): string[] {
  const names = new Map(members.map(({ id, name }) => [id, name]));
  const says = (alarm: EtcdAlarm): string =>
    isOwnAlarm(alarm)
      ? `has the alarm ${alarm.name} from a drill (etcd-space), and refuses writes: if that drill is no longer running, undo it with firedrill recover --sweep`
      : `has raised the alarm ${alarm.name} at member ${names.get(alarm.memberId) || alarm.memberId}: ${means[alarm.name] ?? "see etcdctl alarm list"}`;
  return [...new Set(alarms.map(says))];
}
