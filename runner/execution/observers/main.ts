/**
 * An observer's program, bundled into one file: `node observer.cjs <port or socket>`, in the folder of its orders. In
 * a campaign's pod it is a host instead, and starts itself as a thread for each run.
 */
import { randomUUID } from "node:crypto";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { createServer, type IncomingMessage } from "node:http";
import { isMainThread } from "node:worker_threads";
import { createMask, jsonOf, realClock as clock } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import type { Probe, ProbeContext } from "../../kinds/index.ts";
import { connect, hostFile, unseal, type HostSettings, type RelayedGrants } from "../../platform/index.ts";
import { observerKinds } from "../../probes/index.ts";
import { host, isSameSecret } from "./host.ts";
import { observer } from "./observer.ts";
import { ordersFile, type Call, type Handover, type Orders } from "./protocol.ts";
import { portReserver } from "./stale-ports.ts";
import { serveHost, startThread } from "./thread.ts";

const [, program = "", address = ""] = process.argv;
const isOnMachine = Number.isNaN(Number(address));
const folder = isOnMachine ? process.cwd() : "";
/** A host gets orders and certificates in a request: as much as a Secret holds, in base64. */
const maxBytes = { observer: 65_536, host: 1_500_000 };

/** @returns what answers its calls; with undefined if they lack the token */
function start(orders: Orders): (call: Call) => Promise<Handover | undefined> {
  const { run, version, environment } = orders;
  const world = connect(environment as Environment, {
    run: run.id,
    version,
    clock,
    mask: createMask(),
    variables: process.env,
    isObserver: true,
  });

  const answer = observer({
    orders,
    clock,
    boot: randomUUID(),
    open(name) {
      const spec = orders.probes[name]!;
      const { HOST_ADDRESS: hostAddress } = process.env;
      // firedrill has recorded what the probe leaves behind, and removes it.
      const registerCleanup: ProbeContext["registerCleanup"] = async () => () => {};
      const context = {
        world,
        clock,
        run,
        name,
        timeoutMs: spec.timeout,
        hostAddress,
        registerCleanup,
        note: console.log,
      };
      const { open: openProbe } = observerKinds[spec.kind as keyof typeof observerKinds] as Probe;
      return openProbe(spec, context as ProbeContext);
    },
    exit: () => exit(0),
  });

  return async (call) => {
    if (!isSameSecret(call.token, orders.token)) return undefined;
    const credentials = await world.credentials();
    if (call.grants !== undefined) credentials.receive(unseal(call.grants, orders.key) as RelayedGrants);
    const handover = await answer(call);
    return { ...handover, logins: { problems: credentials.problems(), rejecting: credentials.rejecting() } };
  };
}

/** Its folder may hold credentials. In a thread, this ends only the thread. */
function exit(code: number): void {
  if (isOnMachine && /\/firedrill-observer-\w+$/.test(folder)) rmSync(folder, { recursive: true, force: true });
  process.exit(code);
}

function serve(handle: (body: never) => Promise<unknown>, limitBytes: number): void {
  const answerTo = async (request: IncomingMessage): Promise<unknown> => {
    let text = "";
    for await (const part of request) if ((text += String(part)).length > limitBytes) return undefined;
    const body = jsonOf(text);
    return body ? handle(body as never) : undefined;
  };
  const server = createServer({ keepAliveTimeout: 60_000 }, (request, response) => {
    answerTo(request)
      .then((answer) => (answer ? response.end(JSON.stringify(answer)) : response.writeHead(403).end()))
      .catch(() => response.destroy());
  });
  server.listen(isOnMachine ? address : Number(address));
  // With 0, the Job would take it for finished and start no replacement.
  process.on("SIGTERM", () => exit(143));
  if (isOnMachine) setInterval(() => existsSync(ordersFile) || process.exit(0), 500);
}

if (!isMainThread) serveHost(start);
else if (existsSync(hostFile)) {
  const settings = JSON.parse(readFileSync(hostFile, "utf8")) as HostSettings;
  const reservePorts = portReserver(clock, console.error);
  const newGuest = () => startThread(program, console.error, reservePorts);
  serve(host({ ...settings, clock, newGuest, exit: () => exit(0) }), maxBytes.host);
} else serve(start(JSON.parse(readFileSync(ordersFile, "utf8")) as Orders), maxBytes.observer);
