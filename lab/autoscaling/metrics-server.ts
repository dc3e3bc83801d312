/**
 * The program of the image `lab/metrics-server`. It scrapes the kubelets, and serves the resource metrics API. Unlike
 * the real metrics server, it doesn't authenticate its callers.
 */
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, createServer, get } from "node:https";
import { json } from "node:stream/consumers";
import { parseArgs } from "node:util";
import { messageOf } from "../errors.ts";
import { createClusterCertificates } from "../kubernetes/certificates.ts";
import { createClient, nodes, startInformer } from "../kubernetes/client/index.ts";
import { summaryPath, type Summary } from "../kubernetes/kubelet/stats.ts";
import { apiUrl, kubeletPort, metricsServer } from "../kubernetes/names.ts";
import type { Node } from "../kubernetes/objects.ts";
import { pause } from "../time.ts";
import { answerMetrics, failure } from "./metrics-api.ts";
import { createUsageStore } from "./usage.ts";

const { values } = parseArgs({
  options: {
    "scrape-every-ms": { type: "string", default: "15000" },
    "window-ms": { type: "string", default: "15000" },
    check: { type: "boolean", default: false },
  },
});
if (values.check) process.exit(0);

const scrapeTimeoutMs = 5_000;

const log = (line: string): void => void process.stdout.write(`metrics-server: ${line}\n`);
const ofAccount = (file: string): string =>
  readFileSync(`/var/run/secrets/kubernetes.io/serviceaccount/${file}`, "utf8").trim();
const client = createClient({
  server: apiUrl,
  token: ofAccount("token"),
  ca: ofAccount("ca.crt"),
  userAgent: metricsServer.name,
});
const store = createUsageStore(Number(values["window-ms"]));
// The kubelets serve with the certificate of the API servers.
const agent = new Agent({ ca: ofAccount("ca.crt"), servername: new URL(apiUrl).hostname, keepAlive: true });

async function scrape({ status }: Node): Promise<Summary> {
  const host = status?.addresses?.find(({ type }) => type === "InternalIP")?.address;
  if (host === undefined) throw new Error("the node has no address");
  const signal = AbortSignal.timeout(scrapeTimeoutMs);
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get({ host, port: kubeletPort, path: summaryPath, agent, signal }, resolve).on("error", reject);
  });
  return (await json(response)) as Summary;
}

const known = startInformer(client, nodes, { log });
const followed = new Set<string>();

/** Each node has a loop of its own, so that a silent one doesn't delay the metrics of the others. */
async function follow(name: string): Promise<void> {
  if (followed.has(name)) return;
  followed.add(name);
  for (let node = known.store.get(name); node; node = known.store.get(name)) {
    const summary = await scrape(node).catch((error: unknown) => void log(`${name}: ${messageOf(error)}`));
    store.record(name, summary);
    await pause(Number(values["scrape-every-ms"]));
  }
  store.record(name, undefined);
  followed.delete(name);
}

known.on({ added: ({ metadata }) => void follow(metadata.name).catch((error: unknown) => log(messageOf(error))) });

const { key, cert } = await createClusterCertificates([`${metricsServer.name}.${metricsServer.namespace}.svc`]);
createServer({ key, cert }, (request, response) => {
  answerMetrics(new URL(request.url ?? "/", "https://metrics-server"), client, store)
    .catch((error: unknown) => failure(503, "ServiceUnavailable", messageOf(error)))
    .then(({ status, body }) =>
      response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body)),
    )
    .catch((error: unknown) => log(messageOf(error)));
}).listen(metricsServer.port, "0.0.0.0");
