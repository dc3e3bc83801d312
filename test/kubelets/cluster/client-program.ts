// Sends requests at a fixed rate, and prints a line for each. It imports only from Node.
import { Resolver } from "node:dns";
import { Agent, request as httpRequest } from "node:http";
import { connect, type IncomingHttpHeaders } from "node:http2";
import { createConnection, type LookupFunction } from "node:net";

export interface Answer {
  /** When the request was sent, since the epoch. */
  readonly atMs: number;
  readonly tookMs: number;
  /** The status, an error code such as ECONNREFUSED, or `timeout`. A gRPC call has 200, or such as `grpc 14`, and a PONG has 200. */
  readonly outcome: string;
}

export interface HttpOptions {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** How many connections it keeps, and uses in turn. Default: each request has a new one. */
  readonly keptConnections?: number;
  /** The source address of its connections. */
  readonly localAddress?: string;
  /** Asked for each new connection, without a cache. */
  readonly dnsServer?: string;
}

const [url, perSecond, timeoutMs, http = "{}"] = process.argv.slice(2);
const { method, headers, keptConnections = 0, localAddress, dnsServer } = JSON.parse(http) as HttpOptions;
const agents = Array.from({ length: keptConnections }, () => new Agent({ keepAlive: true }));
let turn = 0;
const lookup: LookupFunction = (name, _options, tell) => {
  const resolver = new Resolver();
  resolver.setServers([dnsServer!]);
  resolver.resolve4(name, (error, found) => tell(error, error ? [] : [{ address: found[0]!, family: 4 }]));
};
/** A server may close an idle connection just as it is used again. Browsers send such a request once more. */
const idleCloseMs = 50;

type Done = (outcome: string | NodeJS.ErrnoException) => void;

function httpCall(
  signal: AbortSignal,
  done: Done,
  agent: Agent | false = agents[turn++ % agents.length] ?? false,
): void {
  const sentMs = performance.now();
  const options = { agent, method, headers, signal, localAddress, ...(dnsServer && { lookup }) };
  const request = httpRequest(url!, options, (response) => {
    response
      .on("error", done)
      .on("end", () => done(String(response.statusCode)))
      .resume();
  });
  request.end().on("error", (error: NodeJS.ErrnoException) => {
    const wasIdle = request.reusedSocket && error.code === "ECONNRESET" && performance.now() - sentMs < idleCloseMs;
    if (wasIdle) httpCall(signal, done, false);
    else done(error);
  });
}

/** Calls a method with an empty message. */
function grpcCall(signal: AbortSignal, done: Done): void {
  const { host, pathname } = new URL(url!);
  const session = connect(`http://${host}`).on("error", done);
  const onHeaders = ({ "grpc-status": status }: IncomingHttpHeaders): void => {
    if (status !== undefined) done(status === "0" ? "200" : `grpc ${String(status)}`);
  };
  session
    .request({ ":method": "POST", ":path": pathname, "content-type": "application/grpc", te: "trailers" }, { signal })
    .on("response", onHeaders)
    .on("trailers", onHeaders)
    .on("error", done)
    .on("close", () => {
      done("no grpc status");
      session.destroy();
    })
    .resume()
    .end(Buffer.alloc(5));
}

/** Sends PING on a new connection. */
function redisCall(signal: AbortSignal, done: Done): void {
  const { hostname, port } = new URL(url!);
  const socket = createConnection({ host: hostname, port: Number(port), signal });
  socket
    .on("data", (reply) => {
      done(String(reply) === "+PONG\r\n" ? "200" : String(reply));
      socket.destroy();
    })
    .on("error", done)
    .on("close", () => done("closed"))
    .write("PING\r\n");
}

async function send(): Promise<void> {
  const atMs = Date.now();
  const signal = AbortSignal.timeout(Number(timeoutMs));
  const ask = url!.startsWith("grpc:") ? grpcCall : url!.startsWith("redis:") ? redisCall : httpCall;
  const result = await new Promise<Parameters<Done>[0]>((resolve) => ask(signal, resolve));
  const outcome = typeof result === "string" ? result : signal.aborted ? "timeout" : (result.code ?? result.message);
  console.log(JSON.stringify({ atMs, tookMs: Date.now() - atMs, outcome } satisfies Answer));
}

function die(error: unknown): never {
  console.error(error);
  process.exit(1);
}

const everyMs = 1000 / Number(perSecond);
let dueMs = performance.now();
// A busy machine drops ticks, so the rate goes by the clock.
const timer = setInterval(() => {
  for (; dueMs <= performance.now(); dueMs += everyMs) send().catch(die);
}, everyMs);
process.stdin.on("end", () => clearInterval(timer)).resume();
