import assert from "node:assert/strict";
import podsGone from "../../../runner/probes/pods-gone.ts";
import { openOnCluster, podTarget } from "./sample-cluster.ts";

describe("pods-gone", () => {
  it("is bad while a killed pod is still there, and tells which", async () => {
    const { ask, api, context, close, clock } = await openOnCluster(podsGone, { select: { namespace: "shop" } });
    assert.equal((await ask()).value, "good");
    context.hits.push(podTarget("web-2"));
    assert.deepEqual(await ask(), { value: "bad", why: "not gone yet: web-2", tookMs: 0 });
    api.remove("uid-web-2");
    await clock.advance(1);
    assert.equal((await ask()).value, "good");
    await close();
  });

  it("asks it too of the pods of a lost machine, and not of those that were only signalled", async () => {
    const { ask, context, close } = await openOnCluster(podsGone);
    context.hits.push(podTarget("web-1", { survives: true }));
    assert.equal((await ask()).value, "good");
    context.hits.push(podTarget("worker", { kind: "instance", id: "i-3" }));
    assert.equal((await ask()).why, "not gone yet: web-3");
    await close();
  });
});
