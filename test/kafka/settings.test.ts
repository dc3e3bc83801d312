import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { Producer, stringSerializers } from "@platformatic/kafka";
import { createAuthority } from "../e2e/certificates.ts";
import { eventLogFor, follow, publish } from "./event-log.ts";
import { settlesAt } from "../eventually.ts";
import { afterTest, put, tempFolder } from "../scratch.ts";
import { startLocalBrokers, type LocalBrokers } from "./local-brokers.ts";

// acks=all takes a second broker to show: see events.test.ts.
describe("the Kafka client, on a real broker", () => {
  const user = { username: "drill", password: "what-drill-knows" };
  let kafka: LocalBrokers;
  let tls: Record<"ca" | "cert" | "key", string>;

  before(async () => {
    const [folder, { ca, issue }] = [tempFolder(), await createAuthority()];
    const { cert, key } = await issue("CN=drill", ["127.0.0.1"]);
    tls = { ca: put(folder, "ca.pem", ca), cert: put(folder, "cert.pem", cert), key: put(folder, "key.pem", key) };
    const modules = "sasl.jaas.config=org.apache.kafka.common.security";
    kafka = await startLocalBrokers(1, {
      format: [256, 512].flatMap((bits) => ["-S", `SCRAM-SHA-${bits}=[name=drill,password=${user.password}]`]),
      settings: `ssl.keystore.type=PEM
ssl.keystore.location=${put(folder, "broker.pem", key + cert)}
ssl.truststore.type=PEM
ssl.truststore.location=${tls.ca}
listener.name.ssl.ssl.client.auth=required
sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
listener.name.sasl_ssl.plain.${modules}.plain.PlainLoginModule required user_drill="${user.password}";
listener.name.sasl_ssl.scram-sha-256.${modules}.scram.ScramLoginModule required;
listener.name.sasl_ssl.scram-sha-512.${modules}.scram.ScramLoginModule required;`,
    });
  });
  after(() => kafka.close());

  const connect = (settings: object = {}) => eventLogFor({ kafka: { brokers: kafka.brokers, ...settings } });

  async function open(topic: string, settings: object = {}, config: Record<string, string> = {}) {
    await kafka.createTopic(topic, 1, config);
    const log = await connect(settings);
    return { log, ...(await follow(log, topic)) };
  }

  async function expectToWork(topic: string, settings: object): Promise<void> {
    const { log, arrived } = await open(topic, settings);
    assert.equal(await publish(log, topic, "one"), "ok");
    await settlesAt(["one"], async () => arrived);
  }

  function otherProducer(options: object = {}) {
    const access = { clientId: "test", bootstrapBrokers: kafka.brokers, retries: 20 };
    const producer = new Producer({ ...access, serializers: stringSerializers, ...options });
    afterTest(() => producer.close());
    return producer;
  }

  it("reads committed events only, and doesn't take an open transaction for the end", async () => {
    const { log, arrived, readAgain } = await open("transactions");
    const producer = otherProducer({ idempotent: true, transactionalId: "test" });
    for (const end of ["abort", "commit", "abort", "commit"] as const) {
      const transaction = await producer.beginTransaction();
      await transaction.send({ messages: [{ topic: "transactions", value: end }] });
      await publish(log, "transactions", "plain");
      await assert.rejects(readAgain(500), /partition 0 of transactions was not read to its end/);
      await transaction[end]();
    }
    const committed = ["plain", "commit", "plain", "plain", "commit", "plain"];
    assert.deepEqual(await readAgain(), { found: committed, isTrimmed: false });
    await settlesAt(committed, async () => arrived);
    assert.equal((await kafka.read("transactions", "-X", "isolation.level=read_uncommitted")).length, 8);
  });

  for (const codec of ["gzip", "snappy", "lz4", "zstd"])
    it(`reads what the broker has compressed with ${codec}`, async () => {
      const { log, arrived } = await open(codec, {}, { "compression.type": codec });
      await publish(log, codec, "one");
      await settlesAt(["one"], async () => arrived);
    });

  it("waits for as long as the probe's timeout, and never sends an event again", async () => {
    const { log } = await open("slow");
    afterTest(() => kafka.signal("SIGCONT"));
    await publish(log, "slow", "first");
    kafka.signal("SIGSTOP");
    const patient = publish(log, "slow", "patient");
    // Longer than any timeout of the client's own.
    assert.equal(await Promise.race([patient, sleep(4_500, "waiting")]), "waiting");
    kafka.signal("SIGCONT");
    assert.equal(await patient, "ok");
    kafka.signal("SIGSTOP");
    assert.match(await publish(log, "slow", "hasty", { timeoutMs: 300 }), /^timeout: .* within \d{1,3} ms/);
    kafka.signal("SIGCONT");
    assert.equal(await publish(log, "slow", "last"), "ok");
    await settlesAt(["first", "hasty", "last", "patient"], async () => (await kafka.read("slow")).sort());
  });

  it("creates no topic, although the broker would", async () => {
    const log = await connect();
    await assert.rejects(log.describe("typo"), /Kafka has no topic typo/);
    assert.equal(await publish(log, "typo", "one"), "refused: UNKNOWN_TOPIC_OR_PARTITION");
    await kafka.createTopic("later");
    assert.doesNotMatch(await kafka.kcat("-L"), /typo/);
  });

  it("notices that retention has removed events", async () => {
    const { log, readAgain } = await open("retained");
    for (const text of ["old", "new"]) await publish(log, "retained", text);
    await kafka.admin.deleteRecords({ topics: [{ name: "retained", partitions: [{ partition: 0, offset: 1n }] }] });
    assert.deepEqual(await readAgain(), { found: ["new"], isTrimmed: true });
  });

  it("notices that compaction has removed events", async () => {
    const { log, readAgain } = await open("compacted", {}, { "cleanup.policy": "compact", "segment.ms": "100" });
    await publish(log, "compacted", "old");
    await settlesAt("new", () => publish(log, "compacted", "new").then(async () => (await kafka.read("compacted"))[0]));
    assert.equal((await readAgain()).isTrimmed, true);
  });

  it("follows a topic that is created again, and misses its former events", async () => {
    const { log, arrived, readAgain } = await open("recreated");
    await publish(log, "recreated", "old");
    await settlesAt(["old"], async () => arrived);
    await kafka.admin.deleteTopics({ topics: ["recreated"] });
    await kafka.createTopic("recreated");
    await publish(log, "recreated", "new");
    assert.deepEqual(await readAgain(), { found: ["new"], isTrimmed: false });
    await settlesAt(["old", "new"], async () => arrived);
  });

  it("counts a group's backlog, from the first event where it has no offset", async () => {
    await kafka.createTopic("work", 2);
    const log = await connect();
    for (const partition of [0, 0, 0, 1]) await publish(log, "work", "job", { partition });
    const topics = [{ name: "work", partitionOffsets: [{ partition: 0, offset: 1n }] }];
    await kafka.admin.alterConsumerGroupOffsets({ groupId: "ledger", topics });
    assert.deepEqual(await log.backlog("work", "ledger"), [
      { waiting: 2, position: 1 },
      { waiting: 1, position: -1 },
    ]);
    assert.deepEqual(await log.groups(), [{ name: "ledger", topics: ["work"] }]);
    await assert.rejects(log.backlog("work", "nobody"), /group nobody has never processed anything from topic work/);
  });

  it("verifies the broker's certificate and its name, and presents its own", async () => {
    const brokers = kafka.addressOf("SSL");
    await expectToWork("tls", { brokers, tls });
    for (const [wrong, says] of [
      [{ tls: { cert: tls.cert, key: tls.key } }, /certificate of Kafka .* is not trusted .* events\.kafka\.tls\.ca/],
      [{ tls, brokers: brokers.replace("127.0.0.1", "localhost") }, /certificate of Kafka .* is for other names/],
      [{ tls: { ca: tls.ca } }, /requires a client certificate .* events\.kafka\.tls\.cert/],
      [{}, /requires TLS/],
      [{ tls, brokers: kafka.brokers }, /may need other tls or sasl settings/],
    ] as const)
      await assert.rejects(connect({ brokers, ...wrong }), says);
  });

  for (const mechanism of ["plain", "scram-sha-256", "scram-sha-512"])
    it(`logs in by ${mechanism}, and names a wrong password or listener`, async () => {
      const right = { brokers: kafka.addressOf("SASL_SSL"), tls, sasl: { mechanism, ...user } };
      await expectToWork(mechanism, right);
      const sasl = { ...right.sasl, password: "mistyped" };
      await assert.rejects(connect({ ...right, sasl }), /refuses the login: wrong username, password/);
      await assert.rejects(connect({ ...right, brokers: kafka.addressOf("SSL") }), /doesn't offer this SASL mechanism/);
    });
});
