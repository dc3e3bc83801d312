// The program of the image `test/app`: an HTTP server that answers with its pod's name. Flags give it ordinary flaws.
import { createServer, get } from "node:http";
import { hostname } from "node:os";
import { setImmediate as nextTurn, setTimeout as wait } from "node:timers/promises";
import { parseArgs } from "node:util";

const { values: flags } = parseArgs({
  options: {
    port: { type: "string", default: "8080" },
    /** How many connections the kernel accepts while it hangs. */
    backlog: { type: "string", default: "511" },
    /** How long it serves after SIGTERM. With 0 it stops listening while requests are still routed to it. */
    "drain-ms": { type: "string", default: "4000" },
    /** How long it takes to listen. Without a readiness probe, it is ready before that. */
    "start-ms": { type: "string", default: "0" },
    /** How long after its start it answers 503 to everything but /healthz. */
    "warm-up-ms": { type: "string", default: "0" },
    /** How long it works on each request but /healthz. */
    "answer-ms": { type: "string" },
    /** The CPU time of each request but /healthz. One that has queued for 700 ms gets a 503 instead. */
    "burn-ms": { type: "string" },
    /** Like `upstream`, but it answers 200 even if that fails. */
    "optional-upstream": { type: "string" },
    /** A URL that it calls for each request but /healthz. It answers 502 if that fails. */
    upstream: { type: "string" },
    "upstream-timeout-ms": { type: "string", default: "1000" },
    "upstream-retries": { type: "string", default: "0" },
  },
});

function succeeds(url: string): Promise<boolean> {
  const signal = AbortSignal.timeout(Number(flags["upstream-timeout-ms"]));
  return new Promise((resolve) => {
    get(url, { agent: false, signal }, (response) => resolve(response.resume().statusCode === 200)).on("error", () =>
      resolve(false),
    );
  });
}

const maxQueuedMs = 700;
let queue = Promise.resolve(200);
let burntMs = 0;

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Node's own work since the last request counts too, so that a request costs the same on every machine. */
async function burn(arrivedMs: number): Promise<number> {
  if (performance.now() - arrivedMs > maxQueuedMs) return 503;
  const untilMs = burntMs + Number(flags["burn-ms"]);
  // It yields, so that an overloaded pod still accepts connections and answers its readiness probe.
  while (burntMs < untilMs) burntMs = await nextTurn().then(cpuMs);
  return 200;
}

const warmAtMs = performance.now() + Number(flags["warm-up-ms"]);

async function statusOf(path: string | undefined): Promise<number> {
  if (path === "/healthz") return 200;
  if (flags["answer-ms"] !== undefined) await wait(Number(flags["answer-ms"]));
  if (performance.now() < warmAtMs) return 503;
  if (flags["burn-ms"] !== undefined) {
    const arrivedMs = performance.now();
    return (queue = queue.then(() => burn(arrivedMs)));
  }
  if (flags["optional-upstream"] !== undefined) await succeeds(flags["optional-upstream"]);
  if (flags.upstream === undefined) return 200;
  for (let attempt = 0; attempt <= Number(flags["upstream-retries"]); attempt++) {
    if (await succeeds(flags.upstream)) return 200;
  }
  return 502;
}

let draining = false;
const server = createServer((request, response) => {
  statusOf(request.url).then(
    (status) => response.writeHead(status, draining ? { connection: "close" } : {}).end(`${hostname()}\n`),
    (error: Error) => response.writeHead(500).end(`${error.message}\n`),
  );
});
setTimeout(() => server.listen(Number(flags.port), Number(flags.backlog)), Number(flags["start-ms"]));
process.on("SIGTERM", () => {
  draining = true;
  const drainMs = Number(flags["drain-ms"]);
  // Even then it finishes the requests in flight, so that a preStop sleep is all that it lacks.
  if (drainMs === 0) server.close(() => process.exit(0));
  setTimeout(() => process.exit(0), drainMs || 2_500);
});
