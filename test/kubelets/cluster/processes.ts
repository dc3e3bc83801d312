// Runs commands: on this machine, in one of the cluster's networks, or on a node.
import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { promisify } from "node:util";
import { inState, programPath } from "./layout.ts";
import { outside } from "../../isolation/network.ts";

export type Command = readonly [program: string, ...args: string[]];
/** `laptop` reaches only the API server; `inside` also reaches nodes, pods and Services, by their addresses. */
export type Place = "laptop" | "inside";

/** @returns standard output @throws with standard error, if the command fails */
export async function run(
  [program, ...args]: Command,
  { input, ...options }: { input?: string; cwd?: string; env?: NodeJS.ProcessEnv } = {},
): Promise<string> {
  const env = { ...process.env, PATH: `${programPath}:${process.env.PATH}` };
  const running = promisify(execFile)(program, args, { env, maxBuffer: 2 ** 26, ...options });
  running.child.stdin!.end(input);
  return (await running).stdout;
}

/** Runs a package manager, which needs the machine's own network. */
export function runOutside(command: Command, options: { cwd?: string } = {}): Promise<string> {
  const [program, args] = outside(...command);
  return run([program, ...args], options);
}

/** A line for a shell that still sees this machine's /proc, after which `pidOf(name)` finds it. */
export const recordPid = (name: string): string =>
  `read -r stat </proc/self/stat; echo "$stat" >'${inState(`${name}.stat`)}'`;

/** The first process of `cluster` or of a node, if it runs. Its start time tells it from a later one with that id. */
export function pidOf(name: string): number | undefined {
  const file = inState(`${name}.stat`);
  if (!existsSync(file)) return undefined;
  const recorded = readFileSync(file, "utf8").split(" ");
  const [pid, state, startTime] = [0, 2, 21];
  try {
    const current = readFileSync(`/proc/${Number(recorded[pid])}/stat`, "utf8").split(" ");
    return current[startTime] === recorded[startTime] && current[state] !== "Z" ? Number(recorded[pid]) : undefined;
  } catch (error) {
    if (["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) return undefined;
    throw error;
  }
}

function requirePid(name: string): number {
  const pid = pidOf(name);
  if (pid === undefined) throw new Error(`${name} is not running; start it with: npm run kubelets -- up`);
  return pid;
}

/** Wraps a command so that it runs in the network of that place, with this machine's files and processes. */
export function from(place: Place, ...command: string[]): Command {
  const network = place === "laptop" ? "root/run/netns/laptop" : "ns/net";
  return ["nsenter", `--net=/proc/${requirePid("cluster")}/${network}`, "--", ...command];
}

/** Wraps a command so that it runs in a node's network. */
export function fromNode(node: string, ...command: string[]): Command {
  return ["nsenter", `--target=${requirePid(node)}`, "--net", "--", ...command];
}

/** Wraps a command so that it runs in all namespaces of a node. */
export function onNode(node: string, ...command: string[]): Command {
  return ["nsenter", `--target=${requirePid(node)}`, "--all", "--", ...command];
}
