import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { wallPage, wallPolicy } from "../../reports/wall/page.ts";
import { wallScript } from "../../reports/wall/script.ts";
import { wallStyle } from "../../reports/wall/style.ts";
import { ExpectedError, messageOf } from "../../runner/core/index.ts";

type WallEvent = "now" | "picture";

export interface WallServer {
  readonly port: number;
  /** Where the page is. Every user of this machine can reach the port, so the path can't be guessed. */
  readonly path: string;
  /** Sends the newest state to all viewers. A slow one gets it when it is ready, and skips the states in between. */
  send(event: WallEvent, data: string): void;
  close(): Promise<void>;
}

interface WallServerOptions {
  /** 0 for any free port. */
  readonly port: number;
  /** Whoever knows it may stop the run. */
  readonly token: string;
  stop(): string;
}

const mostWatchers = 200;
const retryMs = 1_000;

interface Watcher {
  readonly response: ServerResponse;
  /** The events that it missed while it was still busy with earlier ones. */
  readonly stale: Set<WallEvent>;
}

export async function serveWall({ port, token, stop }: WallServerOptions): Promise<WallServer> {
  const newest = new Map<WallEvent, string>();
  const watchers = new Set<Watcher>();
  const key = randomBytes(12).toString("hex");

  const give = (watcher: Watcher, event: WallEvent): void => {
    const data = newest.get(event);
    if (data === undefined) return;
    // Never more than one message waits in this process for a watcher.
    if (watcher.response.writableNeedDrain) watcher.stale.add(event);
    else watcher.response.write(`event: ${event}\ndata: ${data}\n\n`);
  };
  const watch = (response: ServerResponse): void => {
    if (watchers.size >= mostWatchers) return answer(response, 503, "too many viewers");
    const watcher: Watcher = { response, stale: new Set() };
    response.writeHead(200, { ...headers, "content-type": "text/event-stream" });
    response.write(`retry: ${retryMs}\n\n`);
    response.on("drain", () => {
      const missed = [...watcher.stale];
      watcher.stale.clear();
      for (const event of missed) give(watcher, event);
    });
    response.on("close", () => watchers.delete(watcher));
    response.on("error", () => watchers.delete(watcher));
    watchers.add(watcher);
    for (const event of newest.keys()) give(watcher, event);
  };

  const server = createServer((request, response) => {
    request.resume();
    const why = whyRefused(request, (server.address() as AddressInfo).port);
    if (why !== undefined) return answer(response, 403, why);
    const { method = "" } = request;
    const [, given, url = ""] = /^\/(\w+)(\/.*)$/.exec(request.url ?? "") ?? [];
    if (!isToken(given, key)) return answer(response, 404, "open the whole address that firedrill watch printed");
    if (url === "/stop") {
      if (method !== "POST") return answer(response, 405, "to stop a run, POST with the token");
      if (!isToken(request.headers["x-firedrill-token"], token))
        return answer(
          response,
          401,
          "not stopped: wrong token; use the one that firedrill watch printed on its terminal",
        );
      return answer(response, 202, stop());
    }
    if (method !== "GET") return answer(response, 405, "this page is read-only");
    if (url === "/events") return watch(response);
    const file = files[url];
    return file ? answer(response, 200, file.text, file.type) : answer(response, 404, "there is nothing here");
  });
  server.listen(port, "127.0.0.1");
  try {
    await once(server, "listening");
  } catch (error) {
    throw new ExpectedError(`--serve ${port}: ${messageOf(error)}; give another port, or 0 for any`);
  }
  return {
    port: (server.address() as AddressInfo).port,
    path: `/${key}/`,
    send(event, data) {
      newest.set(event, data);
      for (const watcher of watchers) give(watcher, event);
    },
    async close() {
      const closed = once(server, "close");
      server.close();
      server.closeAllConnections();
      await closed;
    },
  };
}

const files: Readonly<Record<string, { readonly type: string; readonly text: string }>> = {
  "/": { type: "text/html", text: wallPage() },
  "/wall.css": { type: "text/css", text: wallStyle },
  "/wall.js": { type: "text/javascript", text: wallScript },
};

const headers = {
  "content-security-policy": wallPolicy,
  "x-content-type-options": "nosniff",
  "x-frame-options": "DENY",
  "referrer-policy": "no-referrer",
  "cross-origin-resource-policy": "same-origin",
  "cache-control": "no-store",
};

function answer(response: ServerResponse, status: number, text: string, type = "text/plain"): void {
  response.writeHead(status, { ...headers, "content-type": `${type}; charset=utf-8` }).end(text);
}

/**
 * A name that was made to point at this machine (DNS rebinding) comes with a Host of its own; a foreign page that
 * sends a request here comes with its Origin.
 */
function whyRefused(
  { headers: { host, origin, "sec-fetch-site": site } }: IncomingMessage,
  port: number,
): string | undefined {
  const own = [`127.0.0.1:${port}`, `localhost:${port}`];
  if (host === undefined || !own.includes(host)) return "this page answers only as 127.0.0.1 or localhost";
  if (origin !== undefined && origin !== `http://${host}`) return "requests from other pages are refused";
  if (site !== undefined && site !== "same-origin" && site !== "none") return "requests from other pages are refused";
  return undefined;
}

/** Compares in constant time. */
function isToken(given: string | string[] | undefined, token: string): boolean {
  const hash = (text: string): Buffer => createHash("sha256").update(text).digest();
  return typeof given === "string" && timingSafeEqual(hash(given), hash(token));
}
