import { createHash } from "node:crypto";
import { Agent, request, type IncomingHttpHeaders } from "node:http";
import type { EventBus } from "./event-bus.ts";
import type { Wrong } from "./event-settings.ts";

export interface Asked {
  readonly method: string;
  /** With its query. */
  readonly path: string;
  /** The parts of the path, decoded: `/accounts/acc_1` is `accounts`, `acc_1`. */
  readonly segments: readonly string[];
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export interface Answer {
  readonly status: number;
  /** Bytes go out as they are, anything else as JSON. */
  readonly body: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

export type Service = (asked: Asked) => Answer | Promise<Answer>;

export interface Surroundings {
  readonly mesh: Mesh;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Left out where there are no brokers. */
  readonly events?: EventSurroundings;
}

export interface EventSurroundings {
  /** Does something with the bus as soon as a broker has answered; the caller doesn't wait. */
  use(work: (bus: EventBus) => Promise<void>): void;
  readonly wrong: ReadonlySet<Wrong>;
  readonly log: (line: string) => void;
  onEnd(finish: () => Promise<void>): void;
}

export const ok = (body: unknown): Answer => ({ status: 200, body });
export const refused = (status: number, error: string): Answer => ({ status, body: { error } });
export const notFound = ({ path }: Asked): Answer => refused(404, `there is no ${path}`);

export interface MeshAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

interface MeshCall {
  readonly method?: string;
  readonly path: string;
  /** The headers of the incoming request: its context headers are passed on. */
  readonly context: IncomingHttpHeaders;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Buffer | undefined;
}

/** Calls other services, only through the linkerd on the same node. */
export interface Mesh {
  /** @throws NoAnswer when linkerd can't be reached, or breaks off */
  call(service: string, call: MeshCall): Promise<MeshAnswer>;
  close(): void;
}

export class NoAnswer extends Error {
  override readonly name = "NoAnswer";
}

const isContext = (name: string): boolean =>
  name.startsWith("l5d-ctx-") || name.startsWith("x-b3-") || name === "traceparent" || name === "tracestate";

/** Longer than linkerd takes to give up: its answer says more. */
const timeoutMs = 12_000;

export function createMesh(proxy: { readonly host: string; readonly port: number }): Mesh {
  const agent = new Agent({ keepAlive: true, maxFreeSockets: 32, timeout: 30_000, scheduling: "lifo" });
  return {
    call: (service, { method = "GET", path, context, headers = {}, body }) =>
      new Promise((resolve, reject) => {
        const fail = (error: Error): void => reject(new NoAnswer(`${service}: ${error.message}`, { cause: error }));
        const passed = Object.entries(context).flatMap(([name, value]) =>
          isContext(name) && typeof value === "string" ? [[name, value] as const] : [],
        );
        const length = body === undefined || body.length === 0 ? {} : { "content-length": String(body.length) };
        const outgoing = request(
          {
            agent,
            ...proxy,
            method,
            path: `http://${service}${path}`,
            signal: AbortSignal.timeout(timeoutMs),
            headers: { host: service, ...Object.fromEntries(passed), ...headers, ...length },
          },
          (answer) => {
            const chunks: Buffer[] = [];
            answer.on("data", (chunk: Buffer) => chunks.push(chunk));
            answer.on("end", () =>
              resolve({ status: answer.statusCode ?? 502, headers: answer.headers, body: Buffer.concat(chunks) }),
            );
            answer.on("error", fail);
          },
        );
        outgoing.on("error", fail);
        outgoing.end(body);
      }),
    close: () => agent.destroy(),
  };
}

/** Every possible account exists: its data is derived from its number, the same in every pod. */
export const isAccount = (id: string | undefined): id is string => id !== undefined && /^acc_[a-z0-9]{1,32}$/.test(id);

export function numberFrom(text: string, below: number): number {
  return createHash("sha256").update(text).digest().readUInt32BE() % below;
}
