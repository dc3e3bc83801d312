/** Where SIGTERM goes in a container. Its manifest rarely tells, as the command is usually the image's. */
import { isReady } from "../../../kubernetes-model/index.ts";
import { KubernetesFailure, type V1Container, type World } from "../../../platform/index.ts";
import type { Configuration, Processes } from "./configuration.ts";

/** Only the shell's built-ins, and no command lines, which may hold secrets. */
export const listProcesses =
  'for f in /proc/[0-9]*/stat; do read -r s <"$f" && printf "%s\\n" "$s"; done 2>/dev/null; command -v sleep';
const sigtermBit = 1n << 14n;

/** The fields are those of proc_pid_stat(5). */
export function parseProcesses(output: string): Processes {
  const all = [...output.matchAll(/^(\d+) \((.*)\) (.*)$/gm)].map(([, pid, name, rest]) => {
    const field = (number: number): string => /^\d+$/.exec(rest!.split(" ")[number - 3] ?? "")?.[0] ?? "0";
    const signals = BigInt(field(32)) | BigInt(field(34));
    // Some programs add their arguments or their role to the name: `npm start`, `gunicorn: maste`.
    // Node 24 has the name of its first thread.
    return {
      pid: Number(pid),
      parent: Number(field(4)),
      name: name!.split(/[ :]/)[0]!.replace(/^(node-)?MainThread$/, "node"),
      takesSigterm: (signals & sigtermBit) > 0n,
    };
  });
  return { all, hasSleep: /^(\S*\/)?sleep$/m.test(output) };
}

/** Looks into a ready pod. Leaves out containers without a shell, and all without the right to `pods/exec`. */
export async function readProcesses(
  world: World,
  { namespace, pods, template }: Configuration,
  containers: readonly string[],
): Promise<Map<string, Processes>> {
  const found = new Map<string, Processes>();
  const pod = pods.find(isReady)?.metadata?.name;
  // In a shared namespace, PID 1 isn't the container's.
  if (pod === undefined || template.shareProcessNamespace || template.hostPID) return found;
  const client = await world.kubernetes();
  for (const container of new Set(containers)) {
    const { output } = await client
      .exec({ namespace, pod, container, command: ["sh", "-c", listProcesses], isLook: true, isLong: true })
      .catch((error: unknown) => {
        if (error instanceof KubernetesFailure) return { output: "" };
        throw error;
      });
    const processes = parseProcesses(output);
    if (processes.all.some(({ pid }) => pid === 1)) found.set(container, processes);
  }
  return found;
}

const inits = /^(tini(-static)?|docker-init|catatonit|dumb-init)$/;
/** They pass a signal to the shell in which they run a script. */
const scriptRunners = /^(npm|npx|yarn|pnpm)$/;
const shells = /^(sh|ash|dash|bash|zsh|busybox|.*\.sh)$/;

export interface SignalPath {
  /** The name of the application's first process. */
  readonly program?: string;
  /** A wrapper that doesn't pass SIGTERM on. */
  readonly swallowedBy?: string;
  /** That is only likely: a script runner's shell passes it on in some images. */
  readonly isGuess?: true;
  /** False if the application has no handler. */
  readonly isHandled?: boolean;
  /** The application is PID 1. */
  readonly isFirst?: boolean;
}

export function signalPathOf(container: V1Container, { processes }: Configuration): SignalPath {
  const { all } = processes?.get(container.name) ?? {};
  if (!all) return pathOfCommand(container);
  let current = all.find(({ pid }) => pid === 1)!;
  let runner: string | undefined;
  let swallowedBy: string | undefined;
  while ([inits, scriptRunners, shells].some((wrappers) => wrappers.test(current.name))) {
    const { pid, name, takesSigterm } = current;
    const child = all.find(({ parent }) => parent === pid);
    if (!child) break;
    if (scriptRunners.test(name)) runner ??= name;
    // dumb-init signals the whole process group.
    if (shells.test(name) && !takesSigterm && all[0]!.name !== "dumb-init") swallowedBy ??= runner ?? name;
    current = child;
  }
  const { name: program, takesSigterm: isHandled, pid } = current;
  return { program, isHandled, isFirst: pid === 1, ...(swallowedBy !== undefined && { swallowedBy }) };
}

function pathOfCommand({ command = [], args = [] }: V1Container): SignalPath {
  const program = command[0]?.split("/").at(-1);
  if (program === undefined || inits.test(program)) return {};
  if (scriptRunners.test(program)) return { swallowedBy: program, isGuess: true };
  if (!shells.test(program)) return { program };
  return /\b(exec|trap)\b/.test([...command, ...args].join(" ")) ? {} : { swallowedBy: program, isGuess: true };
}
