import { z } from "zod";
import { messageOf, time, type Answer } from "../../../core/index.ts";
import { defineProbe } from "../../../kinds/index.ts";
import type { EtcdMemberClient } from "../../../platform/index.ts";
import { askAny } from "../members/ask-any.ts";
import { dialTimeoutMs, folderUndo, ownKeys } from "../keyspace/keys.ts";
import { etcdMembers } from "../../affected-by.ts";

const hedgeMs = 200;
/** The whole ledger is read on every check. Beyond this size, its oldest entries make room for new ones. */
const maxEntries = 5000;
const digits = 8;

export default defineProbe({
  summary: "checks that its acknowledged etcd writes can be read",
  description:
    "It keeps a numbered list of entries in etcd, and each check adds one. Above 5,000 entries, it deletes the oldest, up to 100 at a time. It deletes none while an entry is missing. The result is unknown while nothing can be read.",
  example: { every: "1s" },
  schema: z.strictObject({}),
  affectedBy: etcdMembers,
  needs: ["etcd"],
  defaults: { everyMs: 500, timeoutMs: 2000 },
  etcd: { rights: ["keys"] },
  traits: {
    wording: { failed: "acknowledged etcd writes were missing", still: "acknowledged etcd writes were still missing" },
    layer: "etcd",
    sendsRequests: true,
    needsMajority: true,
    provesDurability: true,
  },

  async open(_spec, context) {
    const { clock, timeoutMs, name, run, world } = context;
    const fleet = await world.etcd();
    await fleet.warm(dialTimeoutMs);
    const { members } = fleet;
    const own = await ownKeys(fleet, context);
    const keyOf = (entry: number): string => String(entry).padStart(digits, "0");
    /** By entry: when it was acknowledged. */
    const acknowledged = new Map<number, number>();
    /**
     * By entry: how many times in a row it was missing. One member may return stale data; once all have missed it, it
     * is lost.
     */
    const missed = new Map<number, number>();
    let asked = 0;

    // Members that didn't answer are asked last: three timeouts in a row would use up the time.
    const silent = new Set<string>();
    const inTurn = (first: number): EtcdMemberClient[] => {
      const turned = members.map((_, index) => members[(first + index) % members.length]!);
      return [
        ...turned.filter(({ name: one }) => !silent.has(one)),
        ...turned.filter(({ name: one }) => silent.has(one)),
      ];
    };
    const heard = async <T>(member: EtcdMemberClient, answer: Promise<T>): Promise<T> => {
      silent.add(member.name);
      const value = await answer;
      silent.delete(member.name);
      return value;
    };

    /** Takes less than half of the timeout, leaving the rest for the read. */
    const append = async (entry: number): Promise<string> => {
      try {
        await askAny({ members: inTurn(entry), hedgeMs, timeoutMs: timeoutMs * 0.4, clock }, (member, leftMs) =>
          heard(member, own.put(member, keyOf(entry), run.id, leftMs)),
        );
        acknowledged.set(entry, clock.now());
        return "";
      } catch (error) {
        return messageOf(error);
      }
    };
    /** Entries whose deletion fails are no longer expected, and go with the folder. @returns why it failed */
    const deleteOldest = async (leftMs: number): Promise<string> => {
      const hundred = keyOf(Math.min(...acknowledged.keys())).slice(0, -2);
      for (const entry of acknowledged.keys()) if (keyOf(entry).startsWith(hundred)) acknowledged.delete(entry);
      return inTurn(asked)[0]!
        .deletePrefix(own.folder + hundred, leftMs)
        .then(() => "", messageOf);
    };
    const check = async (): Promise<Answer> => {
      asked += 1;
      const first = asked;
      const startMs = clock.now();
      let notWritten = await append(asked);
      // Only entries that were acknowledged before the read must be in it.
      const expected = [...acknowledged.keys()];
      const leftMs = (): number => 0.9 * (timeoutMs - (clock.now() - startMs));
      let found: Set<string>;
      try {
        const keys = await askAny({ members: inTurn(first), hedgeMs, timeoutMs: leftMs(), clock }, (member, ms) =>
          heard(member, member.keys(own.folder, ms)),
        );
        found = new Set(keys);
      } catch (error) {
        return { value: "unknown", why: `the ledger can't be read: ${messageOf(error)}` };
      }
      // A check that overlaps with this one may have deleted the oldest.
      const missing = expected
        .filter((entry) => acknowledged.has(entry) && !found.has(own.folder + keyOf(entry)))
        .sort((a, b) => a - b);
      for (const entry of missed.keys()) if (!missing.includes(entry)) missed.delete(entry);
      for (const entry of missing) missed.set(entry, (missed.get(entry) ?? 0) + 1);
      const isLost = [...missed.values()].some((times) => times > members.length);
      if (missing.length > 0) {
        const times = missing.map((entry) => acknowledged.get(entry)!);
        const spanMs = Math.max(...times) - Math.min(...times);
        return {
          value: "bad",
          why:
            missing.length === 1
              ? `entry ${missing[0]} acknowledged but missing`
              : `at least ${time(spanMs, "down")} of writes lost, from entry ${missing[0]} on`,
          detail: { missing: missing.length, entries: expected.length },
          ...(isLost ? { forGood: true } : {}),
        };
      }
      if (acknowledged.size > maxEntries) notWritten ||= await deleteOldest(leftMs());
      // Failed writes are for a write probe to judge: nothing that was acknowledged is lost.
      return notWritten === "" ? { value: "good" } : { value: "good", detail: { write: notWritten } };
    };
    return { streams: [{ name, indirect: true, check }], close: () => own.close() };
  },
  ...folderUndo,
});
