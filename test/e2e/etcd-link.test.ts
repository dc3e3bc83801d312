import assert from "node:assert/strict";
import { connectEtcd, type EtcdFleet } from "../../runner/platform/etcd/client.ts";
import { createMask, realClock as clock } from "../../runner/core/index.ts";
import { someEtcds } from "./etcds.ts";
import { startLocalEtcd, type LocalEtcd } from "./local-etcd.ts";
import { eventually } from "../eventually.ts";

for (const { name, program } of someEtcds)
  describe(`the connection to a member of ${name}`, () => {
    let first: LocalEtcd;
    let fleet: EtcdFleet;
    let port: number;
    let address: string | undefined;
    let lookUps = 0;
    const connectAt = (at: number | string): Promise<EtcdFleet> => {
      const addresses = async (): Promise<string[]> => {
        lookUps += 1;
        return address === undefined ? [] : [address];
      };
      const etcd = { endpoints: [`http://peer-1.test:${at}`], clusterId: "0", prefix: "firedrill/" };
      return connectEtcd(etcd, { dns: { addresses }, clock, userAgent: "firedrill/test", mask: createMask() });
    };
    before(async () => {
      first = await startLocalEtcd(1, { program });
      port = Number(new URL(first.endpoints[0]!).port);
    });
    beforeEach(async () => {
      address = "127.0.0.1";
      fleet = await connectAt(port);
    });
    afterEach(() => fleet.close());
    after(() => first.close());

    const member = () => fleet.members[0]!;
    const memberId = async (timeoutMs = 20_000): Promise<string> => (await member().status(timeoutMs)).memberId;

    async function untilAnswered(accept: (id: string) => boolean): Promise<void> {
      await eventually("the expected member to answer", async () => accept(await memberId(1000)), {
        withinMs: 40_000,
        everyMs: 20,
        retryErrors: true,
      });
    }

    it("follows a member to its new address while the old connection hangs", async () => {
      const old = await memberId();
      await first.pause(0);
      const second = await startLocalEtcd(1, { at: { host: "127.0.0.2", port }, program });
      try {
        address = "127.0.0.2";
        await untilAnswered((id) => id !== old);
      } finally {
        first.resume(0);
        await second.close();
      }
    });

    it("goes back to the old connection if the member was only silent", async () => {
      const old = await memberId();
      await first.pause(0);
      await assert.rejects(member().status(300), { kind: "silent" });
      first.resume(0);
      await untilAnswered((id) => id === old);
    });

    it("is not looked up again while the member answers", async () => {
      await memberId();
      const before = lookUps;
      for (let count = 0; count < 50; count += 1) await member().put("k", "v", 10_000);
      assert.equal(lookUps, before);
    });

    it("writes with a lease, reports the revision, and knows that a write to a dead member was never sent", async () => {
      const [store, lease] = [member().store("leased/"), "9223372036854775807"];
      await store.grant(lease, 60, 10_000);
      const { r } = await store.put("k", "v", lease, 10_000);
      assert.deepEqual((await store.get("k", {}, 10_000)).kv, ["v", r, r, 1, lease]);
      await assert.rejects(store.put("k", "v", "7", 10_000), {
        kind: "answered",
        message: /requested lease not found/,
      });
      await first.kill(0);
      await assert.rejects(member().status(5000));
      await assert.rejects(store.put("k", "w", undefined, 5000), { unsent: true });
      first.start(0);
      await untilAnswered(() => true);
    });

    it("fails at once while the name has no address, and connects once it has one", async () => {
      address = undefined;
      await assert.rejects(member().status(5000), { kind: "refused", message: "peer-1.test has no address" });
      address = "127.0.0.1";
      await untilAnswered(() => true);
    });

    it("is refused while nothing listens, and connects once something does", async () => {
      await memberId();
      await first.kill(0);
      await assert.rejects(member().status(5000), (error) =>
        ["refused", "lost"].includes((error as { kind: string }).kind),
      );
      first.start(0);
      await untilAnswered(() => true);
    });

    it("sees that a member's process is running, even without quorum", async () => {
      const three = await startLocalEtcd(3);
      const own = await connectAt(new URL(three.endpoints[0]!).port);
      const [one] = own.members;
      const answers = (): Promise<boolean> =>
        one!.status(100).then(
          () => true,
          () => false,
        );
      const askUntil = (what: string, is: () => boolean | Promise<boolean>) =>
        eventually(what, async () => (await is()) || answers().then(() => false), {
          withinMs: 40_000,
          everyMs: 20,
          show: () => JSON.stringify(one!.knocks!()),
        });
      try {
        await one!.status(10_000);
        await Promise.all([0, 1, 2].map((member) => three.kill(member)));
        await askUntil("a closed port", () => one!.knocks!().shutMs !== undefined);
        three.start(0);
        await askUntil("an open port", () => one!.knocks!().openMs !== undefined);
        const { shutMs, openMs } = one!.knocks!();
        assert.ok(shutMs! < openMs!);
        three.start(1);
        await askUntil("an answer", answers);
      } finally {
        await own.close();
        await three.close();
      }
    });
  });
