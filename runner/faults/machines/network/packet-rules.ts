import { isIP } from "node:net";
import { crc32 } from "node:zlib";
import { z } from "zod";
import { quoted } from "../../../../scenarios/shell.ts";

export interface Packets {
  /**
   * Addresses or names of the other ends. `everybody`: anything behind the default route. `itself`: that, plus traffic
   * between the machine's own programs.
   */
  readonly hosts: readonly string[] | "everybody" | "itself";
  /**
   * With `everybody`: the addresses whose packets count as evidence of the fault, since other packets would prove
   * nothing.
   */
  readonly known?: readonly string[] | undefined;
  /** nftables matches from {@link onPorts}, of which one must apply; undefined for all packets. */
  readonly on?: readonly string[] | undefined;
}

const unresolved = "does not resolve here; give its address in the environment file";

/** What happens to the packets, as nftables statements. */
export interface PacketEffects {
  readonly arriving?: readonly string[];
  readonly leaving?: readonly string[];
}

/** Matches traffic to or from these ports; undefined for all traffic. */
export function onPorts(ports: readonly number[] | undefined): readonly string[] | undefined {
  return (
    ports &&
    ["tcp", "udp"].flatMap((protocol) =>
      ["dport", "sport"].map((port) => `${protocol} ${port} { ${ports.join(", ")} }`),
    )
  );
}

/** For planning: whether nftables supports these rules there. They are tried in a throwaway network namespace. */
export const checksRules = ({ arriving = [], leaving = [] }: PacketEffects): string => `
if ! command -v nft > /dev/null; then
  echo 'refused: nft is missing; install the nftables package'
elif ! said=$(nft list tables 2>&1); then
  echo "refused: nft can't be used ($(echo "$said" | head -n 1)); log in as root, or as a user with passwordless sudo"
elif unshare -n true 2>/dev/null && ! said=$(echo ${quoted(`table inet try { chain try { type filter hook postrouting priority 300; ${[...arriving, ...leaving].join("; ")}; }; }`)} | unshare -n nft -f - 2>&1); then
  echo "refused: the kernel lacks an nftables feature that this needs: $(echo "$said" | head -n 1)"
fi`;

/**
 * Finds the address that firedrill connects from, and the server port. sudo strips that from the environment, so the
 * parent processes are searched.
 */
const findsUs = `from= pid=$$
while [ "\${pid:-0}" -gt 1 ] && [ -z "$from" ]; do
  from=$({ tr '\\0' '\\n' < "/proc/$pid/environ"; } 2>/dev/null | sed -n 's/^SSH_CONNECTION=//p')
  pid=$(sed -n 's/^PPid:[^0-9]*//p' "/proc/$pid/status" 2>/dev/null)
done
port=\${from##* } from=\${from%% *} from=\${from%%%*}
case $from in *:*) family=ip6 ;; *) family=ip ;; esac`;

/**
 * `default_lines` prints the devices of the default routes; `lines_to` reads addresses and prints the devices that lead
 * to them. BusyBox's `ip` has no batches, and takes `default` for all routes.
 */
const findsLines = `routes_to() {
  if ip -batch /dev/null; then sed 's/^/route get /' | ip -o -force -batch -; else xargs -n 1 ip -o route get; fi
}
lines_to() { routes_to 2>/dev/null | sed -n 's/.* dev \\([^ ]*\\).*/\\1/p' | grep -vx lo | sort -u; }
default_lines() { { ip -o route show default; ip -o -6 route show default; } 2>/dev/null | sed -n '/default /s/.* dev \\([^ ]*\\).*/\\1/p' | sort -u; }`;

export const checksDefaultRoute = (instead: string): string => `
${findsLines}
[ -n "$(default_lines)" ] || echo ${quoted(`refused: it has no default route: ${instead}`)}`;

/**
 * Creates an nftables table that applies these effects, to container traffic too. It hooks in outside NAT, so it sees
 * packets as the peers do. Only firedrill's connection to the SSH server is exempt, since its source address may belong
 * to one of the peers. The file `ends` lists the matched addresses and, with `everybody`, `lines` lists the devices.
 */
