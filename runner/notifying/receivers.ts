import { createHmac } from "node:crypto";
import { messageOf, withDeadline, type Clock } from "../core/index.ts";
import type { NotifySettings, Occasion } from "../environment/index.ts";
import type { Notice } from "./notice.ts";
import type { Message } from "./post.ts";

const attempt = { deadlineMs: 5_000, times: 2, pauseMs: 1_000 };

/** @returns the status of the answer */
export type Post = (url: string, message: Message, signal: AbortSignal) => Promise<number>;

export interface Receiver {
  readonly name: string;
  readonly url: string;
  readonly on: readonly Occasion[];
  message(notice: Notice): Message;
}

export function receiversOf({ webhooks, slack }: NotifySettings, clock: Clock): Receiver[] {
  return [
    ...Object.entries(webhooks).map(([name, { url, token, secret, on }]) => ({
      name: `webhook ${name}`,
      url: withToken(url, token),
      on,
      message: (notice: Notice) => webhookMessage(notice, secret, clock.wall()),
    })),
    ...Object.entries(slack).map(([name, { url, token, on }]) => ({
      name: `slack ${name}`,
      url: withToken(url, token),
      on,
      message: slackMessage,
    })),
  ];
}

function withToken(url: string, token: string | undefined): string {
  if (token === undefined) return url;
  return url.endsWith("=") ? `${url}${token}` : `${url.replace(/\/$/, "")}/${token}`;
}

/**
 * Sends a notice to one receiver, and once more when it is busy or silent.
 *
 * @returns `delivered`, or why it was not
 */
export async function send(
  receiver: Receiver,
  notice: Notice,
  { clock, post }: { readonly clock: Clock; readonly post: Post },
  givingUp: AbortSignal = new AbortController().signal,
): Promise<string> {
  let why = "";
  for (let tried = 1; tried <= attempt.times; tried += 1) {
    try {
      givingUp.throwIfAborted();
      const status = await withDeadline(
        clock,
        attempt.deadlineMs,
        receiver.name,
        (signal) => post(receiver.url, receiver.message(notice), signal),
        givingUp,
      );
      if (status >= 200 && status < 300) return "delivered";
      why = `it answers ${status}`;
      if (!mayBeTriedAgain(status)) return why;
      if (tried < attempt.times) await clock.sleep(attempt.pauseMs, givingUp);
    } catch (error) {
      why = messageOf(error);
      if (givingUp.aborted) return why;
      if (tried < attempt.times) await clock.sleep(attempt.pauseMs, givingUp).catch(() => undefined);
    }
  }
  return why;
}

/** Overloaded or temporarily broken; any other refusal would only be repeated. */
function mayBeTriedAgain(status: number): boolean {
  return status === 429 || status >= 500;
}

/** Slack allows 3,000 characters in a section, and 50 blocks; a channel only wants a few lines. */
const mostCharacters = 2_500;
const mostSlos = 12;

const signs: Readonly<Record<string, string>> = { held: "✅", broken: "❌", inconclusive: "❔" };
const ofOccasion = { start: "▶️", abort: "🛑", broken: "⚠️" } as const;

/** A notice for a Slack incoming webhook; `text` is the fallback for clients that show no blocks. */
export function slackMessage(notice: Notice): Message {
  const { run, about, says, verdict, broken, receipt } = notice;
  const sign = verdict
    ? signs[verdict.value]!
    : broken?.length === 0
      ? "✅"
      : ofOccasion[about as keyof typeof ofOccasion];
  const slos =
    verdict?.slos
      .slice(0, mostSlos)
      .map((slo) => `${signs[slo.verdict] ?? ""} ${plain(slo.name)}: ${plain(slo.measured)}`) ?? [];
  const more = (verdict?.slos.length ?? 0) - slos.length;
  // The one link that is ours.
  const said = verdict?.report === undefined ? plain(says) : `${plain(verdict.headline)} Report: <${verdict.report}>`;
  const blocks = [
    section(`${sign} *${plain(run.title)}*\n${said}`),
    ...(slos.length > 0 ? [section([...slos, ...(more > 0 ? [`and ${more} more`] : [])].join("\n"))] : []),
    {
      type: "context",
      elements: [
        {
          type: "mrkdwn",
          text: plain(
            `${run.drill} in ${run.environment} · run ${run.id} · seed ${run.seed}${receipt === undefined ? "" : ` · receipt ${receipt}`}`,
          ),
          verbatim: true,
        },
      ],
    },
  ];
  return { headers: {}, body: JSON.stringify({ text: cut(`${sign} ${plain(run.title)}: ${said}`), blocks }) };
}

function section(text: string): object {
  return { type: "section", text: { type: "mrkdwn", text: cut(text), verbatim: true } };
}

/**
 * Escaped as Slack asks for, so that a name from the platform neither links nor mentions anybody. Compatible chats act
 * on a bare `@channel` or address, so a zero-width space goes into those.
 */
function plain(text: string): string {
  return text
    .replaceAll("&", "&amp;")
    .replaceAll("<", "&lt;")
    .replaceAll(">", "&gt;")
    .replaceAll(/[*_~`@]|:(?=\/\/)|www(?=\.)|\](?=\()/gi, "$&\u200b");
}

function cut(text: string): string {
  return text.length <= mostCharacters ? text : `${text.slice(0, mostCharacters - 1)}…`;
}

/** Signed JSON; `docs/reports.md` tells receivers how to verify it. `sentMs` is signed too, to prevent replays. */
export function webhookMessage(notice: Notice, secret: string, sentMs: number): Message {
  const body = JSON.stringify({ version: 1, ...notice });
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
