import { isIPv4, isIPv6 } from "node:net";
import { z } from "zod";
import { quoted } from "../../../../scenarios/shell.ts";
import { commandLines, portNumber, shortName } from "../../../core/index.ts";
import type { MissingTarget, ObserveContext } from "../../../kinds/index.ts";
import {
  asRoot,
  MachineUnreachable,
  markingErrors,
  onMachineByHand,
  withErrors,
  type MachineRef,
} from "../../../platform/index.ts";
import { describesTree, lacksOnlySomePorts, readTree, mainPids, whyNotBack, type Footprint } from "./process-tree.ts";

const processShape = {
  port: portNumber.optional().describe("The process that listens on this TCP port, and its descendants"),
  unit: z
    .string()
    .min(1)
    .optional()
    .describe("The processes of this systemd unit, such as `etcd.service`, except those in nested cgroups"),
  name: z.string().min(1).optional().describe("All processes with this name, as `ps -o comm` shows it"),
  container: z
    .string()
    .min(1)
    .optional()
    .describe(
      "The name or id of a container in docker, podman or nerdctl. It selects the processes in the cgroup of the container's PID 1",
    ),
};

export const processSchema = z
  .strictObject(processShape)
  .refine((process) => Object.values(process).filter((value) => value !== undefined).length === 1, {
    error: "give one of port, unit, name, container",
  });

/** Processes on a specific machine. Several machines may be the same computer, each with its own address. */
export const placedProcessSchema = z.strictObject({ ...processShape, address: z.string().optional() });
export type ProcessRef = z.output<typeof placedProcessSchema>;

/** The form used in target ids. */
export function processText({ port, unit, name, container }: ProcessRef): string {
  return port === undefined ? (unit ?? name ?? `container ${container}`) : `:${port}`;
}

/** `etcd.service`, `what listens on port 2379` */
function processWords(process: ProcessRef): string {
  return process.port === undefined ? processText(process) : `what listens on port ${process.port}`;
}

/** An address in the format of /proc/net: little-endian 32-bit words in hex. */
function kernelAddress(address: string): string {
  const [head = "", tail = ""] = address.split("::").map((part) =>
    part
      .split(":")
      .filter(Boolean)
      .map((group) => group.padStart(4, "0"))
      .join(""),
  );
  const hex = isIPv4(address)
    ? Buffer.from(address.split(".").map(Number))
    : Buffer.from(isIPv6(address) ? head.padEnd(32 - tail.length, "0") + tail : "", "hex");
  return hex.swap32().toString("hex").toUpperCase();
}

/**
 * The processes that listen at the machine's address. If there are none, as with NAT or a wildcard bind, whatever
 * listens on the port.
 */
const pidsByPort = (port: number, address = ""): string => `
  inodes=$(cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | awk -v port=":$(printf %04X ${port})" -v own='${kernelAddress(address)}' '
    $4 == "0A" && substr($2, length($2) - 4) == port { any = any " " $10; if (own != "" && substr($2, length($2) - 4 - length(own), length(own)) == own) here = here " " $10 }
    END { print (here == "" ? any : here) }')
  ls -l /proc/[0-9]*/fd 2>/dev/null | awk -v inodes="$(echo $inodes)" '
    BEGIN { count = split(inodes, wanted) }
    /^\\/proc/ { split($0, path, "/"); pid = path[3] }
    { for (i = 1; i <= count; i++) if ($NF == "socket:[" wanted[i] "]") print pid }' | sort -u`;

// The kernel keeps 15 characters of a name.
const pidsByName = (name: string): string => `
  for comm in /proc/[0-9]*/comm; do
    read -r name 2>/dev/null < "$comm" || continue
    if [ "$name" = ${quoted(name.slice(0, 15))} ]; then pid=\${comm#/proc/}; echo "\${pid%/comm}"; fi
  done`;

const pidsByUnit = (unit: string): string => `
  group=$(systemctl show --property=ControlGroup --value ${quoted(unit)} 2>/dev/null)
  if [ -n "$group" ]; then cat $(find /sys/fs/cgroup /sys/fs/cgroup/systemd -maxdepth 0 2>/dev/null | sed "s|$|$group/cgroup.procs|") 2>/dev/null | sort -u; fi`;

