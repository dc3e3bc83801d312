/** EC2 instances and their EBS volumes. */
import { rolesOf } from "../../../core/index.ts";
import type { Machine } from "./draft.ts";
import { fieldsOf, listOf, textOf, Undecided } from "./plan.ts";
import { checkProfile } from "./safeguards.ts";
import { existing, names, type Handler, type Step } from "./step.ts";
import { plannedZone } from "./subnets.ts";
import { isMarked, tagsIn } from "./values.ts";

export const unknownRoom = "the plan doesn't show how much room the new nodes have for pods";

/** The provider stops a machine to change these. */
const needStop = names("instance_type user_data user_data_base64 capacity_reservation_specification");

export const instance: Handler = {
  isAdditive: true,
  modelled: [...needStop, ...names("ami subnet_id availability_zone root_block_device ebs_block_device key_name")],
  harmless:
    names(`monitoring disable_api_stop disable_api_termination user_data_replace_on_change volume_tags force_destroy
    get_password_data public_dns public_ip instance_state`),
  apply(step) {
    const { draft, resource } = step;
    if (resource.action === "create") return create(step);
    const machine = existing(draft.machines.get(step.old("id")));
    const { id } = machine;
    step.machines.push(id);
    checkProfile(step);
    if (draft.nodes.has(id) && step.changes("instance_type")) step.undetermined(unknownRoom, "instance_type");
    if (resource.action === "update") {
      if (step.changes("ebs_block_device")) draft.machines.set(id, { ...machine, diesWithIt: disksThatDie(step) });
      const causes = needStop.filter((one) => step.changes(one));
      if (causes.length > 0) step.disrupt(`is stopped to change its ${causes.join(" and ")}`, [id]);
      return;
    }
    // Even with create_before_destroy, nothing waits for what runs on the new machine.
    step.disrupt(step.destruction, [id]);
    if (resource.action === "delete") draft.removeMachine(id);
    else replace(step, machine);
  },
};

function create(step: Step): void {
  const { draft, address: id } = step;
  const zone = zoneOf(step);
  const name = step.nameOrAddress(tagsIn(step.resource.after).Name);
  draft.addMachine({ id, name, zone, roles: plannedRoles(step), diesWithIt: disksThatDie(step) });
  step.machines.push(id);
  step.say(`is created in ${zone}`, "create");
}

function replace(step: Step, machine: Machine): void {
  const { draft } = step;
  const { id } = machine;
  markReplaced(step, [id]);
  // The new machine has another id, so it is only a target if an attachment in the plan registers it.
  if (!draft.nodes.has(id)) for (const name of draft.registrations.get(id) ?? []) draft.deregister(name, [id]);
  if (step.changes("ebs_block_device")) draft.machines.set(id, { ...machine, diesWithIt: disksThatDie(step) });
  const zone = step.sets("subnet_id") && !step.changes("subnet_id") ? machine.zone : zoneOf(step);
  draft.moveMachine(id, zone);
  step.sayZones([machine.zone], [zone]);
}

/** A member is taken to rejoin from its new machine, unless its data disk is deleted with the old one. */
export function markReplaced(step: Step, ids: readonly string[]): void {
  const { replaced, stateful, machines } = step.draft;
  for (const id of ids) replaced.add(id);
  if (ids.some((id) => stateful.has(id) && machines.get(id)?.diesWithIt.length))
    step.undetermined(
      "a member or broker loses its data disk with its machine, and may not rejoin",
      "delete_on_termination",
    );
}

function zoneOf(step: Step): string {
  return step.resource.after.availability_zone ? step.text("availability_zone") : plannedZone(step, "subnet_id");
}

export function plannedRoles({ resource, draft }: Step): string[] {
  return rolesOf(tagsIn(resource.after), draft.before.aws?.roles ?? {});
}

function disksThatDie(step: Step): string[] {
  const { after } = step.resource;
  if (step.sets("ebs_block_device") && !after.ebs_block_device)
    throw new Undecided("known-after-apply", "ebs_block_device");
  return listOf(after.ebs_block_device)
    .map(fieldsOf)
    .filter((disk) => disk.delete_on_termination !== false)
    .map((disk) => step.disclose(textOf(disk.device_name), "ebs_block_device"));
}

export const volume: Handler = {
  modelled: names("availability_zone encrypted kms_key_id snapshot_id"),
  // EBS changes these while the volume is in use.
  harmless: names("size iops throughput type final_snapshot create_time"),
  apply(step) {
    const { action } = step.resource;
    if (action === "create" || action === "update") return;
    const { machines } = step.draft.before;
    const ids = machines.filter(({ volumes }) => volumes?.includes(step.old("id"))).map(({ id }) => id);
    step.machines.push(...ids);
    step.disrupt("is destroyed with its data", ids);
    step.loseData(ids.length > 0 ? { type: "volume", name: step.old("id") } : undefined);
  },
};

export const volumeAttachment: Handler = {
  modelled: names("instance_id volume_id"),
  harmless: names("force_detach skip_destroy stop_instance_before_detaching"),
  apply(step) {
    const { draft, resource } = step;
    const { action, before, unknown } = resource;
    if (action === "create" || action === "update" || (action === "delete" && before.skip_destroy === true)) return;
    const { id } = existing(
      draft.machines.get(step.old("instance_id")) ?? draft.before.machines.find((one) => one.id === before.instance_id),
    );
    step.machines.push(id);
    if (!draft.machines.has(id)) return;
    if (!draft.replaced.has(id)) step.disrupt("detaches a volume from its machine", [id]);
    const staysWithMachine =
      !step.changes("instance_id") || (draft.replaced.has(id) && isMarked(unknown, "instance_id"));
    const hasMoved =
      draft.replaced.has(id) &&
      draft.before.machines.find((one) => one.id === id)!.zone !== draft.machines.get(id)!.zone;
    if (action === "delete" || step.changes("volume_id") || !staysWithMachine || hasMoved)
      step.undetermined("what runs on the machine may need the volume that it loses", "volume_id");
  },
};
