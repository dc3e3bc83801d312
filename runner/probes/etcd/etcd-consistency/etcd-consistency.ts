import { createHash } from "node:crypto";
import { z } from "zod";
import { rate } from "../../../../scenarios/values.ts";
import {
  historyFileName,
  recordLine,
  type HistoryHead,
  type HistoryRecord,
  type OperationRecord,
} from "../../../consistency/index.ts";
import {
  ExpectedError,
  hasCode,
  messageOf,
  seeded,
  seedFor,
  writeRecord,
  type Answer,
  type Clock,
  type Damage,
  type Mask,
} from "../../../core/index.ts";
import { allowsLoss } from "../../../environment/index.ts";
import type { JournalSink } from "../../../journal/index.ts";
import { defineProbe, type ProbeContext } from "../../../kinds/index.ts";
import {
  anyMember,
  compactionDamage,
  corruptionDamage,
  type EtcdFleet,
  type EtcdReleases,
  type World,
} from "../../../platform/index.ts";
import { KubernetesMix } from "./kubernetes-mix.ts";
import { allowedBytes, mostKeptBytes } from "./retention.ts";
import { Workload } from "./workload.ts";
import { dialTimeoutMs, folderUndo, ownFolder } from "../keyspace/keys.ts";
import { etcdMembers } from "../../affected-by.ts";

interface Settings {
  clients: number;
  keys: number;
  rate: number;
  workload?: "basic" | "kubernetes" | undefined;
}

export default defineProbe<Settings>({
  summary: "records what etcd answers, to check its consistency",
  description:
    "The result is good if any operation has succeeded since the last check. The SLO `consistent: true` judges what was recorded.",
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
    workload: z
      .enum(["basic", "kubernetes"])
      .optional()
      .describe(
        "`kubernetes` adds compaction, large values, old revisions and many kinds of watches, and needs `etcd-history` under `allowLoss` in the environment. Before etcd 3.7, it leaves out a transaction that corrupts members, unless `etcd-integrity` is listed too. By default `basic`",
      ),
  }),
  affectedBy: etcdMembers,
  needs: ["etcd"],
  etcd: {
    rights: ["keys", "optional-hash"],
    rightsFor: ({ workload }) => (workload === "kubernetes" ? ["compact"] : []),
  },
  traits: { layer: "etcd", sendsRequests: true },
  etcdRate: ({ rate: perSecond }) => perSecond,
  sideEffect: ({ workload }) => (workload === "kubernetes" ? "compacts etcd" : undefined),
  footprint: ({ workload }) =>
    workload === "kubernetes"
      ? `up to ${mostKeptBytes / 1024 ** 2} MiB in etcd, which it deletes afterwards`
      : undefined,
  damage: ({ workload }, { etcd }) => (workload === "kubernetes" ? [compactionDamage, ...lastTransaction(etcd)] : []),
  recordsHistory: true,
  defaults: { everyMs: 1000, timeoutMs: 2000 },

  async preflight({ workload }, { world }) {
    if (workload === "kubernetes") allowedBytes(await statusesOf(world));
  },

  async open({ clients, keys, rate: perSecond, workload: kind }, context) {
    const { world, clock, run, name, timeoutMs, openFile, note } = context;
    const fleet = await world.etcd();
    await fleet.warm(dialTimeoutMs);
    const statuses = kind === "kubernetes" ? await statusesOf(world) : undefined;
    const spaceBytes = statuses && allowedBytes(statuses);
    const members = (statuses ?? []).map((status) => ({ status: status instanceof Error ? undefined : status }));
    const sendsAll = lastTransaction({ members }).every((damage) => allowsLoss(world.environment, damage));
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
        mix: spaceBytes === undefined ? undefined : (input) => new KubernetesMix(input, spaceBytes, sendsAll),
        async begin(head) {
          const file = (writer = await HistoryWriter.create(openFile, head, world.mask, clock));
          return (record) => file.record(record);
        },
        onOperation: said.count,
      });
    } catch (error) {
      await writer?.close();
      own.unused();
      throw ExpectedError.ofProbe(name, messageOf(error), undefined, { cause: error });
    }
    return {
      streams: [{ name, check: async () => said.answer() }],
      async close() {
        await workload.finish();
        await closeFile();
        await own.clean();
        if (kind !== "kubernetes") return;
        await compactAll(fleet, own.prefix, timeoutMs).catch((error: unknown) =>
          note(`the old revisions of ${own.prefix} stay in etcd until its next compaction: ${messageOf(error)}`),
        );
      },
    };
  },

  ...folderUndo,
});

