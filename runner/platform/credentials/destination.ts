import { matchesPattern } from "../../core/index.ts";
import type { HostCredentials } from "../../environment/index.ts";
import type { Destination } from "./login.ts";

/** Gateways and meshes choose the upstream by these. */
const routing =
  /^(?:forwarded|x-(?:forwarded-(?:host|server|port)|(?:original-)?host|envoy-original-dst-host)|dtab-local|l5d-(?:(?:ctx-)?dtab|dst-.*))$/;
/** With these, a server can be made to read the next request, and its credentials, as a body. */
const framing = /^(?:content-length|transfer-encoding|upgrade)$/;
const unsafeMethod = /^\s*(?:TRACE|TRACK|CONNECT)\s*$/i;

/** What in a request could expose its host's credentials, with the remedy; undefined if nothing does. */
export function whyExposed(
  { url, method = "GET", headers = {}, serverName, proxy, via }: Destination,
  { tls, proxies = [], hostHeaders = [] }: HostCredentials,
): string | undefined {
  const { hostname, host } = new URL(url);
  const ownNames = [hostname, host, tls?.serverName, ...hostHeaders].map((name) => name?.toLowerCase());
  if (unsafeMethod.test(method)) return `the method ${method}; use another`;
  if (via === "node-local" && proxies.length === 0)
    return "via: node-local; list the nodes under the host's proxies, such as 10.0.*:4140";
  if (proxy !== undefined && !proxies.some((pattern) => matchesPattern(proxy, pattern) && isSameKind(proxy, pattern)))
    return `the proxy ${proxy}; send it directly, or list that under the host's proxies`;
  if (serverName !== undefined && serverName.toLowerCase() !== (tls?.serverName ?? hostname).toLowerCase())
    return `serverName ${serverName}; move that to the host's tls.serverName`;
  const header = Object.entries(headers).find(([given, value]) => {
    const name = given.toLowerCase().replaceAll("_", "-");
    if (name === "host" || name === ":authority") return !ownNames.includes(value.toLowerCase());
    return routing.test(name) || framing.test(name) || (name.includes("method") && unsafeMethod.test(value));
  });
  const orList = /^host$/i.test(header?.[0] ?? "") ? ", or list its value under the host's hostHeaders" : "";
  return header && `its own ${header[0]} header; remove that${orList}`;
}

/** `10.0.*` means addresses, and not `10.0.example.com`. */
function isSameKind(proxy: string, pattern: string): boolean {
  return !/^\d[\d.*:]*$/.test(pattern) || /^[\d.:]+$/.test(proxy);
}
