/** What this machine's files say about resolving a name: hosts(5), host.conf(5), resolv.conf(5), nsswitch.conf(5). */
import { readFile, stat } from "node:fs/promises";
import { isIP } from "node:net";
import { hostname } from "node:os";
import { hasCode } from "../../core/index.ts";
import type { Variables } from "../proxy.ts";

/** A file's current text, in lower case; empty if it is missing or unreadable. Concurrent callers share one read. */
function systemFile(path: string): () => Promise<string> {
  let cached = { version: "", text: "" };
  let reading: Promise<string> | undefined;
  const read = async (): Promise<string> => {
    try {
      const { ino, size, ctimeMs } = await stat(path);
      const version = `${ino} ${size} ${ctimeMs}`;
      if (version !== cached.version) cached = { version, text: (await readFile(path, "latin1")).toLowerCase() };
      return cached.text;
    } catch (error) {
      if (hasCode(error, "ENOENT", "EACCES")) return "";
      throw error;
    }
  };
  return () => (reading ??= read().finally(() => (reading = undefined)));
}

const hosts = systemFile("/etc/hosts");
const hostConf = systemFile("/etc/host.conf");
const resolvConf = systemFile("/etc/resolv.conf");
const nsswitchConf = systemFile("/etc/nsswitch.conf");

const fieldsOf = (line: string): string[] => line.replace(/#.*/, "").match(/\S+/g) ?? [];

/** A name's addresses in the hosts file. Only lines with that name are parsed, as blocklists make the file huge. */
export async function inHostsFile(name: string): Promise<string[]> {
  const text = await hosts();
  const found = new Set<string>();
  for (let at = text.indexOf(name); at >= 0 && at < text.length; at = text.indexOf(name, at + 1)) {
    const end = text.indexOf("\n", at);
    const [address = "", ...names] = fieldsOf(text.slice(text.lastIndexOf("\n", at) + 1, end < 0 ? undefined : end));
    if (isIP(address) && names.includes(name)) found.add(address);
  }
  return found.size < 2 || /^\s*multi\s+on/m.test(await hostConf()) ? [...found] : [...found].slice(0, 1);
}

/** The names to ask DNS for, in order: one with fewer than `ndots` dots is tried in the search domains first. */
export async function searchList(name: string, { LOCALDOMAIN, RES_OPTIONS = "" }: Variables): Promise<string[]> {
  if (name.endsWith(".")) return [name];
  const lines = (await resolvConf()).split("\n").map(fieldsOf);
  const configured = lines.findLast(([key]) => key === "search" || key === "domain")?.slice(1);
  const domains =
    LOCALDOMAIN === undefined ? (configured ?? /\.(.+)/.exec(hostname())?.slice(1) ?? []) : fieldsOf(LOCALDOMAIN);
  const options = [...lines.filter(([key]) => key === "options").flat(), ...fieldsOf(RES_OPTIONS)];
  const ndots = Number(options.findLast((one) => /^ndots:\d+$/.test(one))?.slice("ndots:".length) ?? 1);
  const searched = domains.map((domain) => (domain === "." ? name : `${name}.${domain}`));
  return [...new Set(name.split(".").length > ndots ? [name, ...searched] : [...searched, name])];
}

/** `system` stands for whatever only the C library can do, such as LDAP, mDNS or the split DNS of macOS. */
export type Source = "files" | "dns" | "system";

/** Where this machine looks for a name, in order. */
export async function sourcesFor(name: string): Promise<Source[]> {
  if (process.platform !== "linux") return ["system"];
  const line = /^\s*hosts\s*:([^#\n]+)/m.exec(await nsswitchConf())?.[1] ?? "files dns";
  const sources: Source[] = [];
  for (const [, module = "", action] of line.matchAll(/(\w+)\s*(\[[^\]]*\])?/g)) {
    if (!mayKnow(module, name)) continue;
    if ((module === "files" || module === "dns") && action === undefined) sources.push(module);
    // systemd-resolved gives the same answers at its stub.
    else if (module === "resolve" && /^nameserver\s+127\.0\.0\.53\s*$/m.test(await resolvConf()))
      sources.push("files", name.includes(".") ? "dns" : "system");
    else sources.push("system");
  }
  return [...new Set(sources)];
}

/** Distributions list these modules by default, and each only answers for a few names. */
function mayKnow(module: string, name: string): boolean {
  if (/^mdns[46]?_minimal$/.test(module)) return /^[^.]+\.local\.?$/.test(name);
  if (module === "myhostname") return name === hostname().toLowerCase() || /^_|\.localdomain$/.test(name);
  return module !== "mymachines" || !name.includes(".");
}
