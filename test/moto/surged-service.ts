import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterTest } from "../scratch.ts";

/**
 * A service on loopback, for machines or pods that run nothing. It answers 503 beyond `capacity` requests a second for
 * each of its replicas.
 */
export async function startService(capacity: number, { host = "127.0.0.1", replicas = (): number => 1 } = {}) {
  const arrivals: number[] = [];
  const rate = (): number => arrivals.filter((ms) => ms > performance.now() - 3_000).length / 3;
  const server = createServer((_, response) => {
    arrivals.push(performance.now());
    response.writeHead(rate() > service.capacity * replicas() ? 503 : 200).end();
  });
  await once(server.listen(0, host), "listening");
  const { port } = server.address() as AddressInfo;
  const service = { capacity, rate, port, url: `http://${host}:${port}/` };
  afterTest(() => server.close().closeAllConnections());
  return service;
}

/** From 4 requests a second to 12. */
export function surgeDrill(url: string, select: object, withinSeconds: number): object {
  return {
    probes: {
      requests: { kind: "http", url, rate: "4/s", every: "1s", timeout: "3s" },
      autoscaler: { kind: "autoscaler", select, timeout: "10s" },
    },
    baseline: { for: "5s" },
    faults: [{ id: "surge", kind: "surge", probe: "requests", to: "3x", for: `${withinSeconds + 10}s` }],
    slos: [{ name: "the load is carried", probe: "requests", recoversWithin: `${withinSeconds}s` }],
    recovery: { timeout: "90s", stableFor: "3s" },
  };
}
