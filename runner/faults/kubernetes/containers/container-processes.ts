import { constants } from "node:os";
import type { Target } from "../../../core/index.ts";
import type { ActiveCheck, ObserveContext } from "../../../kinds/index.ts";
import { isNotStarted, type KubernetesClient, type V1Pod } from "../../../platform/index.ts";
import { containerStatusOf } from "../objects/pods.ts";

export const signalNames = ["STOP", "TERM", "KILL", "INT", "HUP", "QUIT", "USR1", "USR2"] as const;
export type SignalName = (typeof signalNames)[number];

export interface ContainerRef {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  /** The pod's containers see each other's processes. */
  readonly isShared?: boolean | undefined;
}

export interface ContainerProcess {
  readonly pid: number;
  readonly name: string;
  /** As in /proc: `S` sleeps, `R` runs, `T` is stopped. */
  readonly state: string;
  /** The start time in kernel ticks, since PIDs are reused. */
  readonly started: string;
}

/** The result of inspecting a container: its processes, or why they can't be signalled. */
export type Look =
  | {
      readonly processes: readonly ContainerProcess[];
      /**
       * A bit mask of the signals that reach PID 1: those it has handlers for, and those it blocks in order to wait for
       * them, as tini does. Undefined if the kernel doesn't report it.
       */
      readonly heard: bigint | undefined;
      /** A timer needs the program `sleep`. */
      readonly canSleep: boolean;
    }
  | { readonly refused: string };

const timerName = "firedrill-timer";
const sleepCheck = "command -v sleep > /dev/null || echo sleepless";

/** Uses shell builtins only, as images have few programs. Changes nothing: signal 0 only checks. */
const lookScript = [
  "kill -0 1 || exit 3",
  'for d in /proc/[0-9]*; do { read -r line < "$d/stat"; } 2>/dev/null && echo "$line"; done',
  '{ while read -r key value; do case "$key" in SigBlk:|SigCgt:) echo "heard $value";; esac; done < /proc/1/status; } 2>/dev/null',
  sleepCheck,
  'echo "self $$"',
].join("; ");

/**
 * Runs `work` for each process `$p` of this container. The pod's other containers are visible too, but have different
 * mount namespaces.
 */
const each = (work: string): string =>
  `for d in /proc/[0-9]*; do p=\${d#/proc/}; if [ "$p" != $$ ] && [ "$d/ns/mnt" -ef /proc/self/ns/mnt ]; then ${work}; fi; done`;

/** The same inspection for pods whose containers share a process namespace. */
const sharedLookScript = [
  each('kill -0 "$p" || [ ! -e "$d" ] || exit 3; { read -r line < "$d/stat"; } 2>/dev/null && echo "$line"'),
  sleepCheck,
  'echo "self $$"',
].join("; ");

export async function lookInto(
  client: KubernetesClient,
  { namespace, pod, container, isShared }: ContainerRef,
  signal?: AbortSignal,
): Promise<Look> {
  const ran = await client
    .exec(
      { namespace, pod, container, command: ["/bin/sh", "-c", isShared ? sharedLookScript : lookScript], isLook: true },
      { signal },
    )
    .catch((error: unknown) => {
      if (isNotStarted(error)) return { refused: error.message };
      throw error;
    });
  if ("refused" in ran) return ran;
  const { exitCode, output } = ran;
  if (exitCode === undefined || exitCode === 126 || exitCode === 127) {
    return {
      refused: `the image has no /bin/sh to send a signal with${/no such file|not found/i.test(output) ? "" : ` (${output.slice(0, 160)})`}`,
    };
  }
  if (exitCode === 3)
    return {
      refused: `the shell may not send signals to ${isShared ? "all processes of its container" : "PID 1"} (${output.slice(0, 160)}): it needs the same user, or root`,
    };
  const self = Number(/^self (\d+)$/m.exec(output)?.[1]);
  const lines = [...output.matchAll(/^(\d+) \((.*)\) ([A-Za-z]) (.*)$/gm)];
  const parents = new Map(lines.map(([, pid, , , rest]) => [Number(pid), Number.parseInt(rest!)]));
  // What an exec probe or `kubectl exec` runs has its parent outside the container, and is no part of the application.
  const isOwn = (pid = 0): boolean => pid === 1 || (pid !== 0 && isOwn(parents.get(pid)));
  const processes = lines
    // Field 22 of the whole line.
    .map(([, pid, name, state, rest]) => ({
      pid: Number(pid),
      name: name!,
      state: state!,
      started: rest!.split(" ")[18] ?? "",
    }))
    .filter(({ pid, state }) => pid !== self && state !== "Z" && (isShared || isOwn(pid)));
  if (exitCode !== 0 || processes.length === 0)
    return { refused: `the processes could not be checked (exit code ${exitCode}: ${output.slice(0, 160)})` };
  const masks = [...output.matchAll(/^heard ([0-9a-f]+)$/gm)].map(([, mask]) => BigInt(`0x${mask}`));
  return {
    processes,
    canSleep: !/^sleepless$/m.test(output),
    heard: masks.length === 0 ? undefined : masks.reduce((all, mask) => all | mask),
  };
}

/**
 * Why this signal would have no effect. The kernel protects PID 1 of a namespace from signals that are sent from inside
 * it and have no handler. STOP and KILL can't have one, so they go to all other processes, which exist if the container
 * runs under an init.
 */
