/** Removing the tables that probes create in PostgreSQL: by an undo record, or by their comments. */
import { z } from "zod";
import { quoted } from "../../scenarios/shell.ts";
import { messageOf, withDeadline, type Clock, type UndoRecord } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import type { Probe } from "../kinds/index.ts";
import { schemaOf, tableNameOf, type World } from "../platform/index.ts";

/** The table's name is derived, so that an edited journal can't name any other table. */
const recordSchema = z.object({
  database: z.string(),
  schema: z.string(),
  run: z.string(),
  probe: z.string(),
  // Releases that only used TLS on request left this out, and their tables have to be reached as they were made.
  hasDefaultTls: z.boolean().default(false),
});

/** An attempt on a server that hangs must leave time for the next, which may find a new primary. */
const attemptTimeoutMs = 5_000;

export const tableCleanup = {
  async undo(record, { world, clock, signal }) {
    const { database, schema, hasDefaultTls, ...owner } = recordSchema.parse(record);
    const client = await (await world.postgres()).database(database, hasDefaultTls);
    const table = client.table({ environment: world.environment.name, ...owner }, schema);
    const state = await withDeadline(clock, attemptTimeoutMs, `postgres.${database}`, (one) => table.drop(one), signal);
    if (state === "ours") return `dropped the table ${table.name}`;
    return `the table ${table.name} ${state === "missing" ? "is already gone" : "is not this run's: left as it is"}`;
  },

  byHand(record: UndoRecord, { postgres }: Environment): string[] {
    const { data } = recordSchema.safeParse(record);
    if (!data) return [];
    const { url = data.database, username } = postgres?.[data.database] ?? {};
    const sql = `DROP TABLE IF EXISTS "${data.schema.replaceAll('"', '""')}".${tableNameOf(data)}`;
    const primary = url.includes(",") ? `${url}?target_session_attrs=read-write` : url;
    return [["psql", "-d", primary, ...(username ? ["-U", username] : []), "-c", sql].map(quoted).join(" ")];
  },
} satisfies Pick<Probe, "undo" | "byHand">;

interface LeftTable {
  readonly database: string;
  readonly name: string;
  readonly run: string;
  /** Omitted if it was dropped. */
  readonly failure?: { readonly why: string; readonly todo: string };
}

/** Drops the tables of this environment's runs. The caller holds its lock, so none of them is alive. */
export async function dropLeftTables(world: World, clock: Clock): Promise<{ tables: LeftTable[]; unseen: string[] }> {
  const { environment } = world;
  const tables: LeftTable[] = [];
  const unseen: string[] = [];
  for (const [database, settings] of Object.entries(environment.postgres ?? {})) {
    try {
      const client = await (await world.postgres()).database(database);
      const owners = await withDeadline(clock, attemptTimeoutMs, settings.url, (signal) => client.tableOwners(signal));
      for (const owner of owners.filter((one) => one.environment === environment.name)) {
        const table = client.table(owner);
        const left = { database, name: table.name, run: owner.run };
        try {
          await withDeadline(clock, attemptTimeoutMs, settings.url, (signal) => table.drop(signal));
          tables.push(left);
        } catch (error) {
          const [todo = ""] = tableCleanup.byHand({ ...owner, database, schema: schemaOf(settings) }, environment);
          tables.push({ ...left, failure: { why: messageOf(error), todo } });
        }
      }
    } catch (error) {
      unseen.push(`postgres.${database}: ${messageOf(error)}`);
    }
  }
  return { tables, unseen };
}
