import { z } from "zod";
import { defineWritesProbe, minReadTimeoutMs } from "../../../kinds/index.ts";
import { askAny } from "../members/ask-any.ts";
import { dialTimeoutMs, ownKeys } from "../keyspace/keys.ts";
import { MemberWatch } from "./connected-clients.ts";

const hedgeMs = 100;

/** `etcd-write` with `readBack`: a key for each write, sent like a client that fails over. */
export const recordedWrites = defineWritesProbe({
  summary: "writes keys to etcd, and reads them back",
  example: {},
  schema: z.strictObject({}),
  leaves: () => "as keys that it deletes afterwards",
  duplicates: { maySee: () => false, remedy: "a key is only stored once, so remove the SLO" },

  async connect(_spec, context) {
    const { world, clock, run, timeoutMs } = context;
    const fleet = await world.etcd();
    await fleet.warm(dialTimeoutMs);
    const keys = await ownKeys(fleet, context);
    const watch = new MemberWatch(fleet.members, keys, context);
    let turn = 0;
    const failover = (withinMs: number) => {
      const first = turn++ % fleet.members.length;
      const members = [...fleet.members.slice(first), ...fleet.members.slice(0, first)];
      return { members, hedgeMs, timeoutMs: withinMs, clock };
    };
    return {
      async write(id) {
        const order = failover(timeoutMs);
        watch.listIfStuck(order.members[0]!, "readBack");
        await askAny(order, (member, leftMs) => watch.put(member, id, run.id, leftMs));
        return { outcome: "acknowledged" };
      },
      async readBack() {
        const found = await askAny(failover(Math.max(minReadTimeoutMs, timeoutMs)), (member, leftMs) =>
          member.keys(keys.folder, leftMs),
        );
        return found.map((key) => key.slice(keys.folder.length));
      },
      reads: "all",
      seesDuplicates: false,
      close: () => keys.close(),
    };
  },
});
