import { once } from "node:events";
import { connect, isIP, type Socket } from "node:net";
import { defineProbe, hostPort, splitHostPort, z, type CheckResult } from "../../../kinds/plugin.ts";

const maxReplyLength = 65_536;

export default defineProbe({
  name: "tcp",
  summary: "opens a TCP connection, and can check the reply",
  description:
    "Each check opens a new connection. The kernel accepts connections for a frozen process, and a proxy accepts them even without a backend. Set `expect` to check that the service itself answers.",
  wording: {
    failed: "TCP checks failed",
    stalled: "TCP checks stalled",
    still: "TCP checks were still failing",
    fine: "no TCP check failed",
  },
  example: { address: "mail.example.com:25", expect: "220 " },
  schema: z
    .strictObject({
      address: hostPort.describe("Where it connects to, as `host:port`"),
      tls: z
        .boolean()
        .optional()
        .describe("Completes a TLS handshake, with the environment's CA and client certificate for this host"),
      send: z
        .string()
        .min(1)
        .refine((text) => !/\$\{(?:env|file):/.test(text), {
          error: "a drill can't read secrets; use a command probe or a plugin to log in",
        })
        .optional()
        .describe(
          "Text to send once connected. The text could change data, so the environment's approvals and allowed hours apply to this probe as to a fault",
        ),
      expect: z.string().min(1).optional().describe("Text that the first 64 KiB of the reply must contain"),
    })
    .refine(({ send, expect }) => expect || !send, {
      path: ["expect"],
      error: "with send, give text that the reply must contain",
    }),
  addresses: ({ address }) => [address],
  // What it sends with a client certificate could be any request.
  requests: ({ tls, send }) => (tls && send !== undefined ? undefined : []),
  writes: ({ send }) => send !== undefined,
  caveat: ({ tls, expect }) =>
    tls || expect
      ? undefined
      : "only connects, which also works while the server is frozen; add “expect” to check that it answers",

  async check({ address, tls, send, expect }, { signal, lookup, credentials }) {
    const options = { ...splitHostPort(address), lookup, signal };
    const servername = isIP(options.host) ? undefined : options.host;
    const socket = tls
      ? (await import("node:tls")).connect({ ...options, servername, ...(await credentials(address)).tls })
      : connect(options);
    try {
      await once(socket, tls ? "secureConnect" : "connect");
      if (send !== undefined) socket.write(send);
      return expect === undefined ? { value: "good" } : await readUntil(socket, expect);
    } finally {
      socket.destroy();
    }
  },
});

async function readUntil(socket: Socket, expected: string): Promise<CheckResult> {
  let reply = "";
  for await (const chunk of socket.setEncoding("utf8")) {
    reply += chunk as string;
    if (reply.includes(expected)) return { value: "good" };
    if (reply.length > maxReplyLength) break;
  }
  return { value: "bad", why: reply === "" ? "closed without a reply" : "the reply lacks the expected text" };
}