export function makesRules(
  table: string,
  { hosts, known = [], on = [""] }: Packets,
  { arriving = [], leaving = [] }: PacketEffects,
): string {
  const listed = typeof hosts === "string" ? known : hosts;
  const others = listed.length > 0 ? "uncounted" : "hit";
  const chain = (
    name: string,
    effects: readonly string[],
    hook: string,
    device: string,
    [end, ownPort]: readonly [string, string],
  ): string => {
    if (effects.length === 0) return "";
    const rules = (whose: readonly string[], target: string): string[] =>
      whose.flatMap((one) => on.map((match) => `${one} ${match} goto ${name}_${target}`));
    const toListed = listed.length > 0 ? rules([`ip ${end} @four`, `ip6 ${end} @six`], "hit") : [];
    const toAll = typeof hosts === "string" ? rules([hosts === "itself" ? "" : `${device} { $lines }`], others) : [];
    return `
  chain ${name}_hit {
    ${effects.join("\n    ")}
  }
  chain ${name}_uncounted {
    ${effects.join("\n    ").replaceAll("counter ", "")}
  }
  chain ${name} {
    type filter hook ${hook}; policy accept;
    ${hosts === "itself" ? "" : `${device} "lo" accept`}
    \${from:+$family ${end} $from tcp ${ownPort} $port accept}
    ${[...toListed, ...toAll].join("\n    ")}
  }`;
  };
  const isEverybody = hosts === "everybody";
  return `${findsUs}
cat > ends <<firedrill-ends
${listed.filter((host) => isIP(host) !== 0).join("\n")}
firedrill-ends
for name in ${listed
    .filter((host) => isIP(host) === 0)
    .map(quoted)
    .join(" ")}; do
  found=$(${isEverybody ? "timeout 1 " : ""}getent ahosts "$name" | awk '{ print $1 }' | sort -u)
  if [ -n "$found" ]; then echo "$found" >> ends; ${isEverybody ? "" : `else echo "$name ${unresolved}"; exit 1; `}fi
done
${
  isEverybody
    ? `${findsLines}
{ default_lines; lines_to < ends; } | sort -u > lines
[ -s lines ] || { echo 'it no longer has a default route'; exit 1; }
lines=$(sed 's/.*/"&",/' lines)`
    : ""
}
cat > rules <<firedrill-rules
table inet ${table} {
  set four { type ipv4_addr; }
  set six { type ipv6_addr; }${chain("arriving", arriving, "prerouting priority -300", "iifname", ["saddr", "dport"])}${chain("leaving", leaving, "postrouting priority 300", "oifname", ["daddr", "sport"])}
}
firedrill-rules
sed -n '/:/ { s/.*/add element inet ${table} six { & }/p; d; }; s/.*[.].*/add element inet ${table} four { & }/p' ends >> rules
nft -f rules || exit 1`;
}

/** Whether the peers that are given by name resolve there; undefined if none is. */
export function checksNames(hosts: readonly string[] = []): string | undefined {
  const names = hosts.filter((host) => isIP(host) === 0);
  if (names.length === 0) return undefined;
  return `for name in ${names.map(quoted).join(" ")}; do
  [ -n "$(getent ahosts "$name")" ] || echo "refused: $name ${unresolved}"
done`;
}

export const removesRules = (table: string): string => `tables=$(nft list tables) || exit 1
if echo "$tables" | grep -qx 'table inet ${table}'; then nft delete table inet ${table} || exit 1; fi`;

/**
 * A command that generates traffic to a few of the peers. It generates none for a fault that is limited to ports: only
 * the platform's own packets show that these are the right ports.
 */
export function knocksAt(hosts: readonly string[] = [], ports?: readonly number[]): string {
  if (ports) return ":";
  const knocks = hosts.slice(0, 3).map((host) => `knock ${quoted(host)} 22 &`);
  return `knock() { timeout 1 bash -c ': < "/dev/tcp/$0/$1"' "$1" "$2" || nc -z -w 1 "$1" "$2" || ping -c 1 -W 1 "$1"; }\n${knocks.join("\n")}\nwait`;
}

