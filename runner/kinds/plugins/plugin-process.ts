/** Starts a plugin's process and talks to it. A thread would not do: one that blocks in a system call can't be ended. */
import { spawn, spawnSync } from "node:child_process";
import { setMaxListeners } from "node:events";
import type { Socket } from "node:net";
import { getPriority, setPriority } from "node:os";
import { dirname } from "node:path";
import type { Readable } from "node:stream";
import { text as readAll } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import {
  ExpectedError,
  hasCode,
  jsonOf,
  killGroup,
  messageOf,
  scheduleOnceRead,
  time,
  showOnTerminal,
} from "../../core/index.ts";
import type { ProgramAccess } from "../../platform/index.ts";
import type { ProbeContext } from "../probe.ts";
import { onlyOwnWords } from "./own-words.ts";
import {
  replyFd,
  type Description,
  type FaultCall,
  type FaultDescription,
  type FromPlugin,
  type PluginFile,
  type Reply,
  type Task,
  type ToPlugin,
} from "./protocol.ts";
import type { Operation, OperationResult, Session, Settings } from "./session.ts";

const loadTimeoutMs = 20_000;
const closeTimeoutMs = 1000;
const maxBlockedMs = 5000;
const refreshEveryMs = 5000;
const maxOutputLength = 4096;
const maxOutputLines = 20;
const cancelled = { value: "unknown", why: "cancelled" };
const notLoaded = `it did not load within ${time(loadTimeoutMs)}`;

const nodeArguments = (): string[] => [
  "--disable-warning=ExperimentalWarning",
  "--disable-warning=MODULE_TYPELESS_PACKAGE_JSON",
  fileURLToPath(import.meta.resolve("#own/runner/kinds/plugins/main.ts")),
  String(process.pid),
];
const spawnOptions = ({ file, cwd = dirname(file) }: PluginFile) => ({ cwd, detached: true });

/**
 * Asks a short-lived process. This blocks, so it is only for loading a drill.
 *
 * @throws ExpectedError when the plugin fails
 */
export function queryPlugin(plugin: PluginFile, task: Task): unknown {
  const { pid, output, status, signal, error } = spawnSync(process.execPath, nodeArguments(), {
    ...spawnOptions(plugin),
    input: JSON.stringify({ ...task, ...plugin }),
    stdio: ["pipe", "ignore", "ignore", "pipe"],
    timeout: loadTimeoutMs,
    killSignal: "SIGKILL",
  });
  killGroup(pid);
  const reply = jsonOf(String(output?.[replyFd] ?? "")) as Reply | undefined;
  if (reply?.value !== undefined) return reply.value;
  const why = hasCode(error, "ETIMEDOUT") ? notLoaded : (error?.message ?? `it exited with ${status ?? signal}`);
  throw new ExpectedError(`plugin ${plugin.file}: ${reply?.error ?? why}`);
}

/** Like {@link queryPlugin}, for an undo, which must not be blocked. */
export async function describePlugin(plugin: PluginFile, signal: AbortSignal): Promise<Description | FaultDescription> {
  const child = spawn(process.execPath, nodeArguments(), {
    ...spawnOptions(plugin),
    stdio: ["pipe", "ignore", "ignore", "pipe"],
    timeout: loadTimeoutMs,
    killSignal: "SIGKILL",
    signal,
  });
  const kill = (): void => killGroup(child.pid);
  child.on("exit", kill).on("error", kill);
  child.stdin!.on("error", kill).end(JSON.stringify({ type: "describe", ...plugin } satisfies Task));
  const reply = jsonOf(await readAll(child.stdio[replyFd] as Readable)) as Reply | undefined;
  if (reply?.value !== undefined) return reply.value as Description | FaultDescription;
  throw new ExpectedError(`plugin ${plugin.file}: ${reply?.error ?? "it did not load"}`);
}

/** What a plugin may call during a request. */
type Services = Readonly<Record<string, (argument: never, options: never) => Promise<unknown>>>;

export interface PluginSession extends Session {
  readonly pid: number;
  /** A probe's check, or a call of a fault's function. */
  request(signal: AbortSignal, services: Services, operation?: Operation | FaultCall): Promise<object>;
  /** Resolves once it has exited. */
  kill(): Promise<void>;
  /** Resolves once the process has shown that it isn't blocked. */
  ping(): Promise<void>;
}

interface PluginInput extends Pick<ProbeContext, "clock" | "name" | "timeoutMs"> {
  readonly settings: Settings;
  readonly dnsServer: string | undefined;
  /** It may see responses that must not be recorded. */
  readonly isPrivate: boolean;
  readonly isFault?: true;
  /** Undefined outside of an environment, where it inherits this process's variables. */
  readonly access: ProgramAccess | undefined;
  /** Called when the process has failed, outside of any check. */
  onFailure(error: Error): void;
}

