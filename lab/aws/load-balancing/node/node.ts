import { once } from "node:events";
import { Agent, createServer, request, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { pipeline } from "node:stream";
import { isDeepStrictEqual } from "node:util";
import { headersForNextHop } from "../../../hop-by-hop-headers.ts";
import { Firewall } from "./firewall.ts";
import {
  targetKey,
  type CheckSettings,
  type GroupSettings,
  type ListenerSettings,
  type NodeHealth,
  type NodeSettings,
  type TargetHealth,
  type TargetSettings,
} from "./settings.ts";

/** As on AWS: the timeout for connecting to a target, and for idle connections. */
const connectMs = 10_000;
const idleMs = 60_000;

export interface BalancerNode {
  apply(settings: NodeSettings): Promise<void>;
  health(): NodeHealth;
  close(): void;
}

interface BalancerNodeOptions {
  readonly host: string;
  readonly onHealth: () => void;
}

/**
 * One node of an application load balancer: checks targets, and sends each request to the next healthy one, without
 * retries.
 */
export function createBalancerNode({ host, onHealth }: BalancerNodeOptions): BalancerNode {
  const checks = createHealthChecks(onHealth);
  const firewall = new Firewall();
  const servers = new Map<number, Server>();
  const pools = new Map<string, Agent>();
  let settings: NodeSettings = { zone: "", listeners: [], groups: {}, keepsDead: false };
  let inRotation: ReadonlyMap<string, readonly TargetSettings[]> = new Map();
  let turn = 0;

  function rotationOf({ groups, keepsDead }: NodeSettings): Map<string, readonly TargetSettings[]> {
    return new Map(
      Object.entries(groups).map(([group, { targets }]) => {
        const now = targets.filter(({ drains }) => !drains);
        const isNew = (one: TargetSettings): boolean =>
          !now.some((other) => targetKey(group, other) === targetKey(group, one));
        return [group, keepsDead ? [...now, ...(inRotation.get(group) ?? []).filter(isNew)] : now];
      }),
    );
  }

  /** Round robin; over all targets if none is healthy. */
  function pick(group: string): TargetSettings | undefined {
    const { crossesZones = true } = settings.groups[group] ?? {};
    const near = (inRotation.get(group) ?? []).filter(({ zone }) => crossesZones || zone === settings.zone);
    const well = near.filter((target) => settings.keepsDead || checks.isHealthy(targetKey(group, target)));
    const elsewhere = well.filter(({ zone }) => zone !== settings.awayFrom);
    const candidates = [elsewhere, well, near].find((some) => some.length > 0) ?? near;
    turn += 1;
    return candidates[turn % candidates.length];
  }

  function poolOf(key: string): Agent {
    const pool = pools.get(key) ?? new Agent({ keepAlive: true, maxFreeSockets: 64 });
    pools.set(key, pool);
    return pool;
  }

  function forward(group: string, port: number, incoming: IncomingMessage, response: ServerResponse): void {
    const target = pick(group);
    if (!target) return answer(response, "503 Service Temporarily Unavailable");
    const { method = "GET", url = "/", headers, rawHeaders } = incoming;
    const isChunked = headers["transfer-encoding"] !== undefined;
    const added = {
      "x-forwarded-for": [headers["x-forwarded-for"], incoming.socket.remoteAddress].flat().filter(Boolean).join(", "),
      "x-forwarded-proto": "http",
      "x-forwarded-port": String(port),
      ...(isChunked ? { "transfer-encoding": "chunked" } : {}),
    };
    const outgoing = request({
      agent: poolOf(targetKey(group, target)),
      host: target.address,
      port: target.port,
      method,
      path: url,
      headers: [...headersForNextHop(rawHeaders, headers, Object.keys(added)), ...Object.entries(added).flat()],
    });
    let isLate = false;
    const late = setTimeout(() => {
      isLate = true;
      outgoing.destroy();
    }, connectMs);
    outgoing.on("socket", (socket) => {
      socket.setNoDelay(true);
      if (socket.connecting) socket.once("connect", () => clearTimeout(late));
      else clearTimeout(late);
    });
    outgoing.on("response", (told) => {
      response.writeHead(told.statusCode ?? 502, headersForNextHop(told.rawHeaders, told.headers));
      // A truncated response closes the client's connection: half a response must not look complete.
      pipeline(told, response, () => {});
    });
    outgoing.on("error", () => answer(response, isLate ? "504 Gateway Time-out" : "502 Bad Gateway"));
    outgoing.on("close", () => clearTimeout(late));
    response.on("close", () => void (response.writableFinished || outgoing.destroy()));
    incoming.pipe(outgoing);
  }

  function take({ port }: ListenerSettings, incoming: IncomingMessage, response: ServerResponse): void {
    const { method = "GET", url = "/", headers, socket } = incoming;
    if (firewall.blocks({ method, url, headers, address: socket.remoteAddress ?? "" })) {
      incoming.resume();
      return answer(response, "403 Forbidden");
    }
    const group = settings.listeners.find((one) => one.port === port)?.group;
    if (group !== undefined) return forward(group, port, incoming, response);
    incoming.resume();
    answer(response, "503 Service Temporarily Unavailable");
  }

  return {
    async apply(next) {
      inRotation = rotationOf(next);
      settings = next;
      firewall.apply(next.firewall);
      checks.follow(next.groups);
      const reached = new Set(
        [
          ...inRotation,
          ...Object.entries(next.groups).map(([group, { targets }]) => [group, targets] as const),
        ].flatMap(([group, targets]) => targets.map((target) => targetKey(group, target))),
      );
      for (const [key, pool] of pools) {
        if (reached.has(key)) continue;
        pool.destroy();
        pools.delete(key);
      }
      for (const [port, server] of servers) {
        if (next.listeners.some((listener) => listener.port === port)) continue;
        server.close();
        server.closeAllConnections();
        servers.delete(port);
      }
      for (const listener of next.listeners) {
        if (servers.has(listener.port)) continue;
        const server = createServer({ keepAliveTimeout: idleMs, requestTimeout: 0 }, (incoming, response) =>
          take(listener, incoming, response),
        );
        servers.set(listener.port, server);
        server.listen(listener.port, host);
        await once(server, "listening");
      }
    },
    health: () => checks.all(),
    close() {
      checks.close();
      for (const server of servers.values()) {
        server.close();
        server.closeAllConnections();
      }
      for (const pool of pools.values()) pool.destroy();
    },
  };
}

function answer(response: ServerResponse, status: `${number} ${string}`): void {
  if (response.headersSent || response.destroyed) return void response.destroy();
  const body = `<html>\r\n<head><title>${status}</title></head>\r\n<body>\r\n<center><h1>${status}</h1></center>\r\n</body>\r\n</html>\r\n`;
  response.writeHead(Number.parseInt(status, 10), {
    server: "awselb/2.0",
    "content-type": "text/html",
    "content-length": Buffer.byteLength(body),
  });
  response.end(body);
}

const initial: TargetHealth = {
  state: "initial",
  reason: "Elb.InitialHealthChecking",
  description: "Initial health checks in progress",
};
const healthy: TargetHealth = { state: "healthy" };

interface Checked {
  readonly target: TargetSettings;
  readonly check: CheckSettings;
  health: TargetHealth;
  /** Consecutive checks that contradict the current state. */
  against: number;
  next: NodeJS.Timeout | undefined;
}

interface HealthChecks {
  /** Replaces the set of checked targets. */
  follow(groups: Readonly<Record<string, GroupSettings>>): void;
  isHealthy(key: string): boolean;
  all(): NodeHealth;
  close(): void;
}

function createHealthChecks(changed: () => void): HealthChecks {
  const known = new Map<string, Checked>();

  function judge(checked: Checked, found: TargetHealth): void {
    const { check, health } = checked;
    checked.against = found.state === health.state ? 0 : checked.against + 1;
    // A new target is in service after its first successful check.
    const needed =
      found.state === "unhealthy" ? check.unhealthyAfter : health.state === "initial" ? 1 : check.healthyAfter;
    if (checked.against < needed) return;
    checked.against = 0;
    checked.health = found;
    changed();
  }

  function checkOn(key: string, checked: Checked): void {
    const startedMs = performance.now();
    ask(checked).then(
      (found) => {
        if (known.get(key) !== checked) return;
        judge(checked, found);
        checked.next = setTimeout(
          () => checkOn(key, checked),
          Math.max(0, startedMs + checked.check.everyMs - performance.now()),
        );
      },
      (error: unknown) => process.emitWarning(String(error)),
    );
  }

  return {
    follow(groups) {
      const wanted = new Map(
        Object.entries(groups).flatMap(([group, { targets, check }]) =>
          targets.map((target) => [targetKey(group, target), { target, check }] as const),
        ),
      );
      for (const [key, { next }] of known) {
        if (wanted.has(key)) continue;
        clearTimeout(next);
        known.delete(key);
      }
      for (const [key, { target, check }] of wanted) {
        const before = known.get(key);
        if (before && isDeepStrictEqual(before.check, check)) continue;
        clearTimeout(before?.next);
        const checked: Checked = { target, check, health: before?.health ?? initial, against: 0, next: undefined };
        known.set(key, checked);
        checkOn(key, checked);
      }
      changed();
    },
    isHealthy: (key) => known.get(key)?.health.state === "healthy",
    all: () => Object.fromEntries([...known].map(([key, { health }]) => [key, health])),
    close() {
      for (const { next } of known.values()) clearTimeout(next);
      known.clear();
    },
  };
}

/** Checks a target once, on a new connection. Never rejects: no response is a result too. */
function ask({ target, check: { path, timeoutMs, codes } }: Checked): Promise<TargetHealth> {
  return new Promise((resolve) => {
    const fail = (reason: string, description: string): void => resolve({ state: "unhealthy", reason, description });
    const asked = request({
      host: target.address,
      port: target.port,
      path,
      agent: false,
      headers: { "user-agent": "ELB-HealthChecker/2.0", connection: "close" },
    });
    const late = setTimeout(() => {
      fail("Target.Timeout", "Request timed out");
      asked.destroy();
    }, timeoutMs);
    asked.on("response", (answer) => {
      answer.resume();
      const { statusCode = 0 } = answer;
      if (isAmong(statusCode, codes)) resolve(healthy);
      else fail("Target.ResponseCodeMismatch", `Health checks failed with these codes: [${statusCode}]`);
    });
    asked.on("error", () => fail("Target.FailedHealthChecks", "Health checks failed"));
    asked.on("close", () => clearTimeout(late));
    asked.end();
  });
}

function isAmong(status: number, codes: string): boolean {
  return codes.split(",").some((part) => {
    const [from = 0, to = from] = part.split("-").map(Number);
    return status >= from && status <= to;
  });
}
