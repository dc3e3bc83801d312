import assert from "node:assert/strict";
import { createHash, createHmac } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { JetStreamManager } from "@nats-io/jetstream";
import { credsAuthenticator, type ConnectionOptions } from "@nats-io/transport-node";
import { realClock as clock } from "../../runner/core/clock.ts";
import { readStream } from "../../runner/platform/events/nats-reader.ts";
import { tempFolder, put } from "../scratch.ts";
import { worldFor } from "../world.ts";
import { writeCertificates } from "./certificates.ts";
import { startMockKafka } from "./local-kafka.ts";
import { makeStream, startLocalNats } from "./local-nats.ts";
import { writeAccounts } from "./nats-accounts.ts";
import { eventually, patiently } from "../eventually.ts";

const folder = tempFolder();
await writeCertificates(folder, ["127.0.0.1", "localhost"]);
const [ca, cert, key] = ["ca.pem", "cert.pem", "key.pem"].map((name) => join(folder, name)) as [string, string, string];
const secretAccessKey = "a-secret-of-aws";
const aws = {
  region: "eu-west-1",
  accountId: "123456789012",
  credentials: { accessKeyId: "AKIDEXAMPLE", secretAccessKey },
};

describe("an event log with authentication", () => {
  function worldOf(events: object) {
    return worldFor({ aws, events: { topics: ["drills*"], ...events } });
  }

  /** Publishes, and reads it back. */
  async function expectToWork(events: object, topic: string): Promise<void> {
    const world = worldOf(events);
    const log = await world.events();
    const texts = Array.from({ length: 20 }, (_, n) => `event ${n}`);
    const arrived: string[] = [];
    const reader = await log.read(topic, (text) => arrived.push(text));
    const answers = await Promise.all(
      texts.map((text, n) => new Promise((resolve) => log.publish({ topic, key: `${n}`, text }, resolve))),
    );
    assert.deepEqual(new Set(answers), new Set([undefined]));
    await eventually("all events", () => arrived.length >= texts.length, patiently);
    assert.deepEqual(arrived.toSorted(), texts.toSorted());
    await reader.stop();
    await world.close();
  }

  async function expectRefusal(events: object, says: RegExp): Promise<void> {
    const world = worldOf(events);
    await assert.rejects(world.events(), says);
    await world.close();
  }

  const accounts = writeAccounts(folder);
  const user = { username: "drill", password: "what-drill-knows" };
  const tlsFlags = ["--jetstream", "--tls", "--tlscert", cert, "--tlskey", key, "--tlscacert", ca];
  const nats: {
    by: string;
    flags: readonly string[];
    access: ConnectionOptions;
    settings: object;
    wrong: object;
    says?: RegExp;
  }[] = [
    {
      by: "a password",
      flags: ["--jetstream", "--user", user.username, "--pass", user.password],
      access: { user: user.username, pass: user.password },
      settings: user,
      wrong: { ...user, password: "guessed" },
    },
    {
      by: "a token",
      flags: ["--jetstream", "--auth", "what-it-takes"],
      access: { token: "what-it-takes" },
      settings: { token: "what-it-takes" },
      wrong: { token: "guessed" },
    },
    {
      by: "a .creds file",
      flags: accounts.flags,
      access: { authenticator: credsAuthenticator(readFileSync(accounts.credentials)) },
      settings: { credentials: accounts.credentials },
      wrong: {},
    },
    {
      by: "TLS",
      flags: tlsFlags,
      access: { tls: { caFile: ca } },
      settings: { tls: { ca } },
      wrong: { tls: {} },
      says: /the certificate of NATS at .* is not trusted .*; check events\.nats\.tls\.ca/,
    },
    {
      by: "a certificate",
      flags: [...tlsFlags, "--tlsverify"],
      access: { tls: { caFile: ca, certFile: cert, keyFile: key } },
      settings: { tls: { ca, cert, key } },
      wrong: { tls: { ca } },
      says: /requires a client certificate/,
    },
  ];
  for (const {
    by,
    flags,
    access,
    settings,
    wrong,
    says = /refuses the login: wrong password, token or credentials/,
  } of nats) {
    it(`NATS, by ${by}`, async () => {
      const local = await startLocalNats(1, flags, access);
      await makeStream(local, "drills", 1);
      await expectToWork({ nats: { servers: local.servers, ...settings } }, "drills.one");
      await expectRefusal({ nats: { servers: local.servers, ...wrong } }, says);
      await local.close();
    });
  }

  it("NATS, where consumers may not be deleted: that is tried only once", async () => {
    const config = put(
      folder,
      "permissions.conf",
      'authorization: { users: [{ user: drill, password: drill, permissions: { publish: { deny: "$JS.API.CONSUMER.DELETE.>" } } }] }',
    );
    const local = await startLocalNats(1, ["--jetstream", "--config", config], { user: "drill", pass: "drill" });
    await makeStream(local, "drills", 1);
    const { manager } = local;
    const refusals: unknown[] = [];
    const watched = {
      streams: manager.streams,
      jetstream: () => manager.jetstream(),
      consumers: {
        delete: (stream: string, name: string) =>
          manager.consumers.delete(stream, name).catch((error: unknown) => {
            refusals.push(error);
            throw error;
          }),
      },
    } as unknown as JetStreamManager;
    const { stop } = await readStream({
      manager: watched,
      topic: "drills.one",
      stream: "drills",
      clock,
      arrived: () => {},
    });
    await stop();
    assert.match(
      refusals.join(),
      /^RequestError: Permissions Violation for Publish to "\$JS\.API\.CONSUMER\.DELETE\.drills\.[^"]+"$/,
    );
    await local.close();
  });

  it("Kafka, by MSK's IAM", async () => {
    const local = await startMockKafka("drills", {
      tls: { cert: readFileSync(cert), key: readFileSync(key) },
      login: isSignedForMsk,
    });
    const kafka = { brokers: local.brokers, tls: { ca } };
    await expectToWork({ kafka: { ...kafka, sasl: { mechanism: "aws-iam" } } }, "drills");
    await expectRefusal({ kafka }, /Kafka can't be reached at .* may need other tls or sasl settings/);
    await local.close();
  });
});

/** Whether a token is a request URL that this identity signed with AWS Signature Version 4. */
function isSignedForMsk(token: string): boolean {
  const { hostname, searchParams } = new URL(Buffer.from(token, "base64url").toString());
  const { "X-Amz-Signature": signature, "User-Agent": _, ...signed } = Object.fromEntries(searchParams);
  const { "X-Amz-Date": date = "", "X-Amz-Credential": credential = "" } = signed;
  const [, ...scope] = credential.split("/");
  const hash = (text: string): string => createHash("sha256").update(text).digest("hex");
  const query = Object.entries(signed)
    .map((pair) => pair.map(encodeURIComponent).join("="))
    .toSorted()
    .join("&");
  const request = ["GET", "/", query, `host:${hostname}`, "", "host", hash("")].join("\n");
  const text = ["AWS4-HMAC-SHA256", date, scope.join("/"), hash(request)].join("\n");
  const signingKey = scope.reduce<string | Buffer>(
    (parent, part) => createHmac("sha256", parent).update(part).digest(),
    `AWS4${secretAccessKey}`,
  );
  return (
    signed.Action === "kafka-cluster:Connect" &&
    createHmac("sha256", signingKey).update(text).digest("hex") === signature
  );
}
