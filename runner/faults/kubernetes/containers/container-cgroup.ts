/** Scripts that reach a container's processes from outside it, by the id in the name of their control group. */
import { z } from "zod";
import type { V1Pod } from "../../../platform/index.ts";
import { containerId, isShieldedFrom, type SignalName } from "./container-processes.ts";

/** It is written into scripts that run as root. */
export const runtimeIdSchema = z.string().regex(/^[0-9a-f]{64}$/);

/** The id of the running container, without its runtime's prefix. */
export function runtimeIdOf(pod: V1Pod, container: string): string | undefined {
  return runtimeIdSchema.safeParse(containerId(pod, container)?.split("://")[1]).data;
}

/**
 * `processes` prints the live ones, oldest first, so the first is the container's main process. The prefixes leave out
 * CRI-O's monitor, whose group is `crio-conmon-<id>`.
 */
export const cgroupLibrary = (id: string): string => `processes() {
  for file in $(grep -lsE '(/|(containerd|crio|docker)[-:])${runtimeIdSchema.parse(id)}' /proc/[0-9]*/cgroup); do
    proc=\${file%/cgroup}
    read -r stat < "$proc/stat" || continue
    while read -r field value rest; do
      case $field in Name:) comm=$value ;; Uid:) user=$value ;; Gid:) group=$value; break ;; esac
    done < "$proc/status" || continue
    set -- \${stat##*) }
    [ "$1" = Z ] || echo "\${20} \${proc#/proc/} $1 $user $group $comm"
  done 2> /dev/null | sort -k 1,1n -k 2,2n
}
pids() { processes | cut -d ' ' -f 2; }
is_stopped() { processes | cut -d ' ' -f 3 | grep -q T; }`;

export interface MainProcess {
  readonly name: string;
  readonly isStopped: boolean;
  readonly uid: number;
  readonly gid: number;
}

export const mainProcessScript = (id: string): string => `${cgroupLibrary(id)}\necho "main $(processes | head -n 1)."`;

/**
 * @returns undefined if the container has no processes
 * @throws if the script didn't run
 */
export function mainProcessIn(output: string): MainProcess | undefined {
  if (/^main \.$/m.test(output)) return undefined;
  const [, state, uid, gid, name] = /^main \d+ \d+ (\w) (\d+) (\d+) (.*)\.$/m.exec(output) ?? [];
  if (name === undefined) throw new Error(`the container's processes could not be listed: ${output.slice(0, 160)}`);
  return { name, isStopped: state === "T", uid: Number(uid), gid: Number(gid) };
}

/**
 * STOP and KILL go to every process, other signals to the main one.
 *
 * @param toMain the command that signals the main process, `$1`
 */
export function signalScript(id: string, signal: SignalName, toMain = `kill -${signal} "$1"`): string {
  return `${cgroupLibrary(id)}
set -- $(pids)
[ $# -gt 0 ] || { echo 'the container has exited'; exit 1; }
${toMain} || exit
${isShieldedFrom(signal) ? `kill -${signal} $(pids) 2> /dev/null || :` : ""}`;
}

export const resumeScript = (id: string): string => `${cgroupLibrary(id)}
for pid in $(pids); do kill -CONT "$pid" 2> /dev/null; done
if is_stopped; then echo 'its processes are still stopped'; exit 1; fi`;
