import type { FirewallSettings } from "./firewall.ts";

/** One per zone of a load balancer: an AWS-owned machine that no API call describes. */
export interface NodePlace {
  readonly id: string;
  readonly subnetId: string;
  readonly zone: string;
  readonly address: string;
}

export interface TargetSettings {
  readonly address: string;
  readonly port: number;
  readonly zone: string;
  /** It was deregistered: requests in flight finish, and no new ones start. */
  readonly drains: boolean;
}

export interface CheckSettings {
  readonly path: string;

  readonly everyMs: number;
  readonly timeoutMs: number;
  readonly healthyAfter: number;
  readonly unhealthyAfter: number;
  /** Such as `200`, `200,204` or `200-299`. */
  readonly codes: string;
}

export interface GroupSettings {
  readonly check: CheckSettings;
  readonly crossesZones: boolean;
  readonly targets: readonly TargetSettings[];
}

export interface ListenerSettings {
  readonly port: number;
  readonly group: string;
}

export interface NodeSettings {
  readonly zone: string;
  readonly listeners: readonly ListenerSettings[];
  /** By their ARNs. */
  readonly groups: Readonly<Record<string, GroupSettings>>;
  /** The zone whose targets get no requests, if other zones have healthy ones. */
  readonly awayFrom?: string;
  readonly firewall?: FirewallSettings;
  /** Sabotage: a target that once got requests keeps getting them, even when dead or deregistered. */
  readonly keepsDead: boolean;
}

/** A target's health as one node sees it. Reason and description use AWS's wording. */
export interface TargetHealth {
  readonly state: "initial" | "healthy" | "unhealthy";
  readonly reason?: string;
  readonly description?: string;
}

export type NodeHealth = Readonly<Record<string, TargetHealth>>;

export const targetKey = (group: string, { address, port }: Pick<TargetSettings, "address" | "port">): string =>
  `${group} ${address}:${port}`;

/** The machinery below load balancers: it runs the nodes, while AWS decides which ones exist and what they do. */
export interface BalancerFleet {
  start(node: NodePlace): Promise<void>;
  stop(id: string): Promise<void>;
  /** What a node does from now on; one that isn't up yet gets the settings once it is. */
  tell(id: string, settings: NodeSettings): void;
  /** A node's latest report; undefined before its first. */
  healthOf(id: string): NodeHealth | undefined;
  /** Whether clients can reach a node: its load balancer's name only resolves to reachable ones. */
  isReached(id: string): boolean;
}
