/**
 * Writes to an etcd beside firedrill, sharing none of its code: `node witness.ts <endpoint>…`, one write every 10 ms,
 * to each member in turn. Told to stop, it reports which writes were acknowledged, on the machine's monotonic clock.
 */
import { Agent, request } from "node:http";
import { setInterval as everySoOften } from "node:timers/promises";

/** When a write was sent, and when it was acknowledged. */
export type Seen = readonly [sentMs: number, doneMs: number];

export const monotonicMs = (): number => Number(process.hrtime.bigint()) / 1e6;

const everyMs = 10;
/** Slower writes are abandoned: they would hold up etcd when it is back. */
const timeoutMs = 500;

async function main(endpoints: readonly string[]): Promise<void> {
  const agent = new Agent({ keepAlive: true, maxSockets: Infinity });
  const seen: Seen[] = [];
  const body = JSON.stringify({ key: Buffer.from("witness").toString("base64"), value: "" });
  const write = (endpoint: string): void => {
    const sentMs = monotonicMs();
    const asking = request(`${endpoint}/v3/kv/put`, { method: "POST", agent, timeout: timeoutMs }, (response) => {
      response.resume();
      response.on("end", () => {
        if (response.statusCode === 200) seen.push([sentMs, monotonicMs()]);
      });
    });
    // A member that is down doesn't answer, or refuses: neither is a write.
    asking.on("error", () => asking.destroy());
    asking.on("timeout", () => asking.destroy());
    asking.end(body);
  };
  process.once("message", () => {
    process.send!(seen, () => process.exit());
  });
  let turn = 0;
  for await (const _ of everySoOften(everyMs)) write(endpoints[turn++ % endpoints.length]!);
}

if (import.meta.main) await main(process.argv.slice(2));
