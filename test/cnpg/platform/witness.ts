// psql commits a row every second beside the drill, and afterwards looks for those that were acknowledged.
import { randomUUID } from "node:crypto";
import { setTimeout as wait } from "node:timers/promises";
import { from, run, until } from "../../kubelets/cluster/index.ts";
import { afterTest } from "../../scratch.ts";
import { password, type Database } from "./database.ts";

export interface Seen {
  /** Between two acknowledged rows, or from the last one to the end. */
  readonly longestGapMs: number;
  /** From the start of the first attempt that failed to the end of the last one. */
  readonly failingMs: number;
  /** Waits until the database answers. @returns how many acknowledged rows it lacks */
  countLost(): Promise<number>;
}

export async function startWitness({ url }: Database): Promise<{ stop(): Promise<Seen> }> {
  const program = [
    "env",
    `PGPASSWORD=${password}`,
    "PGSSLMODE=disable",
    "timeout",
    "3",
    "/usr/lib/postgresql/15/bin/psql",
  ];
  /** @returns undefined if it fails */
  const psql = (query: string): Promise<string | undefined> =>
    run(from("inside", ...program, "-XAtqc", query, url)).catch(() => undefined);
  const witness = randomUUID();
  await until("the witness's table", async () => (await psql("create table if not exists witness (id text)")) === "");

  const acknowledged: { id: string; atMs: number }[] = [];
  const failed: { fromMs: number; toMs: number }[] = [];
  let isWriting = true;
  const writing = (async () => {
    for (let count = 0; isWriting; count += 1) {
      const id = `${witness}-${count}`;
      const [pause, fromMs] = [wait(1000), Date.now()];
      if ((await psql(`insert into witness values ('${id}')`)) === "") acknowledged.push({ id, atMs: Date.now() });
      else failed.push({ fromMs, toMs: Date.now() });
      await pause;
    }
  })();
  async function stop(): Promise<Seen> {
    isWriting = false;
    await writing;
    const times = [...acknowledged.map(({ atMs }) => atMs), Date.now()];
    return {
      longestGapMs: Math.max(...times.slice(1).map((atMs, index) => atMs - times[index]!)),
      failingMs: (failed.at(-1)?.toMs ?? 0) - (failed[0]?.fromMs ?? 0),
      async countLost() {
        const rows = await until("the rows", async () => (await psql("select id from witness"))?.split("\n"));
        return acknowledged.filter(({ id }) => !rows.includes(id)).length;
      },
    };
  }
  afterTest(stop);
  await until("the witness's first row", () => acknowledged.length > 0);
  return { stop };
}
