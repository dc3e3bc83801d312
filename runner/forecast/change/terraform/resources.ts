/** Which resources are understood, and the checks that apply to all of them. */
import { judgeByAction, noteLoss } from "./actions.ts";
import { cacheCluster, cluster, clusterInstance, database, replicationGroup } from "./data-stores.ts";
import type { Draft } from "./draft.ts";
import { group, launchTemplate } from "./groups.ts";
import { instance, volume, volumeAttachment } from "./instances.ts";
import { nodeGroup } from "./node-groups.ts";
import { textOf, Undecided } from "./plan.ts";
import type { Handler, Step } from "./step.ts";
import { checkSubnetsAreUnused, subnet } from "./subnets.ts";
import { balancer, groupAttachment, targetAttachment, targetGroup } from "./target-groups.ts";
import { changedTags, controllerTag, tagAttributes } from "./values.ts";

/** Each type comes after those that it refers to. */
export const handlers: ReadonlyMap<string, Handler> = new Map([
  ["aws_subnet", subnet],
  ["aws_launch_template", launchTemplate],
  ["aws_launch_configuration", launchTemplate],
  ["aws_lb", balancer],
  ["aws_lb_target_group", targetGroup],
  ["aws_instance", instance],
  ["aws_autoscaling_group", group],
  ["aws_eks_node_group", nodeGroup],
  ["aws_lb_target_group_attachment", targetAttachment],
  ["aws_autoscaling_attachment", groupAttachment],
  ["aws_ebs_volume", volume],
  ["aws_volume_attachment", volumeAttachment],
  ["aws_db_instance", database],
  ["aws_rds_cluster", cluster],
  ["aws_rds_cluster_instance", clusterInstance],
  ["aws_elasticache_replication_group", replicationGroup],
  ["aws_elasticache_cluster", cacheCluster],
]);

/** Harmless on any resource of AWS. Elsewhere they need not be: Google Cloud's firewall rules select by `tags`. */
const cosmetic = new Set(["id", "arn", "description", "timeouts", "tags", "tags_all"]);

/** Changes the draft, and leaves in each step what it does and what is unknown about it. */
export function applySteps(steps: readonly Step[], draft: Draft): void {
  const byType = Map.groupBy(steps.filter(screen), ({ resource }) => resource.type);
  for (const [type, { release, apply }] of handlers) {
    // A new resource may take the name of one that is destroyed.
    const { first = [], last = [] } = Object.groupBy(byType.get(type) ?? [], ({ resource }) =>
      resource.action === "delete" ? "first" : "last",
    );
    const own = [...first, ...last];
    for (const step of release ? own.filter((one) => attempt(one, release)) : own) attempt(step, apply);
  }
  // A database loses its data whether or not the snapshot has it.
  for (const step of steps) if (step.risks.length + step.disruptions.length === 0) noteLoss(step);
  checkSubnetsAreUnused(byType.get("aws_subnet") ?? [], draft);
}

function attempt(step: Step, run: (step: Step) => void): boolean {
  try {
    run(step);
    return true;
  } catch (error) {
    if (!(error instanceof Undecided)) throw error;
    if (step.resource.action === "create" && handlers.get(step.resource.type)?.isAdditive) return false;
    step.unknowns.push({
      reason: error.reason,
      attributes: error.attributes,
      ...(error.detail && { detail: error.detail }),
    });
    return false;
  }
}

/** Notes what is not understood. @returns whether there is something for its handler to do */
function screen(step: Step): boolean {
  const { type, action } = step.resource;
  if (!action) {
    step.doubt("not-understood");
    return false;
  }
  const handler = handlers.get(type);
  const isAws = type.startsWith("aws_");
  const relevant = step.changed.filter((one) => !(isAws && cosmetic.has(one)) && !handler?.harmless.includes(one));
  const strange = relevant.filter((one) => !handler?.modelled.includes(one));
  if (!handler) judgeByAction(step, relevant);
  else if (strange.length > 0) step.doubt("not-understood", ...strange);
  if (isAws && (handler || action === "update") && step.changes(...tagAttributes)) checkTags(step);
  if (action !== "update" && step.references.hasProvisioners(step.resource))
    step.doubt("not-understood", "provisioner");
  if (!handler) return false;
  if (isElsewhere(step)) {
    step.doubt("not-on-platform");
    return false;
  }
  if (!step.draft.before.aws)
    step.undetermined("the snapshot names no AWS account; save a new one of an environment with an aws section");
  // Any attribute can trigger a group's instance refresh, and any change to a template makes a new version.
  return action !== "update" || relevant.length > 0 || handler === group || handler === launchTemplate;
}

/** Staging and production often have the same names. */
function isElsewhere({ resource: { before, after }, draft }: Step): boolean {
  const { aws } = draft.before;
  if (!aws) return false;
  const [, , , region, account] = textOf(before.arn ?? before.target_group_arn ?? before.lb_target_group_arn).split(
    ":",
  );
  return (
    (region || before.region || after.region || aws.region) !== aws.region ||
    Boolean(account && aws.accountId && account !== aws.accountId)
  );
}

function checkTags(step: Step): void {
  const { aws } = step.draft.before;
  const keys = changedTags(step.resource);
  if (!keys) return step.doubt("known-after-apply", "tags");
  const handler = handlers.get(step.resource.type);
  const hasRoles = handler === instance || handler === group || handler === launchTemplate;
  const decides = (key: string): boolean =>
    controllerTag.test(key) ||
    (handler !== undefined && aws?.scopeTags.includes(key)) ||
    (hasRoles && Object.values(aws?.roles ?? {}).some((tags) => key in tags));
  if (keys.some(decides))
    step.undetermined("a changed tag decides a role, what drills may touch, or what a controller finds", "tags");
}
