import type { AgentOptions } from "node:https";
import { registerHooks } from "node:module";
import type { KubeConfig } from "@kubernetes/client-node";

export interface KubernetesLibrary {
  readonly KubeConfig: typeof import("@kubernetes/client-node").KubeConfig;
  readonly IsomorphicFetchHttpLibrary: typeof import("@kubernetes/client-node").IsomorphicFetchHttpLibrary;
  readonly RequestContext: typeof import("@kubernetes/client-node").RequestContext;
  readonly HttpMethod: typeof import("@kubernetes/client-node").HttpMethod;
}

/**
 * The library's imports, and the smaller modules that replace them; `from` is the end of the importing file's path,
 * `''` for any.
 */
export const led: Readonly<Record<string, { readonly from: string; readonly to: string }>> = {
  "./gen/index.js": { from: "config.js", to: "./generated.ts" },
  undici: { from: "", to: "./transports.ts" },
  "socks-proxy-agent": { from: "config.js", to: "./transports.ts" },
  socks: { from: "config.js", to: "./transports.ts" },
  "node:http": { from: "config.js", to: "../node-http.ts" },
};

/**
 * Loads the library without its thousand files for object kinds, none of which we use: they take over a second and 80
 * MB. Its kubeconfig imports all of them and uses two functions. See DESIGN.md.
 */
export function loadKubernetesLibrary(): Promise<KubernetesLibrary> {
  return inPart(async () => {
    const [{ KubeConfig }, { HttpMethod, IsomorphicFetchHttpLibrary, RequestContext }] = await Promise.all([
      import("@kubernetes/client-node/dist/config.js"),
      import("@kubernetes/client-node/dist/gen/http/http.js"),
    ]);
    return { KubeConfig, HttpMethod, IsomorphicFetchHttpLibrary, RequestContext };
  });
}

/** Loads the code for running commands in containers, which few drills need. */
export function loadExec(): Promise<typeof import("@kubernetes/client-node").Exec> {
  return inPart(async () => (await import("@kubernetes/client-node/dist/exec.js")).Exec);
}

async function inPart<T>(load: () => Promise<T>): Promise<T> {
  const hooks = registerHooks({
    resolve(specifier, context, nextResolve) {
      const less = led[specifier];
      const [, file] = /\/@kubernetes\/client-node\/dist\/(.+)$/.exec(context.parentURL ?? "") ?? [];
      if (less === undefined || !file?.endsWith(less.from)) return nextResolve(specifier, context);
      return { url: new URL(less.to, import.meta.url).href, shortCircuit: true };
    },
  });
  try {
    return await load();
  } finally {
    hooks.deregister();
  }
}

interface Pool {
  /** Waits until all pending requests are answered. */
  close(): Promise<void>;
  destroy(): Promise<void>;
}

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
