import { connect, createSecureContext, TLSSocket } from "node:tls";
import type { SabotageRegistry } from "../sabotage.ts";
import type { LoadBalancerOptions } from "./load-balancer.ts";
import { apiHost, mesh } from "./names.ts";
import type { ClusterSecrets } from "./secrets.ts";

/**
 * The proxy in front of the API servers. It terminates TLS and passes the bytes on unchanged, so clients talk to
 * kube-apiserver itself, in HTTP/1.1 or HTTP/2. Under `stale-watch` and `mesh-stale-endpoints` it keeps watches open
 * and forwards none of their events, until the sabotage is switched off.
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
      const back = connect({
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
