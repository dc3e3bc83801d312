/** Auto Scaling groups, and what they launch from. */
import type { SeenGroup } from "../../snapshot.ts";
import { markReplaced, unknownRoom } from "./instances.ts";
import { at, listOf, textOf, textsOf, Undecided } from "./plan.ts";
import { checkProfile, checkSafeguards } from "./safeguards.ts";
import { concernGroup, destroyGroup, emptyGroup, settleGroup } from "./scaling.ts";
import { existing, names, type Handler, type Step } from "./step.ts";
import { plannedSubnets } from "./subnets.ts";
import { nameInArn, plannedTargetGroups, wasInService } from "./target-groups.ts";
import { planned, plannedCount } from "./values.ts";

/** A change to one of these starts an instance refresh, if the group has one. A new `$Latest` version is no change. */
const launchSettings = names("launch_template launch_configuration mixed_instances_policy");
const mixedTemplate = "mixed_instances_policy.0.launch_template.0";

export const group: Handler = {
  modelled: [
    ...launchSettings,
    ...names(
      "name name_prefix min_size max_size desired_capacity vpc_zone_identifier availability_zones suspended_processes target_group_arns health_check_grace_period",
    ),
  ],
  harmless:
    names(`tag instance_refresh instance_maintenance_policy default_cooldown default_instance_warmup enabled_metrics
    metrics_granularity force_delete force_delete_warm_pool ignore_failed_scaling_activities min_elb_capacity
    wait_for_elb_capacity wait_for_capacity_timeout termination_policies predicted_capacity warm_pool_size`),
  apply(step) {
    const { draft, resource } = step;
    const { action } = resource;
    const old =
      action === "create"
        ? emptyGroup(step.nameOrAddress(resource.after.name))
        : existing(draft.groups.get(step.old("name")));
    concernGroup(step, old);
    if (action === "delete") return destroyGroup(step, old);
    if (action === "create" && draft.groups.has(old.name))
      throw Undecided.because("a group of that name exists already", "name");
    if (action === "replace") replace(step, old);
    if (action === "update") refresh(step, old);
    checkLaunchSettings(step, old);
    const next = plannedGroup(step, old);
    if (action !== "create") checkSafeguards(step, old, next);
    const added = settleGroup(step, old, next);
    updateTargets(step, old, added);
  },
};

const overridesIn = (values: unknown) => listOf(at(values, `${mixedTemplate}.override`));
const templateIn = (values: unknown): string =>
  textOf(
    at(values, "launch_template.0.id") ??
      at(values, `${mixedTemplate}.launch_template_specification.0.launch_template_id`),
  );

function plannedGroup(step: Step, old: SeenGroup): SeenGroup {
  const { resource } = step;
  const count = (attribute: string) => (step.sets(attribute) ? plannedCount(resource, attribute) : undefined);
  const texts = (attribute: string) =>
    textsOf(planned(resource, attribute)).map((one) => step.disclose(one, attribute));
  const isUpdate = resource.action === "update";
  const next = {
    ...old,
    min: count("min_size") ?? old.min,
    max: count("max_size") ?? old.max,
    // A new group without a desired capacity starts at its minimum, however large the one that it replaces was.
    desired: count("desired_capacity") ?? (isUpdate ? old.desired : 0),
  };
  const isWeighted =
    (resource.after.desired_capacity_type || "units") !== "units" ||
    overridesIn(resource.after).some((one) => Number(at(one, "weighted_capacity")) > 1);
  if (isWeighted && (!isUpdate || step.changes("min_size", "max_size", "desired_capacity")))
    throw Undecided.because("its capacity is not counted in machines", "desired_capacity");
  if (step.sets("vpc_zone_identifier")) Object.assign(next, plannedSubnets(step, "vpc_zone_identifier"));
  else if (step.sets("availability_zones")) Object.assign(next, { zones: texts("availability_zones"), subnets: [] });
  if (!isUpdate || step.changes("suspended_processes")) {
    next.suspended = texts("suspended_processes");
    const paused = next.suspended.filter((one) => !old.suspended.includes(one));
    if (paused.length > 0) step.say(`suspends ${paused.join(", ")}`);
    // The forecast takes a new machine to be registered, and has no risk for this.
    if (paused.includes("AddToLoadBalancer"))
      step.undetermined("its new machines won't be registered as targets", "suspended_processes");
  }
  if (templateIn(resource.before) !== templateIn(resource.after)) {
    delete next.template;
    delete next.lostTemplate;
  }
  return next;
}

function replace(step: Step, { name, machines }: SeenGroup): void {
  const { draft, resource } = step;
  const { after, createsFirst } = resource;
  draft.renamedGroups.set(after.name, name);
  const waitsForMachines = createsFirst && !/^0[smh]?$/.test(textOf(after.wait_for_capacity_timeout));
  const waitsForTargets =
    Boolean(after.min_elb_capacity || after.wait_for_elb_capacity) && step.sets("target_group_arns");
  const isCovered = (id: string) =>
    waitsForMachines && !draft.isOccupied(id) && (waitsForTargets || !draft.registrations.has(id));
  step.disrupt(
    step.destruction,
    machines.filter((id) => !isCovered(id)),
  );
  markReplaced(step, machines);
}