/**
 * Sets `hits` to the number of packets that the rules matched, except those put on a slow lane. Prints `not …` if the
 * table is missing.
 *
 * @param absent the text for a missing table
 * @param knocks runs if there were no hits, to generate traffic
 * @param more a command that prints further hit counts, one per line
 */
export const countsHits = (
  table: string,
  { absent, knocks, more = ":" }: { readonly absent: string; readonly knocks: string; readonly more?: string },
): string => `
hits() { { nft list table inet ${table} | sed -n '/ set [0-9a-f]*:1$/d; s/.*counter packets \\([0-9]*\\) .*/\\1/p'; ${more}; } | awk '{ sum += $1 } END { print sum + 0 }'; }
tables=$(nft list tables) || exit 1
echo "$tables" | grep -qx 'table inet ${table}' || { echo ${quoted(`not ${absent}`)}; exit; }
hits=$(hits)
if [ "$hits" = 0 ]; then
  { ${knocks}
  } > /dev/null 2>&1
  hits=$(hits)
fi`;

/** For the end of a sentence: ` on port 80 or 443`. Empty if all ports are meant. */
export const onAnyOf = (ports?: readonly number[]): string => (ports ? ` on port ${ports.join(" or ")}` : "");

/** After `countsHits`, for use inside double quotes: `1 packet was`, `2 packets were`. */
export const hitsInWords = (noun: string): string =>
  `$hits ${noun}$(if [ "$hits" = 1 ]; then echo ' was'; else echo 's were'; fi)`;

export const bitRate = z
  .string()
  .regex(/^[1-9]\d*(\.\d+)?[kmg]bit$/, { error: "give bits per second, such as 512kbit, 10mbit or 1gbit" });

export interface Slowness {
  /** Milliseconds. */
  readonly delay?: number | undefined;
  readonly jitter?: number | undefined;
  readonly loss?: `${number}%` | undefined;
  readonly duplicates?: `${number}%` | undefined;
  /** `512kbit`, `10mbit`, `1gbit` */
  readonly bandwidth?: string | undefined;
}

const units = { k: 1e3, m: 1e6, g: 1e9 } as const;
const bytesPerSecond = (bandwidth: string): number =>
  (Number.parseFloat(bandwidth) * units[bandwidth.at(-4) as keyof typeof units]) / 8;

const needsNetem = ({ delay, jitter, duplicates }: Slowness): boolean => (delay ?? jitter ?? duplicates) !== undefined;

/** The handle of our root qdisc on a device, in hex. The kernel assigns those from 8000 up. */
const handleOf = (key: string): string => ((crc32(key) % 0x7000) + 0x100).toString(16);

/**
 * Outgoing packets are sorted into lanes by priority: `:1` is slow and `:2` discards them. As on a real wire, the
 * sender gets no error, which it would if nftables dropped them. Incoming packets can only be dropped.
 */
export function slowEffects(key: string, { loss, bandwidth, ...rest }: Slowness): PacketEffects {
  const lost =
    loss === undefined ? [] : [`numgen random mod 100000 <= ${Math.round(Number.parseFloat(loss) * 1000) - 1} counter`];
  const lane = (number: 1 | 2): string => `meta priority set "${handleOf(key)}:${number}"`;
  return {
    arriving: [
      ...(bandwidth === undefined
        ? []
        : [
            `limit rate over ${Math.max(1, Math.round(bytesPerSecond(bandwidth) / 1000))} kbytes/second burst 64 kbytes counter drop`,
          ]),
      ...lost.map((one) => `${one} drop`),
    ],
    leaving: [
      ...lost.map((one) => `${one} ${lane(2)} accept`),
      ...(bandwidth !== undefined || needsNetem(rest) ? [`counter ${lane(1)}`] : []),
    ],
  };
}

