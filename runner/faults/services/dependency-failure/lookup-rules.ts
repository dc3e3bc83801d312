/** nftables rules under which some names don't exist, while all others resolve. */
import { quoted } from "../../../../scenarios/shell.ts";

/**
 * Reads resolv.conf, and prints rules for each name with each search domain. A question's name follows the 12 bytes of
 * the DNS header, as labels with their lengths. It is compared four bytes at a time, without the bit for letter case.
 * Over TCP, it comes after a header of 5 words, or 8 with timestamps, and two bytes of length.
 */
const program = `function matches(name, offset,    labels, count, i, j, char, value, mask, part, all) {
  count = split(toupper(name), labels, ".")
  for (i = 1; i <= count; i++) {
    if (labels[i] == "") continue
    value = value sprintf("%02x", length(labels[i])); mask = mask "ff"
    for (j = 1; j <= length(labels[i]); j++) {
      char = substr(labels[i], j, 1)
      value = value hex[char]; mask = mask (char ~ /[A-Z]/ ? "df" : "ff")
    }
  }
  value = value "00"; mask = mask "ff"
  # Older kernels can't address more than 255 bytes.
  for (i = 0; i < length(value) && offset + i / 2 < 250; i += 8) {
    part = substr(value, i + 1, 8)
    all = all sprintf(" @th,%d,%d & 0x%s == 0x%s", offset * 8 + i * 4, length(part) * 4, substr(mask, i + 1, 8), part)
  }
  return all
}
BEGIN { for (code = 33; code < 127; code++) hex[sprintf("%c", code)] = sprintf("%02x", code); domains[""] = 1 }
$1 == "search" || $1 == "domain" { for (field = 2; field <= NF; field++) domains[$field] = 1 }
END {
  split(names, list, " ")
  for (entry in list) for (domain in domains) {
    full = list[entry] "." domain
    print add, "queries meta l4proto udp", matches(full, 20), "goto lookup"
    print add, "queries tcp doff 5", matches(full, 34), "goto lookup"
    print add, "queries tcp doff 8", matches(full, 46), "goto lookup"
    print add, "responses", matches(full, 20), "goto nxdomain"
  }
}`;

/**
 * Prints the rules, given the counters `attempts` and `checks`. A response is rewritten to NXDOMAIN without records.
 * That needs a checksum of 0, which only IPv4 allows, so over IPv6 it is dropped. Behind a local resolver, only queries
 * to it count: those that it passes on may be for our own check.
 */
export const lookupRules = (table: string, names: readonly string[], checkGroup: number): string => `stub=
if grep -m 1 '^nameserver' /etc/resolv.conf | grep -qE '[[:space:]](127[.]|::1)'; then stub='oifname lo'; fi
cat <<firedrill-lookups
table inet ${table} {
  chain count_lookup {
    meta skgid ${checkGroup} counter name checks return
    $stub counter name attempts
  }
  chain lookup {
    jump count_lookup
    meta l4proto tcp reject with tcp reset
  }
  chain nxdomain {
    meta nfproto ipv4 @th,80,16 set 0x8183 @th,112,16 set 0 @th,128,32 set 0 @th,48,16 set 0 accept
    drop
  }
  chain queries {
  }
  chain responses {
  }
  chain dns_leaving {
    type filter hook output priority -151;
    meta l4proto { tcp, udp } th dport 53 goto queries
  }
  chain dns_arriving {
    type filter hook input priority 151;
    udp sport 53 goto responses
  }
  chain dns_forwarded {
    type filter hook forward priority -151;
    meta l4proto { tcp, udp } th dport 53 goto queries
    udp sport 53 goto responses
  }
}
firedrill-lookups
awk -v add='add rule inet ${table}' -v names=${quoted(names.join(" "))} ${quoted(program)} /etc/resolv.conf`;
