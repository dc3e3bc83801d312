import assert from "node:assert/strict";
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, request as httpsRequest } from "node:https";
import { setTimeout as wait } from "node:timers/promises";
import { listen } from "../scratch.ts";
import type { LocalApiServer } from "./local-api-server.ts";

/** Handles a request, or returns false to pass it on. */
export type Weather = (response: ServerResponse, request: IncomingMessage) => Promise<boolean> | boolean;

export const weathers = {
  throttled(response) {
    const status = {
      kind: "Status",
      apiVersion: "v1",
      metadata: {},
      status: "Failure",
      message: "too many requests, please try again later",
      reason: "TooManyRequests",
      code: 429,
    };
    response.writeHead(429, { "content-type": "application/json", "retry-after": "1" }).end(JSON.stringify(status));
    return true;
  },
  async slow() {
    await wait(2_500);
    return false;
  },
  gone(response) {
    response.destroy();
    return true;
  },
  "wrong answers"(response) {
    response.writeHead(200, { "content-type": "text/html" }).end("<html><body>Back soon</body></html>");
    return true;
  },
} as const satisfies Record<string, Weather>;

/** The server answers in protobuf, as if it had been asked to. */
export const inProtobuf: Weather = (_response, { headers }) => {
  headers.accept = "application/vnd.kubernetes.protobuf";
  return false;
};

/** A proxy in front of a real API server, for answers that the server can't be made to give. */
export interface StormyApiServer {
  readonly port: number;
  /** The administrator's, through the proxy. */
  readonly kubeconfig: string;
  /** While set, watches stay open but their events are dropped. */
  mutesWatches: boolean;
  /** How many requests were affected. */
  readonly met: number;
  /** Applies to matching requests from now on. */
  change(weather: Weather | undefined, isMeant?: (request: IncomingMessage) => boolean): void;
  close(): Promise<void>;
}

export async function startStormyApiServer(behind: LocalApiServer): Promise<StormyApiServer> {
  let weather: Weather | undefined;
  let isMeant = (_request: IncomingMessage): boolean => true;
  let met = 0;
  const server = createServer(
    await behind.issue("CN=proxy", ["127.0.0.1"]),
    (request, response) => void answer(request, response).catch(assert.ifError),
  );
  const port = await listen(server);
  const proxy: StormyApiServer = {
    port,
    kubeconfig: behind.kubeconfigWith({ cluster: { server: `https://127.0.0.1:${port}` } }),
    mutesWatches: false,
    get met() {
      return met;
    },
    change(next, meant = () => true) {
      weather = next;
      isMeant = meant;
      met = 0;
    },
    async close() {
      server.closeAllConnections();
      await once(server.close(), "close");
    },
  };
  return proxy;

  async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (weather && isMeant(request)) {
      met += 1;
      if (await weather(response, request)) return void request.resume();
    }
    const { method, url, headers } = request;
    const onward = httpsRequest(`${behind.url}${url}`, { method, headers, ca: behind.ca }, (answered) => {
      response.writeHead(answered.statusCode!, answered.headers);
      // A watch sends its headers before it has any events.
      response.flushHeaders();
      answered.on("data", (chunk) => (proxy.mutesWatches && url!.includes("watch=true")) || response.write(chunk));
      answered.on("end", () => response.end()).on("error", () => response.destroy());
    });
    onward.on("error", () => response.destroy());
    response.on("close", () => onward.destroy());
    request.pipe(onward);
  }
}
