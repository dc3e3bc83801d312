import assert from "node:assert/strict";
import { realClock } from "../../../runner/core/clock.ts";
import { clientOn } from "../../../runner/platform/kubernetes/client.ts";
import { whichPlatform } from "../../../runner/platform/which-platform.ts";
import type { World } from "../../../runner/platform/world.ts";
import { sampleEnvironment, samplePlatform } from "../sample-platform.ts";
import { connectTo, startKubernetesServer } from "./kubernetes/server.ts";

describe("what a platform is told by", () => {
  it("is whose it is, and of a lab, which is made anew each time, what it consists of", async function () {
    this.timeout(30_000);
    const server = await startKubernetesServer((asked) => ({
      status: asked.path === "/version" ? 200 : 404,
      body: { gitVersion: "v1.34.1", gitCommit: "93248f9ae092f571eb870b7664c534bfc7d00f03" },
    }));
    const client = clientOn(await connectTo(server.kubeconfig, "lab", () => {}));
    try {
      const of = (own: object): Promise<Readonly<Record<string, string>>> => {
        const world = {
          environment: sampleEnvironment({ kubernetes: { kubeconfig: server.kubeconfig, context: "lab" }, ...own }),
          kubernetes: async () => client,
        } as unknown as World;
        return whichPlatform(
          world,
          { inventory: samplePlatform(), identity: { accountId: "123", etcdClusterId: "cafe", clusterUid: undefined } },
          "1.0.0",
          realClock,
        );
      };
      assert.deepEqual(await of({}), { "AWS account": "123", "etcd cluster": "cafe" });
      assert.deepEqual(await of({ enter: { pid: 1, startTime: 1 } }), {
        "the lab of firedrill": "1.0.0",
        etcd: "3.4.23",
        Kubernetes: "v1.34.1 (93248f9)",
      });
    } finally {
      await client.close();
      await server.close();
    }
  });
});
