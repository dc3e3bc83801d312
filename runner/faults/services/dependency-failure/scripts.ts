/** The scripts that take a dependency away. They are the same for a machine and for a pod's network namespace. */
import { quoted } from "../../../../scenarios/shell.ts";
import type { ChangeScripts } from "../../machines/changes/change.ts";
import {
  checksLanes,
  checksRules,
  countsHits,
  countsLate,
  endsLanes,
  removesRules,
  slowEffects,
  startsLanes,
  type PacketEffects,
} from "../../machines/network/packet-rules.ts";
import { isName, type Destination } from "./destination.ts";
import { lookupRules } from "./lookup-rules.ts";
import { dependencyName, describeFailure, slownessOf, type Failure } from "./settings.ts";

/** Our checks run in this group, which tells their packets from the application's. */
export const checkGroup = 64_917;

const library = `as_check() { if [ "$(id -g)" = ${checkGroup} ]; then "$@"; else setpriv --regid ${checkGroup} --keep-groups "$@"; fi; }
resolve() { as_check timeout "\${2:-5}" getent ahosts "$1" | awk '{ print $1 }' | sort -u; }`;

const readCounter = (table: string, name: string): string =>
  `$(nft list counter inet ${table} ${name} 2> /dev/null | sed -n 's/.*packets \\([0-9]*\\).*/\\1/p')`;

const reset = "meta l4proto tcp reject with tcp reset";
const withoutNetem = "use bandwidth instead of delay";

function effectsOf(table: string, failure: Failure): PacketEffects {
  return {
    // Incoming TCP passes: our resets are among it, and anything else is acknowledged, which causes one.
    refuse: { leaving: [reset, "reject"], arriving: ["meta l4proto udp drop"] },
    // Dropping a datagram would give its sender an error at once, so its answer is dropped.
    hang: { leaving: ["meta l4proto != udp drop"], arriving: ["drop"] },
    // Connections from before are reset, or the application would never have to look the name up.
    unresolved: { leaving: ["tcp flags & syn == syn add @fresh { tcp sport }", "tcp sport @fresh accept", reset] },
    slow: slowEffects(table, slownessOf(failure)),
  }[failure.mode];
}

/**
 * The hooks are on the application's side of NAT, so a mesh's redirect makes no difference. Answers to callers, such as
 * the kubelet, ssh or the dependency itself, are recognised by the ports that are served here: connection tracking
 * would have to guess the direction of a connection that is older than it.
 */
function tableOf(table: string, failure: Failure): string {
  const { leaving = [], arriving = [] } = effectsOf(table, failure);
  const { to, mode } = failure;
  // Keep-alives and closes are no use of the dependency.
  const uses = mode === "unresolved" ? [] : ["tcp flags & (syn | psh) != 0", "meta l4proto udp"];
  // A range or a Service may include the target, which still has to reach itself.
  const sparesItself = to.host === undefined;
  return `table inet ${table} {
  counter attempts { }
  counter checks { }
  set served_tcp { type inet_service; size 65535; flags dynamic; }
  set served_udp { type inet_service; }
  set fresh { type inet_service; size 65535; flags dynamic; }
  chain fail {
    ${leaving.join("\n    ")}
  }
  chain sent {
    meta skgid ${checkGroup} counter name checks goto fail
    ${uses.map((match) => `${match} counter name attempts`).join("\n    ")}
    goto fail
  }
  chain received {
    ${mode === "unresolved" ? "" : "tcp flags & psh != 0 counter name attempts"}
    ${arriving.join("\n    ")}
  }
  chain to_peers {
  }
  chain from_peers {
  }
  chain leaving {
    type filter hook output priority -150;
    tcp flags & (syn | ack) == syn | ack add @served_tcp { tcp sport }
    tcp flags & rst == rst accept
    tcp sport @served_tcp accept
    udp sport @served_udp accept
    ${sparesItself ? "fib daddr type local accept" : ""}
    meta l4proto { tcp, udp } goto to_peers
  }
  chain arriving {
    type filter hook input priority 150;
    tcp flags & (syn | ack) == syn accept
    tcp dport @served_tcp accept
    udp dport @served_udp accept
    ${sparesItself ? "fib saddr type local accept" : ""}
    meta l4proto { tcp, udp } goto from_peers
  }
}`;
}

/** For a machine's containers, whose connections are tracked anyway. */
const forwardRules = (table: string): string => `table inet ${table} {
  chain forwarded {
    type filter hook forward priority -150;
    meta l4proto { tcp, udp } ct direction original goto to_peers
    meta l4proto { tcp, udp } ct direction reply goto from_peers
  }
}`;

/** Prints rules for the file `peers`, which has an address and perhaps a port on each line. */
const peerRules = (table: string): string => `sort -u peers | awk -v add='add rule inet ${table}' '
  { group = ($1 ~ /:/ ? "ip6" : "ip") " " $2; members[group] = members[group] $1 ", " }
  END { for (group in members) {
    hasPort = split(group, is, " ") > 1
    print add, "to_peers", is[1], "daddr {", members[group], "}", (hasPort ? "th dport " is[2] : ""), "goto sent"
    print add, "from_peers", is[1], "saddr {", members[group], "}", (hasPort ? "th sport " is[2] : ""), "goto received"
  } }'`;

/** State 0A listens. An unconnected UDP socket (07) is a server's unless the kernel chose its port. */
const servedPorts = (
  table: string,
): string => `ports() { cat "/proc/net/$1" "/proc/net/\${1}6" 2> /dev/null | awk -v state="$2" '$4 == state { sub(/.*:/, "0x", $2); print $2 }' | sort -u; }
set -- $(cat /proc/sys/net/ipv4/ip_local_port_range)
for port in $(ports tcp 0A); do echo "add element inet ${table} served_tcp { $(($port)) }"; done
for port in $(ports udp 07); do
  if [ $(($port)) -lt "$1" ] || [ $(($port)) -gt "$2" ]; then echo "add element inet ${table} served_udp { $(($port)) }"; fi
done`;

