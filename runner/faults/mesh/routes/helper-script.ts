export interface PodPort {
  readonly address: string;
  readonly port: number;
  /** Of the pod's proxy. */
  readonly metricsPort: number;
}

export interface HelperSettings {
  readonly controlPort: number;
  /** What it requests: the Service, and the same through the slow backend. */
  readonly urls: { readonly service: string; readonly detour?: string };
  readonly requests: number;
  /** How long it waits for each answer. */
  readonly waitMs: number;
  readonly relays: readonly { readonly listen: number; readonly host: string; readonly port: number }[];
  /** Where it answers every request with an error. */
  readonly failing?: { readonly listen: number; readonly status: number };
  /** It relays nothing until these proxies have counted a request under their default policy, and none under a Server. */
  readonly unverified: readonly { readonly url: string; readonly metricsUrl: string; readonly port: number }[];
  readonly delayMs: number;
  /** On the wall clock: from then on it relays without a delay, in case nobody has undone the fault. */
  readonly untilMs: number;
}

/**
 * A status, `timeout`, or the code of an error; the milliseconds until then; and whether an attempt came back to the
 * helper as a backend, which shows the fault even if the mesh's retries hide it.
 */
export type Sample = readonly [outcome: number | string, tookMs: number, wasDiverted?: boolean];

export const requestsPerSecond = 25;
/** The outcome of a request through the slow backend, while that may be a way around a policy. */
export const notVerified = "not-verified";

/**
 * The program of the helper pod. Its control port bypasses the mesh, so it only ever sends the requests of its
 * settings, one batch at a time. It relays bytes rather than requests, which leaves headers and protocols as they are.
 */
export function helperScript(settings: HelperSettings): string {
  return `const settings = ${JSON.stringify(settings)};
const [http, net, { setTimeout: sleep }] = ["http", "net", "timers/promises"].map((name) => require(name));

const diverted = new Map();
const noteArrival = (text) => {
  const id = /firedrill \\(([\\w-]+)\\)/.exec(text)?.[1];
  if (diverted.has(id)) diverted.set(id, true);
};
const send = (url, waitMs) => new Promise((resolve) => {
  const [id, startMs, signal] = [crypto.randomUUID(), performance.now(), AbortSignal.timeout(waitMs)];
  diverted.set(id, false);
  const end = (outcome) => {
    resolve([outcome, Math.round(performance.now() - startMs), diverted.get(id)]);
    diverted.delete(id);
  };
  http.get(url, { agent: false, signal, headers: { "user-agent": "firedrill (" + id + ")" } }, (answer) => end(answer.resume().statusCode))
    .on("error", (error) => end(signal.aborted ? "timeout" : error.code));
});
const hasNoServer = async ({ url, metricsUrl, port }) => {
  // The first request to an idle port gets the default policy in any case.
  await Promise.all([0, 2000].map((ms) => sleep(ms).then(() => send(url, settings.waitMs))));
  const metrics = await fetch(metricsUrl, { signal: AbortSignal.timeout(settings.waitMs) }).then((answer) => answer.text()).catch(() => "");
  const series = (metrics.match(/^inbound_http_authz_.*/gm) ?? []).filter((one) => one.includes('target_port="' + port + '"'));
  return series.length > 0 && series.every((one) => one.includes('srv_kind="default"'));
};
let mayRelay = settings.unverified.length === 0;
const tryDetour = async () => {
  mayRelay ||= (await Promise.all(settings.unverified.map(hasNoServer))).every(Boolean);
  return mayRelay ? send(settings.urls.detour, settings.waitMs + settings.delayMs) : ["${notVerified}", 0];
};
const batch = (via) => Promise.all(via === "detour"
  ? [tryDetour()]
  : Array.from({ length: settings.requests }, (_, n) => sleep(n * ${1_000 / requestsPerSecond}).then(() => send(settings.urls.service, settings.waitMs))));

let running;
http.createServer(async (request, answer) => {
  if (request.resume().method !== "POST") return answer.end();
  const via = settings.urls.detour && request.url.includes("detour") ? "detour" : "service";
  running ??= batch(via).finally(() => (running = undefined));
  answer.setHeader("content-type", "application/json").end(JSON.stringify({ kind: "Samples", samples: await running }));
}).listen(settings.controlPort);

if (settings.failing)
  http.createServer({ keepAliveTimeout: 0 }, (request, answer) => {
    noteArrival(request.headers["user-agent"]);
    request.resume().on("end", () => answer.writeHead(settings.failing.status).end());
  }).listen(settings.failing.listen);

for (const { listen, host, port } of settings.relays)
  net.createServer({ allowHalfOpen: true, noDelay: true }, (caller) => {
    if (!mayRelay) return caller.destroy();
    let [upstream, heldBytes, queue] = [undefined, 0, Promise.resolve()];
    const later = (work) => {
      const due = sleep(Date.now() < settings.untilMs ? settings.delayMs : 0);
      queue = queue.then(() => due).then(() => caller.destroyed || work());
    };
    caller.on("data", (chunk) => {
      if (diverted.size > 0) noteArrival(chunk.toString("latin1", 0, 4096));
      if ((heldBytes += chunk.length) > 2 ** 20) caller.pause();
      later(() => {
        // Only now, as a proxy doesn't wait long for the first bytes to detect the protocol.
        if (!upstream) (upstream = net.connect({ host, port, noDelay: true })).on("error", () => caller.destroy()).pipe(caller);
        upstream.write(chunk, () => (heldBytes -= chunk.length) > 2 ** 20 || caller.resume());
      });
    });
    caller.on("end", () => later(() => (upstream ?? caller).end()));
    caller.on("error", () => caller.destroy()).on("close", () => upstream?.destroy());
  }).listen(listen);
`;
}
