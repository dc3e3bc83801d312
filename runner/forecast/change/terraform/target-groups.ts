/** Load balancers, their target groups, and what registers targets. */
import type { SeenTargetGroup } from "../../snapshot.ts";
import { listOf, textOf, textsOf, Undecided, type Resource } from "./plan.ts";
import { existing, names, type Handler, type Step } from "./step.ts";
import { plannedSubnets, zonesOf } from "./subnets.ts";
import { isMarked, planned } from "./values.ts";

export const nameInArn = (arn: string): string => arn.split("/")[1] ?? "";

const asResource = (name: string) => ({ id: `target-group/${name}`, name: `target group ${name}` });

function concern(step: Step, { name }: SeenTargetGroup): void {
  step.resources.push(name);
  step.services.push(`target-group/${name}`);
}

/** Only listeners, which are not understood, put a replacement back in service. */
function destroy(step: Step, { name }: SeenTargetGroup): void {
  step.disruptions.push({ description: step.destruction, resource: asResource(name) });
  if (step.resource.action === "delete") step.draft.targetGroups.delete(name);
  else step.undetermined("its listeners decide whether the replacement is in service");
}

export const balancer: Handler = {
  modelled: names("name name_prefix subnets subnet_mapping enable_cross_zone_load_balancing"),
  harmless: names("access_logs connection_logs health_check_logs enable_deletion_protection enable_zonal_shift"),
  apply(step) {
    const { draft, resource } = step;
    if (resource.action === "create" || (resource.action === "update" && !step.changes(...balancer.modelled))) return;
    const groups = (draft.behind.get(step.old("name")) ?? []).flatMap((name) => draft.targetGroups.get(name) ?? []);
    const old = existing(groups[0]).zones;
    for (const group of groups) concern(step, group);
    if (resource.action !== "update") return groups.forEach((group) => destroy(step, group));
    const zones = step.changes("subnets", "subnet_mapping") ? plannedZones(step) : old;
    step.sayZones(old, zones);
    const setting = "enable_cross_zone_load_balancing";
    const crossing = step.changes(setting) &&
      resource.after.load_balancer_type !== "application" && { crossZone: planned(resource, setting) === true };
    for (const group of groups) draft.targetGroups.set(group.name, { ...group, zones, ...crossing });
  },
};

/** Whichever of the two attributes is not configured follows the other, and is unknown. */
function plannedZones(step: Step): string[] {
  const { resource } = step;
  const mappings = step.changes("subnet_mapping") ? listOf(resource.after.subnet_mapping) : [];
  if (mappings.length > 0)
    return zonesOf(
      step,
      mappings.map((_, index) => textOf(planned(resource, `subnet_mapping.${index}.subnet_id`))),
      "subnet_mapping",
    );
  if (!step.changes("subnets")) throw new Undecided("known-after-apply", "subnet_mapping");
  return plannedSubnets(step, "subnets").zones;
}

const crossZone = "load_balancing_cross_zone_enabled";

export const targetGroup: Handler = {
  modelled: ["name", "name_prefix", crossZone],
  harmless: names("deregistration_delay slow_start load_balancing_algorithm_type load_balancer_arns"),
  apply(step) {
    const { draft, resource } = step;
    const group = draft.targetGroups.get(step.old("name"));
    if (group) concern(step, group);
    if (resource.action === "create") return;
    if (resource.action !== "update") {
      if (group) destroy(step, group);
      else if (!wasInService(step, step.old("name"))) step.doubt("not-on-platform");
    } else if (step.changes(crossZone)) {
      const value = planned(resource, crossZone);
      if (value !== "true" && value !== "false")
        throw Undecided.because("its load balancer's setting was not read", crossZone);
      draft.targetGroups.set(existing(group).name, { ...group!, crossZone: value === "true" });
    }
  },
};

export function wasInService({ draft }: Step, name: string): boolean {
  return draft.before.targetGroups?.some((one) => one.name === name) === true;
}

