import assert from "node:assert/strict";
import { createMask, realClock } from "../../../../runner/core/index.ts";
import { connectEtcd } from "../../../../runner/platform/etcd/client.ts";
import { startServer } from "../http/server.ts";

const connect = (endpoints: string[], addresses: string[] = []) =>
  connectEtcd(
    { endpoints, clusterId: "1", prefix: "drills/" },
    { dns: { addresses: async () => addresses }, clock: realClock, userAgent: "test", mask: createMask() },
  );

describe("etcd's endpoints", () => {
  it("count once if they are listed twice, and never share a name", async () => {
    const hosts = ["a.test:2379", "A.test:2379/", "b.test:1", "b.test:2", "etcd.x.test:1", "etcd.y.test:1"];
    const fleet = await connect(hosts.map((host) => `http://${host}`));
    await fleet.close();
    assert.deepEqual(
      fleet.members.map(({ name }) => name),
      ["a", ...hosts.slice(2)],
    );
  });

  it("are reachable only if every address of one IP family is @linux", async () => {
    const server = await startServer(() => {});
    const found: boolean[] = [];
    for (const other of ["127.0.0.2", "::1"]) {
      const fleet = await connect([`http://a.test:${server.port}`], ["127.0.0.1", other]);
      found.push(await fleet.members[0]!.takesConnections(5_000));
      await fleet.close();
    }
    await server.close();
    assert.deepEqual(found, [false, true]);
  });
});
