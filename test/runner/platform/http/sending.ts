import { createMask, realClock } from "../../../../runner/core/index.ts";
import type { Login } from "../../../../runner/platform/credentials/index.ts";
import { httpSender, type SenderOptions } from "../../../../runner/platform/http/client.ts";
import type { RequestSpec, Sender } from "../../../../runner/platform/http/request.ts";
import { lookupBy } from "../../../../runner/platform/network.ts";
import { requestSchema } from "../../../../scenarios/traffic.ts";
import { afterTest } from "../../../scratch.ts";

const none = {};

/** The options of a sender with this login; by default it is anonymous. */
export function withLogin(login: Partial<Login> = {}): Pick<SenderOptions, "credentials" | "mask"> {
  return {
    mask: createMask(),
    credentials: {
      for: ({ serverName }) => ({
        isPrivate: false,
        whyNotAllowed: () => undefined,
        ready: async () => {},
        headers: () => none,
        answered: () => true,
        redact: (text) => text,
        ...login,
        tls: { ...login.tls, ...(serverName && { servername: serverName }) },
      }),
    },
  };
}

/** A sender for this test, for which every name is loopback, and time stands still. */
export function openSender(spec: object, options: Partial<SenderOptions> = {}): Sender {
  return senderFor(requestSchema.parse(spec), options);
}

export function senderFor(spec: RequestSpec, options: Partial<SenderOptions>): Sender {
  const sender = httpSender(spec, {
    lookup: lookupBy({ addresses: async () => ["127.0.0.1"] }, realClock),
    userAgent: "test",
    patterns: { matches: async (pattern, text) => new RegExp(pattern, "u").test(text) },
    clock: { ...realClock, now: () => 0 },
    ...withLogin(),
    ...options,
  });
  afterTest(() => sender.close());
  return sender;
}

/** Sends one request. @returns `ok`, `resent, ok`, or the kind of failure with its explanation */
export async function resultOf(sender: Sender): Promise<string> {
  const [said, , details] = await new Promise<Parameters<Parameters<Sender["send"]>[0]>>(
    (resolve) => void sender.send((...all) => resolve(all)),
  );
  const outcome = await said;
  const explained = outcome === "ok" ? outcome : `${outcome}: ${details?.explain?.() ?? details?.why}`;
  return details?.wasResent ? `resent, ${explained}` : explained;
}
