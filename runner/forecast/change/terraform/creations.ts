/** Whether a new resource leaves everything that exists as it is. */
import { onlyAllows } from "./access.ts";
import { fieldsOf, listOf, textOf, textsOf, type Resource } from "./plan.ts";
import { parents, standsAlone, takeovers } from "./resource-types.ts";
import { names, type Step } from "./step.ts";
import { controllerTag, isEmpty, isMarked, tagsIn } from "./values.ts";

export function isHarmlessCreation(step: Step): boolean {
  const { type, after } = step.resource;
  if (hasNewParent(step)) return true;
  if (takeovers.get(type)?.some((attribute) => isGiven(step, attribute))) return false;
  if (isAlarm(type)) return onlyNotifies(step);
  if (type === "aws_security_group") return !Object.keys(tagsIn(after)).some((key) => controllerTag.test(key));
  if (type === "aws_route53_record") return isNewName(step);
  if (/^aws_iam_(role|user|group)_policy$/.test(type)) return onlyAllows(after.policy);
  if (/^aws_iam_(role|user|group)_policy_attachment$/.test(type)) return attachesOnlyAllows(step);
  if (type === "google_compute_firewall") return listOf(after.allow).length > 0;
  if (type === "azurerm_network_security_rule") return after.access === "Allow";
  return standsAlone(type);
}

/** A plan's configuration leaves out dynamic blocks, so a block that is wholly unknown counts as given. */
function isGiven(step: Step, attribute: string): boolean {
  const { type, after, unknown } = step.resource;
  if (fieldsOf(unknown)[attribute] !== true) return after[attribute] !== false && !isEmpty(after[attribute]);
  return type === "aws_ecs_service" || type === "aws_route53_zone" || step.sets(attribute);
}

/** The resources of the plan that an attribute may name; empty if that is uncertain. */
function namedBy({ resource, references }: Step, attribute: string, type: string): readonly Resource[] {
  if (isMarked(resource.unknown, attribute)) return references.candidates(resource, attribute, type);
  const name = textOf(resource.after[attribute]);
  return name === "" ? [] : references.named(type, name);
}

function hasNewParent(step: Step): boolean {
  const [, attribute, type] = parents.find(([child]) => child.test(step.resource.type)) ?? [];
  const found = attribute && type ? namedBy(step, attribute, type) : [];
  return found.length > 0 && found.every(({ action }) => action === "create");
}

function attachesOnlyAllows(step: Step): boolean {
  const managed = /^arn:[\w-]+:iam::aws:policy\/(.+)/.exec(textOf(step.resource.after.policy_arn))?.[1];
  if (managed !== undefined) return !/Deny|Quarantine|Boundary|root-task/.test(managed);
  const policies = namedBy(step, "policy_arn", "aws_iam_policy");
  return policies.length > 0 && policies.every(({ after }) => onlyAllows(after.policy));
}

export const isAlarm = (type: string): boolean => /^aws_cloudwatch_(metric|composite)_alarm$/.test(type);

/** An alarm can also scale a group, or stop a machine. */
export function onlyNotifies(step: Step): boolean {
  const { before, after, unknown } = step.resource;
  return names("alarm_actions ok_actions insufficient_data_actions").every(
    (key) =>
      [...textsOf(before[key]), ...textsOf(after[key])].every((arn) => /^(arn:[\w-]+:sns:|$)/.test(arn)) &&
      (!isMarked(unknown, key) || namedBy(step, key, "aws_sns_topic").length > 0),
  );
}

/** Any record hides a wildcard for its name, an address competes with those of the other family, and NS or CAA restrict. */
function isNewName({ resource: { after }, references }: Step): boolean {
  const name = textOf(after.name);
  if (name === "" || !names("A AAAA CNAME TXT").includes(textOf(after.type))) return false;
  // Only the records in this plan are known, so hiding a wildcard that is managed elsewhere goes unnoticed.
  const exists = (one: string): boolean =>
    references
      .named("aws_route53_record", one)
      .some(({ before }) => before.zone_id && before.zone_id === (after.zone_id ?? before.zone_id));
  if (exists(name)) return after.type === "TXT";
  const labels = name.split(".");
  return !labels.some((_, index) => exists(["*", ...labels.slice(index + 1)].join(".")));
}
