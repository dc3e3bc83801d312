import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { realClock } from "../../runner/core/index.ts";
import { libraryAt } from "../../runner/platform/etcd/library.ts";
import { encodePut, openGrpcSession } from "../../runner/platform/etcd/session.ts";
import { eventually, settlesAt } from "../eventually.ts";
import { afterTest, put, setVariable, tempFolder, freePorts } from "../scratch.ts";
import { worldFor } from "../world.ts";
import { createAuthority } from "./certificates.ts";
import { openWire } from "./cut-connections.ts";
import { someEtcds } from "./etcds.ts";
import { startLocalEtcd, type LocalEtcd } from "./local-etcd.ts";

const patientMs = 10_000;

async function connect(endpoint: string, settings: object = {}) {
  const world = worldFor({ etcd: { endpoints: [endpoint], clusterId: "0", ...settings } });
  afterTest(() => world.close());
  const member = (await world.etcd()).members[0]!;
  return { member, store: member.store("") };
}

/** How many calls of this method the first member has received, by its own metrics. */
async function received({ endpoints }: LocalEtcd, method: string): Promise<number> {
  const metrics = await (await fetch(`${endpoints[0]}/metrics`)).text();
  return Number(new RegExp(`^grpc_server_started_total\\{grpc_method="${method}".* (\\d+)$`, "m").exec(metrics)![1]);
}

