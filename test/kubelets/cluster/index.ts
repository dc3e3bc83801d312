// A cluster with real kubelets, for tests.
import { afterTest } from "../../scratch.ts";
import { down, isUp, up } from "./lifecycle.ts";
import { hasStackedEtcd } from "./stacked-etcd.ts";

export { api, apply, kubectl, podsIn, rolledOut, until } from "./api.ts";
export type { Client, Seen } from "./client.ts";
export { addImages, images, importImages } from "./images.ts";
export { clusterAdmin, nodes } from "./layout.ts";
export { workload, type WorkloadOptions } from "./manifests.ts";
export { createNamespace, type Namespace } from "./namespace.ts";
export { from, onNode, run } from "./processes.ts";
export { newUser, requireNoRequests, type User } from "./user.ts";

/** Call it first in a `describe`. It uses the cluster that is up, or starts one that lasts until the tests end. */
export function useCluster({ isStacked = false } = {}): void {
  before("start the cluster", async function () {
    if (isUp() && isStacked !== hasStackedEtcd())
      throw new Error("the cluster that is up runs etcd differently; run: npm run kubelets -- down");
    if (isUp()) return;
    this.timeout("15m");
    await up((line) => console.error(`kubelets: ${line}`), { isStacked });
    afterTest(down);
  });
}
export { clusterSections, optInNodes } from "./environment.ts";
