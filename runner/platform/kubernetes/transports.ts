/**
 * The transports for the Kubernetes library: its own undici, of which two files are enough without a proxy, and its
 * proxy support, loaded only if needed. Loading all of it would take a fifth of a command's start-up time.
 */
import { createRequire } from "node:module";

type Constructor = new (...args: readonly unknown[]) => object;

interface Options {
  readonly requestTls?: object;
}

const require = createRequire(createRequire(import.meta.url).resolve("@kubernetes/client-node"));

/**
 * No HTTP/2, which API servers would choose. undici resets a stream whose body is still in flight without telling the
 * server (`abort` in its client-h2.js); when that stream's turn comes, Node writes empty frames for it forever, in one
 * native call that takes all memory. Also, all requests would share one connection, so an undo could be stuck with a
 * hung watch.
 */
const http1 = { allowH2: false } as const;

const PlainAgent = require("undici/lib/dispatcher/agent.js") as Constructor;
export const Agent: unknown = class extends PlainAgent {
  constructor(options: Options) {
    super({ ...options, ...http1 });
  }
};

const undici = require("undici/lib/web/fetch/index.js") as { fetch(...args: readonly unknown[]): Promise<unknown> };
let lastStart = Promise.resolve();

/**
 * Starts one request per turn of the event loop. Each may open a TLS connection, and fifty at once would block all
 * probes for a tenth of a second.
 */
export async function fetch(...args: readonly unknown[]): Promise<unknown> {
  // oxlint-disable-next-line no-restricted-globals -- this yields to real sockets, and measures no time
  await (lastStart = lastStart.then(() => new Promise((resolve) => setImmediate(resolve))));
  return undici.fetch(...args);
}

export const ProxyAgent = later(() => {
  const Proxy = require("undici/lib/dispatcher/proxy-agent.js") as Constructor;
  // As undici's own index does, which would load everything else too: an agent calls the proxy with `connect`.
  const { prototype } = require("undici/lib/dispatcher/dispatcher.js") as Constructor & { readonly prototype: object };
  Object.assign(prototype, require("undici/lib/api/index.js"));
  return class extends Proxy {
    constructor(options: Options) {
      super({ ...options, ...http1, requestTls: { ...options.requestTls, ...http1 } });
    }
  };
});
export const SocksProxyAgent = later(
  () => (require("socks-proxy-agent") as { readonly SocksProxyAgent: Constructor }).SocksProxyAgent,
);
export const SocksClient = {
  createConnection(...args: readonly unknown[]): unknown {
    const { SocksClient: Client } = require("socks") as {
      readonly SocksClient: { createConnection(...args: readonly unknown[]): unknown };
    };
    return Client.createConnection(...args);
  },
};

function later(load: () => new (options: never) => object): Constructor {
  return class {
    constructor(...args: readonly unknown[]) {
      return new (load() as Constructor)(...args);
    }
  };
}