for (const { name, program, etcdctl } of someEtcds)
  describe(`the client's settings, against ${name}`, () => {
    async function start(size: number, options: Parameters<typeof startLocalEtcd>[1] = {}) {
      const etcd = await startLocalEtcd(size, { program, ...options });
      afterTest(() => etcd.close());
      return { etcd, url: etcd.endpoints[0]! };
    }

    it("without a quorum, no write is acknowledged, and only a serializable read is answered", async () => {
      const { etcd, url } = await start(2);
      const { member, store } = await connect(url);
      await member.put("k", "1", patientMs);
      await etcd.pause(1);
      assert.equal((await store.get("k", { serializable: true }, patientMs)).kv?.[0], "1");
      const calls = [
        member.put("k", "2", 1_000),
        member.keys("k", 1_000),
        store.get("k", {}, 1_000),
        store.range("k", "l", {}, 1_000),
        store.txn([], [["get", "k"]], [], 1_000),
        store.delete("k", 1_000),
      ];
      await Promise.all(calls.map((call) => assert.rejects(call, /no answer|timed out|leader|deadline/)));
      const counts = ["Put", "Range", "Txn", "DeleteRange"].map((method) => received(etcd, method));
      assert.deepEqual(await Promise.all(counts), [2, 4, 1, 1]);
    });

    it("a call that etcd cancels at its deadline counts as unanswered, not as a lost connection", async () => {
      const { etcd, url } = await start(2);
      const { member, store } = await connect(url);
      await store.get("k", {}, patientMs);
      await etcd.pause(1);
      // Either side may notice the deadline first, so it takes many calls to see both orders.
      for (let round = 0; round < 20; round += 1) {
        const calls = Array.from({ length: 30 }).flatMap(() => [store.get("k", {}, 100), member.put("k", "1", 100)]);
        await Promise.all(calls.map((call) => assert.rejects(call, /no answer|timed out|leader|deadline/)));
      }
    });

    // protobuf leaves out a field or an enum's name that it doesn't know.
    it("revisions, leases and every comparison of a transaction reach the server", async () => {
      const { store } = await connect((await start(1)).url);
      await store.grant("7", 600, patientMs);
      await store.put("other", "", undefined, patientMs);
      const create = (await store.put("k", "old", undefined, patientMs)).r;
      const mod = (await store.txn([], [["put", "k", "5", "7"]], [], patientMs)).r;
      assert.equal((await store.get("k", { at: create }, patientMs)).kv?.[0], "old");
      const actual = { value: 5, version: 2, create, mod, lease: 7 };
      const holdsFor = { "=": [0], "!=": [-1, 1], "<": [1], ">": [-1] };
      for (const target of ["value", "version", "create", "mod", "lease"] as const)
        for (const relation of ["=", "!=", "<", ">"] as const)
          for (const offset of [-1, 0, 1]) {
            const compare = ["k", target, relation, String(actual[target] + offset)] as const;
            const { succeeded } = await store.txn([compare], [], [], patientMs);
            assert.equal(succeeded, holdsFor[relation].includes(offset), compare.join(" "));
          }
    });

    it("a write whose connection breaks is not sent again", async () => {
      const { etcd, url } = await start(2);
      const wire = await openWire(Number(new URL(url).port));
      afterTest(() => wire.close());
      const { member, store } = await connect(`http://127.0.0.1:${wire.port}`);
      await member.keys("k", patientMs);
      await etcd.pause(1);
      const writes = [member.put("k", "1", patientMs), store.txn([], [["put", "k", "2"]], [], patientMs)];
      const failed = Promise.all(writes.map((write) => assert.rejects(write, { unsent: false })));
      const counts = () => Promise.all([received(etcd, "Put"), received(etcd, "Txn")]);
      await settlesAt([1, 1], counts);
      wire.cut();
      await failed;
      await eventually("a new connection", () => member.status(patientMs).catch(() => false));
      assert.deepEqual(await counts(), [1, 1]);
    });

    it("each call to a frozen member ends at its deadline, and no circuit breaker outlasts the freeze", async () => {
      const { etcd, url } = await start(1);
      const { member, store } = await connect(url);
      await member.keys("k", patientMs);
      await etcd.pause(0);
      const calls = [
        member.status(200),
        member.put("k", "1", 200),
        member.hash(1, 200),
        member.members(200),
        member.alarms(200),
        member.defragment(200),
        member.keys("k", 200),
        store.delete("k", 200),
        store.txn([], [], [], 200),
        store.grant("7", 60, 200),
        store.revoke("7", 200),
        store.watch({ from: [1] }, { told() {}, ended() {} }, 200),
      ];
      await Promise.all(calls.map((call) => assert.rejects(call, { kind: "silent" })));
      etcd.resume(0);
      await member.keys("k", patientMs);
    });

    it("a read with a revoked token is repeated once, with a new one", async () => {
      const { etcd, url } = await start(1);
      const password = "correct-horse-battery";
      const admin = (...args: string[]) =>
        execFileSync(etcdctl, ["--endpoints", url, ...args], { stdio: "pipe", input: password });
      admin("user", "add", `root:${password}`);
      admin("auth", "enable");
      const { member } = await connect(url, { username: "root", password });
      await member.put("k", "1", patientMs);
      admin("--user", `root:${password}`, "user", "passwd", "root", "--interactive=false");
      const keys = await member.keys("k", patientMs).catch(String);
      assert.deepEqual([keys, await received(etcd, "Range")], [["k"], 2]);
    });

    // Each by itself, as the first one to fail would hide the other.
    it("both connections verify the CA and the name or address, and ignore gRPC's proxy", async () => {
      const [folder, [plain, port, closed], { ca, issue }] = [
        tempFolder(),
        await freePorts(3),
        await createAuthority(),
      ];
      const { cert, key } = await issue("CN=etcd", ["etcd", "127.0.0.1"]);
      const { etcd } = await start(1, {
        at: { host: "127.0.0.1", port: plain! },
        flags: [
          `--listen-client-urls=http://127.0.0.1:${plain},https://127.0.0.1:${port},https://127.0.0.2:${port}`,
          `--cert-file=${put(folder, "cert", cert)}`,
          `--key-file=${put(folder, "key", key)}`,
        ],
      });
      setVariable("grpc_proxy", `http://127.0.0.1:${closed}`);
      setVariable("no_grpc_proxy", "none.test");
      for (const [host, address, trusted, status] of [
        ["etcd", "127.0.0.2", ca, "fulfilled"],
        ["127.0.0.1", "127.0.0.1", ca, "fulfilled"],
        ["other.test", "127.0.0.1", ca, "rejected"],
        ["127.0.0.2", "127.0.0.2", ca, "rejected"],
        ["etcd", "127.0.0.1", (await createAuthority()).ca, "rejected"],
      ] as const) {
        const tls = { ca: Buffer.from(trusted), cert: undefined, key: undefined };
        const to = { endpoint: new URL(`https://${host}:${port}`), address, tls, clock: realClock, userAgent: "test" };
        const [session, library, k] = [openGrpcSession({ ...to, port: port! }), libraryAt(to), Buffer.from("k")];
        afterTest(() => (session.close(), library.close()));
        const results = await Promise.allSettled([
          session.ask("/etcdserverpb.KV/Put", encodePut(k, k), patientMs, undefined),
          library.call(patientMs, {}, ({ kv }, options) => kv.range({ key: k }, options)),
        ]);
        assert.partialDeepStrictEqual(results, [{ status }, { status }], host);
      }
      assert.deepEqual([await received(etcd, "Put"), await received(etcd, "Range")], [2, 2]);
    });
  });
