import assert from "node:assert/strict";
import { PodTally } from "../../../../runner/probes/shared/kubernetes/standing.ts";
import { rawPod } from "../../fake-kubernetes-api.ts";
import { podTarget, sampleClusterApi } from "../sample-cluster.ts";
import { watchCluster } from "../../../../runner/platform/kubernetes/watches.ts";
import type { HitTarget } from "../../../../runner/kinds/index.ts";

it("of hundreds of pods only those are looked at again of which there is news", async () => {
  const { clock, api } = sampleClusterApi();
  for (let index = 4; index <= 400; index += 1)
    api.put("pods", rawPod(`web-${index}`, { node: `node-${(index % 3) + 1}` }));
  const cluster = watchCluster({ api: async () => api, clock, note: () => {} });
  const [pods, nodes] = await clock.until(
    Promise.all([cluster.open({ collection: "pods" }), cluster.open({ collection: "nodes" })]),
  );
  const hits: HitTarget[] = [];
  let looks = 0;
  const keyOf = (): string => {
    looks += 1;
    return "all";
  };
  const tally = new PodTally({ context: { name: "mine", clock, hit: () => hits }, pods, nodes, keyOf });
  const goodAfter = async (change: () => void): Promise<[good: number, looks: number]> => {
    looks = 0;
    change();
    await clock.advance(50);
    return [tally.counts().get("all")!.good, looks];
  };
  assert.deepEqual(await goodAfter(() => {}), [400, 400]);
  assert.deepEqual(await goodAfter(() => api.put("pods", rawPod("web-7", { ready: false }))), [399, 1]);
  assert.deepEqual(await goodAfter(() => hits.push(podTarget("web-8"))), [398, 1]);
  assert.deepEqual(await goodAfter(() => api.remove("uid-web-9")), [397, 0]);
  assert.deepEqual(await goodAfter(() => hits.pop()), [398, 1]);
  tally.close();
  await clock.until(cluster.close());
});
