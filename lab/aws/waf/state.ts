import type { FirewallRule } from "../load-balancing/node/firewall.ts";
import { refill } from "../refill.ts";

/** Each change gives it another token, which the next change has to name. */
interface Locked {
  readonly id: string;
  readonly name: string;
  readonly arn: string;
  readonly description: string | undefined;
  readonly lockToken: string;
}

export interface WebAcl extends Locked {
  readonly defaultAction: Readonly<Record<string, object>>;
  readonly rules: readonly FirewallRule[];
  /** Any other settings, as they were sent: the lab ignores them. */
  readonly others: Readonly<Record<string, unknown>>;
}

export interface IpSet extends Locked {
  readonly addresses: readonly string[];
}

/** All that WAF knows, by ARNs. What is in the maps is never changed in place. */
export interface Waf {
  readonly acls: Map<string, WebAcl>;
  readonly ipSets: Map<string, IpSet>;
  readonly associations: Map<string, string>;
}

export const noWaf = (): Waf => ({ acls: new Map(), ipSets: new Map(), associations: new Map() });

export const copyOfWaf = ({ acls, ipSets, associations }: Waf): Waf => ({
  acls: new Map(acls),
  ipSets: new Map(ipSets),
  associations: new Map(associations),
});

export function wafSettings({ acls, ipSets, associations }: Waf): unknown {
  const settings = ({ lockToken: _lockToken, ...rest }: Locked): unknown => rest;
  return { acls: [...acls.values()].map(settings), ipSets: [...ipSets.values()].map(settings), associations };
}

export function restoreWaf(now: Waf, whole: Waf): void {
  refill(now.acls, whole.acls);
  refill(now.ipSets, whole.ipSets);
  refill(now.associations, whole.associations);
}
