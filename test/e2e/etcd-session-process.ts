import { realClock } from "../../runner/core/clock.ts";
import { openGrpcSession } from "../../runner/platform/etcd/session.ts";

/**
 * Asks more than the server takes at once, gives up, tells so, and asks again when told to: in a process of its own, as
 * one that hangs can't say so.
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

// The first fills what the server takes unread, the second waits for it with most of its body.
const patient = ask(60_000, 20_000);
process.send!(await ask(100_000, 500));
process.send!([await patient, await ask(1_000, 10_000), process.memoryUsage().rss]);
