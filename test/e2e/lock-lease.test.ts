import assert from "node:assert/strict";
import { recoveryWords } from "../../reports/words/endings.ts";
import { realClock } from "../../runner/core/clock.ts";
import type { KubernetesConnection } from "../../runner/platform/kubernetes/connection.ts";
import { lockStore, takeLock, type LockStore } from "../../runner/recovery/index.ts";
import type { World } from "../../runner/platform/world.ts";
import { describeLocks } from "../runner/recovery/lock/any-store.ts";
import { sampleEnvironment } from "../runner/sample-platform.ts";
import { connectTo } from "./kubernetes-clients.ts";
import { sharedApiServer, type LocalApiServer } from "./local-api-server.ts";

let server: Promise<LocalApiServer> | undefined;
let leases = 0;

async function open(): Promise<{
  store: LockStore;
  connection: KubernetesConnection;
  name: string;
  end: () => Promise<void>;
}> {
  const { kubeconfig } = await (server ??= sharedApiServer());
  const client = await connectTo(kubeconfig);
  const { connection } = client;
  const name = `lock-${(leases += 1)}`;
  const world = { kubernetes: async () => client } as unknown as World;
  return {
    store: lockStore(sampleEnvironment({ lock: { lease: { namespace: "default", name } } }), world, realClock),
    connection,
    name,
    end: () => connection.close(),
  };
}

describeLocks("in a Lease", open);

describe("the lock of an environment in a Lease", () => {
  it("is a standard Lease, and leaves another tool's alone", async () => {
    const { store, connection, name, end } = await open();
    const folder = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
    const call = { resource: "leases", namespace: "default", name };
    const lock = await takeLock({
      words: recoveryWords,
      environment: sampleEnvironment(),
      store,
      run: "run-1",
      folder: "/runs/run-1",
      clock: realClock,
    });
    const { spec } = await connection.request<{ spec: Record<string, unknown> }>({
      ...call,
      verb: "get",
      path: `${folder}/${name}`,
    });
    assert.deepEqual([spec.holderIdentity, spec.leaseDurationSeconds], ["run-1", 60]);
    await lock.release();

    const body = {
      apiVersion: "coordination.k8s.io/v1",
      kind: "Lease",
      metadata: { name, namespace: "default" },
      spec: { holderIdentity: "someone" },
    };
    await connection.request({ ...call, verb: "create", method: "POST", path: folder, body });
    await assert.rejects(
      takeLock({
        words: recoveryWords,
        environment: sampleEnvironment(),
        store,
        run: "run-1",
        folder: "/x",
        clock: realClock,
      }),
      /not created by firedrill/,
    );
    await end();
  });
});
