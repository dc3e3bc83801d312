import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import type { Readable } from "node:stream";
import { childrenOf, familyOf, kill } from "../../../procfs.ts";
import { programPath, type Root } from "./root-folder.ts";

interface ProcessSpec {
  readonly root: Root;
  /** The file of the pod's network namespace; undefined for the node's own. */
  readonly network: string | undefined;
  /** It shares the node's PID namespace. */
  readonly isAmongNodes: boolean;
  /** The file of the PID namespace that it shares with the pod's other containers; undefined: it has its own. */
  readonly processes: string | undefined;
  readonly hostname: string;
  readonly joins: readonly string[];
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly workingDir: string;
  readonly onOutput: (stream: "stdout" | "stderr", chunk: Buffer) => void;
}

export interface Exit {
  /** As a shell reports it: 128 plus the signal's number for a process killed by a signal. */
  readonly code: number;
}

export interface ContainerProcess {
  readonly ended: Promise<Exit>;
  /** The id of its first process on this node; undefined when it has just ended. */
  first(): number | undefined;
  /** To the first process. One that has no handler for it doesn't get it: the kernel shields process 1. */
  signal(name: NodeJS.Signals): void;
  kill(): void;
}

/**
 * Sets the host name, mounts the table, joins the control groups, signals on descriptor 3, and execs the program in its
 * root. Arguments: host name (empty for the node's), mount table, control groups, root, working folder, command.
 */
const script = `
set -e
if [ -n "$1" ]; then hostname "$1"; fi
mount -n -a -T "$2"
for group in $3; do echo 0 > "$group"; done
root=$4 folder=$5
shift 5
echo started >&3
exec 3>&-
exec chroot "$root" env -C "$folder" "$@"
`;

/**
 * Waits for the first process of the new PID namespace, and exits with its code. `unshare --fork` would do so too, but
 * takes a child killed by SIGKILL for its own failure, and reports that in the container's output. So would a shell.
 */
const watcher = 'exec 4>&2 2> /dev/null; (exec 2>&4 4>&-; exec "$@"); exit $?';

/** Resolves when the program is about to run. */
export async function startProcess(spec: ProcessSpec): Promise<ContainerProcess> {
  const { network, isAmongNodes, hostname, processes } = spec;
  const isShared = processes !== undefined;
  const enter = [...(network === undefined ? [] : [`--net=${network}`]), ...(isShared ? [`--pid=${processes}`] : [])];
  const own = [
    "--mount",
    ...(isAmongNodes || isShared ? [] : ["--pid"]),
    "--ipc",
    ...(network === undefined ? [] : ["--uts"]),
  ];
  // The containers die with the kubelet: nothing unsupervised may keep serving.
  const [program, ...args] = [
    ...[programPath("setpriv"), "--pdeathsig", "KILL"],
    // nsenter forks to enter a PID namespace, and its child needs the parent-death signal set again.
    ...(enter.length === 0
      ? []
      : [programPath("nsenter"), ...enter, "--", ...(isShared ? [programPath("setpriv"), "--pdeathsig", "KILL"] : [])]),
    ...[programPath("unshare"), ...own, "--", programPath("sh"), "-c", watcher, "sh"],
    ...[
      programPath("setpriv"),
      "--pdeathsig",
      "KILL",
      programPath("sh"),
      "-c",
      script,
      "sh",
      network === undefined ? "" : hostname,
      spec.root.mountTable,
      spec.joins.join(" "),
      spec.root.path,
      spec.workingDir,
      ...spec.argv,
    ],
  ];
  const child = spawn(program!, args, { stdio: ["ignore", "pipe", "pipe", "pipe"], env: { ...spec.env }, cwd: "/" });
  let trouble = "";
  let isStarted = false;
  for (const stream of ["stdout", "stderr"] as const) {
    child[stream]?.on("data", (chunk: Buffer) => {
      if (isStarted) spec.onOutput(stream, chunk);
      else trouble += chunk.toString();
    });
  }
  const ended = new Promise<Exit>((resolve) => {
    child.once("error", (error) => {
      trouble += error.message;
      resolve({ code: 128 });
    });
    child.once("close", (code, signal) => resolve({ code: code ?? 128 + (signal ? constants.signals[signal] : 0) }));
  });
  const started = await Promise.race([
    once(child.stdio[3] as Readable, "data").then(() => true),
    ended.then(() => false),
  ]);
  if (!started) throw new Error(trouble.trim() || "it ended while it was starting");
  isStarted = true;
  const first = (): number | undefined => {
    if (child.pid === undefined || child.exitCode !== null) return undefined;
    const [next] = childrenOf(child.pid);
    return isShared && next !== undefined ? childrenOf(next)[0] : next;
  };
  return {
    ended,
    first,
    signal(name) {
      const pid = first();
      if (pid !== undefined) kill(pid, name);
    },
    kill() {
      // The first process, so that the kernel takes all the others with it before its exit is reported.
      const pid = first();
      // In a shared PID namespace it isn't process 1 to the kernel.
      if (pid !== undefined)
        for (const each of [...(isShared ? familyOf(pid).map((one) => one.pid) : []), pid]) kill(each);
      else child.kill("SIGKILL");
    },
  };
}

interface ExecSpec {
  readonly first: number;
  readonly joins: readonly string[];
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly workingDir: string;
  /** With a terminal: what is written comes as one stream. */
  readonly tty: boolean;
}

export function startExec({ first, joins, argv, env, workingDir, tty }: ExecSpec): ChildProcess {
  const inside = [programPath("env"), "-C", workingDir, ...argv];
  // `script` gives it a terminal; its own record of the session goes nowhere.
  const shown = tty ? [programPath("script"), "-qfec", inside.map(quoted).join(" "), "/dev/null"] : inside;
  const [program, ...args] = [
    ...[programPath("setpriv"), "--pdeathsig", "KILL"],
    ...(joins.length === 0
      ? []
      : [
          programPath("sh"),
          "-c",
          'for group in $1; do echo 0 > "$group"; done; shift; exec "$@"',
          "sh",
          joins.join(" "),
        ]),
    ...[programPath("nsenter"), "-t", String(first), "-m", "-n", "-p", "-i", "-u", "-r", "-w", "--", ...shown],
  ];
  return spawn(program!, args, { env: { ...env }, cwd: "/", stdio: ["pipe", "pipe", "pipe"] });
}

const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

export interface PodProcesses {
  readonly path: string;
  end(): void;
}

/** The pod's first process, which reaps the others. */
const pauseProgram = 'echo started; while :; do sleep 1000 & wait "$!"; done';

export async function createPodProcesses(): Promise<PodProcesses> {
  const argv = [
    "--pdeathsig",
    "KILL",
    programPath("unshare"),
    "--pid",
    "--fork",
    "--kill-child",
    "--",
    programPath("sh"),
    "-c",
    pauseProgram,
  ];
  const child = spawn(programPath("setpriv"), argv, { stdio: ["ignore", "pipe", "ignore"] });
  await once(child.stdout, "data");
  return { path: `/proc/${child.pid}/ns/pid_for_children`, end: () => void child.kill("SIGKILL") };
}
