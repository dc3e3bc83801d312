import { advice, commandLines, messageOf } from "../../../core/index.ts";
import type { Probe, ProbeContext } from "../../../kinds/index.ts";
import { etcdctl, type EtcdFleet, type EtcdMemberClient } from "../../../platform/index.ts";

export const dialTimeoutMs = 3000;
const cleanTimeoutMs = 2000;
const cleanTries = 4;

/**
 * A key prefix in etcd for everything that a probe writes. It is deleted when the probe closes, or when the run is
 * recovered.
 */
interface OwnFolder {
  readonly prefix: string;
  /** Deletes the keys if possible, and records whether that worked. */
  clean(): Promise<void>;
  /** Call this instead of `clean` if nothing was written. */
  unused(): void;
}

/** Resolves once the prefix is in the journal. */
export async function ownFolder(
  fleet: EtcdFleet,
  {
    world,
    run,
    name,
    note,
    registerCleanup,
  }: Pick<ProbeContext, "world" | "run" | "name" | "note" | "registerCleanup">,
): Promise<OwnFolder> {
  const prefix = `${world.environment.etcd?.prefix ?? ""}${run.id}/${name}/`;
  const cleaned = await registerCleanup(`keys below ${prefix} in etcd`, { prefix });
  return {
    prefix,
    async clean() {
      try {
        await deleteBelow(fleet, prefix);
        cleaned(true, `deleted the keys below ${prefix}`);
      } catch (error) {
        cleaned(false, messageOf(error));
        note(
          `${messageOf(error)}; delete them with ${advice("recover", run.id)}, or by hand:${commandLines(etcdctl(world.environment, "del", "--prefix", prefix))}`,
        );
      }
    },
    unused: () => cleaned(true, "nothing was written"),
  };
}

/** The undo of a probe with its own prefix, for when the process has died. */
export const folderUndo: Required<Pick<Probe, "undo" | "byHand">> = {
  async undo({ prefix }, { world, run }) {
    // A journal may have been edited, and this etcd may hold a cluster's data.
    const own = `${world.environment.etcd?.prefix ?? ""}${run.id}/`;
    if (!String(prefix).startsWith(own))
      throw new Error(`${String(prefix)} is not below this run's prefix, ${own}: nothing was deleted`);
    const fleet = await world.etcd();
    fleet.followRestore?.(own);
    await fleet.warm(dialTimeoutMs);
    await deleteBelow(fleet, String(prefix));
    return `deleted the keys below ${String(prefix)}`;
  },
  byHand: ({ prefix }, { etcd }) =>
    String(prefix).startsWith(etcd?.prefix ?? "") ? [etcdctl({ etcd }, "del", "--prefix", String(prefix))] : [],
};

export interface OwnKeys {
  readonly folder: string;
  /** `key` is relative to the prefix. */
  put(member: EtcdMemberClient, key: string, value: string, timeoutMs: number): Promise<void>;
  /** Deletes the keys if possible, once no write is in flight that could bring one back. */
  close(): Promise<void>;
}

export async function ownKeys(fleet: EtcdFleet, context: Parameters<typeof ownFolder>[1]): Promise<OwnKeys> {
  const own = await ownFolder(fleet, context);
  let inFlight = 0;
  let idle: PromiseWithResolvers<void> | undefined;
  const onSettled = (): void => {
    inFlight -= 1;
    if (inFlight === 0) idle?.resolve();
  };
  return {
    folder: own.prefix,
    put(member, key, value, timeoutMs) {
      const writing = member.put(own.prefix + key, value, timeoutMs);
      inFlight += 1;
      writing.then(onSettled, onSettled);
      return writing;
    },
    async close() {
      if (inFlight > 0) await (idle ??= Promise.withResolvers()).promise;
      await own.clean();
    },
  };
}

async function deleteBelow({ members }: EtcdFleet, prefix: string): Promise<void> {
  const whys: string[] = [];
  for (const member of members.slice(0, cleanTries)) {
    try {
      return await member.deletePrefix(prefix, cleanTimeoutMs);
    } catch (error) {
      whys.push(`${member.name}: ${messageOf(error)}`);
    }
  }
  throw new Error(`the keys below ${prefix} could not be deleted (${whys.join("; ")})`);
}
