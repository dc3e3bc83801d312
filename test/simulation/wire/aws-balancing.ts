import type { Balancing, Listener, LoadBalancer, TargetGroup } from "../../../lab/aws/load-balancing/state.ts";
import type { FakeAws } from "../../runner/faults/fake-aws.ts";
import { nodes } from "../../runner/faults/fake-shifts.ts";

/** One in each zone. */
const nodesOf = (arn: string): LoadBalancer["nodes"] =>
  nodes.map(({ zone, address }) => ({
    id: `eni-${arn.split("/").at(-2)}-${zone.at(-1)}`,
    subnetId: `subnet-${zone.at(-1)}`,
    zone,
    address,
  }));

/** The load balancers in memory as the lab's AWS has its own, as far as anybody asks for them. */
export function balancingOf({ balancers, targetGroups }: Pick<FakeAws, "balancers" | "targetGroups">): Balancing {
  const port = 80;
  const groups = targetGroups.map(
    ({ arn, name, targetType, attributes, targets }) =>
      ({
        arn,
        name,
        targetType,
        port,
        check: { port: "traffic-port" },
        attributes: new Map(Object.entries(attributes)),
        targets: new Map(targets.map(({ id, zone, state }) => [`${id}:${port}`, { id, port, zone, state }])),
      }) as unknown as TargetGroup,
  );
  const listeners = targetGroups.flatMap(({ arn: group, balancers: of }) =>
    of.map(
      (balancerArn) =>
        ({ arn: `${balancerArn} ${group}`, balancerArn, port, action: { group } }) as unknown as Listener,
    ),
  );
  return {
    balancers: new Map(
      balancers.map(({ arn, name, dnsName, attributes }) => [
        arn,
        {
          arn,
          name,
          dnsName,
          nodes: nodesOf(arn),
          tags: new Map(),
          attributes: new Map(Object.entries(attributes)),
        } as unknown as LoadBalancer,
      ]),
    ),
    listeners: new Map(listeners.map((listener) => [listener.arn, listener])),
    groups: new Map(groups.map((group) => [group.arn, group])),
    shifts: new Map(),
  };
}
