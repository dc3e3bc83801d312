import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { pause } from "../kubelet/pause.ts";

const againAfterMs = 1_000;
const lookEveryMs = 100;

/** A program that a machine keeps running. */
export interface Service {
  readonly name: string;
  readonly program: string;
  readonly args: readonly string[];
  readonly log: (line: string) => void;
  /** Takes its standard output, instead of the log. */
  readonly output?: (line: string) => void;
  /** While this is true, it is stopped, as by `systemctl stop`. */
  readonly isStopped?: () => boolean;
}

/**
 * Keeps a program running, as a service manager does: it is restarted a second after it exits, for ever. Its output
 * goes to the log under its name, and so does its exit.
 */
export async function keepRunning(service: Service): Promise<never> {
  const { name, log, isStopped } = service;
  for (;;) {
    while (isStopped?.()) await pause(lookEveryMs);
    const startedMs = performance.now();
    const how = await runOnce(service);
    log(how === undefined ? `service: ${name} was stopped` : endOfProgram(name, how, performance.now() - startedMs));
    if (how !== undefined) await pause(againAfterMs);
  }
}

/**
 * It dies with its supervisor: otherwise nobody would restart it, or stop it before another supervisor starts a second
 * one.
 *
 * @returns how it ended; undefined when it was stopped
 */
function runOnce({ name, program, args, log, output, isStopped }: Service): Promise<string | undefined> {
  const say = (line: string): void => log(`${name}: ${line}`);
  const child = spawn("setpriv", ["--pdeathsig", "KILL", program, ...args], { stdio: ["ignore", "pipe", "pipe"] });
  createInterface({ input: child.stdout }).on("line", output ?? say);
  createInterface({ input: child.stderr }).on("line", say);
  const looking = isStopped && setInterval(() => !child.killed && isStopped() && child.kill(), lookEveryMs);
  return new Promise<string | undefined>((resolve) => {
    child.on("error", (error) => resolve(error.message));
    child.on("close", (code, signal) => resolve(child.killed ? undefined : (signal ?? String(code))));
  }).finally(() => clearInterval(looking));
}

/** A record for {@link failureIn}. `exit` comes last, as it may be a message. */
const endOfProgram = (name: string, how: string, afterMs: number): string =>
  `service: restarting=${name} uptime=${(afterMs / 1000).toFixed(1)}s exit=${how}`;

/**
 * A program that exits this often on one machine, each time so soon after its start, before the cluster has come up,
 * will not recover. One that has run for longer may have lost an election on a busy computer.
 */
const endsTooOften = 3;
const soonSeconds = 15;

/** A program that can't be kept running, and its output. */
export interface Failure {
  readonly program: string;
  /** How it ended last: an exit code, a signal, or why it could not be started. */
  readonly how: string;
  /** All of its lines that the console still has. */
  readonly lines: readonly string[];
}

/**
 * Looks in a machine's console for a program that exited too often, too soon. One that shares its console with others
 * has its name before each line.
 */
export function failureIn(console: string): Failure | undefined {
  const ends = [...console.matchAll(/^service: restarting=(\S+) uptime=([\d.]+)s exit=(.*)/gm)].filter(
    ([, , afterSeconds]) => Number(afterSeconds) < soonSeconds,
  );
  const [program, of] =
    [...Map.groupBy(ends, ([, name = ""]) => name)].find(([, all]) => all.length >= endsTooOften) ?? [];
  if (program === undefined || of === undefined) return undefined;
  const all = console.split("\n").filter((line) => line !== "" && !line.startsWith("service: "));
  const own = all.flatMap((line) => (line.startsWith(`${program}: `) ? [line.slice(program.length + 2)] : []));
  return { program, how: of.at(-1)?.[3] ?? "", lines: own.length > 0 ? own : all };
}
