import type { Instance } from "../../runner/core/index.ts";
import type { Scene } from "./scene.ts";

const balancerArn = "arn:aws:elasticloadbalancing:eu-west-1:123456789012:loadbalancer/app/front/1";

/**
 * The target group `web`, with the members of the group `worker`.
 *
 * @param isHealthy for a machine that runs
 */
export function addTargetGroup(
  { platform: { aws } }: Scene,
  isHealthy: (machine: Pick<Instance, "id" | "zone"> & { readonly isNew: boolean }) => boolean,
): void {
  const arn = balancerArn.replace("loadbalancer/app/front", "targetgroup/web");
  const old = new Set(aws.instances.keys());
  Object.assign(aws.groups.get("worker")!, { targetGroups: [arn] });
  aws.targetGroups.push({
    arn,
    name: "web",
    targetType: "instance",
    balancers: [balancerArn],
    attributes: {},
    noticedMs: 30_000,
    get targets() {
      return aws.groups.get("worker")!.members.map(({ instanceId: id, zone }) => {
        if (aws.instances.get(id)?.state !== "running") return { id, state: "unused" };
        return { id, state: isHealthy({ id, zone, isNew: !old.has(id) }) ? "healthy" : "unhealthy" };
      });
    },
  });
}
