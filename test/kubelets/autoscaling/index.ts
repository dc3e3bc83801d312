// Kubernetes' own autoscaler, the real metrics-server, and a service that burns CPU.
import { useCluster } from "../cluster/index.ts";
import { installMetricsServer } from "./metrics-server.ts";

export { autoscalerOf, baseRate, deployAutoscaled, type AutoscaledOptions } from "./service.ts";

/** Call it first in a `describe`, in place of `useCluster()`. metrics-server stays in a cluster that is up. */
export function useAutoscaling(): void {
  useCluster();
  before("install metrics-server", async function () {
    this.timeout("40m");
    await installMetricsServer();
  });
}
