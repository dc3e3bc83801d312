import { z } from "zod";
import type { Environment } from "../environment/index.ts";
import { anyMember, isOwnAlarm, type World } from "../platform/index.ts";

export const etcdAlarm = "etcd-alarm";

const answersWithinMs = 3_000;
const tagsSchema = z.record(z.string(), z.string());

/** An alarm can't carry ownership tags, so they are stored in a separate key. */
export interface SeenAlarm {
  /** The member id it was raised for, in hexadecimal. */
  readonly id: string;
  readonly tags: Readonly<Record<string, string>>;
}

const folderOf = ({ etcd }: Pick<Environment, "etcd">): string => `${etcd?.prefix ?? ""}alarms/`;

/** The key with the ownership tags of an alarm. */
export function alarmKey(environment: Pick<Environment, "etcd">, id: string): string {
  return `${folderOf(environment)}${id}`;
}

/**
 * Alarms that faults raised and didn't clear: every tagged one, active or not, and every active one that looks like
 * ours, without tags if those are gone. A user who can't read keys can't have tagged any.
 */
export async function alarmsLeft(world: World): Promise<SeenAlarm[]> {
  const { environment } = world;
  const fleet = await world.etcd();
  const folder = folderOf(environment);
  try {
    const { rows } = await anyMember(fleet, (member) =>
      member.store(folder).range("", "\u{ffff}", {}, answersWithinMs),
    );
    const marked = rows.map(([id, value]) => ({ id, tags: tagsIn(value) }));
    const standing = (await anyMember(fleet, (member) => member.alarms(answersWithinMs))).filter(isOwnAlarm);
    return [
      ...marked,
      ...standing
        .filter(({ memberId }) => !marked.some(({ id }) => id === memberId))
        .map(({ memberId }) => ({ id: memberId, tags: {} })),
    ];
  } catch (error) {
    if (/permission denied/.test(String(error))) return [];
    throw error;
  }
}

function tagsIn(value: string): SeenAlarm["tags"] {
  try {
    return tagsSchema.safeParse(JSON.parse(value)).data ?? {};
  } catch (error) {
    if (error instanceof SyntaxError) return {};
    throw error;
  }
}
