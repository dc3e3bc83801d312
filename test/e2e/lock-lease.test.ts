import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { addHold } from "../../runner/recovery/index.ts";
import { describeLock } from "../runner/recovery/lock/any-lock.ts";
import { takeIn } from "../runner/recovery/lock/any-store.ts";
import { lockOf, newMachine } from "../runner/recovery/lock/contenders.ts";
import { sharedApiServer, type LocalApiServer } from "./local-api-server.ts";

let server: Promise<LocalApiServer> | undefined;

async function newKeys() {
  const { kubeconfig } = await (server ??= sharedApiServer());
  return {
    kubernetes: { kubeconfig, context: "local" },
    lock: { lease: { namespace: "default", name: randomUUID() } },
  };
}

describeLock("in a Lease", newKeys);

describe("a Lease as the lock", () => {
  it("is a standard Lease, and leaves another tool's alone", async () => {
    const keys = await newKeys();
    const { name } = keys.lock.lease;
    const kubectl = (words: string, input = ""): string =>
      execFileSync("kubectl", ["--kubeconfig", keys.kubernetes.kubeconfig, ...words.split(" ")], { input }).toString();
    const lock = await takeIn(lockOf(keys), "run-1");
    assert.equal(
      kubectl(`get lease ${name} -o jsonpath={.spec.holderIdentity},{.spec.leaseDurationSeconds}`),
      "run-1,60",
    );
    await lock.release();

    const spec = { holderIdentity: "someone" };
    kubectl(
      "create -f -",
      JSON.stringify({ apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata: { name }, spec }),
    );
    await assert.rejects(takeIn(lockOf(keys), "run-1"), /not created by firedrill/);
  });

  it("honours a hold from before the environment file named a cluster", async () => {
    const here = newMachine();
    await addHold(lockOf({}, here).hold, { reason: "incident 42", by: "ada" });
    await assert.rejects(takeIn(lockOf(await newKeys(), here), "run-1"), /on hold: incident 42/);
  });
});
