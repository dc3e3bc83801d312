import assert from "node:assert/strict";
import endpoints from "../../../runner/probes/endpoints.ts";
import { openOnCluster, podTarget, rawSlice } from "./sample-cluster.ts";

describe("endpoints", () => {
  const select = { namespace: "shop", names: ["web"] };

  it("is good while the Service has enough ready addresses", async () => {
    const { ask, api, close, clock } = await openOnCluster(endpoints, { select, atLeast: 2 });
    api.put("endpointslices", rawSlice("web", [{ uid: "a" }, { uid: "b" }, { uid: "c", ready: false }]));
    await clock.advance(1);
    assert.equal((await ask()).value, "good");
    api.put("endpointslices", rawSlice("web", [{ uid: "a" }, { uid: "b", ready: false }]));
    await clock.advance(1);
    assert.equal((await ask()).why, "web: 1 of 2 ready");
    api.put("endpointslices", rawSlice("web", []));
    await clock.advance(1);
    assert.equal((await ask()).why, "web: 0 of 2 ready");
    await close();
  });

  it("does not count the address of a killed pod, nor those on a lost node", async () => {
    const { ask, context, close } = await openOnCluster(endpoints, { select, atLeast: 2 });
    context.hits.push(podTarget("web-1"));
    assert.equal((await ask()).value, "good");
    context.hits.push(podTarget("node-2", { kind: "node", id: "uid-node-2" }));
    assert.equal((await ask()).why, "web: 1 of 2 ready");
    await close();
  });

  it("refuses a Service that is not there, and a selection that names none", async () => {
    await assert.rejects(
      openOnCluster(endpoints, { select: { names: ["nosuch"] } }),
      /no EndpointSlice for nosuch: create a Service with a selector, for a Deployment with kubectl expose deployment nosuch/,
    );
    await assert.rejects(openOnCluster(endpoints), /select.names must list the Services/);
  });
});
