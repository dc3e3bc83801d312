import { realClock } from "../../runner/core/clock.ts";
import { openGrpcSession } from "../../runner/platform/etcd/session.ts";

/**
 * Sends more than the server accepts at once, gives up, reports that, and retries on request. Runs in its own process,
 * since one that hangs can't report it.
 */
const [port = ""] = process.argv.slice(2);
const session = openGrpcSession({
  endpoint: new URL(`http://127.0.0.1:${port}`),
  address: "127.0.0.1",
  port: Number(port),
  tls: undefined,
  clock: realClock,
  userAgent: "firedrill/test",
});
const ask = (bytes: number, timeoutMs: number): Promise<string> =>
  session.ask("/etcdserverpb.KV/Put", Buffer.alloc(bytes), timeoutMs, undefined).then(() => "answered", String);

// The first request fills the server's buffer; most of the second's body has to wait.
const patient = ask(60_000, 20_000);
process.send!(await ask(100_000, 500));
process.send!([await patient, await ask(1_000, 10_000), process.memoryUsage().rss]);
