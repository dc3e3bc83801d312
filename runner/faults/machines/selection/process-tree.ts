import { count, listed } from "../../../core/index.ts";

/**
 * Describes the processes in `$found`, for {@link readTree}. Sockets are looked up in each process's own network
 * namespace. A connection was accepted if it has the port of a listener or, for a Unix socket, a path.
 */
export const describesTree = `
echo "uptime: $(cut -d ' ' -f 1 /proc/uptime)"
echo "ephemeral:" $(cat /proc/sys/net/ipv4/ip_local_port_range 2>/dev/null)
folders=$(echo "$found" | sed -n 's|^\\([0-9][0-9]*\\) .*|/proc/\\1|p')
within() { for folder in $folders; do echo "$folder/$1"; done; }
[ -z "$folders" ] || {
  for net in $(ls -l $(within ns/net) | awk '!seen[$NF]++ { sub("ns/net$", "net", $(NF - 2)); print $(NF - 2) }'); do
    cat "$net/tcp" "$net/tcp6" | sed 's/^/tcp /'
    sed 's/^/unix /' "$net/unix"
  done
  ls -l /dev/null $(within fd)
  cat $(within stat) | sed 's/^\\([0-9]*\\) .*) /stat \\1 /'
} 2>/dev/null | awk '
  $1 == "tcp" { socket = "socket:[" $11 "]"; port = substr($3, length($3) - 3); if ($5 == "0A") { role[socket] = ":" port ($3 ~ /^(0100007F|0+FFFF00000100007F|00000000000000000000000001000000):/ ? "/lo" : ""); open[port] } else own[socket] = port; next }
  $1 == "unix" { if (NF > 8) role["socket:[" $8 "]"] = $5 == "00010000" ? "unix" : $7 == "03" ? "accepted" : ""; next }
  $1 == "stat" { print "state:", $2, $4, $3 has[$2]; next }
  /^\\/proc/ { split($0, path, "/"); pid = path[3]; next }
  { what = own[$NF] in open ? "accepted" : role[$NF]; if (what != "" && !told[pid, what]++) has[pid] = has[pid] " " what }'`;

interface Process {
  readonly pid: string;
  readonly parent: string;
  readonly name: string;
  readonly ageSeconds: number;
  readonly isStopped: boolean;
  /** The TCP ports of the listening sockets that it has open. */
  readonly ports: readonly number[];
  /** Those that are not bound to 127.0.0.1 or ::1. */
  readonly publicPorts: readonly number[];
  /** On a TCP port or a Unix socket. */
  readonly listens: boolean;
  readonly hasClient: boolean;
}

export interface ProcessTree {
  /** By PID, the oldest first. */
  readonly processes: ReadonlyMap<string, Process>;
  /** Whether the kernel may have chosen this port at random. */
  isEphemeral(port: number): boolean;
}

/** The unit of start times in /proc (`USER_HZ`). */
const ticksPerSecond = 100;

/** Reads the `process:` and `child:` lines of a script's output, and those of {@link describesTree}. */
export function readTree(output: string): ProcessTree {
  const lines = (key: string): string[][] =>
    [...output.matchAll(new RegExp(`^${key}: (.+)$`, "gm"))].map(([, text]) => text!.split(" "));
  const states = new Map(lines("state").map(([pid, ...rest]) => [pid, rest]));
  const uptime = Number(lines("uptime")[0]?.[0] ?? Infinity);
  const [lowest = 32_768, highest = 60_999] = lines("ephemeral")[0]?.map(Number) ?? [];
  const processes = [...lines("process"), ...lines("child")]
    // One without a state has exited since it was listed.
    .filter(([pid]) => states.size === 0 || states.has(pid))
    .sort((a, b) => Number(a[1]) - Number(b[1]) || Number(a[0]) - Number(b[0]))
    .map(([pid = "", started, ...name]): Process => {
      const [parent = "", state, ...sockets] = states.get(pid) ?? [];
      const ports = portsIn(sockets);
      return {
        pid,
        parent,
        name: name.join(" "),
        ageSeconds: uptime - Number(started) / ticksPerSecond,
        isStopped: state === "T",
        ports,
        publicPorts: portsIn(sockets.filter((one) => !one.endsWith("/lo"))),
        listens: ports.length > 0 || sockets.includes("unix"),
        hasClient: sockets.includes("accepted"),
      };
    });
  return {
    processes: new Map(processes.map((one) => [one.pid, one])),
    isEphemeral: (port) => port >= lowest && port <= highest,
  };
}

function portsIn(sockets: readonly string[]): number[] {
  return sockets.flatMap((one) => (one.startsWith(":") ? [Number.parseInt(one.slice(1), 16)] : []));
}

