import { getServers, Resolver } from "node:dns/promises";
import { isIP, isIPv6, SocketAddress } from "node:net";
import { defineProbe, hostPort, splitHostPort, z } from "../../../kinds/plugin.ts";

/** The records of each type, as `expect` has them. */
const queries = {
  A: (resolver, name) => resolver.resolve4(name),
  AAAA: (resolver, name) => resolver.resolve6(name),
  CNAME: (resolver, name) => resolver.resolveCname(name),
  MX: async (resolver, name) => (await resolver.resolveMx(name)).map(({ exchange }) => exchange),
  NS: (resolver, name) => resolver.resolveNs(name),
  SRV: async (resolver, name) => (await resolver.resolveSrv(name)).map((one) => `${one.name}:${one.port}`),
  TXT: async (resolver, name) => (await resolver.resolveTxt(name)).map((parts) => parts.join("")),
} satisfies Record<string, (resolver: Resolver, name: string) => Promise<string[]>>;

const failures: Readonly<Record<string, string>> = {
  ENOTFOUND: "NXDOMAIN",
  ENODATA: "no record of this type",
  ESERVFAIL: "SERVFAIL",
  EREFUSED: "REFUSED",
  EFORMERR: "FORMERR",
  ENOTIMP: "NOTIMP",
  EBADRESP: "malformed response",
  ETIMEOUT: "timed out",
};

const maxWaitMs = 60_000;

const withPort = (server: string): string =>
  isIPv6(server) ? `[${server}]:53` : isIP(server) ? `${server}:53` : server;

export default defineProbe({
  name: "dns",
  summary: "asks a name server for a record",
  description: "Each check is a new query, without a cache, retries, search domains or the hosts file.",
  wording: {
    failed: "DNS lookups failed",
    stalled: "DNS lookups stalled",
    still: "DNS lookups were still failing",
    fine: "no DNS lookup failed",
  },
  example: { name: "shop.example.com", server: "10.0.0.2" },
  schema: z.strictObject({
    name: z
      .string()
      .regex(/^([\w-]{1,63}\.)*[\w-]{1,63}\.?$/, { error: "give a domain name, such as shop.example.com" })
      .describe("The full name to look up"),
    type: z
      .enum(Object.keys(queries) as (keyof typeof queries)[])
      .default("A")
      .describe("The type of record"),
    server: z
      .string()
      .refine((server) => hostPort.safeParse(withPort(server)).success && isIP(splitHostPort(withPort(server)).host), {
        error: "give an IP address, such as 10.0.0.2 or 10.0.0.2:5353",
      })
      .optional()
      .describe(
        "The name server's IP address, with a port unless it is 53. The default is the environment's `dns.server`, or else the name server of firedrill's machine. Observers ask their own name server by default",
      ),
    expect: z
      .union([z.string(), z.array(z.string()).min(1)], { error: "give a value or a list of values" })
      .optional()
      .describe("Values that must all be in the answer, with `host:port` for SRV; by default any record will do"),
  }),
  // A resolver passes the query on to whoever owns the name.
  addresses: ({ name, server }) => [server === undefined ? name.replace(/\.$/, "") : withPort(server)],

  async check({ name, type, server, expect = [] }, { signal, dnsServer }) {
    const chosen = server ?? dnsServer;
    // Without `maxTimeout`, a server is given up after 5 s, which is only right if there is another one to ask.
    const isOnlyServer = chosen !== undefined || getServers().length === 1;
    // A resolver caches, so each check has its own. The probe's timeout ends the wait.
    const resolver = new Resolver({ tries: 1, timeout: maxWaitMs, ...(isOnlyServer && { maxTimeout: maxWaitMs }) });
    if (chosen !== undefined) resolver.setServers([chosen]);
    signal.addEventListener("abort", () => resolver.cancel());
    const comparable = type === "TXT" ? String : canonical;
    try {
      const records = (await queries[type](resolver, name)).map((one) => comparable(one));
      if (records.length === 0) return { value: "bad", why: failures["ENODATA"]! };
      const missing = [expect].flat().filter((one) => !records.includes(comparable(one)));
      if (missing.length === 0) return { value: "good" };
      return { value: "bad", why: `the answer lacks ${missing.join(", ")}: it has ${records.sort().join(", ")}` };
    } catch (error) {
      const why = failures[(error as NodeJS.ErrnoException).code ?? ""];
      if (why === undefined) throw error;
      return { value: "bad", why };
    }
  },
});

function canonical(value: string): string {
  if (isIPv6(value)) return new SocketAddress({ address: value, family: "ipv6" }).address;
  return value.toLowerCase().replace(/\.(?=:\d+$|$)/, "");
}
