import { createHmac } from "node:crypto";
import type { Message, Notice } from "./notice.ts";

/** Signed JSON; `docs/reference/notifications.md` tells receivers how to verify it. `sentMs` is signed too, to prevent replays. */
export function webhookMessage(notice: Notice, secret: string, sentMs: number): Message {
  const body = JSON.stringify({ version: 1, ...notice, labelled: undefined });
  const timestamp = String(Math.floor(sentMs / 1_000));
  return {
    headers: {
      "x-firedrill-id": notice.id,
      "x-firedrill-timestamp": timestamp,
      "x-firedrill-signature": `v1=${signatureOf(timestamp, body, secret)}`,
    },
    body,
  };
}

/** HMAC-SHA256 of `<timestamp>.<body>`, in hexadecimal. */
function signatureOf(timestamp: string, body: string, secret: string): string {
  return createHmac("sha256", secret).update(`${timestamp}.${body}`).digest("hex");
}