/** The oldest process, and the oldest on each of these ports. Unlike workers, these only change with a restart. */
export function mainPids({ processes }: ProcessTree, ports: readonly number[]): string {
  const all = [...processes.values()];
  return [all[0], ...ports.map((port) => all.find((one) => one.ports.includes(port)))].map((one) => one?.pid).join();
}

/** What has to be there again for processes to count as back. */
export interface Footprint {
  readonly ports: readonly number[];
  readonly publicPorts: readonly number[];
  readonly mainPids: string;
  /** The name of each long-lived process; a pool of workers counts once. */
  readonly programs: readonly string[];
  /** The PIDs of those that were stopped anyway. */
  readonly stopped: readonly string[];
}

/** A younger process is still long-lived if it is half as old as the oldest one. */
const longLivedSeconds = 600;

export function footprintOf(tree: ProcessTree): Footprint {
  const { processes } = tree;
  const all = [...processes.values()];
  const minAgeSeconds = Math.min(longLivedSeconds, (all[0]?.ageSeconds ?? 0) / 2);
  const hasOwnPort = (one: Process, parent: Process): boolean => one.ports.some((port) => !parent.ports.includes(port));
  /** A worker for one connection, and whatever it starts, ends with that connection. */
  const isPerConnection = (one: Process): boolean => {
    const parent = processes.get(one.parent);
    if (!parent) return false;
    const isServer = hasOwnPort(one, parent) || (one.listens && one.name !== parent.name);
    return (parent.listens && one.hasClient && !isServer) || isPerConnection(parent);
  };
  const lasting = all.filter((one) => !one.isStopped && !isPerConnection(one));
  const programs: string[] = [];
  const pools = new Set<string>();
  for (const one of lasting) {
    const parent = processes.get(one.parent);
    const isFork = one.name === parent?.name;
    if (one.ageSeconds < minAgeSeconds && (isFork || !one.listens)) continue;
    if (isFork || parent?.listens) pools.add(one.name);
    else programs.push(one.name);
  }
  return {
    ports: portsOf(lasting),
    publicPorts: [...new Set(lasting.flatMap(({ publicPorts }) => publicPorts))],
    mainPids: mainPids(tree, portsOf(lasting)),
    programs: [...programs, ...pools],
    stopped: all.flatMap(({ pid, isStopped }) => (isStopped ? [pid] : [])),
  };
}

function portsOf(processes: readonly Process[]): number[] {
  return [...new Set(processes.flatMap(({ ports }) => ports))].sort((a, b) => a - b);
}

/**
 * Why these processes are not back, as a clause; undefined if they are. Only their own sockets count, not one that a
 * supervisor keeps open for them.
 *
 * @param machine its name
 */
export function whyNotBack(before: Footprint, now: ProcessTree, machine: string): string | undefined {
  const all = [...now.processes.values()];
  const stopped = all.find(({ pid, isStopped }) => isStopped && !before.stopped.includes(pid));
  if (stopped) return `${stopped.name} (${stopped.pid}) is stopped on ${machine}`;

  const open = portsOf(all);
  const random = (ports: readonly number[]): number => ports.filter((port) => now.isEphemeral(port)).length;
  const areReplaced = random(open) >= random(before.ports);
  const closed = before.ports.filter((port) => !open.includes(port) && !(areReplaced && now.isEphemeral(port)));
  if (closed.length > 0)
    return `nothing listens on ${closed.length === 1 ? "port" : "ports"} ${listed(closed.map(String))} of ${machine}`;
  const hidden = before.publicPorts.find(
    (port) => open.includes(port) && !all.some(({ publicPorts }) => publicPorts.includes(port)),
  );
  if (hidden !== undefined) return `port ${hidden} of ${machine} is now open on loopback only`;

  for (const [name, { length: wanted }] of Map.groupBy(before.programs, (one) => one)) {
    const running = all.filter((one) => one.name === name && !one.isStopped).length;
    if (running === 0) return `${name} has no process on ${machine}`;
    if (running < wanted) return `${name} has ${running} of ${count(wanted, "process", "processes")} on ${machine}`;
  }
  return undefined;
}

/** @param selectedBy the port by which the drill knows them, which has to be open */
export function lacksOnlySomePorts(before: Footprint, now: ProcessTree, selectedBy: number | undefined): boolean {
  const open = portsOf([...now.processes.values()]);
  const ports = before.ports.filter((port) => open.includes(port) || port === selectedBy);
  return ports.length > 0 && whyNotBack({ ...before, ports }, now, "") === undefined;
}
