import type { Scenario } from "../../scenarios/schema.ts";
import { formatRate } from "../../scenarios/values.ts";
import type { Environment } from "../environment/index.ts";
import type { Kinds } from "../kinds/index.ts";

/** Operations per second, unless the environment sets a limit. */
const usualMost = 200;

/** What one probe of a drill would ask of etcd. */
export interface EtcdDemand {
  /** `probe lies`. */
  readonly who: string;
  /** Operations per second. */
  readonly perSecond: number;
}

export function etcdDemandsOf({ probes }: Pick<Scenario, "probes">, kinds: Kinds): EtcdDemand[] {
  return Object.entries(probes).flatMap(([name, spec]) => {
    const perSecond = kinds.probes[spec.kind]?.etcdRate?.(spec);
    return perSecond === undefined ? [] : [{ who: `probe ${name}`, perSecond }];
  });
}

/** Why this rate of etcd operations is refused. */
export function etcdRateRefusal(
  demands: readonly EtcdDemand[],
  { name, etcd }: Pick<Environment, "name" | "etcd">,
): string | undefined {
  const perSecond = demands.reduce((sum, demand) => sum + demand.perSecond, 0);
  const most = etcd?.maxRate ?? usualMost;
  if (perSecond <= most) return undefined;
  const together = demands.length > 1 ? " together" : "";
  return `${demands.map(({ who }) => who).join(", ")} would query etcd at ${formatRate(perSecond)}${together}, but etcd.maxRate of environment ${name} is ${formatRate(most)}; give a lower rate, or raise the limit`;
}
