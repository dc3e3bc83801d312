import assert from "node:assert/strict";
import { createServer } from "node:net";
import { realClock } from "../../runner/core/index.ts";
import { PostgresRefusal, tableNameOf } from "../../runner/platform/index.ts";
import { cleanupOf, dropLeftTables, tableCleanup, undoFault } from "../../runner/undoing/index.ts";
import { createAuthority } from "../e2e/certificates.ts";
import { eventually, settlesAt } from "../eventually.ts";
import { afterTest, listen, put, setVariable, tempFolder } from "../scratch.ts";
import { worldFor } from "../world.ts";
import { createTemplate, password, startProxies, startServer, startStandby, type Server } from "./postgres-server.ts";

const owner = { environment: "local", run: "run-1", probe: "rows" };
const name = tableNameOf(owner);
const soon = (): AbortSignal => AbortSignal.timeout(20_000);
const tablesOn = (server: Server) => server.psql("SELECT tablename FROM pg_tables WHERE schemaname = 'public'");
const waiting = "FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
const isUnanswered = (error: unknown): boolean => !(error instanceof PostgresRefusal);

async function connect(servers: readonly { port: number }[], settings: object = {}) {
  const url = `postgres://${servers.map(({ port }) => `127.0.0.1:${port}`).join(",")}/postgres`;
  const world = worldFor({ postgres: { main: { url, username: "drills", password, ...settings } } });
  afterTest(() => world.close());
  const database = await (await world.postgres()).database("main");
  return { world, database, table: database.table(owner) };
}

