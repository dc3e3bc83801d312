import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { connect as connectTls, createSecureContext, TLSSocket } from "node:tls";
import type { SabotageRegistry } from "../sabotage.ts";
import { apiHost, mesh } from "./names.ts";
import type { ClusterSecrets } from "./secrets.ts";

export interface LoadBalancer {
  healthy(): string[];
  close(): void;
}

interface LoadBalancerOptions {
  readonly host: string;
  readonly port: number;
  readonly targetPort: number;
  readonly targets: () => readonly string[];
  readonly checkEveryMs: number;
  /** Asked before a target gets its first connections: an API server listens long before it serves. */
  readonly isReady: (address: string) => Promise<boolean>;
  readonly relay: (client: Socket, server: Socket) => void;
}

const threshold = 2;
const answerWithinMs = 1_000;

interface Target {
  healthy: boolean;
  failures: number;
  /** A slow target isn't asked again before it has answered. */
  checking?: Promise<void> | undefined;
  readonly connections: Set<Socket>;
}

/** Closes connections whose target is unhealthy or gone, so that clients notice. */
export async function startLoadBalancer({
  host,
  port,
  targetPort,
  targets,
  checkEveryMs,
  isReady,
  relay,
}: LoadBalancerOptions): Promise<LoadBalancer> {
  const known = new Map<string, Target>();
  let next = 0;

  const open = (address: string): Promise<Socket | undefined> =>
    new Promise((resolve) => {
      const socket = connect({ host: address, port: targetPort, timeout: answerWithinMs });
      const refuse = (): void => {
        socket.destroy();
        resolve(undefined);
      };
      socket.once("error", refuse);
      // Timers run before pending I/O, so a process that had no processor for a while must look at the socket first.
      const refuseIfUnanswered = (): void => void setImmediate(() => socket.connecting && refuse());
      socket.once("timeout", refuseIfUnanswered);
      socket.once("connect", () => {
        socket.off("error", refuse);
        socket.off("timeout", refuseIfUnanswered);
        socket.setTimeout(0);
        resolve(socket);
      });
    });

  function drop(target: Target): void {
    for (const socket of target.connections) socket.destroy();
  }

  async function check(address: string, target: Target): Promise<void> {
    const socket = await open(address);
    socket?.on("error", () => {}).destroy();
    const answers = socket !== undefined && (target.healthy || (await isReady(address)));
    target.failures = answers ? 0 : target.failures + 1;
    if (answers) target.healthy = true;
    if (!target.healthy || target.failures < threshold) return;
    target.healthy = false;
    drop(target);
  }

  /** Starts a check of each registered target, unless one is under way. */
  function startChecks(): void {
    const registered = targets();
    for (const [address, target] of known) {
      if (registered.includes(address)) continue;
      known.delete(address);
      drop(target);
    }
    for (const address of registered)
      if (!known.has(address)) known.set(address, { healthy: false, failures: 0, connections: new Set() });
    for (const [address, target] of known)
      target.checking ??= check(address, target).finally(() => (target.checking = undefined));
  }

  async function look(): Promise<void> {
    startChecks();
    await Promise.all([...known.values()].flatMap(({ checking }) => checking ?? []));
  }

  async function forward(client: Socket): Promise<void> {
    client.on("error", () => client.destroy());
    const candidates = [...known].filter(([, target]) => target.healthy);
    next++;
    for (let tried = 0; tried < candidates.length && !client.destroyed; tried++) {
      const [address, target] = candidates[(next + tried) % candidates.length]!;
      const server = await open(address);
      if (!server) continue;
      if (client.destroyed) return void server.destroy();
      target.connections.add(client);
      server.on("error", () => client.destroy());
      client.on("close", () => {
        target.connections.delete(client);
        server.destroy();
      });
      client.setNoDelay(true);
      server.setNoDelay(true);
      return relay(client, server);
    }
    client.resetAndDestroy();
  }

  const listener = createServer({ pauseOnConnect: true }, (client) => {
    forward(client).catch(() => client.destroy());
  });
  listener.listen(port, host);
  await once(listener, "listening");
  const checking = setInterval(startChecks, checkEveryMs);
  await look();
  return {
    healthy: () => [...known].flatMap(([address, target]) => (target.healthy ? [address] : [])),
    close() {
      clearInterval(checking);
      listener.close();
      for (const target of known.values()) drop(target);
    },
  };
}

/**
 * Terminates TLS in front of the API servers and passes the bytes on unchanged, in HTTP/1.1 or HTTP/2. Under
 * `stale-watch` and `mesh-stale-endpoints` it keeps watches open but holds back their events.
 */
export function createApiProxy(
  secrets: Pick<ClusterSecrets, "ca" | "serverKey" | "serverCertificate">,
  sabotage: Pick<SabotageRegistry, "isOn" | "onChange">,
): LoadBalancerOptions["relay"] {
  const secureContext = createSecureContext({ key: secrets.serverKey, cert: secrets.serverCertificate });
  const trusting = createSecureContext({ ca: secrets.ca });

  function join(front: TLSSocket, back: TLSSocket): void {
    /**
     * The head of the latest request. In HTTP/2, watches share a connection with everything else: it goes silent as a
     * whole.
     */
    let request = "";
    let hasAnswered = false;
    const isSilent = (): boolean => {
      if (front.alpnProtocol === "h2") return sabotage.isOn("stale-watch");
      if (!hasAnswered || !/^GET \S+[?&]watch=(1|true)\b/.test(request)) return false;
      return (
        sabotage.isOn("stale-watch") ||
        (sabotage.isOn("mesh-stale-endpoints") &&
          /^GET \S+\/endpoints\?/.test(request) &&
          request.includes(`user-agent: ${mesh.proxy}\r`))
      );
    };
    const pass = (): void => {
      while (!isSilent() && !front.writableNeedDrain) {
        const chunk = back.read() as Buffer | null;
        if (chunk === null) return;
        hasAnswered = true;
        front.write(chunk);
      }
    };
    front.on("data", (chunk: Buffer) => {
      const head = chunk.toString("latin1", 0, 4096);
      if (/^[A-Z]+ \S+ HTTP\/1/.test(head)) [request, hasAnswered] = [head, false];
    });
    front.pipe(back);
    front.on("drain", pass).on("close", sabotage.onChange(pass));
    back.on("readable", pass).on("end", () => front.end());
  }

  return (client, server) => {
    // New clients get HTTP/1.1 during the sabotage, so that only their watches are silent.
    const ALPNProtocols = sabotage.isOn("stale-watch") ? ["http/1.1"] : ["h2", "http/1.1"];
    const front = new TLSSocket(client, { isServer: true, secureContext, ALPNProtocols });
    front.on("error", () => front.destroy()).on("close", () => server.destroy());
    front.once("secure", () => {
      const back = connectTls({
        socket: server,
        servername: apiHost,
        secureContext: trusting,
        ALPNProtocols: [front.alpnProtocol || "http/1.1"],
      });
      back.on("error", () => front.destroy());
      join(front, back);
    });
  };
}