/** The names of the target groups in a list of ARNs, to look them up by. New ones are not in service yet. */
export function plannedTargetGroups({ resource, references }: Step, attribute: string): string[] {
  const referred = isMarked(resource.unknown, attribute) && references.all(resource, attribute, "aws_lb_target_group");
  return referred
    ? referred.map(({ before }) => textOf(before.name))
    : textsOf(planned(resource, attribute)).map(nameInArn);
}

/** The new resource that an attachment refers to. Among several, it is the one with the attachment's own index or key. */
function attached({ resource, references }: Step, attribute: string, type: string): Resource | undefined {
  if (!isMarked(resource.unknown, attribute)) return undefined;
  const candidates = references.candidates(resource, attribute, type);
  const own = candidates.length === 1 ? candidates : candidates.filter(({ key }) => key === resource.key);
  return own.length === 1 ? own[0] : undefined;
}

interface Attachment {
  readonly groupAttribute: string;
  readonly memberAttribute: string;
  readonly memberType: string;
  /** The ids of the targets that a member stands for; undefined if the platform doesn't have it. */
  targetsOf(step: Step, member: string): readonly string[] | undefined;
}

function attachment({ groupAttribute, memberAttribute, memberType, targetsOf }: Attachment): Handler {
  return {
    modelled: [groupAttribute, memberAttribute],
    harmless: [],
    release(step) {
      const { draft, resource } = step;
      if (resource.action === "create" || resource.action === "update") return;
      const name = nameInArn(step.old(groupAttribute));
      if (!draft.targetGroups.has(name) && wasInService(step, name)) return;
      const group = existing(draft.targetGroups.get(name));
      concern(step, group);
      const ids = targetsOf(step, step.old(memberAttribute)) ?? [step.old(memberAttribute)];
      draft.deregister(name, ids);
      if (resource.action === "delete")
        step.say(`takes its ${ids.length === 1 ? "target" : "targets"} out of target group ${name}`);
      // For a machine that does nothing else, this is an outage, which may coincide with that of the other targets.
      const isOnlyTarget = (id: string) =>
        draft.machines.has(id) &&
        !draft.machines.get(id)!.group &&
        !draft.isOccupied(id) &&
        draft.registrations.get(id)?.length === 1;
      step.disrupt(
        "deregisters its target",
        ids.filter((id) => isOnlyTarget(id) && !draft.replaced.has(id)),
      );
      // Nothing waits for new targets to be healthy before the old ones are deregistered.
      const serves = ({ targets = [] }: SeenTargetGroup) => targets.some(({ state }) => state === "healthy");
      if (serves(group) && !serves(draft.targetGroups.get(name)!))
        step.disruptions.push({
          description: "deregisters the last of the present targets",
          resource: asResource(name),
        });
    },
    apply(step) {
      const { draft, resource, secrets } = step;
      if (resource.action === "delete" || resource.action === "update") return;
      const newGroup = attached(step, groupAttribute, "aws_lb_target_group");
      if (newGroup?.action === "create") return;
      const group = existing(
        draft.targetGroups.get(nameInArn(textOf(newGroup?.before.arn ?? planned(resource, groupAttribute)))),
      );
      concern(step, group);
      const member = attached(step, memberAttribute, memberType);
      const keys = member
        ? [member.before.id, member.after.name, secrets.redact(member.address)]
        : [planned(resource, memberAttribute)];
      const ids = keys.map((key) => targetsOf(step, textOf(key))).find(Boolean);
      if (!ids) throw Undecided.because("the target is not a known machine or group", memberAttribute);
      draft.register(group.name, ids);
    },
  };
}

export const targetAttachment = attachment({
  groupAttribute: "target_group_arn",
  memberAttribute: "target_id",
  memberType: "aws_instance",
  targetsOf: ({ draft }, id) => (draft.machines.has(id) ? [id] : undefined),
});

export const groupAttachment = attachment({
  groupAttribute: "lb_target_group_arn",
  memberAttribute: "autoscaling_group_name",
  memberType: "aws_autoscaling_group",
  targetsOf: ({ draft }, name) => draft.groups.get(draft.renamedGroups.get(name) ?? name)?.machines,
});
