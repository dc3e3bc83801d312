import assert from "node:assert/strict";
import workloadAvailable from "../../../runner/probes/workload-available.ts";
import { openOnCluster, rawDeployment } from "./sample-cluster.ts";

const web = { namespace: "shop", labels: { app: "web" } };

describe("workload-available", () => {
  it("names what is missing, in the order in which it comes back", async () => {
    const { ask, api, close, clock } = await openOnCluster(workloadAvailable, { select: web });
    assert.equal((await ask()).value, "good");
    const steps: [object, string | undefined][] = [
      [{ generation: 2, observed: 1 }, "deployment/web: its controller has not processed the latest change"],
      [{ updated: 1 }, "deployment/web: 1 of 3 up to date"],
      [{ all: 4 }, "deployment/web: 1 still on an older version"],
      [{ ready: 2 }, "deployment/web: 2 of 3 ready"],
      [{ available: 1 }, "deployment/web: 1 of 3 available"],
      [{}, undefined],
    ];
    for (const [says, why] of steps) {
      api.put("deployments", rawDeployment("web", 3, says));
      await clock.advance(1);
      assert.equal((await ask()).why, why);
    }
    api.remove("uid-deployment-web");
    await clock.advance(1);
    assert.equal((await ask()).why, "deployment/web is gone");
    await close();
  });

  it("is content with the part that was asked for, of whatever version", async () => {
    const { ask, api, close, clock } = await openOnCluster(workloadAvailable, {
      select: { owner: "deployment/web" },
      atLeast: 2,
    });
    api.put("deployments", rawDeployment("web", 3, { ready: 2, updated: 1 }));
    await clock.advance(1);
    assert.equal((await ask()).value, "good");
    api.put("deployments", rawDeployment("web", 3, { ready: 1 }));
    await clock.advance(1);
    assert.equal((await ask()).why, "deployment/web: 1 of 2 ready");
    await close();
  });

  it("follows a DaemonSet by its own numbers", async () => {
    const { api, close, open, clock } = await openOnCluster(workloadAvailable, { select: web });
    void open;
    api.put("daemonsets", {
      metadata: { name: "agent", uid: "uid-agent", generation: 1, labels: { app: "web" } },
      spec: { template: { metadata: { labels: { app: "agent" } } } },
      status: {
        desiredNumberScheduled: 3,
        updatedNumberScheduled: 3,
        numberReady: 2,
        numberAvailable: 2,
        observedGeneration: 1,
      },
    });
    await clock.advance(1);
    assert.equal(
      (await clock.until(open.streams[0]!.ask(new AbortController().signal))).why,
      "daemonset/agent: 2 of 3 ready",
    );
    await close();
  });

  it("refuses a selection that matches nothing", async () => {
    await assert.rejects(
      openOnCluster(workloadAvailable, { select: { names: ["nosuch"] } }),
      /nosuch.*matches no Deployment, StatefulSet or DaemonSet/,
    );
  });
});
