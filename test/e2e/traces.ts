import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { familyOf, isAlive, listProcesses, namespaceOf, processRef, type ProcessRef } from "../../lab/procfs.ts";
import { settlesAt } from "../eventually.ts";

const kinds = ["net", "mnt", "pid", "user"] as const;

/** A lab's processes and namespaces, and the state of the system around it. */
export interface Traces {
  readonly processes: readonly ProcessRef[];
  readonly namespaces: ReadonlySet<string>;
  readonly networks: number;
}

/** Everything below a lab's first process, according to the kernel. */
export function tracesOf(firstProcess: number): Traces {
  const own = new Set(namespacesOf(process.pid));
  const processes = familyOf(firstProcess);
  const namespaces = new Set(processes.flatMap(({ pid }) => namespacesOf(pid)).filter((each) => !own.has(each)));
  return { processes, namespaces, networks: [...namespaces].filter((each) => each.startsWith("net:")).length };
}

const namespacesOf = (pid: number): string[] => kinds.flatMap((kind) => namespaceOf(pid, kind) ?? []);

/** Mounts, network devices, routes and packet rules of the world outside of all labs. */
export function outside(): string[] {
  const mounts = readFileSync("/proc/self/mountinfo", "utf8")
    .split("\n")
    .map((line) => line.split(" ").slice(3, 6).join(" "));
  const devices = readdirSync("/sys/class/net").map((name) => `device ${name}`);
  const routes = readFileSync("/proc/net/route", "utf8")
    .split("\n")
    .map((line) => line.split("\t").slice(0, 3).join(" "));
  return [...mounts, ...devices, ...routes, `rules ${rules()}`].sort();
}

/** Only root can create or list rules out here. */
function rules(): string {
  if (process.getuid?.() !== 0) return "none of ours";
  const listed = spawnSync("nft", ["list", "ruleset"], { encoding: "utf8" });
  assert.equal(listed.status, 0, listed.stderr);
  return listed.stdout;
}

/** Now, on the clock of the kernel's process start times. */
export function ticks(): number {
  return Number(readFileSync("/proc/uptime", "utf8").split(" ")[0]) * 100;
}

/**
 * Waits until these processes are gone and no older process is in these namespaces. A namespace with no process and no
 * mount (see {@link outside}) is gone, along with its devices and rules.
 *
 * @param endedAt from {@link ticks}, since the kernel reuses namespace numbers
 */
export async function assertNothingLeft(traces: Traces, endedAt: number, withinMs = 20_000): Promise<void> {
  const left = () => ({
    running: traces.processes.filter(isAlive).map(({ pid }) => pid),
    inItsNamespaces: listProcesses()
      .filter((pid) => namespacesOf(pid).some((each) => traces.namespaces.has(each)))
      .filter((pid) => (processRef(pid)?.startTime ?? Infinity) <= endedAt),
  });
  await settlesAt({ running: [], inItsNamespaces: [] }, async () => left(), withinMs);
}
