import type { AclRule, NetworkAcl } from "../../platform/index.ts";

/**
 * AWS's quota of rules per direction. Its guide used to count IPv4 and IPv6 separately but no longer says so, so they
 * count together here, including the default rule of each.
 */
const quota = 20;

/**
 * The rules of an ACL that replaces a subnet's own, since a subnet can only have one: first the denials, then the
 * original rules.
 *
 * @param denied address ranges that are cut off
 */
export function rulesAgainst(denied: readonly string[], own: readonly AclRule[]): AclRule[] {
  return [true, false].flatMap((egress) => {
    const behind = own.filter((rule) => rule.egress === egress).sort((a, b) => a.number - b.number);
    const denials = denied.map((cidr) => ({ egress, action: "deny" as const, cidr }));
    return [...denials, ...behind].map((rule, index) => ({ ...rule, number: 1 + index }));
  });
}

/** Objects if these rules don't fit in an ACL. */
export function noRoomForRules(
  { id, hasIpv6 }: Pick<NetworkAcl, "id" | "hasIpv6">,
  rules: readonly AclRule[],
): string[] {
  const most = quota - (hasIpv6 ? 2 : 1);
  return [...Map.groupBy(rules, ({ egress }) => egress)].flatMap(([egress, { length }]) =>
    length <= most
      ? []
      : [
          `${length} ${egress ? "outbound" : "inbound"} rules are needed to deny the subnets of other zones and keep the rules of ${id}, but an ACL only holds ${most} besides its default rule; use scope: all`,
        ],
  );
}
