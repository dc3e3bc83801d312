import { BlockList } from "node:net";

const familyOf = (address: string) => (address.includes(":") ? "ipv6" : "ipv4");

/** A test for whether an IP address is in one of these CIDR blocks. */
export function inRanges(cidrs: readonly string[]): (address: string) => boolean {
  const ranges = new BlockList();
  for (const [address = "", bits] of cidrs.map((cidr) => cidr.split("/")))
    ranges.addSubnet(address, Number(bits), familyOf(address));
  return (address) => ranges.check(address, familyOf(address));
}

/**
 * The fewest CIDR blocks with exactly the same addresses. Gaps are never covered: a peered network may use them.
 *
 * @param cidrs in canonical form and without overlaps, as those of a VPC's subnets are
 */
export function mergeRanges(cidrs: readonly string[]): string[] {
  const blocks = cidrs.map((cidr) => {
    const [address = "", bits] = cidr.split("/");
    return { address, bits: Number(bits), prefix: `${familyOf(address)} ${binary(address).slice(0, Number(bits))}` };
  });
  const merged: typeof blocks = [];
  for (let block of blocks.sort((a, b) => (a.prefix < b.prefix ? -1 : 1))) {
    while (merged.at(-1)?.prefix === `${block.prefix.slice(0, -1)}0` && block.prefix.endsWith("1"))
      block = { address: merged.pop()!.address, bits: block.bits - 1, prefix: block.prefix.slice(0, -1) };
    merged.push(block);
  }
  return merged.map(({ address, bits }) => `${address}/${bits}`);
}

function binary(address: string): string {
  const digits = (parts: readonly string[], radix: number, width: number): string =>
    parts.map((part) => Number.parseInt(part, radix).toString(2).padStart(width, "0")).join("");
  if (familyOf(address) === "ipv4") return digits(address.split("."), 10, 8);
  const [head = "", tail = ""] = address.split("::").map((half) => digits(half.split(":").filter(Boolean), 16, 16));
  return head.padEnd(128 - tail.length, "0") + tail;
}
