// The program of the image `test/keda-shop`. Its argument is its role. It uses next to no CPU.
import { createServer, get } from "node:http";
import { connect } from "node:net";
import { hostname } from "node:os";
import { createInterface } from "node:readline";

const [role, capacity] = [process.argv[2], Number(process.argv[3])];

function call(url: string): Promise<number> {
  return new Promise((resolve) => {
    const options = { agent: false, signal: AbortSignal.timeout(1_500) };
    get(url, options, (response) => resolve(response.resume().statusCode!)).on("error", () => resolve(502));
  });
}

function serve(statusOf: (url: URL) => Promise<number> | number): void {
  createServer((request, response) => {
    const url = new URL(request.url!, "http://pod");
    Promise.resolve(url.pathname === "/healthz" ? 200 : statusOf(url)).then(
      (status) => response.writeHead(status).end(),
      (error: Error) => response.writeHead(500).end(error.message),
    );
  }).listen(Number(process.env["PORT"] ?? 8080));
}

/** Serves `capacity` requests a second, with room for bursts, and reports all that arrive to the hub. */
function web(): void {
  const burst = 2 * capacity;
  let [tokens, arrivals] = [burst, 0];
  setInterval(() => (tokens = Math.min(burst, tokens + capacity / 4)), 250);
  setInterval(() => {
    call(`http://hub/arrived?count=${arrivals}`).catch(console.error);
    arrivals = 0;
  }, 1_000);
  serve(() => {
    arrivals += 1;
    if (tokens < 1) return 503;
    tokens -= 1;
    return 200;
  });
}

/** Speaks NATS' text protocol. It passes on 4 × `capacity` events a second from `payments.made` to `notifications.sent`. */
function worker(): void {
  const [nats, inbox] = [connect(4222, "nats"), `_INBOX.${hostname()}`];
  const publish = (subjects: string, body: string) =>
    nats.write(`PUB ${subjects} ${Buffer.byteLength(body)}\r\n${body}\r\n`);
  const request = (api: string, body: object) => publish(`$JS.API.${api} ${inbox}`, JSON.stringify(body));
  nats.write(`CONNECT {"verbose":false}\r\nSUB ${inbox} 1\r\n`);
  let acknowledgement: string | undefined;
  createInterface({ input: nats, crlfDelay: Infinity }).on("line", (line) => {
    if (line === "PING") nats.write("PONG\r\n");
    if (acknowledgement) {
      publish("notifications.sent", line);
      publish(acknowledgement, "+ACK");
    }
    acknowledgement = /^MSG \S+ 1 (\$JS\.ACK\S+)/.exec(line)?.[1];
    if (line.includes("stream_create_response")) request("CONSUMER.DURABLE.CREATE.payments.ledger", consumer);
  });
  const consumer = { stream_name: "payments", config: { durable_name: "ledger", ack_policy: "explicit" } };
  request("STREAM.CREATE.notifications", { name: "notifications", subjects: ["notifications.sent"] });
  request("STREAM.CREATE.payments", { name: "payments", subjects: ["payments.made"] });
  const pulls = setInterval(
    () => request("CONSUMER.MSG.NEXT.payments.ledger", { batch: capacity, no_wait: true }),
    250,
  );
  process.on("SIGTERM", () => clearInterval(pulls));
  serve(() => 200);
}

/** A gateway, with the request rate for KEDA on a port of its own. */
function hub(): void {
  const windowSeconds = 5;
  let arrivals: number[] = [];
  const arrive = (count: number) => arrivals.push(...Array<number>(count).fill(performance.now()));
  serve(async ({ pathname, searchParams }) => {
    if (pathname === "/arrived") arrive(Number(searchParams.get("count")));
    if (pathname !== "/forward") return 200;
    const status = await call("http://web/");
    // No pod has counted it.
    if (status === 502) arrive(1);
    return status;
  });
  createServer((_, response) => {
    arrivals = arrivals.filter((ms) => ms > performance.now() - windowSeconds * 1_000);
    response.end(JSON.stringify({ rate: arrivals.length / windowSeconds }));
  }).listen(9090);
}

({ web, worker, hub })[role as "web"]();
process.on("SIGTERM", () => setTimeout(() => process.exit(0), 3_000));
