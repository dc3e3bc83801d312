import type { IncomingMessage } from "node:http";
import https from "node:https";
import { messageOf, withDeadline, writeRecord, type Mask, type Clock } from "../core/index.ts";
import type { NotifySettings, Occasion } from "../environment/index.ts";
import { agentFor, type Variables } from "../platform/index.ts";
import type { Message, Notice } from "./notice.ts";
import { slackMessage } from "./slack.ts";
import { webhookMessage } from "./webhook.ts";

const attempt = { deadlineMs: 5_000, times: 2, pauseMs: 1_000 };
/** How long the end of a run waits for what is still under way. */
const graceMs = 5_000;
/** The answers that are read have a few hundred bytes. */
const mostCharactersRead = 1_000_000;

/** @returns the status of the answer */
export type Post = (url: string, message: Message, signal: AbortSignal, key: string) => Promise<number>;

/** Like {@link Post}, for an API whose answer matters. `json` is undefined if the answer is not JSON. */
export type Call = (method: string, ...rest: Parameters<Post>) => Promise<{ status: number; json: unknown }>;

export interface Receiver {
  readonly name: string;
  readonly url: string;
  /** Of its address in the environment file. */
  readonly key: string;
  readonly on: readonly Occasion[];
  message(notice: Notice): Message;
}

export function receiversOf({ webhooks, slack }: NotifySettings, clock: Clock): Receiver[] {
  return [
    ...Object.entries(webhooks).map(([name, { url, token, secret, on }]) => ({
      name: `webhook ${name}`,
      key: `notify.webhooks.${name}.url`,
      url: withToken(url, token),
      on,
      message: (notice: Notice) => webhookMessage(notice, secret, clock.wall()),
    })),
    ...Object.entries(slack).map(([name, { url, token, on }]) => ({
      name: `slack ${name}`,
      key: `notify.slack.${name}.url`,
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

/** Sends a notice to one receiver, as {@link deliver} does. */
export function send(
  receiver: Receiver,
  notice: Notice,
  { clock, post, mask }: { readonly clock: Clock; readonly post: Post; readonly mask: Mask },
  givingUp: AbortSignal = new AbortController().signal,
): Promise<string> {
  const { name, url, key } = receiver;
  const request = (signal: AbortSignal) =>
    writeRecord(notice, mask, (safe) => post(url, receiver.message(safe), signal, key));
  return deliver(name, request, clock, givingUp);
}

/**
 * Makes a request, and makes it once more when the receiver is busy or silent.
 *
 * @param request returns the status of the answer
 * @returns `delivered`, or why it was not
 */
export async function deliver(
  name: string,
  request: (signal: AbortSignal) => Promise<number>,
  clock: Clock,
  givingUp: AbortSignal,
): Promise<string> {
  let why = "";
  for (let tried = 1; tried <= attempt.times; tried += 1) {
    try {
      givingUp.throwIfAborted();
      const status = await withDeadline(clock, attempt.deadlineMs, name, request, givingUp);
      if (isSuccess(status)) return "delivered";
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

/** Waits for pending deliveries, and aborts them through `givingUp` if they take more than a few seconds. */
export async function withinGrace<T>(pending: Promise<T>, clock: Clock, givingUp: AbortController): Promise<T> {
  const cancel = clock.schedule(clock.now() + graceMs, () =>
    givingUp.abort(new Error("abandoned after the run ended")),
  );
  return pending.finally(cancel);
}

export function isSuccess(status: number): boolean {
  return status >= 200 && status < 300;
}

/** Overloaded or temporarily broken; any other refusal would only be repeated. */
function mayBeTriedAgain(status: number): boolean {
  return status === 429 || status >= 500;
}

// As an import statement it would load Node's own undici as well.
const http = process.getBuiltinModule("node:http");

/** Posts JSON, and ignores the body of the answer, however long it is. */
export function jsonPoster(userAgent: string, variables: Variables): Post {
  return async (...message) => {
    const answer = await sendJson(userAgent, variables, "POST", ...message);
    answer.on("error", () => undefined).destroy();
    return answer.statusCode ?? 0;
  };
}

export function jsonCaller(userAgent: string, variables: Variables): Call {
  return async (...message) => {
    const answer = await sendJson(userAgent, variables, ...message);
    let text = "";
    for await (const chunk of answer.setEncoding("utf8")) {
      text += chunk as string;
      if (text.length > mostCharactersRead) break;
    }
    const status = answer.statusCode ?? 0;
    try {
      return { status, json: JSON.parse(text) as unknown };
    } catch {
      return { status, json: undefined };
    }
  };
}

/** Redirects aren't followed, so nothing goes to a host that the environment file doesn't name. */
async function sendJson(
  userAgent: string,
  variables: Variables,
  ...[method, url, { headers, body }, signal, key]: Parameters<Call>
): Promise<IncomingMessage> {
  const agent = await agentFor(key, url, variables);
  return new Promise((resolve, reject) => {
    const open = url.startsWith("https:") ? https.request : http.request;
    const options = {
      method,
      agent,
      signal,
      headers: {
        ...headers,
        "content-type": "application/json",
        "content-length": Buffer.byteLength(body),
        "user-agent": userAgent,
      },
    };
    open(url, options, resolve).on("error", reject).end(body);
  });
}