/** A container without a cgroup of its own shares one with processes of the host, which have the host's mounts. */
const pidsByContainer = (container: string): string => `
  for tool in docker podman nerdctl; do
    first=$($tool inspect -f '{{.State.Pid}}' ${quoted(container)} 2>/dev/null) || continue
    group=$(cat "/proc/$first/cgroup" 2>/dev/null) || continue
    for each in /proc/[0-9]*/cgroup; do
      if [ "\${each%/cgroup}/ns/mnt" -ef /proc/self/ns/mnt ]; then continue; fi
      if [ "$(cat "$each" 2>/dev/null)" = "$group" ]; then pid=\${each#/proc/}; echo "\${pid%/cgroup}"; fi
    done
    break
  done`;

function pidsOf({ port, address, unit, name, container }: ProcessRef): string {
  if (port !== undefined) return pidsByPort(port, address);
  if (unit !== undefined) return pidsByUnit(unit);
  return name === undefined ? pidsByContainer(container!) : pidsByName(name);
}

/**
 * Shell functions for any process. `is_same` uses the start time (field 22 of /proc/<pid>/stat) to detect a reused PID.
 * A zombie is still listed but does not count as running.
 */
export const identityLibrary = `
state_of() { read -r stat 2>/dev/null < "/proc/$1/stat" && stat=\${stat##*) } && echo "\${stat%% *}"; }
started() { read -r stat 2>/dev/null < "/proc/$1/stat" || return 1; set -- \${stat##*) }; echo "\${20}"; }
parent_of() { read -r stat 2>/dev/null < "/proc/$1/stat" || return 1; set -- \${stat##*) }; echo "$2"; }
is_same() { [ "$(started "$1")" = "$2" ]; }
is_alive() { [ -n "$1" ] && case $(state_of "$1") in '' | Z) false ;; esac; }
runs() { is_same "$1" "$2" && is_alive "$1"; }
unit_of() { sed -n 's|.*/\\([^/]*\\.service\\).*|\\1|p' "/proc/$1/cgroup" 2>/dev/null | head -n 1; }`;

/**
 * A filter that adds the descendants of the PIDs that it reads. It adds none of PID 1 or of this script's ancestors,
 * through which firedrill reaches the machine.
 */
const withDescendants = `{ sed 's/^/root /'; cat /proc/[0-9]*/stat 2>/dev/null | sed 's/ .*) . / /'; } | awk -v self=$$ '
  $1 == "root" { queue[++size] = $2; listed[$2]; next }
  { parent[$1] = $2; children[$2] = children[$2] " " $1 }
  END {
    for (pid = self; pid > 1 && !(pid in ours); pid = parent[pid]) ours[pid]
    for (at = 1; at <= size; at++) {
      print queue[at]
      if (queue[at] == 1 || queue[at] in ours) continue
      total = split(children[queue[at]], own)
      for (i = 1; i <= total; i++) if (!(own[i] in listed)) { listed[own[i]]; queue[++size] = own[i] }
    }
  }'`;

/** Adds shell functions for the selected processes, without zombies. `processes` prints PID, start time and name. */
export const processLibrary = (process: ProcessRef): string => `${identityLibrary}
listed_pids() {${pidsOf(process)}${process.port === undefined ? "" : ` | ${withDescendants}`}
}
pids() { for pid in $(listed_pids); do if is_alive "$pid"; then echo "$pid"; fi; done; }
processes() {
  for pid in $(pids); do
    since=$(started "$pid") && read -r comm < "/proc/$pid/comm" && echo "$pid $since $comm"
  done 2>/dev/null
}`;

/**
 * Describes the processes in `$found`. A name selects no descendants, but those often end with their parent and have
 * to come back too, so they are added as `child:` lines.
 */
const describesFamily = ({ name }: ProcessRef): string =>
  name === undefined
    ? describesTree
    : `[ -z "$found" ] || (
listed_pids() { echo "$found" | cut -d ' ' -f 1 | ${withDescendants}; }
found=$(processes)
echo "$found" | sed 's/^/child: /'
${describesTree}
)`;

/** Prints `is: <key> <pid>` for each of these processes. */
export const tellsProcesses = (key: string, process: ProcessRef): string =>
  `for pid in $(${pidsOf(process)}); do echo "is: ${key} $pid"; done`;

/**
 * For planning: finds the processes and reports their systemd `services` as a fact. Refuses if there are none, we may
 * not signal them, or we would cut ourselves off.
 */
