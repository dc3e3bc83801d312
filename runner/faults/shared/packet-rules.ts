import { isIP } from "node:net";
import { quoted } from "../../../scenarios/shell.ts";

/** Which packets of a machine to match. */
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
 * to them.
 */
export const findsLines = `lines_to() { sed 's/^/route get /' | ip -o -force -batch - 2>/dev/null | sed -n 's/.* dev \\([^ ]*\\).*/\\1/p' | grep -vx lo | sort -u; }
default_lines() { { ip -o route show default; ip -o -6 route show default; } 2>/dev/null | sed -n 's/.* dev \\([^ ]*\\).*/\\1/p' | sort -u; }`;

/** For planning: whether there is a default route. */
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
  if [ -n "$found" ]; then echo "$found" >> ends; ${isEverybody ? "" : 'else echo "$name does not resolve here; give its address in the environment file"; exit 1; '}fi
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

/** Removes the table if it exists. */
export const removesRules = (table: string): string => `tables=$(nft list tables) || exit 1
if echo "$tables" | grep -qx 'table inet ${table}'; then nft delete table inet ${table} || exit 1; fi`;

/** A command that generates traffic to a few of the peers. */
export function knocksAt(hosts: readonly string[] = [], [port] = [22] as readonly number[]): string {
  const knocks = hosts.slice(0, 3).map((host) => `knock ${quoted(host)} ${port} &`);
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
