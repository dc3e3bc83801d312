// The route drills are killed in routes.test.ts.
import assert from "node:assert/strict";
import type { V1DeploymentList, V1Pod } from "@kubernetes/client-node";
import { api, until, useCluster } from "./cluster/index.ts";
import { hasProxy } from "./mesh/index.ts";
import { argsOf, restoring, setUp, type Platform } from "./mesh/trial.ts";
import { isReady } from "./mesh/witness.ts";

type Sign = (platform: Platform, before: readonly V1Pod[]) => Promise<boolean>;

const anyPod =
  (test: (pod: V1Pod, before: V1Pod | undefined) => boolean): Sign =>
  async ({ shop }, before) =>
    (await shop.pods("app=web")).some((pod) =>
      test(
        pod,
        before.find((old) => old.metadata!.uid === pod.metadata!.uid),
      ),
    );
const restarts = (pod: V1Pod | undefined) => pod?.status?.initContainerStatuses?.at(-1)?.restartCount;
const newPod = anyPod((_, before) => !before);

/** Each drill, and what shows that it is in the middle of its faults. */
const drills: Record<string, Sign> = {
  "mesh-proxy-kill": anyPod((pod, before) => restarts(pod) !== restarts(before)),
  "mesh-proxy-frozen": anyPod((pod) => !isReady(pod)),
  "mesh-discovery-down": newPod,
  "mesh-identity-down": newPod,
  "mesh-injector-down": anyPod((pod) => !hasProxy(pod)),
  "mesh-control-plane-restart": async ({ mesh }) => !(await mesh.controlPlane.pods()).every(isReady),
};

describe("on linkerd, after SIGKILL", function () {
  this.timeout("10m");
  useCluster();
  let platform: Platform;
  before(async () => {
    platform = await setUp("linkerd", {});
  });

  const rows = [
    ...Object.keys(drills).map((drill) => [drill, "the watchdog"] as const),
    ["mesh-injector-down", "recover"] as const,
  ];
  for (const [drill, who] of rows)
    it(`in ${drill}, ${who} leaves the control plane as it was, and every pod with its proxy`, async () => {
      const { shop, mesh, user, client } = platform;
      const hasMarks = async (): Promise<boolean> => {
        const { items } = await api<V1DeploymentList>(`/apis/apps/v1/namespaces/${mesh.controlPlane.name}/deployments`);
        return [...items, ...(await shop.pods("app=web"))]
          .flatMap(({ metadata }) => Object.keys(metadata!.annotations ?? {}))
          .some((key) => /^firedrill\.dev\/(?!restarted-by)/.test(key));
      };
      await restoring(platform, async () => {
        const before = await shop.pods("app=web");
        const run = user.start("run", ...argsOf({ drill }), "--yes", ...(who === "recover" ? ["--no-watchdog"] : []));
        await until("the faults", async () => run.child.exitCode !== null || drills[drill]!(platform, before));
        assert.ok(run.child.kill("SIGKILL"), (await run.ended).stderr);
        if (who === "recover") await user.expectExit(0, "recover");
        await until("firedrill's marks to go", async () => !(await hasMarks()), 300_000);
      });
      await client.served();
    });
});
