import assert from "node:assert/strict";
import { once } from "node:events";
import { createConnection, createServer } from "node:net";
import { pipeline } from "node:stream";
import { AckPolicy, DiscardPolicy, RetentionPolicy, StorageType, type StreamConfig } from "@nats-io/jetstream";
import { absentEvents, eventLogFor, follow, publish } from "./event-log.ts";
import { settlesAt } from "../eventually.ts";
import { afterTest, put, tempFolder } from "../scratch.ts";
import { createAuthority } from "../e2e/certificates.ts";
import { expectEnded, RunsFolder, startFiredrill } from "../e2e/firedrill.ts";
import { makeStream, startLocalNats } from "../e2e/local-nats.ts";

const topic = "drills.events";

describe("the NATS client, on real servers", () => {
  async function start(...input: Parameters<typeof startLocalNats>) {
    const nats = await startLocalNats(...input);
    afterTest(() => nats.close());
    const add = (config: Partial<StreamConfig> = {}) =>
      nats.manager.streams.add({ ...config, name: "drills", subjects: ["drills.>"] });
    const stored = async (): Promise<string[]> => {
      const { state } = await nats.manager.streams.info("drills");
      const get = (n: number) => nats.manager.streams.getMessage("drills", { seq: state.first_seq + n });
      return Promise.all(Array.from({ length: state.messages }, async (_, n) => (await get(n))!.string()));
    };
    const connect = (more: object = {}) => eventLogFor({ nats: { servers: nats.servers, ...more } });
    return { ...nats, add, stored, connect };
  }
  const configured = (text: string): string[] => ["--jetstream", "--config", put(tempFolder(), "nats.conf", text)];

  it("counts the events that a stream in memory loses after they were delivered", async () => {
    // A run looks up the names of the servers, and this name needs no DNS.
    const nats = await start(1, ["--jetstream", "--name", "localhost"]);
    await nats.add({ storage: StorageType.Memory });
    await Promise.all(Array.from({ length: 500 }, () => nats.manager.jetstream().publish(topic, "old")));
    const [folder, runs] = [tempFolder(), new RunsFolder(tempFolder())];
    const drill = {
      name: "restart",
      title: "Restart",
      why: "It is a test.",
      probes: { events: { kind: "events", topic, lostAfter: "3s" } },
      baseline: { for: "500ms", within: "30s" },
      faults: [],
      observe: "3s",
      slos: [{ name: "no event is lost", probe: "events", lossless: true }],
      recovery: { timeout: "30s", stableFor: "500ms" },
    };
    const environment = { name: "bus", events: { nats: { servers: nats.servers }, topics: [topic] } };
    const file = (name: string, keys: object): string => put(folder, name, JSON.stringify(keys));
    const args = [
      "run",
      file("drill.json", drill),
      "--env",
      file("env.json", environment),
      "--out",
      runs.path,
      "--yes",
    ];
    const run = startFiredrill(args);
    await settlesAt(true, async () => (await nats.manager.streams.info("drills")).state.messages > 550, 60_000);
    await nats.kill(0);
    nats.start(0);
    await makeStream(nats, "drills", 1);
    expectEnded(1, args, await run.ended);
    const absent = absentEvents(runs.journal(), await nats.stored());
    assert.ok(absent.includes(0));
    assert.partialDeepStrictEqual(runs.report().slos[0]!.measure, { code: "lost", events: absent.length });
  });

  for (const [what, config, found] of [
    ["its limit", { max_msgs: 1 }, ["new"]],
    ["its limit for a subject", { max_msgs_per_subject: 1 }, ["new"]],
    ["being consumed", { retention: RetentionPolicy.Interest }, []],
  ] as const)
    it(`notices that events have left a stream by ${what}`, async () => {
      const nats = await start(1);
      await nats.add(config);
      const log = await nats.connect();
      const { readAgain } = await follow(log, topic);
      for (const text of ["old", "new"]) await publish(log, topic, text);
      await settlesAt({ found, isTrimmed: true }, readAgain);
    });

  it("doesn't put a purge down to limits that were never reached", async () => {
    const nats = await start(1);
    await nats.add({ max_msgs: 100, max_bytes: 1e6, max_age: 3_600e9 });
    const log = await nats.connect();
    const { readAgain } = await follow(log, topic);
    await publish(log, topic, "old");
    await nats.manager.streams.purge("drills");
    await publish(log, topic, "new");
    assert.deepEqual(await readAgain(), { found: ["new"], isTrimmed: false });
  });

  it("sees a consumer's progress when it acknowledges, not when it receives", async () => {
    const nats = await start(1);
    await nats.add({ retention: RetentionPolicy.Workqueue, max_msgs: 1, discard: DiscardPolicy.New });
    await nats.manager.consumers.add("drills", { durable_name: "ledger", ack_policy: AckPolicy.Explicit });
    const log = await nats.connect();
    assert.equal((await log.describe(topic)).retention, "workqueue");
    assert.deepEqual(await log.groups(), [{ name: "ledger", topics: ["drills.>"] }]);
    assert.equal(await publish(log, topic, "one"), "ok");
    assert.equal(await publish(log, topic, "two"), "refused: maximum messages exceeded");
    const event = await (await nats.manager.jetstream().consumers.get("drills", "ledger")).next();
    await settlesAt([{ waiting: 1, position: 0 }], () => log.backlog(topic, "ledger"));
    event!.ack();
    await settlesAt([{ waiting: 0, position: 1 }], () => log.backlog(topic, "ledger"));
  });

  it("gives up a server that hangs, and neither keeps nor repeats events", async () => {
    const nats = await start(1);
    await nats.add();
    const log = await nats.connect();
    nats.signal(0, "SIGSTOP");
    const pending = publish(log, topic, "pending");
    await assert.rejects(log.backlog(topic, "ledger"), /timeout/);
    assert.deepEqual([await pending, await publish(log, topic, "meanwhile")], ["reset", "unreachable"]);
    await nats.kill(0);
    nats.start(0);
    await settlesAt("ok", () => publish(log, topic, "last"));
    await settlesAt(["last"], () => nats.stored().catch(String));
  });

  it("reports leaders, and gets no acknowledgement without a majority", async () => {
    const status = '"$SYS.REQ.SERVER.PING.JSZ"';
    const flags = configured(`system_account: SYS
      no_auth_user: drill
      accounts: {
        SYS: { exports: [{ service: ${status} }] }
        APP: { jetstream: enabled, users: [{ user: drill }], imports: [{ service: { account: SYS, subject: ${status} } }] }
      }`);
    const nats = await start(3, flags);
    await makeStream(nats, "drills", 3);
    const names = ["n0", "n1", "n2"];
    const leader = (await nats.manager.streams.info("drills")).cluster!.leader!;
    const log = await nats.connect({ servers: nats.servers[names.indexOf(leader)] });
    const partitions = [{ leader, replicas: names, inSync: names, offline: [] }];
    await settlesAt([{ name: "drills", subjects: ["drills.>"], partitions }], async () => (await log.state()).topics);
    assert.partialDeepStrictEqual(await log.quorum(), { voters: names.map((name) => ({ name })) });
    assert.equal(await publish(log, topic, "one"), "ok");
    for (const [server, name] of names.entries()) if (name !== leader) await nats.kill(server);
    const alone = publish(log, topic, "two");
    // This is answered after the leader has received the event.
    await log.describe(topic).catch(String);
    await nats.kill(names.indexOf(leader));
    assert.notEqual(await alone, "ok");
  });

  it("goes on through the others when its server, the stream's leader, hangs", async () => {
    const nats = await start(3);
    await makeStream(nats, "drills", 3);
    const hung = Number((await nats.manager.streams.info("drills")).cluster!.leader!.slice(1));
    const log = await nats.connect({ servers: nats.servers[hung] });
    const { arrived, readAgain } = await follow(log, topic);
    assert.equal(await publish(log, topic, "before"), "ok");
    nats.signal(hung, "SIGSTOP");
    const others = ["n0", "n1", "n2"].toSpliced(hung, 1);
    await settlesAt(others, () => log.state().then(({ topics }) => topics[0]!.partitions[0]!.inSync, String), 60_000);
    assert.equal(await publish(log, topic, "after"), "ok");
    assert.deepEqual((await readAgain(60_000)).found, ["before", "after"]);
    await settlesAt(["before", "after"], async () => arrived, 60_000);
  });

  it("names a missing permission", async () => {
    const permissions = `{ publish: { deny: ["${topic}", "$JS.API.CONSUMER.>"] } }`;
    const users = `[{ user: drill, password: drill, permissions: ${permissions} }]`;
    const nats = await start(1, configured(`no_auth_user: drill\nauthorization: { users: ${users} }`));
    await nats.add();
    const log = await nats.connect();
    assert.match(await publish(log, topic, "one"), /^refused: .*Permissions Violation for Publish to "drills.events"/);
    await assert.rejects(follow(log, topic), /permissions deny publish on \$JS.API.CONSUMER.CREATE/);
    await assert.rejects(log.backlog(topic, "ledger"), /permissions deny publish on \$JS.API.CONSUMER.INFO/);
  });

  it("takes a lone server for its own leader, and says that a cluster's leader needs the system account", async () => {
    assert.partialDeepStrictEqual(await (await (await start(1)).connect()).quorum(), { leader: "n0" });
    assert.partialDeepStrictEqual(await (await (await start(3)).connect()).quorum(), { isPermanent: true });
  });

  it("refuses a certificate for another name, and a server without TLS", async () => {
    const [folder, authority] = [tempFolder(), await createAuthority()];
    const { cert, key } = await authority.issue("CN=nats", ["localhost"]);
    const ca = put(folder, "ca.pem", authority.ca);
    const flags = ["--tls", "--tlscert", put(folder, "cert.pem", cert), "--tlskey", put(folder, "key.pem", key)];
    const asLocalhost = { caFile: ca, servername: "localhost" };
    const nats = await start(1, flags, { tls: asLocalhost });
    // A certificate for localhost is good for 127.0.0.1, but for no other address.
    await nats.connect({ tls: { ca } });
    const port = Number(nats.servers[0]!.split(":")[1]);
    const relay = createServer((client) => pipeline(client, createConnection(port, "127.0.0.1"), client, () => {}));
    afterTest(() => relay.close());
    await once(relay.listen(port, "127.0.0.2"), "listening");
    await assert.rejects(
      nats.connect({ tls: { ca }, servers: `127.0.0.2:${port}` }),
      /the certificate of NATS .* is for other names/,
    );
    await assert.rejects((await start(1)).connect({ tls: {} }), /tls/);
  });
});
