export interface AclRule {
  readonly number: number;
  readonly egress: boolean;
  readonly action: "allow" | "deny";
  /** IPv4 or IPv6. */
  readonly cidr: string;
  /** The traffic it applies to, in EC2's terms; all if omitted. */
  readonly only?: {
    readonly Protocol?: string;
    readonly PortRange?: { From?: number; To?: number };
    readonly IcmpTypeCode?: { Type?: number; Code?: number };
  };
}

export const allProtocols = "-1";

export function isIpv6(cidr: string): boolean {
  return cidr.includes(":");
}

/** A rule as one line, in canonical form. */
export function ruleText({ number, egress, action, cidr, only = {} }: AclRule): string {
  const { Protocol = allProtocols, PortRange } = only;
  const ports = PortRange ? ` ports ${PortRange.From}-${PortRange.To}` : "";
  return `${egress ? "out" : "in"} ${number} ${action} ${cidr} protocol ${Protocol}${ports}`;
}
