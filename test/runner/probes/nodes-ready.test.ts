import assert from "node:assert/strict";
import nodesReady from "../../../runner/probes/nodes-ready.ts";
import { openOnCluster, podTarget, rawNode } from "./sample-cluster.ts";

describe("nodes-ready", () => {
  it("is good while as many are ready as when the run began; a node that says nothing is not", async () => {
    const { ask, api, close, clock } = await openOnCluster(nodesReady);
    assert.equal((await ask()).value, "good");
    api.put("nodes", rawNode(2, { ready: false }));
    await clock.advance(1);
    assert.equal((await ask()).why, "2 of 3 ready");
    await close();
  });

  it("is not good for ever because none was ready when the run began", async () => {
    const { ask, close } = await openOnCluster(
      nodesReady,
      { select: { names: ["node-1"] } },
      { before: (cluster) => cluster.put("nodes", rawNode(1, { ready: false })) },
    );
    assert.equal((await ask()).why, "0 of 1 ready");
    await close();
  });

  it("counts the node that replaced a lost one, and not the lost one, which looks ready for long", async () => {
    const { ask, api, context, close, clock } = await openOnCluster(nodesReady);
    context.hits.push(podTarget("worker", { kind: "instance", id: "i-2" }));
    assert.equal((await ask()).why, "2 of 3 ready");
    api.put("nodes", rawNode(2, { name: "node-9", instance: "i-9" }));
    await clock.advance(1);
    assert.equal((await ask()).value, "good");
    await close();
  });

  it("looks only at the nodes that are meant", async () => {
    for (const select of [
      { zone: "eu-west-1a" },
      { notZone: "eu-west-1b" },
      { names: ["node-1"] },
      { labels: { "topology.kubernetes.io/zone": "*-1a" } },
    ]) {
      const { ask, api, close, clock } = await openOnCluster(nodesReady, { select });
      api.put("nodes", rawNode(2, { ready: false }));
      await clock.advance(1);
      assert.equal((await ask()).value, "good", JSON.stringify(select));
      api.put("nodes", rawNode(1, { ready: false }));
      await clock.advance(1);
      assert.equal((await ask()).value, "bad", JSON.stringify(select));
      await close();
    }
  });

  it("refuses a selection that matches nothing", async () => {
    await assert.rejects(openOnCluster(nodesReady, { select: { names: ["nosuch"] } }), /nosuch.*matches no node/);
  });
});
