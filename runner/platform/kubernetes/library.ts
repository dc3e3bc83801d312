/**
 * What `@kubernetes/client-node` does for us. Importing it blocks the event loop for up to a second, so this file is
 * only ever imported on demand, and by a run before its probes start.
 */
import type { RequestOptions } from "node:https";
import { Exec, KubeConfig, PortForward, type Cluster } from "@kubernetes/client-node";

export const execClient = (cluster: Cluster, request: RequestOptions) => new Exec(configFor(cluster, request));
export const forwardClient = (cluster: Cluster, request: RequestOptions) =>
  new PortForward(configFor(cluster, request));

/** For one call: a KubeConfig keeps its first agent, and with it certificates that may have been renewed since. */
function configFor(cluster: Cluster, request: RequestOptions): KubeConfig {
  const config = new KubeConfig();
  config.addAuthenticator({
    isAuthProvider: () => true,
    applyAuthentication: async (_user, options) => void Object.assign(options, request),
  });
  config.loadFromClusterAndUser(cluster, { name: "firedrill" });
  return config;
}