const unknownName = (name: string): string => `${name} does not resolve there even without the fault; check the name`;

function beginScript(table: string, failure: Failure, { peers, names }: Destination): string {
  // Some names give a different part of their addresses each time.
  const listed = peers.map(({ host, port = "" }) =>
    isName(host)
      ? `for try in 1 2 3; do resolve ${quoted(host)}; done | sed 's/$/ ${port}/'`
      : `echo ${quoted(`${host} ${port}`)}`,
  );
  const isLookup = failure.mode === "unresolved";
  const slowness = slownessOf(failure);
  const advice = slowness.delay === undefined ? ":" : `echo 'if the kernel has no netem, ${withoutNetem}'`;
  return `${library}
{ :
${listed.join("\n")}
} > peers
[ -s peers ]${isLookup ? ` && [ -n "$(resolve ${quoted(names[0]!)})" ]` : ""} || { echo ${quoted(unknownName(dependencyName(failure.to)))}; exit 1; }
sed 's|[/ ].*||' peers > ends
${failure.mode === "slow" ? `(${startsLanes(table, slowness, [])}\n) || { ${advice}; exit 1; }` : ""}
{
echo ${quoted(tableOf(table, failure))}
if [ "$(id -g)" != ${checkGroup} ] && grep -qs 1 /proc/sys/net/ipv4/ip_forward /proc/sys/net/ipv6/conf/all/forwarding; then echo ${quoted(forwardRules(table))}; fi
${peerRules(table)}
${servedPorts(table)}
${isLookup ? lookupRules(table, names, checkGroup) : ""}
} > rules
nft -f rules || exit 1`;
}

/** Each check prints `not …` and exits if the dependency can still be used. */
function checksOf(table: string, { mode, to }: Failure, { peers, names }: Destination): string {
  // A check may also fail for reasons of its own.
  const requireHit = `[ "${readCounter(table, "checks")}" -gt 0 ] || [ "${readCounter(table, "attempts")}" -gt 0 ] || { echo 'not no packet has matched the rules'; exit; }`;
  if (mode === "unresolved")
    return `[ -z "$(resolve ${quoted(names[0]!)} 2)" ] || { echo ${quoted(`not ${names[0]} still resolves, perhaps from a cache or /etc/hosts`)}; exit; }
${requireHit}`;
  const moved = peers
    .filter(({ host }) => isName(host))
    .map(
      ({ host }) => `new=$(resolve ${quoted(host)} 2 | grep -vxFf ends | head -n 1)
[ -z "$new" ] || { echo not ${quoted(host)} "has a new address, $new; use to.cidr, or mode: unresolved"; exit; }`,
    )
    .join("\n");
  if (mode === "slow")
    return `${moved}${countsHits(table, { absent: "the rules are gone", knocks: ":", more: countsLate(table) })}
[ "$hits" != 0 ] || { echo 'not no packet has been slowed down'; exit; }`;
  // Ranges start with an address that may not be dialled.
  return `${moved}
reached=$(awk '!seen[$0]++' peers | head -n 3 | sed 's|/32 | |; s|/128 | |; s|[.]0/[0-9]*|.1|; s|/[0-9]*||' | while read -r address port; do
  ${to.host === undefined ? `if ip route get "$address" | grep -q '^local'; then continue; fi` : ""}
  as_check timeout 1 bash -c ': < "/dev/tcp/$0/$1" && echo "$0"' "$address" "\${port:-443}" &
done 2> /dev/null)
[ -z "$reached" ] || { echo not it still reaches $reached; exit; }
${requireHit}`;
}

/** Needs no settings, so a pod's annotations have no say in it. */
export const restoreScript = (table: string): string => `attempts=${readCounter(table, "attempts")}
${removesRules(table)}
if command -v tc > /dev/null; then ${endsLanes(table)}; fi
echo "removed the rules\${attempts:+ (attempts to use the dependency: $attempts)}"`;

/** Reads the output of {@link restoreScript}; undefined if there were no rules. */
export function attemptsIn(output: string): number | undefined {
  const [, attempts] = /dependency: (\d+)\)/.exec(output) ?? [];
  return attempts === undefined ? undefined : Number(attempts);
}

/** `seen` prints `idle` if the dependency is gone, but the application hasn't tried to use it. */
export function dependencyScripts(table: string, failure: Failure, destination: Destination): ChangeScripts {
  const says = quoted(describeFailure(failure));
  return {
    check: [
      checksRules({}),
      'for tool in bash getent ip setpriv timeout; do command -v $tool > /dev/null || echo "refused: $tool is missing; install it"; done',
      `if setpriv --help 2>&1 | grep -q BusyBox; then echo "refused: BusyBox's setpriv can't change groups; install that of util-linux"; fi`,
      ...destination.names.map(
        (name) => `getent ahosts ${quoted(name)} > /dev/null || echo ${quoted(`refused: ${unknownName(name)}`)}`,
      ),
      failure.mode === "slow" ? checksLanes(table, slownessOf(failure), withoutNetem) : "",
    ].join("\n"),
    begin: beginScript(table, failure, destination),
    restore: restoreScript(table),
    seen: `${library}
tables=$(nft list tables) || exit 1
echo "$tables" | grep -qx 'table inet ${table}' || { echo 'not the rules are gone'; exit; }
${checksOf(table, failure, destination)}
if [ "${readCounter(table, "attempts")}" -gt 0 ]; then echo took ${says}; else echo idle ${says}; fi`,
  };
}
