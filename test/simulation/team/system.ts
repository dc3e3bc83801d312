// The operating system of the simulated machines. The commands ask Node for their host name, process id, variables and
// children, so here Node answers for the simulated process that asks. That can't be taken back: it needs its own thread.
import childProcess from "node:child_process";
import { EventEmitter } from "node:events";
import { registerHooks, syncBuiltinESMExports } from "node:module";
import { Socket } from "node:net";
import os from "node:os";
import { realClock, type Clock } from "../../../runner/core/clock.ts";
import type { Environment } from "../../../runner/environment/environment.ts";
import type { World } from "../../../runner/platform/world.ts";
import { installFiles } from "./files.ts";
import { current, Process } from "./machine.ts";

function own(): Process {
  const process = current.getStore();
  if (!process) throw new Error("this code runs outside of any simulated process");
  return process;
}

/** Takes the place of `connect` in `runner/platform/clients.ts`. */
export function connect(environment: Environment): World {
  return own().machine.site.connect(environment, own());
}

/** Call it before the engine is imported. */
export function installSystem(): void {
  registerHooks({
    load(url, context, nextLoad) {
      if (!url.endsWith("/runner/platform/clients.ts")) return nextLoad(url, context);
      const source = `export * from "${url}?real"; export { connect } from "${import.meta.url}";`;
      return { format: "module", source, shortCircuit: true };
    },
  });
  Object.assign(realClock, {
    now: () => own().life.clock.now(),
    wall: () => own().life.clock.wall(),
    slept: () => own().life.clock.slept(),
    sleep: (durationMs, signal) => own().life.clock.sleep(durationMs, signal),
    schedule: (atMs, task) => own().life.clock.schedule(atMs, task),
  } satisfies Clock);
  perProcess("pid", ({ pid }) => pid);
  perProcess("ppid", ({ parent }) => (parent && !parent.life.isDead() ? parent.pid : 1));
  perProcess("env", ({ variables }) => variables);
  perProcess("stdin", ({ stdin }) => stdin);
  for (const stream of ["stdout", "stderr"] as const)
    perProcess(stream, (process) => ({ write: (text: string) => process.say(text) }));
  process.kill = kill;
  os.hostname = () => own().machine.name;
  Object.assign(childProcess, { spawn });
  Socket.prototype.connect = () => {
    throw new Error("a simulated machine has no network");
  };
  installFiles(realClock);
  syncBuiltinESMExports();
}

function perProcess(key: keyof NodeJS.Process, valueFor: (process: Process) => unknown): void {
  const real = process[key];
  Object.defineProperty(process, key, { get: () => (current.getStore() ? valueFor(own()) : real) });
}

function kill(pid: number, signal?: string | number): true {
  const target = own().machine.processes.find((one) => one.pid === pid && !one.life.isDead());
  if (!target) throw Object.assign(new Error("kill ESRCH"), { code: "ESRCH" });
  if (signal !== 0) target.kill();
  return true;
}

/** A gate starts runs, and a run starts its watchdog. */
function spawn(_program: string, args: readonly string[], { env }: { env: NodeJS.ProcessEnv }): object {
  const parent = own();
  const { machine } = parent;
  const child = new Process(
    machine,
    args[0] === "run" ? "run" : "watchdog",
    (its) => machine.site.main(its, args),
    parent,
  );
  child.variables = env;
  const deliver = (send: () => void): void =>
    void child.life.clock.schedule(0, () => child.stdin.writableEnded || send());
  const stdin = Object.assign(new EventEmitter(), {
    write: (text: string) => deliver(() => child.stdin.write(text)),
    end: (text?: string) => deliver(() => child.stdin.end(text)),
    unref() {},
  });
  const send = (signal?: string): void => (signal === "SIGINT" ? child.signal() : child.kill());
  const handle = Object.assign(new EventEmitter(), { pid: child.pid, stdin, kill: send, unref() {} });
  parent.life.hears(child.exited).then(
    (code) => handle.emit("close", code ?? null, code === undefined ? "SIGKILL" : null),
    (error: unknown) => handle.emit("error", error),
  );
  return handle;
}
