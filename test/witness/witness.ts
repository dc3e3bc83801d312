// A standalone program that shares nothing with firedrill: asks services as their customers do, on a new connection
// each time, and records when they answered.
//
// node witness.ts FILE '[{ "about": {…}, "at": ["http://10.0.0.1:8080/"] }]'
//
// `etcd://host:port` must take a write, `tcp://host:port` a connection, and `http://…` must answer below 400, through
// the proxy `by` if there is one. Any of several addresses may answer. `about` is only for the reader.
import assert from "node:assert/strict";
import { appendFileSync, writeFileSync } from "node:fs";
import { resolve4 } from "node:dns/promises";
import { once } from "node:events";
import { request, type IncomingMessage } from "node:http";
import { connect, isIP } from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout as wait } from "node:timers/promises";

const patienceMs = 8_000;
/** After this long the next addresses are asked as well: any five of nine include one of the majority. */
const hedgeMs = 250;
const mostAsked = 5;

interface Question {
  readonly about: object;
  readonly at: readonly string[];
  readonly by?: string;
  readonly everyMs?: number;
}

const [, , file = "", words = ""] = process.argv;
const questions = JSON.parse(words) as Question[];
/** All are asked at the pace of the slowest. */
const everyMs = Math.max(100, ...questions.map((question) => question.everyMs ?? 0));
/** A later tick means that the witness itself was stalled. */
const stillMs = everyMs + 150;
const now = (): number => performance.timeOrigin + performance.now();
let lines = "";
const write = (line: object): void => void (lines += `${JSON.stringify(line)}\n`);

/** The TTL of the lab's DNS. */
const keptMs = 1_000;
const known = new Map<string, { atMs: number; address: Promise<string> }>();
async function addressOf(name: string): Promise<string> {
  if (isIP(name)) return name;
  const before = known.get(name);
  if (before && now() - before.atMs < keptMs) return before.address;
  const address = resolve4(name).then(([first]) => first!);
  known.set(name, { atMs: now(), address });
  return address;
}

/** @throws on a bad answer, or none before the signal */
async function ask(address: string, signal: AbortSignal, by?: string): Promise<string> {
  const { protocol, host, pathname, search } = new URL(address);
  const { hostname: name, port } = new URL(by ?? address);
  const hostname = await addressOf(name);
  if (protocol === "tcp:") {
    const socket = connect({ host: hostname, port: Number(port), signal });
    await once(socket, "connect");
    socket.destroy();
    return "";
  }
  const isEtcd = protocol === "etcd:";
  const path = isEtcd ? "/v3/kv/put" : by === undefined ? `${pathname}${search}` : address;
  const asked = request({
    hostname,
    port: Number(port || 80),
    path,
    method: isEtcd ? "POST" : "GET",
    headers: { host, connection: "close" },
    agent: false,
    signal,
  });
  asked.end(isEtcd ? JSON.stringify({ key: btoa("witness"), value: btoa(String(now())) }) : undefined);
  const [answer] = (await once(asked, "response")) as [IncomingMessage];
  const said = await text(answer);
  if (answer.statusCode! >= 400) throw new Error(`status ${answer.statusCode}`);
  return said;
}

/** The address that answered last is asked first. */
const preferred = questions.map(() => 0);

/** Times count from the request that was answered, or else from the last: until then, another address may have been up. */
async function askOnce({ at, by }: Question, index: number): Promise<void> {
  let lastSentMs = now();
  const end = new AbortController();
  const patience = setTimeout(() => end.abort(), patienceMs);
  const silent = once(end.signal, "abort").then(() => Promise.reject(new Error("silent")));
  const others = at.map((_, turn) => (preferred[index]! + turn) % at.length).slice(0, mostAsked);
  const answers = others.map(async (which, turn) => {
    if (turn > 0) await wait(hedgeMs, undefined, { signal: end.signal });
    const sentMs = now();
    lastSentMs = sentMs;
    const said = await Promise.race([ask(at[which]!, end.signal, by), silent]);
    preferred[index] = which;
    return { sentMs, said };
  });
  try {
    const { sentMs, said } = await Promise.any(answers);
    write({ question: index, sentMs, tookMs: now() - sentMs, said: said.slice(0, 80) });
  } catch (error) {
    const why = end.signal.aborted ? "silent" : String((error as AggregateError).errors[0]);
    write({ question: index, sentMs: lastSentMs, tookMs: now() - lastSentMs, why });
  } finally {
    clearTimeout(patience);
    end.abort();
  }
}

writeFileSync(file, `${JSON.stringify({ startedMs: now(), everyMs, questions })}\n`);
let tickMs = now();
setInterval(() => {
  const atMs = now();
  if (atMs - tickMs > stillMs) write({ stillFromMs: tickMs, stillToMs: atMs });
  tickMs = atMs;
  questions.forEach((question, index) => void askOnce(question, index).catch(assert.ifError));
}, everyMs);
const flush = (): void => {
  appendFileSync(file, lines);
  lines = "";
};
setInterval(flush, 1_000);
process.on("SIGTERM", () => {
  flush();
  process.exit();
});
process.stdout.write("asking\n");