function refresh(step: Step, { machines }: SeenGroup): void {
  const { draft, resource } = step;
  const triggers = textsOf(planned(resource, "instance_refresh.0.triggers"));
  if (listOf(resource.after.instance_refresh).length === 0 || !step.changes(...launchSettings, ...triggers)) return;
  const percentage = (name: string) =>
    plannedCount(resource, `instance_refresh.0.preferences.0.${name}`) ??
    plannedCount(resource, `instance_maintenance_policy.0.${name}`);
  const [min, max] = [percentage("min_healthy_percentage") ?? 90, percentage("max_healthy_percentage") || 100];
  // Extra machines keep up a group's capacity, but don't stand in for members or for the pods on a node.
  const isOccupied = machines.some((id) => draft.isOccupied(id));
  const share = (isOccupied ? max : 100) - min;
  const count = Math.max(Math.ceil((machines.length * share) / 100), max > 100 ? 0 : 1);
  step.say("starts an instance refresh");
  const description = `starts an instance refresh that replaces ${count} at a time`;
  if (count === machines.length && !isOccupied && isRoutine(step, machines))
    step.disruptions.push({
      description,
      machines: { ids: machines, count },
      routine: {
        fix: "Set min_healthy_percentage to 100 and max_healthy_percentage to 200, so that it launches first.",
      },
    });
  else step.disrupt(description, machines, count);
  markReplaced(step, machines);
}

/** Whether earlier refreshes did the same. Groups that share a target group could be refreshed one after the other. */
function isRoutine(step: Step, machines: readonly string[]): boolean {
  const { registrations, before } = step.draft;
  const served = new Set(machines.flatMap((id) => registrations.get(id) ?? []));
  return (
    !step.changes("instance_refresh", "instance_maintenance_policy") &&
    !before.targetGroups?.some(
      ({ name, targets = [] }) => served.has(name) && targets.some(({ on = "" }) => !machines.includes(on)),
    )
  );
}

function checkLaunchSettings(step: Step, { machines }: SeenGroup): void {
  const { draft, resource } = step;
  const { before, after } = resource;
  const mix = (values: unknown) =>
    JSON.stringify([overridesIn(values), at(values, "mixed_instances_policy.0.instances_distribution")]);
  if (step.changes("mixed_instances_policy") && mix(before) !== mix(after))
    step.doubt("not-understood", "mixed_instances_policy");
  if (!machines.some((id) => draft.nodes.has(id) && draft.replaced.has(id))) return;
  if (step.changes("launch_configuration") || mayResizeNodes(step)) step.undetermined(unknownRoom, "launch_template");
}

/** Whether new nodes may have another instance type, and so another amount of room for pods. */
export function mayResizeNodes(step: Step): boolean {
  const { before, after } = step.resource;
  const keepsType = step.draft.keepsInstanceType.get(templateIn(before));
  // What another template, or a version from outside this plan, launches is not known.
  return step.changes(...launchSettings)
    ? keepsType !== true || templateIn(before) !== templateIn(after)
    : keepsType === false;
}

function updateTargets(step: Step, old: SeenGroup, added: readonly string[]): void {
  const { draft, resource } = step;
  const { machines, suspended } = draft.groups.get(old.name)!;
  const before = textsOf(resource.before.target_group_arns).map(nameInArn);
  const kept = resource.action === "update" ? before : [];
  const after = step.sets("target_group_arns") ? plannedTargetGroups(step, "target_group_arns") : kept;
  for (const name of new Set([...before, ...after])) {
    if (!after.includes(name) && !wasInService(step, name))
      step.undetermined("it leaves a target group that the snapshot lacks", "target_group_arns");
    if (!draft.targetGroups.has(name)) continue;
    if (!after.includes(name)) {
      draft.deregister(name, old.machines);
      // An attachment may register a replacement again.
      if (step.sets("target_group_arns")) step.say(`leaves target group ${name}`);
    } else if (!before.includes(name)) {
      draft.register(name, machines);
      step.say(`joins target group ${name}`);
    } else if (!suspended.includes("AddToLoadBalancer")) draft.register(name, added);
    else
      draft.deregister(
        name,
        machines.filter((id) => draft.replaced.has(id)),
      );
  }
}

/** It only decides how later machines start. Whether the running ones are replaced is up to their group. */
export const launchTemplate: Handler = {
  modelled: names("name name_prefix image_id instance_type user_data user_data_base64"),
  harmless: names(
    "tag_specifications latest_version default_version update_default_version key_name monitoring enable_monitoring",
  ),
  apply(step) {
    const { draft, resource } = step;
    if (resource.action === "create") return;
    const id = step.old("id");
    draft.keepsInstanceType.set(id, !step.changes("instance_type"));
    // The users of a launch configuration, or of a template that is named under `override`, are not known. Destroying
    // one of those is therefore not noticed.
    if (draft.templateUsers.has(id)) checkProfile(step);
    const isDestroyed = resource.action !== "update";
    for (const { name } of draft.templateUsers.get(id) ?? []) {
      const user = draft.groups.get(name)!;
      concernGroup(step, user);
      if (isDestroyed) draft.groups.set(name, { ...user, lostTemplate: user.template });
    }
  },
};
