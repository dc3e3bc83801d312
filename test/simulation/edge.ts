import type { FakeAws } from "../runner/faults/aws/fake-aws.ts";
import type { SimulatedTraffic } from "./traffic.ts";

const arnOf = (path: string): string => `arn:aws:elasticloadbalancing:eu-west-1:123456789012:${path}/1`;

const edge = arnOf("loadbalancer/app/edge");

/** The zone that traffic is shifted away from. */
export function leftByEdge({ shifts }: FakeAws): string | undefined {
  return shifts.leftBy(edge);
}

/**
 * The load balancer in front of the gateway. Its targets are the ready pods, as a cluster controller would register
 * them.
 */
export function addEdge(aws: FakeAws, traffic: Pick<SimulatedTraffic, "served">): void {
  const group = arnOf("targetgroup/edge");
  aws.balancers.push({
    arn: edge,
    dnsName: "edge-1.eu-west-1.elb.amazonaws.com",
    name: "edge",
    type: "application",
    zones: ["eu-west-1a", "eu-west-1b", "eu-west-1c"],
    attributes: {},
  });
  aws.targetGroups.push({
    arn: group,
    name: "edge",
    targetType: "ip",
    balancers: [edge],
    attributes: {},
    get targets() {
      return traffic.served("api-gateway.bank").map((id) => ({ id, state: "healthy" }));
    },
  });
}
