import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import { realClock as clock } from "../../../runner/core/clock.ts";
import { environmentSchema } from "../../../runner/environment/index.ts";
import { requireVerifiedTls } from "../../../runner/planning/index.ts";
import { tlsInForce } from "../../../runner/platform/default-tls.ts";
import type { DnsClient } from "../../../runner/platform/network.ts";
import { connectPostgres } from "../../../runner/platform/postgres/client.ts";
import { worldFor } from "../../world.ts";

describe("a login to another machine", () => {
  it("uses TLS unless the file says otherwise, and one on loopback doesn't", () => {
    for (const login of [{ username: "kim" }, { token: "t" }, { credentials: "a.creds" }, { sasl: {} }]) {
      assert.deepEqual(tlsInForce(login, ["localhost:1", "broker.example.com:1"]), {});
      assert.equal(tlsInForce({ ...login, tls: false }, ["broker.example.com:1"]), undefined);
      assert.equal(tlsInForce(login, ["localhost:1", "127.0.0.2:1", "[::1]:1"]), undefined);
    }
    assert.equal(tlsInForce({}, ["broker.example.com:1"]), undefined);
  });

  describe("at a PostgreSQL without TLS", () => {
    /** The error, and all that a server receives which declines TLS and ends any other connection. */
    async function attempt(settings: object, hasDefaultTls?: boolean) {
      let received = "";
      const server = createServer((socket) => {
        socket.on("error", () => socket.destroy());
        socket.on("data", (data) => {
          received += data.toString("latin1");
          socket.end("N");
        });
      }).listen(0, "127.0.0.1");
      await once(server, "listening");
      const url = `postgres://db.example.com:${(server.address() as AddressInfo).port}/drills`;
      const { postgres } = environmentSchema.parse({
        name: "bank",
        postgres: { main: { url, username: "kim", ...settings } },
      });
      const dns = { addresses: async () => ["127.0.0.1"] } as unknown as DnsClient;
      const client = connectPostgres(postgres!, { dns, clock });
      const error = await (await client.database("main", hasDefaultTls)).check().catch(String);
      client.close();
      server.close();
      return { error, received };
    }

    it("is not sent, and the error has the lines to add", async () => {
      const { error, received } = await attempt({});
      assert.doesNotMatch(received, /kim/);
      assert.match(error!, /under postgres\.main, add "tls: \{ ca: ca\.pem \}" .* or "tls: false"/);
    });

    it("is sent with tls: false, and to drop a table that was made without TLS", async () => {
      assert.match((await attempt({ tls: false })).received, /kim/);
      assert.match((await attempt({}, false)).received, /kim/);
    });
  });

  it("is refused for etcd if only a missing scheme would leave it unencrypted", async () => {
    const check = (endpoints: string, more: object = { username: "root", password: "a-password" }) =>
      requireVerifiedTls(worldFor({ etcd: { endpoints, clusterId: "1", ...more } }), {});
    await assert.rejects(check("etcd.example.com:2379"), /"endpoints: \[http:\/\/etcd\.example\.com:2379\]"/);
    await check("http://etcd.example.com:2379");
    await check("127.0.0.1:2379");
    await check("etcd.example.com:2379", {});
  });
});