/** @throws ExpectedError when the plugin doesn't load */
export async function startPlugin(plugin: PluginFile, input: PluginInput): Promise<PluginSession> {
  const { clock, settings, dnsServer, isPrivate } = input;
  const filter = isPrivate ? onlyOwnWords(plugin) : (text: string) => text;
  const login = await input.access?.login();
  const child = spawn(process.execPath, nodeArguments(), {
    ...spawnOptions(plugin),
    env: login?.variables,
    stdio: ["pipe", "pipe", "pipe", "ipc"],
  });
  const checks = new Map<number, PromiseWithResolvers<object> & { readonly services: Services }>();
  const [ready, exited] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let state: "loading" | "serving" | "ended" = "loading";
  let failure = new Error("it was closed");
  let pong: PromiseWithResolvers<void> | undefined;
  let [lastId, hasExited] = [0, false];
  let lastServices: Services;
  let refreshedMs = clock.now();

  const kill = (): void => killGroup(hasExited ? undefined : child.pid);
  const fail = (why: string): void => {
    if (state === "ended") return;
    failure = new Error(why);
    if (state === "serving") input.onFailure(failure);
    state = "ended";
    cancelDeadline();
    kill();
    ready.reject(new ExpectedError(`plugin ${plugin.file}: ${why}`));
    for (const { reject } of checks.values()) reject(failure);
  };
  const deadline = (inMs: number, why: string) => scheduleOnceRead(clock, clock.now() + inMs, () => fail(why));
  let cancelDeadline = deadline(loadTimeoutMs, notLoaded);
  // If it can't be reached, its exit says why.
  const send = (message: ToPlugin): void => void child.send(message, (error) => error && kill());

  child.on("error", (error) => fail(error.message));
  child.on("exit", (code, signal) => {
    kill();
    hasExited = true;
    login?.release();
    fail(`it exited with ${code ?? signal}`);
    exited.resolve();
  });
  child.on("message", (message: FromPlugin) => {
    switch (message.type) {
      case "ready":
        cancelDeadline();
        if (state === "loading") state = "serving";
        return ready.resolve();
      case "pong":
        cancelDeadline();
        pong?.resolve();
        return void (pong = undefined);
      case "result":
        return checks.get(message.id)?.resolve(message.result);
      case "error":
        return message.id === undefined
          ? fail(message.error)
          : checks.get(message.id)?.reject(new Error(message.error));
      case "call":
        // A client library may reconnect after the check that created it has ended.
        (checks.get(message.id)?.services ?? lastServices)[message.service]!(
          message.argument as never,
          message.options as never,
        ).then(
          (value) => send({ type: "reply", call: message.call, value }),
          (error: unknown) => send({ type: "reply", call: message.call, error: messageOf(error) }),
        );
    }
  });
  // It must not inherit the run's raised priority.
  if (child.pid && getPriority() < 0) setPriority(child.pid, 0);
  const outputs = [child.stdout!, child.stderr!];
  for (const output of outputs)
    firstLines(output, (line) =>
      showOnTerminal(`${input.isFault ? "plugin" : "probe"} ${input.name} printed: ${filter(line)}`),
    );
  child
    .stdin!.on("error", kill)
    .end(JSON.stringify({ type: "serve", settings, dnsServer, isPrivate, ...plugin } satisfies Task));
  await ready.promise;

  // A deadline is pending during each call, and an idle process must not keep firedrill from exiting.
  if (input.isFault) for (const handle of [child, child.channel, ...(outputs as Socket[])]) handle?.unref();

  const request: PluginSession["request"] = async (signal, services, operation) => {
    // Reading files before each check of a probe would add to the latency that it measures.
    if (input.isFault || clock.now() - refreshedMs >= refreshEveryMs) {
      refreshedMs = clock.now();
      await login?.refresh();
    }
    if (state === "ended") throw failure;
    if (signal.aborted) return cancelled;
    const [id, result] = [++lastId, Promise.withResolvers<object>()];
    lastServices = services;
    checks.set(id, { ...result, services });
    const onAbort = (): void => {
      send({ type: "abort", id });
      result.resolve(cancelled);
    };
    setMaxListeners(0, signal);
    signal.addEventListener("abort", onAbort);
    send({ type: "check", id, operation });
    return result.promise.finally(() => checks.delete(id));
  };

  return {
    pid: child.pid!,
    request,
    check: (signal, services, operation) => request(signal, { ...services }, operation) as Promise<OperationResult>,
    async kill() {
      child.ref();
      fail("it was ended, as another call had timed out");
      await exited.promise;
      for (const output of outputs) output.destroy();
    },
    async ping() {
      if (!pong && state === "serving") {
        pong = Promise.withResolvers();
        const limitMs = Math.max(maxBlockedMs, input.timeoutMs);
        cancelDeadline = deadline(limitMs, `it blocked for ${time(limitMs)}, in a loop or a synchronous call`);
        send({ type: "ping" });
      }
      return pong?.promise;
    },
    async close() {
      state = "ended";
      cancelDeadline();
      send({ type: "close" });
      const cancel = clock.schedule(clock.now() + closeTimeoutMs, exited.resolve);
      await exited.promise;
      cancel();
      kill();
      for (const output of outputs) output.destroy();
    },
  };
}

/** Passes on whole lines only, as half a secret would not be masked, and discards the rest. */
function firstLines(output: Readable, onLine: (line: string) => void): void {
  let [text, count] = ["", 0];
  output.setEncoding("utf8").on("data", (chunk: string) => {
    if (text.length >= maxOutputLength) return;
    text = (text + chunk).slice(0, maxOutputLength);
    const lines = text.split("\n").slice(0, -1).slice(0, maxOutputLines);
    for (const line of lines.slice(count)) onLine(line);
    count = lines.length;
  });
}
