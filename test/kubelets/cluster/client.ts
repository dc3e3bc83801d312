// The independent client: it asks a Service through kube-proxy, and shares no code with firedrill.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { V1Service } from "@kubernetes/client-node";
import { afterTest } from "../../scratch.ts";
import { api, until } from "./api.ts";
import type { Answer, HttpOptions } from "./client-program.ts";
import { from, fromNode } from "./processes.ts";

export interface ClientOptions extends HttpOptions {
  /** Default: the Service's first. */
  readonly port?: number;
  /** In place of the cluster IP. */
  readonly address?: string;
  /** It asks from this node's network. */
  readonly node?: string;
  readonly path?: string;
  readonly perSecond?: number;
  readonly timeoutMs?: number;
}

export interface Seen {
  readonly sent: number;
  /** All but those with a status of 2xx. */
  readonly failed: number;
  /** Such as `{ 200: 310, ECONNREFUSED: 12 }`. */
  readonly outcomes: Readonly<Record<string, number>>;
  readonly answers: readonly Answer[];
}

export interface Client {
  seen(): Seen;
  /** Waits for the open requests. */
  stop(): Promise<Seen>;
}

export const isGood = ({ outcome }: Answer): boolean => outcome.startsWith("2");
/** kube-proxy learns of a Service a moment after its pods are ready, so counting starts after this many good answers. */
const warmUp = 10;

export function summarise(all: readonly Answer[], sinceMs: number): Seen {
  const answers = all.filter(({ atMs }) => atMs >= sinceMs).sort((a, b) => a.atMs - b.atMs);
  const outcomes: Record<string, number> = {};
  for (const { outcome } of answers) outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
  return { sent: answers.length, failed: answers.length - answers.filter(isGood).length, outcomes, answers };
}

export async function startClient(
  namespace: string,
  service: string,
  { address, node, port, path = "/", perSecond = 20, timeoutMs = 2000, ...http }: ClientOptions = {},
): Promise<Client> {
  const { spec } = await api<V1Service>(`/api/v1/namespaces/${namespace}/services/${service}`);
  const url = `http://${address ?? spec!.clusterIP}:${port ?? spec!.ports![0]!.port}${path}`;
  const script = join(import.meta.dirname, "client-program.ts");
  const settings = [url, String(perSecond), String(timeoutMs), JSON.stringify(http)];
  const command = [process.execPath, script, ...settings];
  const [program, ...args] = node === undefined ? from("inside", ...command) : fromNode(node, ...command);
  const child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
  const closed = once(child, "close");
  afterTest(() => child.kill());
  const all: Answer[] = [];
  createInterface(child.stdout).on("line", (line) => all.push(JSON.parse(line) as Answer));
  await until(`answers from ${namespace}/${service}`, () => all.length >= warmUp && all.slice(-warmUp).every(isGood));
  const sinceMs = Date.now();

  const seen = (): Seen => summarise(all, sinceMs);
  return {
    seen,
    async stop() {
      child.stdin.end();
      assert.deepEqual(await closed, [0, null], "the independent client died");
      return seen();
    },
  };
}
