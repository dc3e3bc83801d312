import type { Store } from "../store.ts";
import type { EtcdFleet, EtcdMemberClient } from "./client.ts";
import { anyMember } from "./members.ts";

/** Not `etcd.prefix`, on which two environment files may differ. */
const prefix = "firedrill.dev/";
const timeoutMs = 4_000;

/** A store for small objects in etcd itself. An object's version is the revision that last changed its key. */
export function etcdObjectStore(connect: () => Promise<EtcdFleet>): Store {
  const newest = new Map<string, { readonly text: string; readonly revision: number }>();
  let responsive: EtcdMemberClient | undefined;
  const membersOf = async () => {
    const { members, separateMembers = members } = await connect();
    return separateMembers;
  };
  return {
    where: `etcd:${prefix.slice(0, -1)}`,
    load: connect,
    async get(key) {
      const known = newest.get(key);
      const { kv, member } = await anyMember({ members: await membersOf() }, async (one) => ({
        ...(await one.store(prefix).get(key, {}, timeoutMs)),
        member: one,
      }));
      responsive = member;
      const [text, revision] = kv ?? [undefined, 0];
      // A drill that restores a snapshot takes the key back in time, which must not cost the run its lock.
      if (known && revision < known.revision) return { body: Buffer.from(known.text), version: String(revision) };
      if (text === undefined) return undefined;
      newest.set(key, { text, revision });
      return { body: Buffer.from(text), version: String(revision) };
    },
    async put(key, body, ifVersion = "0") {
      const text = body.toString();
      const member = responsive ?? (await membersOf())[0]!;
      const { succeeded, r: revision } = await member
        .store(prefix)
        .txn([[key, "mod", "=", Number(ifVersion)]], [["put", key, text]], [], timeoutMs);
      if (succeeded) newest.set(key, { text, revision });
      return succeeded;
    },
  };
}
