/** A proxy's side of the control plane. */
import { createServer } from "node:http";
import { createInterface } from "node:readline";
import { setTimeout as wait } from "node:timers/promises";
import { open, statusOf } from "./http.ts";
import { metricsText } from "./metrics.ts";
import { installation, type Snapshot } from "./model.ts";

const mesh = installation();

/** The snapshot stays when discovery goes. */
export const control: { certified: boolean; connected: boolean; snapshot?: Snapshot } = {
  certified: false,
  connected: false,
};

/** Serves the proxy's health, gets a certificate, and then follows discovery. */
export async function joinMesh(changed?: (snapshot: Snapshot) => void): Promise<void> {
  const linkerd = mesh.kind === "linkerd";
  createServer(({ url, socket }, response) => {
    // Linkerd is ready with its first certificate, even if it can't route anything.
    const ready = linkerd ? control.certified : control.snapshot !== undefined;
    if (url === (linkerd ? "/ready" : "/healthz/ready")) response.writeHead(ready ? 200 : 503).end();
    // Only localhost is exempt from a policy.
    else if (
      url === "/metrics" &&
      control.snapshot?.settings.strict &&
      !/^::1$|127\.0\.0\.1$/.test(socket.remoteAddress!)
    )
      response.writeHead(403).end();
    else if (url === "/metrics") response.end(metricsText());
    else response.writeHead(url === "/live" ? 200 : 404).end();
  }).listen(linkerd ? Number(process.env["ADMIN_PORT"]) : 15021);
  if (mesh.kind === "istio") createServer((_request, response) => response.end(metricsText())).listen(15090);

  while ((await statusOf(mesh.identityUrl)) !== 200) await wait(1000);
  control.certified = true;
  let pauseMs = 0;
  do {
    try {
      const input = await open(mesh.discoveryUrl);
      input.socket.setKeepAlive(true, 10_000);
      for await (const line of createInterface({ input })) {
        control.snapshot = JSON.parse(line) as Snapshot;
        control.connected = true;
        changed?.(control.snapshot);
      }
    } catch (error) {
      console.log(`discovery: ${String(error)}`);
    }
    pauseMs = control.connected ? 100 : Math.min(Math.max(100, 2 * pauseMs), linkerd ? 60_000 : 1000);
    await wait(pauseMs);
    control.connected = false;
  } while (control.snapshot?.settings.reconnects ?? true);
}

/** Waits up to 3 s for the first snapshot. */
export async function currentSnapshot(): Promise<Snapshot> {
  for (let tries = 0; !control.snapshot && tries < 12; tries++) await wait(250);
  if (!control.snapshot) throw new Error("no configuration from the control plane");
  return control.snapshot;
}