export const findsProcesses = (process: ProcessRef): string => `${processLibrary(process)}
found=$(processes)
[ -n "$found" ] || echo ${quoted(`refused: cannot find ${processWords(process)}`)}
services=$(if [ -d /run/systemd/system ]; then for pid in $(echo "$found" | cut -d ' ' -f 1); do unit_of "$pid"; done | sort -u; fi)
[ -z "$services" ] || echo "fact: services" $services
above=$$
ours=' '
while [ "\${above:-0}" -gt 1 ]; do ours="$ours$above "; above=$(parent_of "$above"); done
[ -z "$found" ] || echo "$found" | while read -r pid since comm; do
  echo "process: $pid $since $comm"
  echo "cgroup: $(cat "/proc/$pid/cgroup" 2>/dev/null | tr '\\n' ' ')"
  [ "$pid" != 1 ] || echo "refused: $comm is PID 1, which the kernel protects from signals"
  case $ours in *" $pid "*) echo "refused: firedrill itself reaches this machine through $comm ($pid)" ;; esac
  kill -0 "$pid" 2>/dev/null || [ ! -e "/proc/$pid" ] || echo "refused: not allowed to send signals to $comm ($pid): log in as root, as its user, or as a user with passwordless sudo"
done
${describesFamily(process)}`;

type Context = Pick<ObserveContext, "world" | "signal">;

export interface HitProcesses {
  readonly target: string;
  readonly machine: MachineRef;
  readonly process: ProcessRef;
  /** As reported by `findsProcesses`. */
  readonly services?: string | undefined;
  /** The units that the fault stopped, separated by spaces. All have to be active again. */
  readonly stoppedUnits?: string | undefined;
  readonly footprint: Footprint;
}

/**
 * Implements `checkRecovery`: the processes that are not back as before, with the command to start them if systemd has
 * given up.
 */
export async function notRunning(all: readonly HitProcesses[], context: Context): Promise<MissingTarget[]> {
  const { world, signal } = context;
  const machines = await world.machines();
  const looks = all.map(async (hit): Promise<MissingTarget[]> => {
    const { target: id, machine, process, services, footprint } = hit;
    const stopped = hit.stoppedUnits?.split(" ") ?? [];
    const unitStates = [...new Set([...(services?.split(" ") ?? []), ...stopped])]
      .map((unit) => `printf 'unit: %s %s\\n' ${quoted(unit)} "$(systemctl is-active ${quoted(unit)})"`)
      .join("\n");
    const script = `${processLibrary(process)}
found=$(processes)
echo "$found" | sed 's/^/process: /'
${describesFamily(process)}
${unitStates}`;
    let output: string;
    try {
      ({ output } = await machines.run(machine, markingErrors(script), { signal }));
    } catch (error) {
      if (await isEnded(machine, error, context)) return [];
      throw error;
    }
    const name = shortName(machine.name);
    const states = [...output.matchAll(/^unit: (\S+) ?(.*)$/gm)].map(([, unit, state]) => ({ unit: unit!, state }));
    const units = states.flatMap(({ unit, state }) => (state === "failed" ? quoted(unit) : [])).join(" ");
    const down = states.find(
      ({ unit, state }) => stopped.includes(unit) && state !== "active" && state !== "reloading",
    );
    if (units !== "")
      return [
        {
          id,
          ...(down && { isUndoPending: true as const }),
          says: `systemd has given up on ${units} on ${name}; start it with:${commandLines(onMachineByHand(world.environment, machine, `${asRoot(`systemctl reset-failed ${units}`)}; ${asRoot(`systemctl start ${units}`)}`))}`,
        },
      ];
    if (down)
      return [
        {
          id,
          isUndoPending: true,
          says: withErrors(`${down.unit} is ${down.state || "in an unknown state"} on ${name}`, output),
        },
      ];
    const tree = readTree(output);
    const gone =
      process.port === undefined
        ? `${processWords(process)} has no process on ${name}`
        : `nothing listens on port ${process.port} of ${name}`;
    const says = tree.processes.size > 0 ? whyNotBack(footprint, tree, name) : gone;
    const pids = mainPids(tree, footprint.ports);
    if (says !== undefined && lacksOnlySomePorts(footprint, tree, process.port))
      return [{ id, says, lacksSomePorts: true, restartedAs: pids }];
    if (says !== undefined) return [{ id, says: withErrors(says, output) }];
    return pids === footprint.mainPids ? [] : [{ id, restartedAs: pids }];
  });
  return (await Promise.all(looks)).flat();
}

/** Whether a machine did not answer because EC2 terminated it, along with everything on it. */
export async function isEnded({ id }: MachineRef, error: unknown, { world, signal }: Context): Promise<boolean> {
  if (!(error instanceof MachineUnreachable) || !world.environment.aws || !id.startsWith("i-")) return false;
  const found = await (await world.ec2()).instances({ ids: [id], signal });
  return found.every(({ state }) => state === "terminated");
}
