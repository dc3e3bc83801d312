import type { FirewallSettings } from "../load-balancing/node/firewall.ts";
import type { Cloud } from "../cloud.ts";
import type { LoadBalancer } from "../load-balancing/state.ts";

/**
 * How much later a changed web ACL takes effect on each further node. AWS documents some seconds of inconsistent
 * enforcement.
 */
const spreadMs = { fast: 500, aws: 3_000 } as const;
/** With the sabotage: the delay at all nodes. */
const lateMs = 15_000;

interface Past {
  readonly atMs: number;
  readonly text: string;
  readonly settings: FirewallSettings | undefined;
}

export class SpreadingRules {
  readonly #past = new Map<string, Past[]>();

  at(cloud: Cloud, balancer: LoadBalancer, index: number): FirewallSettings | undefined {
    const past = this.#past.get(balancer.arn) ?? [];
    this.#past.set(balancer.arn, past);
    const settings = settingsOf(cloud, balancer);
    const text = JSON.stringify(settings) ?? "";
    const nowMs = performance.now();
    // Its initial rules apply from the start.
    if (past.at(-1)?.text !== text) past.push({ atMs: past.length === 0 ? -Infinity : nowMs, text, settings });
    const oldest = past.findLastIndex(({ atMs }) => nowMs - atMs >= lateMs);
    past.splice(0, oldest);
    const delayMs = cloud.sabotage.isOn("rule-lags") ? lateMs : spreadMs[cloud.timing.name] * (index + 1);
    return (past.findLast(({ atMs }) => nowMs - atMs >= delayMs) ?? past[0])!.settings;
  }
}

function settingsOf({ state: { waf } }: Cloud, { arn, nodes }: LoadBalancer): FirewallSettings | undefined {
  const acl = waf.acls.get(waf.associations.get(arn) ?? "");
  if (!acl) return undefined;
  return {
    blocks: "Block" in acl.defaultAction,
    rules: acl.rules,
    ipSets: Object.fromEntries([...waf.ipSets].map(([set, { addresses }]) => [set, addresses])),
    nodes: nodes.length,
  };
}
