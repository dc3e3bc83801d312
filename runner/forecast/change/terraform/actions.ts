/** Judges resources that a snapshot doesn't have, by their type and what the plan does to them. */
import { identify } from "../../risk.ts";
import { compareRules, keepsAccess } from "./access.ts";
import { isAlarm, isHarmlessCreation, onlyNotifies } from "./creations.ts";
import { carriesTraffic, displays, harmlessSettings, holdsData, placeholders } from "./resource-types.ts";
import { names, type Step } from "./step.ts";

/** @param changed the attributes that change, apart from cosmetic ones */
export function judgeByAction(step: Step, changed: readonly string[]): void {
  const { resource, references } = step;
  const { type, action } = resource;
  if (displays.has(type) || (placeholders.has(type) && references.hasConfiguration)) return;
  if (action === "update") {
    const strange = changed.filter((attribute) => !isHarmlessUpdate(step, attribute));
    const removed = strange.filter((one) => inlineRules.has(`${type}.${one}`) && onlyLoses(step, one));
    if (removed.length > 0) {
      step.say(`loses a part of its ${removed.join(" and ")}`);
      cutTraffic(step);
    }
    if (strange.length > removed.length)
      step.doubt("not-understood", ...strange.filter((one) => !removed.includes(one)));
  } else if (action === "create") {
    if (!isHarmlessCreation(step))
      step.unknowns.push({ reason: "not-understood", attributes: [], detail: "it may act on something that exists" });
  } else if (!isNewRevision(step, changed) && !noteLoss(step)) step.doubt("not-understood");
}

const inlineRules = new Set(["aws_security_group.ingress", "aws_security_group.egress", "aws_route_table.route"]);

function onlyLoses({ resource }: Step, attribute: string): boolean {
  const { loses, gains } = compareRules(resource, attribute);
  return loses && !gains;
}

function isHarmlessUpdate(step: Step, attribute: string): boolean {
  const { resource, references } = step;
  const { type, after } = resource;
  if (harmlessSettings.get(type)?.includes(attribute)) return true;
  if (isAlarm(type)) return onlyNotifies(step);
  if (type.startsWith("aws_") && /^(assume_role_)?policy$/.test(attribute)) return keepsAccess(resource, attribute);
  if (type === "aws_security_group" && inlineRules.has(`${type}.${attribute}`))
    return !compareRules(resource, attribute).loses;
  // The new revision is judged by itself, and the old tasks run until its tasks are healthy.
  return (
    type === "aws_ecs_service" &&
    attribute === "task_definition" &&
    Number(after.deployment_minimum_healthy_percent) >= 100 &&
    references
      .candidates(resource, attribute, "aws_ecs_task_definition")
      .some(({ before }) => before.arn === step.old(attribute))
  );
}

/** A task definition can only change by being replaced, which stops no task. */
function isNewRevision({ resource: { type, action } }: Step, changed: readonly string[]): boolean {
  const released = names("container_definitions cpu memory");
  return type === "aws_ecs_task_definition" && action === "replace" && changed.every((one) => released.includes(one));
}

/** @returns whether the plan destroys something that holds data or carries traffic */
export function noteLoss(step: Step): boolean {
  const { type, action, before } = step.resource;
  const isKept =
    before.skip_destroy === true || before.archive_on_destroy === true || before.deletion_policy === "ABANDON";
  if ((action !== "delete" && action !== "replace") || isKept) return false;
  const isReplica =
    before.replicate_source_db ||
    before.master_instance_name ||
    (type === "aws_elasticache_cluster" && before.replication_group_id);
  if (isReplica || carriesTraffic(type)) cutTraffic(step);
  else if (holdsData(type)) step.loseData();
  else return false;
  return true;
}

function cutTraffic({ address, resource, resources, risks }: Step): void {
  const isReplaced = resource.action === "replace";
  resources.push(address);
  risks.push({
    ...identify("traffic-cut", address),
    severity: "high",
    says: `traffic is ${isReplaced ? "interrupted" : "cut off"}`,
    leads: `Whatever relies on it fails${isReplaced ? " until it has moved to the replacement" : ""}.`,
    fix: isReplaced
      ? "Add the new one beside it, move the traffic, and remove the old one in a later change."
      : "Make sure that nothing uses it any more. If it only gets another address, add a moved block.",
  });
}
