import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { collect, expectEnded, main, RunsFolder } from "../e2e/firedrill.ts";
import { eventually, settlesAt } from "../eventually.ts";
import { afterTest, put, tempFolder } from "../scratch.ts";
import { createTemplate, password, startServer, startStandby, type Server } from "./postgres-server.ts";

const tablesOn = (server: Server) => server.psql("SELECT tablename FROM pg_tables WHERE schemaname = 'public'");
const tableOn = (server: Server) => eventually("a table", async () => (await tablesOn(server))[0], 60_000);

function newUser(servers: readonly Server[]) {
  const folder = tempFolder();
  const runs = new RunsFolder(join(folder, "runs"));
  const hosts = servers.map(({ port }) => `127.0.0.1:${port}`).join(",");
  const environment = {
    name: "bank",
    lock: { file: "lock" },
    postgres: { ledger: { url: `postgres://drills:${encodeURIComponent(password)}@${hosts}/postgres` } },
  };
  put(folder, "env.yaml", JSON.stringify(environment));
  const start = (...args: string[]) => {
    const running = collect(
      spawn(process.execPath, [main, ...args.toSpliced(1, 0, "--env", "env.yaml")], {
        cwd: folder,
        stdio: ["ignore", "pipe", "pipe"],
      }),
    );
    afterTest(() => running.child.kill("SIGKILL"));
    return running;
  };
  const drill = (
    probes: object = { rows: { kind: "postgres-writes", maxLag: "1s", timeout: "10s" } },
    baseline = "1s",
  ) =>
    put(
      folder,
      "rows.yaml",
      JSON.stringify({
        name: "rows",
        title: "Rows",
        why: "Commits must survive.",
        faults: [],
        observe: "1m",
        probes,
        baseline: { for: baseline, within: "5m" },
        slos: [{ name: "nothing is lost", probe: "rows", lossless: true }],
        recovery: { stableFor: "1s", timeout: "30s" },
      }),
    );
  const expectExit = async (code: number, ...args: string[]): Promise<string> => {
    const { stdout, stderr } = expectEnded(code, args, await start(...args).ended);
    return (stdout + stderr).replaceAll(/\s+/g, " ");
  };
  return { folder, runs, start, drill, expectExit };
}

describe("the probe postgres-writes", function () {
  this.timeout(180_000);
  let template: string;
  before(async () => void (template = await createTemplate()));

  it("names the rows that a promoted standby never got, and leaves neither its table nor the password", async () => {
    const primary = await startServer(template);
    const standby = await startStandby(template, primary);
    const { folder, runs, start, drill } = newUser([primary, standby]);
    const untilDone = "touch started; echo pid $$; while [ -e started ]; do sleep 0.1; done";
    const running = start("during", "--drill", drill(), "--", "sh", "-c", untilDone);
    await running.says(/pid \d+/);
    const table = await tableOn(standby);
    const idsOn = (server: Server) => server.psql(`SELECT id FROM ${table} ORDER BY id`);
    await standby.set("primary_conninfo", "");
    await eventually("lag", async () => (await idsOn(primary)).length > (await idsOn(standby)).length + 10);
    // With every commit answered before the crash, the witness knows exactly what was acknowledged.
    await primary.psql(`ALTER TABLE ${table} ADD CHECK (false) NOT VALID`);
    const committed = await idsOn(primary);
    await primary.crash();
    await standby.psql("SELECT pg_promote()");
    const kept = await idsOn(standby);
    rmSync(join(folder, "started"));

    const { stdout, stderr } = expectEnded(1, ["during"], await running.ended);
    assert.deepEqual(
      runs.report().writes?.[0]?.lost.ids.toSorted(),
      committed.filter((id) => !kept.includes(id)),
    );
    assert.deepEqual(await tablesOn(standby), []);
    const files = readdirSync(runs.newest()).map((file) => readFileSync(join(runs.newest(), file), "utf8"));
    assert.ok(![stdout, stderr, ...files].join().includes("s3cret"));
  });

  it("is planned without creating anything, within the environment's rate and the user's rights", async () => {
    const server = await startServer(template);
    const { drill, expectExit } = newUser([server]);
    assert.match(await expectExit(0, "plan", drill()), /a new table public.firedrill_<run> in postgres:\/\/127/);
    assert.deepEqual(await tablesOn(server), []);
    const rows = { kind: "postgres-writes", rate: "60/s" };
    assert.match(await expectExit(3, "plan", drill({ rows, more: rows })), /120\/s.*postgres.ledger.maxRate is 100\/s/);
    assert.match(
      await expectExit(2, "plan", drill({ rows: { ...rows, database: "leger" } })),
      /no postgres.leger.*ledger/,
    );
    await server.psql("REVOKE CREATE ON SCHEMA public FROM drills, public");
    assert.match(await expectExit(3, "doctor", drill()), /missing postgres.ledger: drills may not create tables/);
  });

  for (const by of ["a sweep", "recover", "the watchdog"]) {
    it(`has its table dropped by ${by} after a SIGKILL`, async () => {
      const server = await startServer(template);
      const { runs, start, drill, expectExit } = newUser([server]);
      const running = start(
        "run",
        drill(undefined, "2m"),
        "--yes",
        ...(by === "the watchdog" ? [] : ["--no-watchdog"]),
      );
      await Promise.race([tableOn(server), running.ended.then(({ stderr }) => assert.fail(stderr))]);
      running.child.kill("SIGKILL");
      await running.ended;
      if (by === "recover") assert.match(await expectExit(0, "recover", runs.newest()), /dropped the table/);
      if (by === "a sweep") {
        runs.remove();
        assert.match(await expectExit(0, "recover", "--sweep"), /deleted table public.firedrill_/);
      }
      await settlesAt([], () => tablesOn(server), 60_000);
    });
  }
});
