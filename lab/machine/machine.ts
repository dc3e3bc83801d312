import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, rmSync, symlinkSync, unlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Readable } from "node:stream";
import { setTimeout as wait } from "node:timers/promises";
import type { MachineSpec } from "../hypervisor.ts";
import { networkOf } from "../names.ts";
import { childrenOf, familyOf, isAlive, kill } from "../procfs.ts";
import { ip, ipDelete } from "../commands.ts";
import { paths, resolverFile } from "../mounts.ts";
import { initScriptPath } from "./init.ts";

export interface Machine {
  readonly spec: MachineSpec;
  readonly startedAt: number;
  /** The process that waits for the machine's first one; its namespaces are the machine's, except the PID one. */
  readonly shepherd: number;
  /** Resolves with the reason when nothing of the machine runs any more. */
  readonly ended: Promise<string>;
}

const lookEveryMs = 25;

const devices = ["null", "zero", "full", "random", "urandom", "tty"];

/** The router's end of the machine's cable; names of network devices have at most 15 characters. */
const cableName = (instanceId: string): string => `v${instanceId.replace(/^i-/, "").slice(-14)}`;

export async function startMachine(spec: MachineSpec, console: Console): Promise<Machine> {
  const { bridge, router } = networkOf(spec.address);
  makeFolder(spec);
  const child = spawn(
    "unshare",
    // prettier-ignore
    ['--mount', '--propagation', 'slave', '--net', '--uts', '--pid', '--fork', '--kill-child', '--mount-proc',
      'sh', initScriptPath, spec.instanceId, spec.address, router],
    { stdio: ["pipe", "pipe", "pipe", "pipe"], env: environment(), cwd: "/" },
  );
  const ended = endOf(child);
  for (const output of [child.stdout, child.stderr]) output?.on("data", (chunk: Buffer) => console.write(chunk));
  const failed = ended.then((reason): never => {
    throw new Error(`${spec.instanceId} ended while it was starting: ${reason}\n${console.text().slice(-2_000)}`);
  });
  // A machine that ends later is no failure of its start.
  failed.catch(() => {});
  const { stdin } = child;
  stdin.on("error", () => {});
  await Promise.race([once(child.stdio[3] as Readable, "data"), failed]);
  const machine: Machine = { spec, startedAt: Date.now(), shepherd: child.pid!, ended };
  try {
    const cable = cableName(spec.instanceId);
    await ip([
      `link add ${cable} type veth peer name eth0 netns ${child.pid}`,
      `link set ${cable} master ${bridge} up`,
    ]);
    stdin.end("plugged\n");
    return machine;
  } catch (error) {
    await killMachine(machine);
    throw error;
  }
}

/**
 * SIGTERM to everything, like the power button. Resolves on timeout, or when only the first process is left, which the
 * kernel shields from unhandled signals.
 */
export async function shutDownMachine(machine: Pick<Machine, "shepherd">, withinMs: number): Promise<void> {
  const [first] = childrenOf(machine.shepherd);
  if (first === undefined) return;
  const running = familyOf(first);
  for (const { pid } of running) kill(pid, "SIGTERM");
  const deadline = performance.now() + withinMs;
  // What a service manager starts again meanwhile doesn't count.
  while (running.some((each) => each.pid !== first && isAlive(each)) && performance.now() < deadline)
    await wait(lookEveryMs);
}

/** SIGKILL to all that runs in the machine. Resolves when its processes are gone. */
export async function killMachine(machine: Machine): Promise<void> {
  let over = false;
  const ended = machine.ended.then(() => (over = true));
  while (!over) {
    // The first process, not its shepherd: the kernel kills everything in a PID namespace with its first process, and
    // the shepherd then ends by itself once it has been waited for. Were the shepherd killed, its child would stay a
    // zombie.
    const firsts = childrenOf(machine.shepherd);
    for (const pid of firsts.length > 0 ? firsts : [machine.shepherd]) kill(pid);
    await Promise.race([ended, wait(100)]);
  }
}

/** Removes what a dead machine leaves in the world; volumes that are still plugged in are left alone. */
export async function clearMachine(instanceId: string): Promise<void> {
  // The kernel removes the cable with the machine's network: it may have been faster.
  await ipDelete(`link del ${cableName(instanceId)}`, /Cannot find device/);
  const folder = join(paths.machines, instanceId);
  rmSync(join(folder, "run"), { recursive: true, force: true });
  for (const name of devices) unlinkSync(join(folder, "dev", name));
}

function endOf(child: ChildProcess): Promise<string> {
  return new Promise((resolve) => {
    child.once("error", (error) => resolve(error.message));
    // "close", not "exit": only then has everything that held its console ended too.
    child.once("close", (code, signalName) => resolve(signalName ? `killed by ${signalName}` : `ended with ${code}`));
  });
}

function makeFolder(spec: MachineSpec): void {
  const folder = join(paths.machines, spec.instanceId);
  mkdirSync(join(folder, "dev", "shm"), { recursive: true });
  mkdirSync(join(folder, "run", "firedrill"), { recursive: true });
  for (const name of devices) symlinkSync(join(paths.devices, name), join(folder, "dev", name));
  writeFileSync(join(folder, "run", "user-data"), spec.userData);
  const resolver = resolverFile();
  if (resolver.startsWith("/run/")) {
    const own = join(folder, resolver);
    mkdirSync(dirname(own), { recursive: true });
    symlinkSync("/run/firedrill/etc/resolv.conf", own);
  }
}

/** What a freshly booted system has: nothing of the environment that the lab was started in. */
function environment(): NodeJS.ProcessEnv {
  return { PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", HOME: "/root", LANG: "C.UTF-8" };
}

export interface Console {
  write(chunk: Buffer | string): void;
  text(): string;
  /** Called with all that is written from now on; returns a function to unsubscribe. */
  follow(listener: (text: string) => void): () => void;
}

/** EC2 keeps the last 64 KiB too. */
const keptChars = 65_536;

export function createConsole(): Console {
  let kept = "";
  const followers = new Set<(text: string) => void>();
  return {
    write(chunk) {
      const text = chunk.toString();
      kept += text;
      // Cut rarely and at a line's start, so that a chatty machine doesn't copy its whole console with every line.
      if (kept.length > keptChars * 2) {
        const cut = kept.slice(-keptChars);
        kept = cut.slice(cut.indexOf("\n") + 1);
      }
      for (const follower of followers) follower(text);
    },
    text: () => (kept.length > keptChars ? kept.slice(kept.indexOf("\n", kept.length - keptChars) + 1) : kept),
    follow(listener) {
      followers.add(listener);
      return () => followers.delete(listener);
    },
  };
}
