import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import { realClock } from "../../../../runner/core/clock.ts";
import type { EtcdConnection } from "../../../../runner/platform/etcd/connection.ts";
import { EtcdFailure, TlsFailure } from "../../../../runner/platform/etcd/failure.ts";
import { EtcdLink } from "../../../../runner/platform/etcd/link.ts";

describe("a link to an etcd member", () => {
  it("never calls a lost write unsent because new connections fail their handshake", async () => {
    const port = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
    await once(port, "listening");
    const redialled = Promise.withResolvers<void>();
    let [isDialled, writes] = [false, 0];
    const connection = {
      greet: () => (writes === 0 ? Promise.resolve() : new Promise(() => {})),
      put: async () => {
        if (writes++ > 0) await redialled.promise.then(() => realClock.sleep(1));
        throw new EtcdFailure("lost", "connection lost");
      },
      close() {},
    } as unknown as EtcdConnection;
    const link = new EtcdLink({
      endpoint: new URL(`https://member.test:${(port.address() as AddressInfo).port}`),
      dns: { addresses: async () => ["127.0.0.1"] },
      clock: realClock,
      async dial() {
        if (isDialled) redialled.resolve();
        if (isDialled) throw new TlsFailure("its certificate has expired", {});
        isDialled = true;
        return connection;
      },
    });
    try {
      await assert.rejects(link.put(Buffer.alloc(0), 10_000), { unsent: false });
      await assert.rejects(link.put(Buffer.alloc(0), 10_000), { unsent: false, message: /expired/ });
    } finally {
      link.close();
      port.close();
    }
  });
});