export function shielded(
  name: SignalName,
  { processes, heard }: Extract<Look, { processes: unknown }>,
  isShared = false,
): string | undefined {
  if (isShared)
    return isShieldedFrom(name)
      ? undefined
      : `its containers share a process namespace, so none of them has its own PID 1: only STOP and KILL can be sent, and they go to every process of the container`;
  const first = processes.find(({ pid }) => pid === 1)?.name ?? "unknown";
  if (isShieldedFrom(name)) {
    if (processes.some(({ pid }) => pid !== 1)) return undefined;
    return `its only process is PID 1 (${first}), which the kernel protects from ${name} sent from inside the container: run it under an init such as tini, set shareProcessNamespace on the pod, or send a signal that it handles`;
  }
  if (heard === undefined || (heard >> BigInt(constants.signals[`SIG${name}`] - 1)) & 1n) return undefined;
  return `its PID 1 (${first}) has no handler for ${name}, so the kernel would ignore that signal from inside the container; run it under an init such as tini, or use pod-kill`;
}

export function isShieldedFrom(name: SignalName): boolean {
  return name === "STOP" || name === "KILL";
}

/** The processes that get the signal: PID 1, or all others if PID 1 is protected from it. */
export function meantBy(name: SignalName, processes: readonly ContainerProcess[]): ContainerProcess[] {
  return processes.filter(({ pid }) => (pid === 1) !== isShieldedFrom(name));
}

/**
 * The command that sends the signal. A process that has just exited is not a failure.
 *
 * @param resumeAfterSeconds leaves a timer, which starts after the signal so as not to be stopped by it
 */
export function sending(name: SignalName, isShared = false, resumeAfterSeconds?: number): string[] {
  const send = isShared
    ? `sent=1; ${each(`kill -${name} "$p" && sent=0`)}; [ $sent = 0 ]`
    : `kill -${name} ${isShieldedFrom(name) ? "-1" : "1"}`;
  if (resumeAfterSeconds === undefined) return ["/bin/sh", "-c", send];
  // PID 1 inherits the timer, and some programs take a child's failure for a crash.
  const timer = `trap 'kill $!; wait; exit 0' TERM; printf ${timerName} > /proc/self/comm; sleep ${resumeAfterSeconds} & wait $! && { ${resuming(isShared)}; }; exit 0`;
  return ["/bin/sh", "-c", `${send} || exit; (${timer}) < /dev/null > /dev/null 2>&1 &`];
}

const resuming = (isShared: boolean): string => (isShared ? each('kill -CONT "$p"') : "kill -CONT -1; kill -CONT 1");

const cancelTimer = each(`read -r name < "$d/comm"; [ "$name" != ${timerName} ] || kill "$p"`);

export const goOn = (isShared = false): string[] => ["/bin/sh", "-c", `${resuming(isShared)}; ${cancelTimer}`];

/** A container as it was when the fault was planned. */
export interface ContainerBefore {
  readonly container: string;
  /** The runtime's container id, which changes on every restart; undefined if the kubelet doesn't report it. */
  readonly id?: string | undefined;
  readonly processes: readonly Omit<ContainerProcess, "state">[];
  /** The name of a PID 1 that the signal misses, and that may do work of its own. */
  readonly spared?: string | undefined;
}

/** Signals whose meaning is up to the program. */
const anyMeaning: readonly SignalName[] = ["HUP", "USR1", "USR2"];

export function unseenSignal(signal: SignalName): string | undefined {
  return anyMeaning.includes(signal)
    ? `what a process does on ${signal} is up to the program and can't be seen from outside`
    : undefined;
}

export function hasExited(pod: V1Pod, container: string): boolean {
  const { terminated, waiting } = containerStatusOf(pod, container)?.state ?? {};
  return (terminated ?? waiting) !== undefined;
}

/** Undefined unless it runs: one that waits for its restart still shows its last id. */
export function containerId(pod: V1Pod, container: string): string | undefined {
  return hasExited(pod, container) ? undefined : containerStatusOf(pod, container)?.containerID;
}

/** Checks with the container's shell whether a signal had its effect: a process is stopped, or has exited. */
export async function seenFromInside(
  { id, name, namespace = "" }: Target,
  pod: V1Pod,
  signal: SignalName,
  { container, processes, spared }: ContainerBefore,
  context: ObserveContext,
): Promise<ActiveCheck> {
  const stops = signal === "STOP";
  const client = await context.world.kubernetes();
  const look = await lookInto(
    client,
    { namespace, pod: name, container, isShared: pod.spec?.shareProcessNamespace },
    context.signal,
  );
  if ("refused" in look) return { id, active: false, inForce: true, says: `${name}: ${look.refused}` };
  const now = processes.map((process) => ({ process, is: look.processes.find((one) => isSame(one, process)) }));
  const hit = now.find(({ is }) => (stops ? is?.state === "T" : !is))?.process;
  const [first] = processes;
  // The kubelet reports a restart a moment after it.
  if (stops && now.every(({ is }) => !is))
    return { id, active: false, inForce: true, isHealed: true, says: `the stopped processes of ${name} have exited` };
  if (!hit) return { id, active: false, says: `${first?.name} (${first?.pid}) of ${name} is still running` };
  const says = `${hit.name} (${hit.pid}) of ${name} ${stops ? "is stopped" : "has exited"}`;
  if (spared === undefined) return { id, active: true, says };
  return { id, active: true, partly: true, says: `${says}, but its PID 1 (${spared}) was not hit` };
}

function isSame(one: ContainerProcess, other: Pick<ContainerProcess, "pid" | "started">): boolean {
  return one.pid === other.pid && one.started === other.started;
}
