import { crc32 } from "node:zlib";
import { quoted } from "../../../scenarios/shell.ts";
import { findsLines, type PacketEffects } from "./packet-rules.ts";

/** The ways in which a network is degraded. */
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