/** The lanes of a device, as `tc` arguments; `@` stands for `dev <device>`. */
function lanes(key: string, slowness: Slowness): readonly string[] {
  const { delay = 0, jitter, duplicates, bandwidth } = slowness;
  const handle = handleOf(key);
  // A throttled link queues half a second of traffic.
  const waiting =
    bandwidth === undefined ? 10_000 : Math.ceil((bytesPerSecond(bandwidth) * (0.5 + delay / 1000)) / 1500) + 10;
  const netem = [
    "netem limit",
    waiting,
    "delay",
    `${delay}ms`,
    jitter && `${jitter}ms`,
    duplicates && `duplicate ${duplicates}`,
  ]
    .filter(Boolean)
    .join(" ");
  return [
    `qdisc add @ root handle ${handle}: htb`,
    `class add @ parent ${handle}: classid ${handle}:1 htb rate ${bandwidth ?? "10gbit"} quantum 60000`,
    `qdisc add @ parent ${handle}:1 ${needsNetem(slowness) ? netem : `pfifo limit ${waiting}`}`,
    `class add @ parent ${handle}: classid ${handle}:2 htb rate 10gbit quantum 60000`,
    `qdisc add @ parent ${handle}:2 blackhole`,
  ];
}

const makesLanes = (key: string, slowness: Slowness): string =>
  lanes(key, slowness)
    .map((line) => `tc ${line.replace("@", 'dev "$device"')}`)
    .join(" && ");

/** `own_root` prints a device's custom root qdisc. It would be lost: only the default comes back by itself. */
const findsOwnRoots = `own_root() { tc qdisc show dev "$1" | sed -n 's/^qdisc \\([a-z_]* [0-9a-f]*:\\) root.*/\\1/p' | grep -v ' 0:'; }`;
const ownRootWords =
  '$device has a custom qdisc, $(own_root "$device"), which would be lost; remove it first, with: tc qdisc del dev $device root';

/**
 * For planning: whether the machine supports this. It is tried in a throwaway network namespace.
 *
 * @param instead what can be done without netem
 */
export const checksLanes = (key: string, slowness: Slowness, instead: string): string => `
if ! command -v tc > /dev/null; then
  echo 'refused: tc is missing; install the iproute2 package'
else
  ${findsLines}
  ${findsOwnRoots}
  for device in $(default_lines); do
    [ -z "$(own_root "$device")" ] || echo "refused: ${ownRootWords}"
  done
  if ! unshare -n true 2>/dev/null; then :
  elif ${needsNetem(slowness) ? "unshare -n tc qdisc add dev lo root netem delay 1ms 2>&1 | grep -q unknown" : "false"}; then
    echo 'refused: this kernel has no netem, which delay, jitter and duplicates need; ${instead}'
  elif ! said=$(device=lo unshare -n sh -c ${quoted(makesLanes(key, slowness))} 2>&1); then
    echo "refused: the kernel lacks a tc feature that this needs: $(echo "$said" | head -n 1)"
  fi
fi`;

/**
 * Creates the lanes on each device that leads to an address in the file `ends`, or that is listed in the file `lines`.
 */
export const startsLanes = (
  key: string,
  slowness: Slowness,
  hosts: readonly string[] | undefined,
): string => `${findsLines}
${findsOwnRoots}
${hosts ? "lines_to < ends" : "cat lines"} > devices
[ -s devices ] || { echo 'no device leads to the peers'; exit 1; }
while read -r device; do
  [ -z "$(own_root "$device")" ] || { echo "${ownRootWords}"; exit 1; }
  { ${makesLanes(key, slowness)}; } || exit 1
done < devices`;

const ownDevices = (key: string): string =>
  `tc qdisc show | sed -n 's/^qdisc htb ${handleOf(key)}: dev \\([^ ]*\\) root.*/\\1/p'`;

export const endsLanes = (key: string): string =>
  `for device in $(${ownDevices(key)}); do tc qdisc del dev "$device" root || exit 1; done`;

/** Prints how many of the matched packets were delayed or queued on a throttled link, which other packets may share. */
export const countsLate = (
  key: string,
): string => `{ nft list table inet ${key} | sed -n 's/.*counter packets \\([0-9]*\\) .* set [0-9a-f]*:1$/meant \\1/p'
for device in $(${ownDevices(key)}); do
  tc -s qdisc show dev "$device" | awk '
    /^qdisc/ { kind = $2 }
    kind == "netem" && /Sent/ { print $4 }
    kind == "htb" && /overlimits/ { sub(/.*overlimits /, ""); print $1 }'
done; } | awk '$1 == "meant" { meant += $2; next } { late += $1 } END { print (late < meant ? late : meant) + 0 }'`;
