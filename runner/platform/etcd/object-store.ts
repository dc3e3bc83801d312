import type { Environment } from "../../environment/index.ts";
import { NoSuchStore, type Store } from "../store.ts";
import type { EtcdFleet, EtcdMemberClient } from "./client.ts";
import { etcdRefusals } from "./discovery.ts";
import { EtcdFailure } from "./failure.ts";
import { anyMember } from "./members.ts";

/** Not `etcd.prefix`, on which two environment files may differ. */
const prefix = "firedrill.dev/";
const timeoutMs = 4_000;

/** A store for small objects in etcd itself. An object's version is the revision that last changed its key. */
export function etcdObjectStore(environment: Environment, connect: () => Promise<EtcdFleet>): Store {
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
      })).catch((error: Error) => Promise.reject(ofOtherCluster(error, environment) ?? error));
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

/** The store has gone with its cluster if another one answers in its place, as after a restore that changed the id. */
function ofOtherCluster({ cause }: Error, environment: Environment): NoSuchStore | undefined {
  const failures: unknown[] = cause instanceof AggregateError ? cause.errors : [];
  const ids = failures.map((one) => (one instanceof EtcdFailure ? one.clusterId : undefined));
  const [refusal] =
    ids.length === 0 || ids.includes(undefined) ? [] : etcdRefusals(environment, { etcdClusterId: ids[0] });
  return refusal === undefined ? undefined : new NoSuchStore(refusal);
}
