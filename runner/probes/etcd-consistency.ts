import { z } from "zod";
import { rate } from "../../scenarios/values.ts";
import { historyFileName, type OperationRecord } from "../consistency/index.ts";
import { ExpectedError, messageOf, seeded, seedFor, type Answer } from "../core/index.ts";
import { defineProbe } from "../kinds/index.ts";
import { HistoryWriter } from "./consistency-workload/history-writer.ts";
import { Workload } from "./consistency-workload/workload.ts";
import { dialTimeoutMs, folderUndo, ownFolder } from "./shared/etcd-keys.ts";

/** Is etcd consistent? The recorded history is judged after the run. */
export default defineProbe<{ clients: number; keys: number; rate: number }>({
  summary: "records what etcd answers, to check its consistency",
  description: "Good while operations are answered. The SLO `consistent: true` judges what was recorded.",
  example: { rate: "20/s" },
  schema: z.strictObject({
    clients: z
      .int()
      .min(1)
      .max(64)
      .default(8)
      .describe("How many clients use etcd at the same time, each through one member"),
    keys: z.int().min(1).max(64).default(5).describe("How many keys the clients share; fewer keys mean more conflicts"),
    rate: rate
      .default(50)
      .describe("The total rate of operations of all clients, up to the `etcd.maxRate` of the environment"),
  }),
  selects: [],
  permissions: { iam: [] },
  needs: ["etcd"],
  etcdRate: ({ rate: perSecond }) => perSecond,
  records: true,
  defaults: { everyMs: 1000, timeoutMs: 2000 },

  async open({ clients, keys, rate: perSecond }, context) {
    const { world, clock, run, name, timeoutMs, openFile, note } = context;
    const fleet = await world.etcd();
    await fleet.warm(dialTimeoutMs);
    const own = await ownFolder(fleet, context);
    const said = tally();
    let writer: HistoryWriter | undefined;
    const closeFile = async (): Promise<void> => {
      const written = await writer?.close();
      if (written) context.recorded(historyFileName, written);
      else if (writer) note(`${historyFileName} is incomplete and will not be judged: ${writer.failure}`);
    };
    let workload: Workload;
    try {
      workload = await Workload.start({
        fleet,
        prefix: own.prefix,
        clients,
        keys,
        perSecond,
        timeoutMs,
        clock,
        rng: seeded(seedFor(0, run.id)),
        async begin(head) {
          const file = (writer = await HistoryWriter.create(openFile, head, world.mask));
          return (record) => file.record(record);
        },
        onOperation: said.count,
      });
    } catch (error) {
      await writer?.close();
      own.unused();
      throw new ExpectedError(`probe ${name}: ${messageOf(error)}`, undefined, { cause: error });
    }
    return {
      streams: [{ name, ask: async () => said.answer() }],
      async close() {
        await workload.finish();
        await closeFile();
        await own.clean();
      },
    };
  },

  ...folderUndo,
});

/** The outcomes of the operations since the last check. Whether the responses were correct is judged after the run. */
function tally(): { count(record: OperationRecord): void; answer(): Answer } {
  let counts = { ok: 0, failed: 0, ambiguous: 0 };
  let why: string | undefined;
  return {
    count(record) {
      counts[record.is ?? "ok"] += 1;
      if (record.is !== undefined) why = record.why;
    },
    answer() {
      const { ok, failed, ambiguous } = counts;
      const reason = why ?? "no operation has completed";
      counts = { ok: 0, failed: 0, ambiguous: 0 };
      why = undefined;
      if (ok === 0) return { value: "bad", why: reason };
      return failed + ambiguous === 0 ? { value: "good" } : { value: "good", detail: { ok, failed, ambiguous } };
    },
  };
}
