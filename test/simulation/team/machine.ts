import { AsyncLocalStorage } from "node:async_hooks";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import type { Clock } from "../../../runner/core/clock.ts";
import { exitCodes, ExpectedError } from "../../../runner/core/errors.ts";
import type { Environment } from "../../../runner/environment/environment.ts";
import type { World } from "../../../runner/platform/world.ts";
import type { SimulatedClock } from "../../runner/simulated-clock.ts";
import { startProcess, type SimulatedProcess } from "../process.ts";

/** The process that the running code belongs to. */
export const current = new AsyncLocalStorage<Process>();

/** Above those of Linux, so that `/proc` has none of them. Each machine counts from here, as containers do. */
const firstPid = 5_000_000;

/** What the machines of a life share. */
export interface Site {
  readonly clock: SimulatedClock;
  readonly folder: string;
  connect(environment: Environment, process: Process): World;
  /** What a child process does. */
  main(child: Process, args: readonly string[]): Promise<number>;
  tell(what: string): void;
}

export class Machine {
  readonly site: Site;
  readonly name: string;
  readonly skewMs: number;
  readonly home: string;
  readonly variables: NodeJS.ProcessEnv;
  readonly processes: Process[] = [];
  lostMs = Infinity;

  constructor(site: Site, name: string, skewMs: number) {
    this.site = site;
    this.name = name;
    this.skewMs = skewMs;
    this.home = join(site.folder, name);
    mkdirSync(this.home, { mode: 0o700 });
    this.variables = { HOME: this.home, TMPDIR: this.home };
  }

  /** Nothing runs on it again, so nobody reads its journals either. */
  lose(): void {
    this.lostMs = Math.min(this.lostMs, this.site.clock.now());
    for (const process of this.processes) process.kill();
  }
}

type Command = "gate" | "run" | "watchdog" | "sweep" | "stop" | "hold" | "release";

export class Process {
  readonly machine: Machine;
  readonly command: Command;
  readonly name: string;
  readonly pid: number;
  readonly parent: Process | undefined;
  readonly stdin = new PassThrough();
  readonly interrupt = new AbortController();
  readonly life: SimulatedProcess;
  readonly startedMs: number;
  /** Its exit code; undefined if it was killed, or has crashed. */
  readonly exited: Promise<number | undefined>;
  readonly pauses: { readonly fromMs: number; readonly toMs: number }[] = [];
  variables: NodeJS.ProcessEnv;
  /** When its latest fault is to end, by the drill's `for`. */
  dueMs = Infinity;
  endedMs = Infinity;
  interruptedMs = Infinity;
  exitCode: number | undefined;
  crash: string | undefined;

  constructor(machine: Machine, command: Command, main: (own: Process) => Promise<number>, parent?: Process) {
    this.machine = machine;
    this.command = command;
    this.parent = parent;
    this.variables = machine.variables;
    this.pid = firstPid + machine.processes.push(this);
    this.name = `${machine.name} ${command} ${this.pid - firstPid}`;
    this.startedMs = machine.site.clock.now();
    const life = startProcess(machine.site.clock);
    const clock: Clock = {
      ...life.clock,
      wall: () => life.clock.wall() + machine.skewMs,
      schedule: (atMs, task) => life.clock.schedule(atMs, () => current.run(this, task)),
    };
    this.life = { ...life, clock };
    this.exited = Promise.race([current.run(this, () => this.#run(main)), life.died]).then(() => this.exitCode);
  }

  say(text: string): void {
    if (!this.life.isDead()) this.machine.site.tell(`${this.name}: ${text.trimEnd()}`);
  }

  signal(): void {
    this.interruptedMs = Math.min(this.interruptedMs, this.life.clock.now());
    this.life.clock.schedule(0, () => this.interrupt.abort(new ExpectedError("SIGTERM", exitCodes.interrupted)));
  }

  pause(forMs: number): void {
    const fromMs = this.life.clock.now();
    this.pauses.push({ fromMs, toMs: fromMs + forMs });
    this.life.freeze(forMs);
  }

  kill(): void {
    if (this.life.isDead()) return;
    this.say(this.exitCode === undefined ? "is killed" : `exits with ${this.exitCode}`);
    this.endedMs = this.life.clock.now();
    this.life.kill();
    for (const child of this.machine.processes.filter(({ parent }) => parent === this))
      child.life.clock.schedule(0, () => child.stdin.end());
  }

  async #run(main: (own: Process) => Promise<number>): Promise<void> {
    await this.life.clock.sleep(1);
    try {
      this.exitCode = await this.life.hears(main(this));
    } catch (error) {
      if (error instanceof Error && "exitCode" in error) this.exitCode = Number(error.exitCode);
      else this.crash = String((error as Error).stack);
      this.say((error as Error).message);
    }
    this.kill();
  }
}
