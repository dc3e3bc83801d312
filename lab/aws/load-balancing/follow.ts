import {
  targetKey,
  type BalancerFleet,
  type CheckSettings,
  type NodePlace,
  type NodeSettings,
  type TargetHealth,
} from "./node/settings.ts";
import { background, type Cloud } from "../cloud.ts";
import { SpreadingRules } from "../waf/spread.ts";
import { sendersTo } from "./lookup.ts";
import { shiftOf } from "../zonal-shift.ts";
import type { LoadBalancer, Target, TargetGroup } from "./state.ts";

const lookEveryMs = 100;

/** Checks run this much more often when the lab takes seconds instead of minutes. */
const hurry = { fast: 5, aws: 1 } as const;

/** Load balancers can be created and described, but nothing listens. */
export const noFleet: BalancerFleet = {
  start: async () => {},
  stop: async () => {},
  tell: () => {},
  healthOf: () => undefined,
  isReached: () => false,
};

/** Pushes settings to the load balancers' nodes, and their health checks back to the targets' states. */
export function followBalancers(cloud: Cloud): void {
  const running = new Map<string, NodePlace>();
  const told = new Map<string, string>();
  const rules = new SpreadingRules();

  function arrange(): void {
    const { balancers, groups } = cloud.state.balancing;
    for (const group of groups.values()) refresh(cloud, group);
    const wanted = new Map(
      [...balancers.values()].flatMap((balancer) =>
        balancer.nodes.map((node, index) => [node.id, { node, balancer, index }] as const),
      ),
    );
    for (const id of running.keys()) {
      if (wanted.has(id)) continue;
      running.delete(id);
      told.delete(id);
      background(cloud, `the end of the load balancer's node ${id}`, () => cloud.balancers.stop(id));
    }
    for (const [id, { node, balancer, index }] of wanted) {
      const firewall = rules.at(cloud, balancer, index);
      const settings = { ...settingsFor(cloud, balancer, node), ...(firewall && { firewall }) };
      const text = JSON.stringify(settings);
      if (told.get(id) !== text) cloud.balancers.tell(id, settings);
      told.set(id, text);
      if (running.has(id)) continue;
      running.set(id, node);
      background(cloud, `the start of the load balancer's node ${id}`, () => cloud.balancers.start(node));
    }
  }
  cloud.timers.every(lookEveryMs, arrange);
}

function shiftedFrom(cloud: Cloud, balancer: LoadBalancer): string | undefined {
  const shift = cloud.sabotage.isOn("shift-ignored") ? undefined : shiftOf(cloud, balancer);
  return (
    shift && balancer.nodes.find(({ subnetId }) => cloud.state.subnets.get(subnetId)?.zoneId === shift.awayFrom)?.zone
  );
}

/**
 * The reachable nodes that have a target, outside any zone that traffic is shifted away from; all nodes if there are
 * none.
 */
export function addressesOf(cloud: Cloud, balancer: LoadBalancer): string[] {
  const { arn, nodes } = balancer;
  const awayFrom = shiftedFrom(cloud, balancer);
  const groups = [...cloud.state.balancing.groups.values()].filter((group) =>
    sendersTo(cloud, group.arn).some(({ balancerArn }) => balancerArn === arn),
  );
  const hasTarget = ({ zone }: NodePlace): boolean =>
    groups.every(
      (group) =>
        crossesZones(group) ||
        [...group.targets.values()].some((target) => target.zone === zone && target.state === "healthy"),
    );
  const good = nodes.filter((node) => cloud.balancers.isReached(node.id) && hasTarget(node) && node.zone !== awayFrom);
  return (good.length > 0 ? good : nodes).map(({ address }) => address);
}

const crossesZones = ({ attributes }: TargetGroup): boolean =>
  attributes.get("load_balancing.cross_zone.enabled") !== "false";

function settingsFor(cloud: Cloud, balancer: LoadBalancer, { zone }: NodePlace): NodeSettings {
  const { arn } = balancer;
  const awayFrom = shiftedFrom(cloud, balancer);
  const { listeners, groups } = cloud.state.balancing;
  const own = [...listeners.values()].filter(({ balancerArn }) => balancerArn === arn);
  const used = [...groups.values()].filter((group) => own.some((listener) => listener.group === group.arn));
  return {
    zone,
    listeners: own.map(({ port, group }) => ({ port, group })),
    groups: Object.fromEntries(
      used.map((group) => [
        group.arn,
        {
          check: checkOf(cloud, group),
          crossesZones: crossesZones(group),
          targets: [...group.targets.values()].map((target) => ({
            address: target.address,
            port: target.port,
            zone: target.zone,
            drains: target.state === "draining",
          })),
        },
      ]),
    ),
    // The node in that zone keeps serving clients that are still connected to it.
    ...(awayFrom !== undefined && awayFrom !== zone && { awayFrom }),
    keepsDead: cloud.sabotage.isOn("balancer-keeps-dead-targets"),
  };
}

function checkOf({ timing }: Cloud, { check }: TargetGroup): CheckSettings {
  const { path, intervalSeconds, timeoutSeconds, healthyThreshold, unhealthyThreshold, codes } = check;
  return {
    path,

    everyMs: (intervalSeconds * 1_000) / hurry[timing.name],
    timeoutMs: timeoutSeconds * 1_000,
    healthyAfter: healthyThreshold,
    unhealthyAfter: unhealthyThreshold,
    codes,
  };
}

/** A target's state is what most nodes report. */
function refresh(cloud: Cloud, group: TargetGroup): void {
  const senders = new Set(sendersTo(cloud, group.arn).map(({ balancerArn }) => balancerArn));
  const nodes = [...senders].flatMap((arn) => cloud.state.balancing.balancers.get(arn)?.nodes ?? []);
  for (const [key, target] of group.targets) {
    if (target.goneAtMs !== undefined) {
      if (Date.now() >= target.goneAtMs) group.targets.delete(key);
      continue;
    }
    const found = nodes.flatMap(({ id }) => cloud.balancers.healthOf(id)?.[targetKey(group.arn, target)] ?? []);
    Object.assign(target, nodes.length === 0 ? unused : (mostOf(found) ?? {}));
  }
}

const unused: Pick<Target, "state" | "reason" | "description"> = {
  state: "unused",
  reason: "Target.NotInUse",
  description: "Target group is not configured to receive traffic from the load balancer",
};

function mostOf(found: readonly TargetHealth[]): Pick<Target, "state" | "reason" | "description"> | undefined {
  const [unhealthy, healthy] = (["unhealthy", "healthy"] as const).map((state) =>
    found.filter((one) => one.state === state),
  ) as [TargetHealth[], TargetHealth[]];
  const said = unhealthy.length > healthy.length ? unhealthy[0] : (healthy[0] ?? found[0]);
  return said && { state: said.state, reason: said.reason, description: said.description };
}
