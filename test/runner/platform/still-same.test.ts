import assert from "node:assert/strict";
import { otherCluster } from "../../../runner/platform/etcd/failure.ts";
import { provenOther } from "../../../runner/platform/index.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { simulatedClock } from "../simulated-clock.ts";

describe("the identity check before an undo", () => {
  const environment = sampleEnvironment({ kubernetes: { kubeconfig: "/config", context: "a", clusterUid: "ours" } });

  async function check(answer: <T>(other: T) => Promise<T>) {
    const clock = simulatedClock();
    const startMs = clock.now();
    const clients = {
      environment,
      sts: async () => ({ accountId: () => answer("999999999999") }),
      kubernetes: async () => ({ clusterUid: () => answer("theirs") }),
      etcd: async () => ({ statuses: () => answer([otherCluster("beef")]) }),
    };
    const reasons = await clock.until(provenOther(clients, clock, ["aws", "kubernetes", "etcd"]));
    return { reasons, tookMs: clock.now() - startMs };
  }

  it("names each platform that answers as another", async () => {
    const { reasons } = await check(async (other) => other);
    assert.match(reasons.join("\n"), /account 999999999999.*\n.*cluster theirs.*\n.*etcd cluster beef/);
  });

  it("lets the undo go ahead if the fault has taken the APIs away", async () => {
    assert.deepEqual(await check(() => Promise.reject(new Error("refused"))), { reasons: [], tookMs: 0 });
    assert.deepEqual(await check(() => new Promise(() => {})), { reasons: [], tookMs: 2_000 });
  });
});
