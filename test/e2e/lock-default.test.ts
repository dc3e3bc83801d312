// The lock that nobody has configured, between people who share nothing but the platform.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { Etcd3 } from "etcd3";
import { realClock } from "../../runner/core/index.ts";
import { addHold, localLockOf, releaseHolds, stopHolder } from "../../runner/recovery/index.ts";
import { takeIn } from "../runner/recovery/lock/any-store.ts";
import { lockOf, newMachine } from "../runner/recovery/lock/contenders.ts";
import { startLocalApiServer, type LocalApiServer } from "./local-api-server.ts";

const incident = { reason: "incident 42", by: "ada" };

describe("the default lock, on a real cluster", function () {
  this.timeout("4m");
  let server: LocalApiServer;
  let files: Record<"cluster" | "listing" | "namespace" | "etcd" | "both", { name: string } & Record<string, unknown>>;

  before(async () => {
    server = await startLocalApiServer();
    await server.call("POST", "/api/v1/namespaces", { metadata: { name: "shop" } });
    const uidOf = (name: string) => server.kubectl(["get", "namespace", name, "-o", "jsonpath={.metadata.uid}"]);
    const access = { kubeconfig: server.kubeconfig, context: "local" };
    const kubernetes = { ...access, clusterUid: await uidOf("kube-system") };
    const { endpoints } = server.etcd;
    const status = execFileSync("etcdctl", ["--endpoints", endpoints[0]!, "endpoint", "status", "-w", "fields"]);
    const etcd = { endpoints, clusterId: /"ClusterID" : (\d+)/.exec(status.toString())![1] };
    files = {
      cluster: { name: "a", kubernetes },
      listing: { name: "b", kubernetes: { ...kubernetes, namespaces: ["shop", "not-yet"] } },
      namespace: { name: "c", kubernetes: { ...access, namespaceUid: await uidOf("shop"), namespaces: ["shop"] } },
      etcd: { name: "d", etcd },
      both: { name: "e", kubernetes, etcd: { ...etcd, prefix: "drills/" } },
    };
  });
  after(() => server.close());

  for (const pair of [
    ["cluster", "listing"],
    ["listing", "namespace"],
    ["both", "etcd"],
  ] as const)
    it(`makes the files "${pair.join('" and "')}" take turns, and passes on their holds`, async () => {
      for (const [one, other] of [pair, pair.toReversed()].map((keys) => keys.map((key) => lockOf(files[key])))) {
        const lock = await takeIn(one!, "run-1");
        await assert.rejects(takeIn(other!, "run-2"), /run-1 .* is in progress/);
        await lock.release();
        await addHold(one!.hold, incident);
        await assert.rejects(takeIn(other!, "run-2"), /on hold: incident 42/);
        await releaseHolds(one!.hold, [incident]);
        await (await takeIn(other!, "run-2")).release();
      }
    });

  it("refuses somebody who may not use the Lease, with the lines to add", async () => {
    const kubeconfig = server.kubeconfigWith({ user: { token: "token-of-nobody" } });
    await assert.rejects(takeIn(lockOf({ kubernetes: { kubeconfig, context: "local" } }), "run-1"), {
      exitCode: 3,
      message: /Lease default\/firedrill.*resources: \[leases\].*lock: \{ lease: /s,
    });
  });

  it("sets no hold in another cluster than the file names", async () => {
    const kubernetes = { kubeconfig: server.kubeconfig, context: "local", clusterUid: "another" };
    await assert.rejects(addHold(lockOf({ kubernetes }).hold, incident), /but the environment file names another/);
    assert.equal(await lockOf(files.cluster).hold.read(), undefined);
    const etcd = { endpoints: server.etcd.endpoints, clusterId: "cafe" };
    await assert.rejects(addHold(lockOf({ etcd }).hold, incident), /but the environment file names cafe/);
  });

  it("stays with a run when etcd loses its key, as in a restore", async () => {
    const lock = await takeIn(lockOf(files.etcd), "run-1");
    const client = new Etcd3({ hosts: [...server.etcd.endpoints] });
    await client.delete().prefix("firedrill.dev/");
    client.close();
    await lock.renew(new AbortController().signal, true);
    assert.equal(lock.ended.aborted, false);
    await assert.rejects(takeIn(lockOf(files.etcd), "run-2"), /run-1 .* is in progress/);
    await lock.release();
  });

  it("lets a run go on, be stopped and be undone on its machine while the API and etcd are down", async () => {
    const here = newMachine();
    const store = lockOf(files.both, here);
    const lock = await takeIn(store, "run-1");
    await lock.mayBreak();
    await server.etcd.pause(0);
    try {
      await lock.renew(new AbortController().signal, true);
      await lock.mayBreak([{ fault: "repeat", byHand: "" }]);
      assert.equal(lock.ended.aborted, false);
      await assert.rejects(takeIn(lockOf(files.both, here), "sweep-1", { restoring: true }), /is in progress/);
      const leaving = once(lock.ended, "abort").then(() => lock.leave());
      const { outcome } = await stopHolder({ store: localLockOf(store)!, clock: realClock, by: "ada" });
      await leaving;
      assert.equal(outcome.code, "left");
      const undo = await takeIn(lockOf(files.both, here), "run-1", { restoring: true, undoing: true });
      server.etcd.resume(0);
      await undo.release();
    } finally {
      server.etcd.resume(0);
    }
  });
});
