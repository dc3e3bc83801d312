import type { Cloud } from "./cloud.ts";
import { addressesOf } from "./load-balancing/follow.ts";
import { sendersTo } from "./load-balancing/lookup.ts";
import type { InstanceState } from "./state.ts";

export interface AwsStatus {
  readonly vpcId: string;
  readonly subnets: readonly { readonly id: string; readonly zone: string; readonly cidr: string | undefined }[];
  readonly instances: readonly {
    readonly id: string;
    readonly name: string | undefined;
    readonly zone: string;
    readonly address: string;
    readonly state: InstanceState;
    readonly booted: boolean;
    readonly group: string | undefined;
  }[];
  readonly volumes: readonly {
    readonly id: string;
    readonly name: string | undefined;
    readonly zone: string;
    readonly state: string;
    readonly instanceId: string | undefined;
  }[];
  readonly groups: readonly {
    readonly name: string;
    readonly desired: number;
    readonly inService: number;
    readonly suspended: readonly string[];
  }[];
  readonly balancers: readonly {
    readonly name: string;
    readonly zones: number;
    readonly addresses: readonly string[];
    readonly targets: readonly string[];
  }[];
}

export function statusOf(cloud: Cloud): AwsStatus {
  const { vpc, subnets, instances, volumes, groups, balancing } = cloud.state;
  return {
    vpcId: vpc.id,
    subnets: [...subnets.values()].map(({ id, zone, cidr }) => ({ id, zone, cidr })),
    instances: [...instances.values()].map(({ id, tags, zone, address, state, booted }) => ({
      id,
      name: tags.get("Name"),
      zone,
      address,
      state,
      booted,
      group: tags.get("aws:autoscaling:groupName"),
    })),
    volumes: [...volumes.values()].map(({ id, tags, zone, state, attachment }) => ({
      id,
      name: tags.get("Name"),
      zone,
      state,
      instanceId: attachment?.instanceId,
    })),
    groups: [...groups.values()].map(({ name, desired, members, suspended }) => ({
      name,
      desired,
      inService: [...members.values()].filter(
        (member) => member.lifecycle === "InService" && member.health === "Healthy",
      ).length,
      suspended: [...suspended.keys()],
    })),
    balancers: [...balancing.balancers.values()].map((balancer) => ({
      name: balancer.name,
      zones: balancer.nodes.length,
      addresses: addressesOf(cloud, balancer),
      targets: [...balancing.groups.values()].flatMap(({ arn, targets }) =>
        sendersTo(cloud, arn).some(({ balancerArn }) => balancerArn === balancer.arn)
          ? [...targets.values()].map(({ state }) => state)
          : [],
      ),
    })),
  };
}
