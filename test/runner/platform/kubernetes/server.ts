import { text as textOf } from "node:stream/consumers";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { join } from "node:path";
import { writeFileSync } from "node:fs";
import type { Change } from "../../../../runner/platform/changes.ts";
import { createMask, realClock } from "../../../../runner/core/index.ts";
import { openKubernetes, type KubernetesConnection } from "../../../../runner/platform/kubernetes/connection.ts";
import { scratchFolder } from "../../scratch.ts";
import { listen, stop } from "../../loopback.ts";

export interface Asked {
  readonly method: string;
  /** With its query. */
  readonly path: string;
  readonly agent: string;
  readonly token: string;
  readonly contentType: string;
  readonly auditId: string;
  // Whatever was sent.
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly body: any;
}

/** A status with a JSON or text body, `undefined` for no answer, or a handler. */
export type Said =
  | { readonly status: number; readonly body: unknown }
  | undefined
  | ((response: ServerResponse) => void);

export interface KubernetesServer {
  readonly url: string;
  readonly kubeconfig: string;
  readonly asked: Asked[];
  readonly connections: { count: number };
  close(): Promise<void>;
}

/** An HTTP server with scripted answers, and a kubeconfig that points to it. */
export async function startKubernetesServer(answer: (asked: Asked) => Said | Promise<Said>): Promise<KubernetesServer> {
  const asked: Asked[] = [];
  const connections = { count: 0 };
  const server = createServer((request, response) => {
    read(request)
      .then(async (one) => {
        asked.push(one);
        const said = await answer(one);
        if (said === undefined) return;
        if (typeof said === "function") return said(response);
        const isText = typeof said.body === "string";
        response
          .writeHead(said.status, { "content-type": isText ? "text/plain" : "application/json" })
          .end(isText ? said.body : JSON.stringify({ kind: "Any", ...(said.body as object) }));
      })
      .catch((error: unknown) => response.writeHead(500).end(String(error)));
  });
  server.on("upgrade", (request: IncomingMessage, socket) => {
    read(request)
      .then(async (one) => {
        asked.push(one);
        const said = await answer(one);
        if (said !== undefined && typeof said !== "function")
          socket.end(`HTTP/1.1 ${said.status} Refused\r\nConnection: close\r\n\r\n`);
      })
      .catch((error: unknown) => socket.destroy(error as Error));
  });
  server.on("connection", () => (connections.count += 1));
  const url = `http://127.0.0.1:${await listen(server)}`;
  return { url, kubeconfig: kubeconfigFor(url), asked, connections, close: () => stop(server) };
}

/** Writes a kubeconfig whose only context is `c`. @returns its path */
export function writeKubeconfig(cluster: object, user: object = {}): string {
  const contexts = [{ name: "c", context: { cluster: "c", user: "u" } }];
  return written(JSON.stringify({ clusters: [{ name: "c", cluster }], users: [{ name: "u", user }], contexts }));
}

/** Writes a kubeconfig with a good context `lab`, another current one, and a broken one. @returns its path */
export function kubeconfigFor(url: string): string {
  return written(`apiVersion: v1
kind: Config
current-context: other
clusters: [{ name: c, cluster: { server: '${url}', insecure-skip-tls-verify: true } }]
users: [{ name: u, user: { token: secret-token } }, { name: other, user: { token: other-token } }]
contexts:
  - { name: lab, context: { cluster: c, user: u } }
  - { name: other, context: { cluster: c, user: other } }
  - { name: nowhere, context: { cluster: missing, user: u } }
`);
}

function written(text: string): string {
  const path = join(scratchFolder(), "config");
  writeFileSync(path, text);
  return path;
}

export function connectTo(
  kubeconfig: string,
  context = "lab",
  changed: (change: Change) => void = () => {},
): Promise<KubernetesConnection> {
  return openKubernetes(
    { kubeconfig, context },
    { userAgent: "firedrill/1.2.3 run/r1", clock: realClock, mask: createMask(), changed },
  );
}

export const listPods = { verb: "list", resource: "pods", path: "/api/v1/pods" };

/** A Status as the API server writes it. */
export function failure(code: number, reason: string, message: string, details: object = {}): Said {
  return {
    status: code,
    body: { kind: "Status", apiVersion: "v1", metadata: {}, status: "Failure", message, reason, details, code },
  };
}

async function read(request: IncomingMessage): Promise<Asked> {
  const text = await textOf(request);
  return {
    method: request.method ?? "",
    path: request.url ?? "",
    agent: request.headers["user-agent"] ?? "",
    token: request.headers.authorization ?? "",
    contentType: request.headers["content-type"] ?? "",
    auditId: String(request.headers["audit-id"] ?? ""),
    body: text === "" ? undefined : JSON.parse(text),
  };
}
