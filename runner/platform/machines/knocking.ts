/** A script that tries TCP connections from a machine or a pod. */
import { isIP } from "node:net";
import { quoted } from "../../../scenarios/shell.ts";
import { answersFunction } from "../kubernetes/index.ts";
import type { TcpResult } from "../tcp.ts";

/** The far end of a connection: its display name, and the address or host name to connect to. */
export interface FarEnd {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

export interface Knocked {
  readonly open: readonly FarEnd[];
  /** Why the result of one of the others is unknown; undefined if all are known. */
  readonly doubt: string | undefined;
}

/** The connect timeout: a lost packet is resent after a second, and a busy machine starts its tools late. */
const connectSeconds = 3;
const atOnce = 32;

/**
 * Tries a TCP connection with whatever tool is available. Only results known to mean refused or timed out count as
 * blocked: a missing tool, a different one with the same name, or one that timed out before it started must not pass
 * for a wall.
 */
const knock = `LC_ALL=C; export LC_ALL
has() { command -v "$1" > /dev/null 2>&1; }
told() {
  case "$1:$2" in
    0:*) echo "$3 open" ;;
    *refused*) echo "$3 shut refused" ;;
    124:begun* | 137:begun* | 143:begun* | *'timed out'*) echo "$3 shut timeout" ;;
    *unreachable* | *'No route to host'* | *'not permitted'*) echo "$3 shut" ;;
    *) return 1 ;;
  esac
}
try() {
  said='bash, nc and curl are all missing'
  if has bash && has timeout; then
    said=$(timeout ${connectSeconds} bash -c 'echo begun; exec 3<> "/dev/tcp/$0/$1"' "$2" "$3" 2>&1); told $? "$said" "$1" && return
  fi
  if has nc; then
    said=$(nc -z -v -w ${connectSeconds} "$2" "$3" 2>&1 < /dev/null); told $? "$said" "$1" && return
  fi
  if has curl; then
    case "$2" in *:*) host="[$2]" ;; *) host=$2 ;; esac
    said=$(curl -s -S --noproxy '*' -o /dev/null --connect-timeout ${connectSeconds} -m ${connectSeconds + 1} -w '%{time_connect}' "http://$host:$3/" 2>&1); code=$?
    case "$code:$said" in
      7:*) echo "$1 shut"; return ;;
      28:*0.000000*) echo "$1 shut timeout"; return ;;
      *0.000000*) ;;
      *[0-9].[0-9]*) echo "$1 open"; return ;;
    esac
  fi
  echo "$1 unknown $(echo "$said" | tail -n 1)"
}`;

/**
 * Tries each address of a name. Given the name itself, a tool may spend all its time on the lookup, or on the first
 * address, and that timeout would pass for a wall.
 */
const knockByName = `try_name() {
  limit=
  if has timeout; then limit='timeout ${connectSeconds}'; fi
  tried=' '
  for address in $($limit getent ahosts "$2" 2> /dev/null | while read -r first rest; do echo "$first"; done); do
    case $tried in *" $address "*) continue ;; esac
    tried="$tried$address "
    try "$1" "$address" "$3" &
  done
  wait
  [ "$tried" = ' ' ] || return 0
  said=$(try "$@")
  case $said in *' shut timeout') said="$1 unknown getent gave no address, so what timed out may be the name's lookup" ;; esac
  echo "$said"
}`;

/** Silence behind a proxy is no wall: the far end may just not answer what it was sent. */
const knockThroughProxy = `${answersFunction}
try() {
  answers "$2" "$3"
  case $? in
    0) echo "$1 open" ;;
    127) echo "$1 unknown bash, nc and curl are all missing" ;;
    *) echo "$1 unknown the mesh's proxy accepts every connection, and the far end didn't answer; check from a pod outside the mesh" ;;
  esac
}`;

export function knockingScript(ends: readonly FarEnd[], isMeshed = false): string {
  const tries = ends.map(({ host, port }, index) => {
    const command = isMeshed || isIP(host) ? "try" : "try_name";
    return `${command} ${index} ${quoted(host)} ${port} &${index % atOnce === atOnce - 1 ? "\nwait" : ""}`;
  });
  return [...(isMeshed ? [knockThroughProxy] : [knock, knockByName]), ...tries, "wait"].join("\n");
}

/** A name has a line for each of its addresses. It is only shut if all are, and only silent if none answered. */
const precedence = ["open", "unknown", "shut refused", "shut"];

/** The line of each end, without its index; undefined if it was not tried. */
function linesIn(output: string, ends: readonly FarEnd[]): (string | undefined)[] {
  const byEnd = Map.groupBy(output.matchAll(/^(\d+) (.*)$/gm), ([, index]) => Number(index));
  return ends.map((_end, index) => {
    const lines = (byEnd.get(index) ?? []).map(([, , line]) => line!);
    return precedence.flatMap((start) => lines.filter((line) => line.startsWith(start)))[0];
  });
}

/** Parses the script's output. */
export function knockedIn(output: string, ends: readonly FarEnd[]): Knocked {
  const lines = linesIn(output, ends);
  const doubts = ends.flatMap(({ name, port }, index) => {
    const why = /^unknown ?(.*)/.exec(lines[index] ?? "unknown it was not tried")?.[1];
    return why === undefined
      ? []
      : [`could not check whether ${name} is reachable on port ${port}: ${why || "the tool gave no reason"}`];
  });
  return { open: ends.filter((_end, index) => lines[index]?.startsWith("open")), doubt: doubts[0] };
}

/** The same output, with how each connection ended. */
export function knockResults(output: string, ends: readonly FarEnd[]): TcpResult[] {
  return linesIn(output, ends).map(
    (line = "") => (/^(?:shut )?(open|refused|timeout)\b/.exec(line)?.[1] as TcpResult | undefined) ?? "error",
  );
}
