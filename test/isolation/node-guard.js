// Where there are no network namespaces, this refuses Node's own connections and lookups before anything is sent, and
// writes each to the file that its URL names. It is JavaScript because every Node child loads it.
import childProcess from "node:child_process";
import dgram from "node:dgram";
import dns from "node:dns";
import { appendFileSync, existsSync, readlinkSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import net from "node:net";
import { hostname } from "node:os";

const settings = new URL(import.meta.url).searchParams;
const log = settings.get("log") ?? "";

const loopback = new net.BlockList();
loopback.addSubnet("127.0.0.0", 8);
loopback.addAddress("0.0.0.0");
loopback.addSubnet("::", 127, "ipv6");

/** @param {string} address */
const isOutside = (address) =>
  net.isIP(address) !== 0 && !loopback.check(address, net.isIPv6(address) ? "ipv6" : "ipv4");
/** @param {string} name */
const isOutsideName = (name) => Boolean(name) && net.isIP(name) === 0 && !["localhost", hostname()].includes(name);
/** @type {(address: string, port: number) => string} */
const endpoint = (address, port) => `${net.isIPv6(address) ? `[${address}]` : address}:${port}`;

/** @param {string} what */
function refuse(what, code = "ECONNREFUSED") {
  // A child may outlive the tests, and their log.
  if (existsSync(log)) appendFileSync(log, `${what}\n`);
  return Object.assign(new Error(`${code}: tests may not reach ${what}`), { code });
}

/**
 * Replaces a method with one that is given the original, bound to the same object, and the arguments.
 * @param {any} owner
 * @param {string} name
 * @param {(this: any, original: Function, args: any[]) => unknown} replacement
 */
function wrap(owner, name, replacement) {
  const original = owner[name];
  owner[name] = function (/** @type {unknown[]} */ ...args) {
    return replacement.call(this, original.bind(this), args);
  };
  // `promisify` finds the names of a callback's results under a symbol.
  for (const symbol of Object.getOwnPropertySymbols(original)) owner[name][symbol] = original[symbol];
}

function guardTcp() {
  wrap(net.Socket.prototype, "connect", function (connect, args) {
    const [first, second] = args.flat();
    const { host, port, path } = typeof first === "object" ? first : { port: first, host: second };
    if (path) return connect(...args);
    if (typeof host === "string" && isOutside(host)) {
      const error = refuse(`${endpoint(host, port)} (tcp)`);
      // Writes wait while it is connecting, so they fail with this error.
      this.connecting = true;
      setImmediate(() => this.destroy(error));
      return this;
    }
    // The caller may have its own way to look up names.
    this.on("lookup", (/** @type {unknown} */ _error, /** @type {string} */ address) => {
      if (isOutside(address)) this.destroy(refuse(`${endpoint(address, port)} (tcp)`));
    });
    return connect(...args);
  });
}

function guardUdp() {
  for (const name of ["send", "connect"])
    wrap(dgram.Socket.prototype, name, function (original, args) {
      const at = args.findIndex((arg, index) => index > 0 && typeof arg === "string" && isOutside(arg));
      if (at < 0) return original(...args);
      const callback = args.find((arg) => typeof arg === "function") ?? this.emit.bind(this, "error");
      return process.nextTick(callback, refuse(`${endpoint(args[at], args[at - 1])} (udp)`));
    });
}

function guardDns() {
  /** @param {{ getServers(): string[] }} resolver */
  const asksOutside = (resolver) => resolver.getServers().some((server) => !/^(127\.|\[?::1\b)/.test(server));
  for (const api of [dns, dns.promises]) {
    /** @type {(owner: object, method: string, isRefused: (name: string, resolver: any) => boolean) => void} */
    const guard = (owner, method, isRefused) =>
      wrap(owner, method, function (original, args) {
        if (!isRefused(args[0], owner === api ? api : this)) return original(...args);
        const error = refuse(`${args[0]} (dns)`, "ENOTFOUND");
        return api === dns ? process.nextTick(args.at(-1), error) : Promise.reject(error);
      });
    guard(api, "lookup", isOutsideName);
    guard(api, "lookupService", isOutside);
    for (const method of Object.keys(api).filter((key) => /^(resolve|reverse)/.test(key)))
      for (const owner of [api, api.Resolver.prototype]) guard(owner, method, (_name, own) => asksOutside(own));
  }
}

/** Others inherit the guard with `NODE_OPTIONS`. */
function guardChildrenWithOwnEnvironment() {
  /** @param {{ env: NodeJS.ProcessEnv }} options */
  const withGuard = (options) => {
    const { NODE_OPTIONS = "" } = options.env;
    if (NODE_OPTIONS.includes("node-guard.js")) return options;
    return { ...options, env: { ...options.env, NODE_OPTIONS: `--import=${import.meta.url} ${NODE_OPTIONS}`.trim() } };
  };
  for (const name of ["spawn", "spawnSync", "execFileSync", "fork"])
    wrap(childProcess, name, (start, args) => {
      const isNode = name === "fork" || args[0] === process.execPath || args[0] === "node";
      return start(...args.map((arg) => (isNode && arg?.env ? withGuard(arg) : arg)));
    });
}

// A namespace that a test has made, such as a lab's, has addresses of its own and no way out.
const network = "/proc/self/ns/net";
if (!existsSync(network) || readlinkSync(network) === settings.get("network")) {
  guardTcp();
  guardUdp();
  guardDns();
  guardChildrenWithOwnEnvironment();
  syncBuiltinESMExports();
}
