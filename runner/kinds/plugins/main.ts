/** A plugin's process: `node main.js <parent's pid>`, as the leader of a process group. See protocol.ts. */
import { writeFileSync } from "node:fs";
import { json } from "node:stream/consumers";
import { pathToFileURL } from "node:url";
import { Worker } from "node:worker_threads";
import { z } from "zod";
import { realClock } from "../../core/index.ts";
import type { FaultPlugin } from "../plugin.ts";
import { callFault, describeFault } from "./faults/calls.ts";
import { importPlugin } from "./import-plugin.ts";
import {
  replyFd,
  type Description,
  type FaultCall,
  type FaultDescription,
  type FromPlugin,
  type PluginFile,
  type Remote,
  type Reply,
  type Task,
  type ToPlugin,
} from "./protocol.ts";
import { serviceFailure } from "./service-errors.ts";
import {
  inspect,
  openSession,
  type AnyPlugin,
  type Operation,
  type OperationResult,
  type Services,
  type Session,
} from "./session.ts";

// A thread of its own notices that firedrill was killed, even while the plugin blocks this one.
new Worker(
  `setInterval(() => process.ppid === ${Number(process.argv[2])} || process.kill(-process.pid, "SIGKILL"), 100)`,
  { eval: true },
);
/** Also ends the programs that the plugin has started. */
const end = (): void => void process.kill(-process.pid, "SIGKILL");

const task = (await json(process.stdin)) as Task & PluginFile;
const filter =
  task.type === "serve" && task.isPrivate
    ? (await import("./own-words.ts")).onlyOwnWords(task)
    : (text: string) => text;
const channel = process.send?.bind(process);
// Some libraries talk to a parent if they find one.
delete process.send;
const send = (message: FromPlugin): void => void channel!(message, (error: Error | null) => error && end());

/** The latest error of a socket without an error listener, until a check has answered after it. */
let strayFailure: string | undefined;

process.on("uncaughtException", (error: unknown, origin) => {
  if ((error as Error | undefined)?.name === "AbortError") return;
  const failure = serviceFailure(error);
  if (failure === undefined) fail(error);
  else if (origin === "unhandledRejection")
    fail(`${located(error)}, in a promise that nothing awaits; add the missing await`);
  else strayFailure = failure.why;
});

/** An idle connection may break harmlessly, but a check that doesn't wait for its socket looks just the same. */
function unlessStray(result: OperationResult): OperationResult {
  const why = strayFailure;
  strayFailure = undefined;
  return why !== undefined && result.value === "good" ? { value: "unknown", why: `unhandled error: ${why}` } : result;
}

try {
  const probe = await importPlugin(task);
  if (task.type === "serve")
    serve(
      "inject" in probe
        ? faultServer(probe)
        : probeServer(openSession(probe, task.settings, { dnsServer: task.dnsServer, quote: filter, filter })),
    );
  else reply({ value: task.type === "describe" ? describe(probe) : inspect(probe, task.settings, task.path) });
} catch (error) {
  fail(error);
}

function reply(message: Reply): void {
  writeFileSync(replyFd, JSON.stringify(message));
  end();
}

function fail(error: unknown): void {
  if (task.type === "serve") send({ type: "error", error: located(error) });
  else reply({ error: located(error) });
}

/** An error's message, with the line of the plugin that it came from. */
function located(error: unknown): string {
  if (!(error instanceof Error)) return filter(String(error));
  const own = Object.keys(task.hashes).filter((path) => !path.includes("/node_modules/"));
  const line = error.stack
    ?.split("\n")
    .find((one) => own.some((path) => one.includes(`${path}:`) || one.includes(`${pathToFileURL(path).href}:`)));
  const place = line && /([^/]+?:\d+)(?::\d+)?\)?$/.exec(line)?.[1];
  return place ? `${filter(error.message)} (${place})` : filter(error.message);
}

/** Client libraries report outages with errors of their own. */
function remedyFor(error: unknown, operation: Request): string {
  const isMistake = error instanceof TypeError || error instanceof ReferenceError;
  const answer = operation ? '{ outcome: "unanswered", why }' : "a bad answer";
  return isMistake ? "" : `; if that means an outage, catch it and return ${answer}`;
}

function describe(probe: AnyPlugin | FaultPlugin): Description | FaultDescription {
  const written = z.toJSONSchema(probe.schema, { io: "input", unrepresentable: "any" });
  if ("inject" in probe) return describeFault(probe, written);
  const { name, summary, description, example, wording, defaults, addresses } = probe;
  return {
    name,
    summary,
    description,
    example,
    wording,
    defaults,
    schema: written,
    hasAddresses: addresses !== undefined,
    ...("write" in probe && { store: { seesDuplicates: probe.seesDuplicates ?? false } }),
  };
}

type Request = Operation | FaultCall | undefined;

interface Server {
  answer(request: Request, signal: AbortSignal, remote: Remote): Promise<object>;
  /** Follows the message of an error. */
  hint(error: unknown, request: Request): string;
  close(): Promise<void>;
}

function probeServer(session: Session): Server {
  return {
    async answer(request, signal, remote) {
      const services: Services = {
        resolve: (host) => remote("resolve", host),
        credentials: (address, options) => remote("credentials", address, options),
      };
      return unlessStray(await session.check(signal, services, request as Operation | undefined));
    },
    hint: remedyFor,
    close: () => session.close(),
  };
}

function faultServer(fault: FaultPlugin): Server {
  // An error that a probe may ignore can be an injection or an undo that didn't happen.
  process.on("uncaughtException", fail);
  return {
    answer: (request, signal, remote) => callFault(fault, request as FaultCall, signal, remote),
    // "fetch failed" says nothing by itself.
    hint: (error) =>
      error instanceof Error && error.cause instanceof Error && !error.message.endsWith(`: ${error.cause.message}`)
        ? `: ${error.cause.message || serviceFailure(error)?.why}`
        : "",
    close: async () => end(),
  };
}

function serve(server: Server): void {
  const checks = new Map<number, AbortController>();
  const calls = new Map<number, (reply: Reply) => void>();
  let lastCall = 0;

  function check(id: number, operation: Request): void {
    const remote: Remote = (service, argument, options) =>
      new Promise((resolve, reject) => {
        calls.set(++lastCall, ({ value, error }) =>
          error === undefined ? resolve(value as never) : reject(new Error(error)),
        );
        send({ type: "call", id, call: lastCall, service, argument, options });
      });
    const controller = new AbortController();
    checks.set(id, controller);
    server
      .answer(operation, controller.signal, remote)
      .finally(() => checks.delete(id))
      .then(
        (result) => send({ type: "result", id, result }),
        (error: unknown) => send({ type: "error", id, error: located(error) + server.hint(error, operation) }),
      );
  }

  process.on("message", (message: ToPlugin) => {
    switch (message.type) {
      case "check":
        return check(message.id, message.operation);
      case "abort":
        checks.get(message.id)?.abort();
        return void checks.delete(message.id);
      case "reply":
        calls.get(message.call)?.(message);
        return void calls.delete(message.call);
      case "ping":
        // A check that was read together with it has yet to begin.
        return void realClock.schedule(realClock.now(), () => send({ type: "pong" }));
      case "close":
        server.close().then(end, end);
    }
  });
  send({ type: "ready" });
}
