/** The program of the image `lab/specimen`: its argument says which of the services it is. */
import { parseArgs } from "node:util";
import { endOnSignal } from "../end-on-signal.ts";
import type { Wrong } from "./event-settings.ts";
import { services } from "./index.ts";
import { createMesh, type EventSurroundings } from "./service.ts";
import { serve } from "./serve.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    check: { type: "boolean", default: false },
  },
});
if (values.check) {
  await import("./event-bus.ts");
  process.exit(0);
}

const [name = ""] = positionals;
const make = services[name];
if (!make) {
  process.stderr.write(`there is no service "${name}"; choose one of ${Object.keys(services).join(", ")}\n`);
  process.exit(2);
}

/** As long as a kubelet's probe and linkerd's watch need to notice. */
const drainMs = 3_000;

const { env } = process;
const log = (line: string): void => void process.stdout.write(`${name}: ${line}\n`);
/** The linkerd of this node. */
const proxy = URL.parse(`http://${env.http_proxy}`) ?? new URL("http://127.0.0.1:4140");
const mesh = createMesh({ host: proxy.hostname, port: Number(proxy.port) });
const pod = env.POD_NAME ?? "-";
const finishers: (() => Promise<void>)[] = [];
const events = env.BROKERS ? await eventsOf(env.BROKERS) : undefined;
const served = await serve(make({ mesh, env, ...(events && { events }) }), {
  host: "0.0.0.0",
  port: Number(env.PORT ?? 8080),
  pod,
  version: env.VERSION ?? "v1",
  log,
});
log(`${pod} is listening on ${served.port}, and reaches others through ${proxy.host}`);
endOnSignal(async () => {
  await Promise.all([served.end(drainMs), ...finishers.map((finish) => finish())]);
}, log);

/** Loaded lazily, as few services need it. */
async function eventsOf(servers: string): Promise<EventSurroundings> {
  const { connectBus } = await import("./event-bus.ts");
  const wrong = new Set((env.WRONG ?? "").split(",") as Wrong[]);
  const connecting = connectBus({ servers: servers.split(","), wrong, log });
  const use: EventSurroundings["use"] = (work) => {
    connecting.then(work).catch((error: unknown) => log(String(error)));
  };
  return { use, wrong, log, onEnd: (finish) => void finishers.push(finish) };
}
