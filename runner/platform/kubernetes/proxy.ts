import { BlockList, isIP } from "node:net";
import { ExpectedError } from "../../core/index.ts";
import { hostOf, portOf } from "../network.ts";
import type { Variables } from "../proxy.ts";

/**
 * The proxy for a server according to this process's variables, read the way kubectl and other Go programs do: upper
 * case first, NO_PROXY with addresses, networks and domains, and never for this machine.
 *
 * @throws ExpectedError if it isn't usable; its value may contain a password, so it isn't shown
 */
export function proxyByVariables(server: URL, variables: Variables): string | undefined {
  const names = server.protocol === "https:" ? ["HTTPS_PROXY", "https_proxy"] : ["HTTP_PROXY", "http_proxy"];
  const name = names.find((one) => variables[one]);
  if (name === undefined || isLeftOut(server, variables["NO_PROXY"] || variables["no_proxy"] || "")) return undefined;
  const text = variables[name]!;
  const proxy = /^\w+:\/\//.test(text) ? text : `http://${text}`;
  if (isProxy(proxy)) return proxy;
  throw new ExpectedError(
    `the variable ${name} is not a usable proxy for Kubernetes; give one such as http://proxy.example.com:3128, or add ${server.hostname} to NO_PROXY`,
  );
}

export function isProxy(text: string): boolean {
  return /^(https?|socks5h?):$/.test(URL.parse(text)?.protocol ?? "");
}

function isLeftOut(server: URL, noProxy: string): boolean {
  const host = hostOf(server);
  const port = String(portOf(server));
  if (host === "localhost" || isWithin(host, "127.0.0.0/8") || isWithin(host, "::1/128")) return true;
  return noProxy.split(",").some((part) => {
    const entry = part.trim().toLowerCase();
    if (entry === "*") return true;
    if (entry.includes("/")) return isWithin(host, entry);
    const [, name = entry, only] = isIP(entry) ? [] : (/^\[?([^\]]*?)\]?(?::(\d+))?$/.exec(entry) ?? []);
    if (name === "" || (only !== undefined && only !== port)) return false;
    if (isIP(name)) return isIP(host) !== 0 && isWithin(host, `${name}/${isIP(name) === 4 ? 32 : 128}`);
    const domain = name.replace(/^\*\./, ".");
    return domain.startsWith(".") ? host.endsWith(domain) : host === domain || host.endsWith(`.${domain}`);
  });
}

/** @param network such as `10.0.0.0/8` */
function isWithin(host: string, network: string): boolean {
  const [address = "", bits = ""] = network.split("/");
  const [family, most] = isIP(address) === 4 ? (["ipv4", 32] as const) : (["ipv6", 128] as const);
  if (isIP(address) === 0 || isIP(host) !== isIP(address) || !/^\d{1,3}$/.test(bits) || Number(bits) > most)
    return false;
  const list = new BlockList();
  list.addSubnet(address, Number(bits), family);
  return list.check(host, family);
}
