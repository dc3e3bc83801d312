// Sends requests at a fixed rate, each on a new connection, and prints a line for each. It imports only from Node.
import { get } from "node:http";
import { connect, type IncomingHttpHeaders } from "node:http2";

export interface Answer {
  /** When the request was sent, since the epoch. */
  readonly atMs: number;
  readonly tookMs: number;
  /** The status, an error code such as ECONNREFUSED, or `timeout`. A gRPC call has 200, or such as `grpc 14`. */
  readonly outcome: string;
}

const [url, perSecond, timeoutMs] = process.argv.slice(2);

type Done = (outcome: string | NodeJS.ErrnoException) => void;

function httpGet(signal: AbortSignal, done: Done): void {
  get(url!, { agent: false, signal }, (response) => {
    response
      .on("error", done)
      .on("end", () => done(String(response.statusCode)))
      .resume();
  }).on("error", done);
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

async function send(): Promise<void> {
  const atMs = Date.now();
  const signal = AbortSignal.timeout(Number(timeoutMs));
  const ask = url!.startsWith("grpc:") ? grpcCall : httpGet;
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
