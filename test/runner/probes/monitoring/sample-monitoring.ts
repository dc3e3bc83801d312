import type { RequestListener } from "node:http";
import { realClock } from "../../../../runner/core/clock.ts";
import type { Probe } from "../../../../runner/kinds/probe.ts";
import { startServer, type TestServer } from "../../platform/http/server.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { check, sampleContext } from "../aws/sample-fleet.ts";
import { worldOf } from "../../platform/worlds.ts";
import type { World } from "../../../../runner/platform/world.ts";

/** The wall clock is twenty seconds past this minute. */
export const minuteMs = Date.UTC(2026, 0, 2, 3, 10);

export type Reply = readonly [status: number, body: unknown, headers?: Record<string, string>];

/** A probe with its real client, against a server on loopback. Call it in a `describe`. */
export function monitoredBy<P extends object>(
  probe: Probe<P>,
  part: (url: string) => object,
  reply: (request: TestServer["requests"][number]) => Reply,
) {
  let server: TestServer;
  let world: World;
  let aheadMs = 0;
  const clock = {
    ...realClock,
    now: () => realClock.now() + aheadMs,
    schedule: (atMs: number, task: () => void) => realClock.schedule(atMs - aheadMs, task),
    wall: () => minuteMs + 20_000,
  };
  const listener: RequestListener = (_, response) => {
    const [status, body, headers] = reply(server.requests.at(-1)!);
    response.writeHead(status, { "content-type": "application/json", ...headers }).end(JSON.stringify(body));
  };
  beforeEach(async () => {
    server = await startServer(listener);
    world = worldOf(part(server.url), { clock });
  });
  afterEach(async () => {
    await world.close();
    await server.close();
  });
  return {
    requests: () => server.requests,
    wait: (ms: number): void => void (aheadMs += ms),
    async caveats(spec: object): Promise<readonly string[]> {
      const limits = await probe.preflight!(
        probe.schema.parse(spec) as never,
        { name: "mine", timeoutMs: 30_000, clock, world } as never,
      );
      return limits?.caveats ?? [];
    },
    async open({ every, ...spec }: Record<string, unknown>) {
      const context = { ...sampleContext(simulatedClock(), { timeoutMs: 30_000 }), clock, world };
      const {
        streams: [stream],
        endBaseline,
      } = await probe.open({ kind: "any", every, ...probe.schema.parse(spec) } as never, context);
      return { delayMinutes: stream!.delayMs! / 60_000, endBaseline: endBaseline!, ask: () => check(stream!) };
    },
  };
}
