import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts } from "../scratch.ts";
import { eventually, patiently } from "../eventually.ts";

/** A real etcd cluster on loopback ports of its own. */
export interface LocalEtcd {
  /** `http://127.0.0.1:…`, one per member. */
  readonly endpoints: readonly string[];
  /** SIGKILL. */
  kill(member: number): Promise<void>;
  /** SIGSTOP: once this resolves it is silent, but its connections stay. */
  pause(member: number): Promise<void>;
  resume(member: number): void;
  /** Starts a killed member again, with its data. */
  start(member: number): void;
  /** Kills a member, and deletes its data. */
  wipe(member: number): Promise<void>;
  isRunning(member: number): boolean;
  close(): Promise<void>;
}

interface LocalEtcdOptions {
  /** The address of a one-member cluster that replaces another. */
  readonly at?: { readonly host: string; readonly port: number };
  /** Each member at an address of its own: 127.0.0.1, 127.0.0.2, … */
  readonly apart?: boolean;
  /** This machine's etcd by default. */
  readonly program?: string;
  readonly within?: string;
  readonly flags?: readonly string[];
}

/** Waits until all members are healthy. */
export async function startLocalEtcd(
  size: number,
  { at, apart = false, program = "etcd", within = tmpdir(), flags = [] }: LocalEtcdOptions = {},
): Promise<LocalEtcd> {
  const folder = await mkdtemp(join(within, "firedrill-etcd-"));
  const ports = await freePorts(size * 2);
  const hostOf = (member: number): string => `127.0.0.${apart ? member + 1 : 1}`;
  const clientUrl = (member: number): string =>
    at ? `http://${at.host}:${at.port}` : `http://${hostOf(member)}:${ports[member * 2]}`;
  const peerUrl = (member: number): string => `http://${hostOf(member)}:${ports[member * 2 + 1]}`;
  const members = Array.from({ length: size }, (_, member) => member);
  const cluster = members.map((member) => `m${member}=${peerUrl(member)}`).join(",");
  const processes: ChildProcess[] = [];

  const start = (member: number): void => {
    processes[member] = spawn(
      "setpriv",
      [
        ["--pdeathsig", "KILL", program],
        ["--name", `m${member}`, "--data-dir", join(folder, `m${member}`)],
        ["--listen-client-urls", clientUrl(member), "--advertise-client-urls", clientUrl(member)],
        ["--listen-peer-urls", peerUrl(member), "--initial-advertise-peer-urls", peerUrl(member)],
        ["--initial-cluster", cluster, "--log-level", "error"],
        // Hashing passwords at the usual cost would be most of the work of tests that log in.
        ["--bcrypt-cost", "4"],
        flags,
      ].flat(),
      { stdio: "ignore" },
    );
  };
  const isRunning = (member: number): boolean =>
    (processes[member]!.exitCode ?? processes[member]!.signalCode) === null;
  const kill = async (member: number): Promise<void> => {
    const process = processes[member]!;
    if (!isRunning(member)) return;
    const ended = once(process, "exit");
    process.kill("SIGKILL");
    await ended;
  };
  const close = async (): Promise<void> => {
    await Promise.all(members.map(kill));
    await rm(folder, { recursive: true, force: true });
  };
  members.forEach(start);
  try {
    await Promise.all(members.map((member) => untilHealthy(clientUrl(member))));
  } catch (error) {
    await close();
    throw error;
  }
  return {
    endpoints: members.map(clientUrl),
    kill,
    start,
    wipe: (member) => kill(member).then(() => rm(join(folder, `m${member}`), { recursive: true })),
    isRunning,
    close,
    pause: (member) => pauseProcess(processes[member]!.pid!),
    resume: (member) => processes[member]!.kill("SIGCONT"),
  };
}

async function untilHealthy(url: string): Promise<void> {
  const isHealthy = async (): Promise<boolean> => {
    const answer = await fetch(`${url}/health`, { signal: AbortSignal.timeout(2000) });
    return answer.ok && ((await answer.json()) as { health: string }).health === "true";
  };
  await eventually(`a healthy etcd at ${url}`, isHealthy, { ...patiently, retryErrors: true });
}

/** One thread takes the SIGSTOP and stops the others, which on a busy machine keep answering for a while. */
export async function pauseProcess(pid: number): Promise<void> {
  process.kill(pid, "SIGSTOP");
  const isStopped = (task: string): boolean =>
    / [tT] /.test(readFileSync(`/proc/${pid}/task/${task}/stat`, "utf8").replace(/^.*\)/, ""));
  await eventually("all threads to stop", () => readdirSync(`/proc/${pid}/task`).every(isStopped));
}
