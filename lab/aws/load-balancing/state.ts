import type { NodePlace } from "./node/settings.ts";
import { refill } from "../refill.ts";

type Tags = Map<string, string>;

export type Attributes = Map<string, string>;

export interface LoadBalancer {
  readonly arn: string;
  readonly name: string;
  readonly dnsName: string;

  readonly vpcId: string;
  readonly nodes: readonly NodePlace[];
  readonly attributes: Attributes;
  readonly tags: Tags;
}

export interface Listener {
  readonly arn: string;
  readonly balancerArn: string;
  readonly port: number;
  readonly group: string;
}

export interface HealthCheck {
  readonly path: string;

  readonly intervalSeconds: number;
  readonly timeoutSeconds: number;
  readonly healthyThreshold: number;
  readonly unhealthyThreshold: number;
  readonly codes: string;
}

export interface Target {
  readonly id: string;
  readonly address: string;
  readonly port: number;
  readonly zone: string;
  state: "initial" | "healthy" | "unhealthy" | "unused" | "draining";
  reason: string | undefined;
  description: string | undefined;
  /** For a deregistered target: when it is forgotten, in milliseconds since the epoch. */
  goneAtMs: number | undefined;
}

export interface TargetGroup {
  readonly arn: string;
  readonly name: string;
  readonly port: number;
  readonly vpcId: string;
  readonly targetType: "instance" | "ip";
  readonly check: HealthCheck;
  readonly attributes: Attributes;
  readonly targets: Map<string, Target>;
  readonly tags: Tags;
}

/** Traffic that is moved away from a zone. What is in the map is never changed in place. */
export interface ZonalShift {
  readonly id: string;
  /** The ARN of a load balancer. */
  readonly resource: string;
  /** The id of the zone. */
  readonly awayFrom: string;
  readonly comment: string;
  readonly startedAtMs: number;
  readonly endsAtMs: number;
  readonly cancelled: boolean;
}

export interface Balancing {
  readonly balancers: Map<string, LoadBalancer>;
  readonly listeners: Map<string, Listener>;
  readonly groups: Map<string, TargetGroup>;
  readonly shifts: Map<string, ZonalShift>;
}

export const noBalancing = (): Balancing => ({
  balancers: new Map(),
  listeners: new Map(),
  groups: new Map(),
  shifts: new Map(),
});

/** Its settings, without the targets: those come and go by themselves. */
export function balancingSettings({ balancers, listeners, groups, shifts }: Balancing): unknown {
  return {
    balancers: [...balancers.values()],
    listeners,
    targetGroups: [...groups.values()].map(({ targets: _targets, ...rest }) => rest),
    shifts: [...shifts.values()].flatMap(({ resource, awayFrom, cancelled }) =>
      cancelled ? [] : [{ resource, awayFrom }],
    ),
  };
}

/** Removes what was created since, and brings back what was deleted. Targets stay as they are. */
export function restoreBalancing(now: Balancing, whole: Balancing): void {
  const targets = new Map([...now.groups].map(([arn, group]) => [arn, group.targets]));
  const { balancers, listeners, groups, shifts } = structuredClone(whole);
  refill(now.balancers, balancers);
  refill(now.listeners, listeners);
  refill(now.groups, groups);
  refill(now.shifts, shifts);
  for (const group of now.groups.values()) {
    const own = targets.get(group.arn);
    if (own !== undefined) refill(group.targets, own);
  }
}