describe("writes to a real PostgreSQL", () => {
  let template: string;
  before(async () => void (template = await createTemplate()));

  it("work through HAProxy and a PgBouncer that pools transactions, whatever the PG variables say", async () => {
    const server = await startServer(template);
    const variables = { PGPORT: "1", PGSSLMODE: "require", PGOPTIONS: "-c synchronous_commit=off", PGREPLICATION: "1" };
    for (const [key, value] of Object.entries(variables)) setVariable(key, value);
    const { database, table } = await connect([{ port: await startProxies(server) }]);
    await database.check();
    assert.deepEqual(await tablesOn(server), []);
    const ids = Array.from({ length: 30 }, (_, index) => `it's ${index}`).sort();
    await Promise.all([...ids, ...ids].map((id) => table.insert(id, soon())));
    assert.deepEqual((await server.psql(`SELECT id FROM ${name}`)).sort(), ids);
    assert.deepEqual((await table.find([...ids, "never"], soon())).sort(), ids);
    await table.drop(soon());
    assert.deepEqual(await tablesOn(server), []);
    assert.equal(process.env["PGPORT"], "1");
  });

  it("are not acknowledged without their synchronous standby, and don't use up the server's connections", async () => {
    const server = await startServer(template);
    await server.psql("ALTER ROLE drills SET client_min_messages = error");
    const { table } = await connect([server], { maxConnections: 2 });
    await table.create(soon());
    await server.set("synchronous_standby_names", "absent");
    // The second and third are retries of a row that only the primary has.
    for (const end of ["pg_cancel_backend", "pg_cancel_backend", "pg_terminate_backend"]) {
      const write = assert.rejects(table.insert("one", soon()), isUnanswered);
      await eventually("a commit", async () => (await server.psql(`SELECT ${end}(pid) ${waiting}`)).length > 0);
      await write;
    }
    assert.deepEqual(await server.psql(`SELECT id FROM ${name}`), ["one"]);

    for (const round of ["a", "b", "c"]) {
      const timeout = new AbortController();
      const writes = [1, 2, 3, 4].map((n) => assert.rejects(table.insert(`round-${round}${n}`, timeout.signal)));
      await settlesAt(["2"], () => server.psql(`SELECT count(*) ${waiting} AND query ~ 'round-${round}'`));
      await settlesAt(["2"], () => server.psql("SELECT count(*) FROM pg_stat_activity WHERE usename = 'drills'"));
      timeout.abort();
      await Promise.all(writes);
    }
    await server.set("synchronous_standby_names", "");
    await table.insert("two", soon());
  });

  it("commit with their role's synchronous_commit, and never fall back from TLS, whatever the PG variables say", async () => {
    const server = await startServer(template);
    setVariable("PGOPTIONS", "-c synchronous_commit=off");
    setVariable("PGSSLMODE", "disable");
    await server.psql("ALTER ROLE drills SET synchronous_commit = remote_apply");
    const { table } = await connect([server]);
    await table.create(soon());
    await server.psql(`ALTER TABLE ${name} ADD mode text DEFAULT current_setting('synchronous_commit')`);
    await table.insert("one", soon());
    await assert.rejects((await connect([server], { tls: {} })).table.insert("two", soon()), /does not support SSL/);
    assert.deepEqual(await server.psql(`SELECT id, mode FROM ${name}`), ["one|remote_apply"]);
  });

  it("are read from the only primary, and are lost if it never got the table", async () => {
    const primary = await startServer(template);
    const standby = await startServer(template, { "standby.signal": "" });
    const hung = createServer((socket) => socket.on("error", () => socket.destroy()).resume());
    afterTest(() => hung.close());
    const { table } = await connect([standby, primary]);
    await (await connect([{ port: await listen(hung) }, standby, primary])).table.insert("early", soon());
    assert.deepEqual(await table.find(["early"], soon()), ["early"]);

    const onStandby = await connect([standby]);
    await assert.rejects(onStandby.table.insert("x", soon()), PostgresRefusal);
    await assert.rejects(onStandby.table.find(["early"], soon()), /read-only/);
    await assert.rejects(onStandby.table.drop(soon()), /read-only/);
    await assert.rejects(onStandby.database.check(), /give an address that leads to the primary/);

    await standby.psql("SELECT pg_promote()");
    await assert.rejects(table.find(["early"], soon()), /2 servers are primaries/);
    await primary.crash();
    assert.deepEqual(await table.find(["early"], soon()), []);
    await table.insert("late", soon());
    assert.deepEqual(await standby.psql(`SELECT id FROM ${name}`), ["late"]);
  });

  it("have their table dropped once a failover is over", async () => {
    const primary = await startServer(template);
    const standby = await startStandby(template, primary);
    const { world, table } = await connect([primary, standby]);
    await table.create(soon());
    await settlesAt([name], () => tablesOn(standby));
    await primary.crash();
    const failed = Promise.withResolvers<string>();
    const undone = undoFault({
      id: "rows",
      undo: cleanupOf(tableCleanup, { ...owner, database: "main", schema: "public" }),
      world,
      clock: realClock,
      run: { id: owner.run, drill: "d" },
      timeoutMs: undefined,
      cutShortMs: undefined,
      note: failed.resolve,
    });
    await failed.promise;
    await standby.psql("SELECT pg_promote()");
    assert.deepEqual(await undone, { verified: true, said: `dropped the table public.${name}` });
    assert.deepEqual(await tablesOn(standby), []);
  });

  it("never drop a table of somebody else, of another environment, or one that was renamed to keep it", async () => {
    const server = await startServer(template);
    const { world, database, table } = await connect([server]);
    await server.psql(`SET ROLE drills; CREATE TABLE ${name} (id text)`);
    await assert.rejects(table.create(soon()), /already exists/);
    assert.equal(await table.drop(soon()), "foreign");
    for (const other of [{ run: "dead" }, { run: "kept" }, { run: "theirs", environment: "other" }])
      await database.table({ ...owner, ...other }).create(soon());
    await server.psql(`ALTER TABLE ${tableNameOf({ ...owner, run: "kept" })} RENAME TO firedrill_kept`);
    await dropLeftTables(world, realClock);
    assert.deepEqual((await tablesOn(server)).sort(), [
      "firedrill_kept",
      name,
      tableNameOf({ ...owner, run: "theirs" }),
    ]);
  });

  it("are refused with a remedy for a wrong login, certificate, schema or publication", async () => {
    const { ca, issue } = await createAuthority();
    const [own, client] = [await issue("CN=db", ["localhost"]), await issue("CN=drills", ["drills"])];
    const server = await startServer(template, {
      "server.crt": own.cert,
      "server.key": own.key,
      "ca.crt": ca,
      "postgresql.auto.conf": "ssl = on\nssl_ca_file = 'ca.crt'\n",
    });
    const folder = tempFolder();
    const tls = {
      ca: put(folder, "ca", ca),
      cert: put(folder, "cert", client.cert),
      key: put(folder, "key", client.key),
    };
    const url = `postgres://localhost:${server.port}/postgres`;
    const check = async (settings: object) => (await connect([server], settings)).database.check();
    await check({ url, tls, password: undefined });
    await assert.rejects(check({ tls }), /does not match certificate.*check postgres.main.tls/);
    await assert.rejects(check({ url, tls: {} }), /certificate.*check postgres.main.tls/);
    await assert.rejects(check({ url, tls: { ca: tls.ca } }), /requires a valid client certificate/);
    setVariable("PGPASSWORD", password);
    await assert.rejects(check({ password: undefined }), /asks for a password; .*postgres.main.password/);
    await assert.rejects(check({ password: "mistyped" }), /authentication failed.*postgres.main.password/);
    await assert.rejects(check({ schema: "Chaos" }), /there is no schema Chaos/);
    await server.psql('CREATE SCHEMA "Chaos"; CREATE PUBLICATION cdc FOR TABLES IN SCHEMA public');
    await assert.rejects(check({ schema: "Chaos" }), /GRANT USAGE, CREATE ON SCHEMA "Chaos" TO drills/);
    await assert.rejects(check({}), /publication cdc would include/);
  });
});