/** What the last transaction of the kubernetes workload may do to these members. A silent one may not have been upgraded yet. */
function lastTransaction(etcd: EtcdReleases | undefined): Damage[] {
  const known = etcd?.members.every(({ status }) => status) ? etcd : undefined;
  const cause = "a transaction that writes and reads a compacted revision";
  return corruptionDamage(cause, "write-with-compacted-read", known).map((damage) => ({
    ...damage,
    otherwise: `leaves one check out, because ${damage.says}`,
  }));
}

async function statusesOf(world: World): ReturnType<EtcdFleet["statuses"]> {
  const fleet = await world.etcd();
  await fleet.warm(dialTimeoutMs);
  return fleet.statuses(dialTimeoutMs, dialTimeoutMs);
}

/** Deleted values take up space until they are compacted. */
async function compactAll(fleet: EtcdFleet, prefix: string, timeoutMs: number): Promise<void> {
  const { r } = await anyMember(fleet, (member) => member.store(prefix).get("k0", {}, timeoutMs));
  await anyMember(fleet, async (member) => {
    await member.compact(r, timeoutMs).catch((error: unknown) => {
      if (!messageOf(error).includes("has been compacted")) throw error;
    });
  });
}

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

/** Records are written in batches, because the watches produce hundreds a second. */
const flushAfterMs = 100;

class HistoryWriter {
  readonly #file: JournalSink;
  readonly #mask: Mask;
  readonly #clock: Clock;
  #cancelFlush: (() => void) | undefined;
  #queued: string[] = [];
  #writing: Promise<void> = Promise.resolve();
  #failure: string | undefined;
  #lines = 0;
  readonly #hash = createHash("sha256");

  private constructor(file: JournalSink, mask: Mask, clock: Clock) {
    this.#clock = clock;
    this.#file = file;
    this.#mask = mask;
  }

  /** Throws if the file already exists: a run has one history. */
  static async create(
    openFile: ProbeContext["openFile"],
    head: HistoryHead,
    mask: Mask,
    clock: Clock,
  ): Promise<HistoryWriter> {
    let file: JournalSink;
    try {
      file = await openFile(historyFileName);
    } catch (error) {
      if (hasCode(error, "EEXIST"))
        throw new ExpectedError(`${historyFileName} already exists; a drill can only have one etcd-consistency probe`);
      throw new ExpectedError(`${historyFileName} can't be created: ${messageOf(error)}`, undefined, { cause: error });
    }
    const writer = new HistoryWriter(file, mask, clock);
    writer.#add(head);
    return writer;
  }

  /** Queues the record; it is not on disk yet on return. Never throws. */
  record(record: HistoryRecord): void {
    // All other records hold only what firedrill made up, and there are thousands each second.
    if ("why" in record) writeRecord(record, this.#mask, (safe) => this.#add(safe));
    else this.#add(record);
  }

  /** @returns the number of lines and their SHA-256; undefined if a write failed, with the reason in {@link failure} */
  async close(): Promise<{ readonly lines: number; readonly sha256: string } | undefined> {
    this.#flush();
    await this.#writing;
    await this.#file.close();
    return this.#failure === undefined ? { lines: this.#lines, sha256: this.#hash.digest("hex") } : undefined;
  }

  get failure(): string {
    return this.#failure ?? "";
  }

  #add(record: HistoryHead | HistoryRecord): void {
    this.#lines += 1;
    this.#queued.push(recordLine(record));
    this.#cancelFlush ??= this.#clock.schedule(this.#clock.now() + flushAfterMs, () => this.#flush());
  }

  #flush(): void {
    this.#cancelFlush?.();
    this.#cancelFlush = undefined;
    this.#writing = this.#writing.then(() => this.#drain());
  }

  /** Stops writing after the first failure: a gap in the middle would look like a violation by etcd. */
  async #drain(): Promise<void> {
    const batch = this.#queued.join("");
    this.#queued = [];
    if (batch === "" || this.#failure !== undefined) return;
    try {
      await this.#file.write(batch);
      this.#hash.update(batch);
    } catch (error) {
      this.#failure = messageOf(error);
    }
  }
}
