import type { KubeConfig } from "@kubernetes/client-node";
import type { AgentOptions } from "node:https";

/** The part of undici that is used here. */
interface Pool {
  /** Waits until all pending requests are answered. */
  close(): Promise<void>;
  destroy(): Promise<void>;
}

/** The library's methods for making connections, which its types keep private. */
interface Making {
  createDispatcher(cluster: unknown, options: AgentOptions): Pool | undefined;
  createAgent(cluster: unknown, options: AgentOptions): unknown;
  readonly agentCache: Map<string, unknown>;
}

/**
 * The library creates a new connection pool for each request, so no connection is ever reused; this keeps one for as
 * long as the certificates stay the same. For commands in containers it does the opposite, and keeps one agent forever,
 * even after a renewal.
 */
export function keepConnections(config: KubeConfig): { close(): Promise<void> } {
  const making = config as unknown as Making;
  const [createDispatcher, createAgent] = [making.createDispatcher.bind(config), making.createAgent.bind(config)];
  const pools = new Set<Pool>();
  let kept: { readonly pool: Pool | undefined; readonly identity: string } | undefined;
  making.createDispatcher = (cluster, options) => {
    const identity = [options.ca, options.cert, options.key].map(String).join("\n");
    if (kept?.identity === identity) return kept.pool;
    // A request may be about to use the previous pool, which closes its idle connections by itself.
    const [oldest] = pools;
    if (oldest && oldest !== kept?.pool)
      oldest.close().then(
        () => pools.delete(oldest),
        () => pools.delete(oldest),
      );
    const pool = createDispatcher(cluster, options);
    if (pool) pools.add(pool);
    kept = { pool, identity };
    return pool;
  };
  making.createAgent = (cluster, options) => {
    making.agentCache.clear();
    return createAgent(cluster, options);
  };
  return {
    async close() {
      await Promise.all([...pools].map((pool) => pool.destroy()));
    },
  };
}
