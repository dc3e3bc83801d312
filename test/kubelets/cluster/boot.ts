// The scripts that boot the cluster. All its namespaces and mounts are nested in those of its first process, so the
// kernel removes them when that one dies. Its network has no link to this machine's.
import { put } from "../../scratch.ts";
import { joinGroups, mountGroups } from "./cgroups.ts";
import { apiPort, controlPlaneAddress, inState, nodes, serviceRange } from "./layout.ts";
import { recordPid, type Command } from "./processes.ts";

export interface Machine {
  readonly name: string;
  /** Each is restarted when it ends, and logs to `<machine>/<program>.log`. */
  readonly daemons: readonly Command[];
}

/** A kubelet sets these for the whole kernel unless it finds them so. Nodes get files in their place. */
const kernelSettings = {
  "vm/overcommit_memory": 1,
  "vm/panic_on_oom": 0,
  "kernel/panic": 10,
  "kernel/panic_on_oops": 1,
  "kernel/keys/root_maxkeys": 1_000_000,
  "kernel/keys/root_maxbytes": 25_000_000,
};

const script = (name: string, lines: readonly string[]): string =>
  put(inState(), name, ["set -eu", ...lines, "wait\n"].join("\n"));

/** Writes the scripts. @returns the command that runs the cluster */
export function bootCommand(machines: readonly Machine[]): Command {
  const starts = machines.map((machine) => {
    const enter = nodes.some(({ name }) => name === machine.name) ? `nsenter --net=/run/netns/${machine.name} ` : "";
    const start = `exec ${enter}unshare --fork --pid --mount --uts --ipc --cgroup sh '${machineScript(machine)}'`;
    return `(${[...joinGroups(machine.name), start].join("\n")}) &`;
  });
  const boot = script("boot.sh", [
    recordPid("cluster"),
    "mount -t tmpfs tmpfs /run",
    ...network(),
    ...laptop(),
    ...starts,
  ]);
  return ["unshare", "--fork", "--kill-child", "--pid", "--mount", "--net", "sh", boot];
}

function machineScript({ name, daemons }: Machine): string {
  return script(`${name}/boot.sh`, [
    `cd '${inState(name)}'`,
    recordPid(name),
    "mount -t proc proc /proc",
    `echo ${name} >/proc/sys/kernel/hostname`,
    "umount --lazy /sys /run",
    "mount -t sysfs sysfs /sys",
    "mount -t tmpfs tmpfs /run",
    ...mountGroups(),
    ...["lib", "log"].map((folder) => `mkdir ${folder}; mount --bind ${folder} /var/${folder}`),
    ...Object.entries(kernelSettings).map(
      ([key, value]) => `mount --bind '${put(inState(name, "sysctl"), key, `${value}\n`)}' /proc/sys/${key}`,
    ),
    "mount --make-rshared /",
    "set +e",
    // Mostly idle Go programs spend much of their time on waking threads and collecting small heaps.
    "export GOMAXPROCS=1 GOGC=300",
    // With nice, starting a container takes less from those that run, which have control groups of their own.
    ...daemons.map((command) => `while :; do nice '${command.join("' '")}'; sleep 1; done >>${command[0]}.log 2>&1 &`),
  ]);
}

function link(name: string, address: string, gateway: string): string[] {
  return [
    `ip netns add ${name}`,
    `ip link add ${name} up type veth peer name eth0 netns ${name}`,
    ...[
      "link set lo up",
      "link set eth0 up",
      `address add ${address}/24 dev eth0`,
      `route add default via ${gateway}`,
    ].map((step) => `ip -n ${name} ${step}`),
  ];
}

function network(): string[] {
  const bridgeFilter = "/proc/sys/net/bridge/bridge-nf-call-iptables";
  return [
    "ip link set lo up",
    "ip link add nodes up type bridge",
    `ip address add ${controlPlaneAddress}/24 dev nodes`,
    `ip route add ${serviceRange} dev nodes`,
    // Traffic between nodes must not pass the rules of the control plane's kube-proxy.
    `if [ -e ${bridgeFilter} ]; then echo 0 >${bridgeFilter}; fi`,
    ...nodes.flatMap(({ name, address, podRange }) => [
      ...link(name, address, controlPlaneAddress),
      `ip link set ${name} master nodes`,
      `ip route add ${podRange} via ${address}`,
      ...nodes
        .filter((other) => other.name !== name)
        .map((other) => `ip -n ${name} route add ${other.podRange} via ${other.address}`),
    ]),
  ];
}

/** Packets to anything but the API server vanish, as they do on the way to a private network. */
function laptop(): string[] {
  const rules = `table inet laptop {
  chain firewall {
    type filter hook prerouting priority raw
    iifname laptop ip daddr ${controlPlaneAddress} tcp dport ${apiPort} accept
    iifname laptop drop
  }
}\n`;
  return [
    ...link("laptop", "10.87.0.2", "10.87.0.1"),
    "ip address add 10.87.0.1/24 dev laptop",
    `nft -f '${put(inState(), "laptop.nft", rules)}'`,
  ];
}
