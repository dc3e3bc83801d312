/** The managed node groups of EKS, each of which is an Auto Scaling group. */
import type { SeenGroup } from "../../snapshot.ts";
import { mayResizeNodes } from "./groups.ts";
import { markReplaced, unknownRoom } from "./instances.ts";
import { at, fieldsOf, textOf } from "./plan.ts";
import { concernGroup, destroyGroup, settleGroup } from "./scaling.ts";
import { existing, names, type Handler, type Step } from "./step.ts";
import { plannedSubnets } from "./subnets.ts";
import { planned, plannedCount } from "./values.ts";

const startUpdate = names("version release_version launch_template");

export const nodeGroup: Handler = {
  modelled: [
    ...startUpdate,
    ...names(
      "scaling_config subnet_ids labels instance_types ami_type disk_size node_group_name node_group_name_prefix",
    ),
  ],
  harmless: names("update_config force_update_version node_repair_config status resources"),
  apply(step) {
    const { draft, resource } = step;
    // A plan doesn't show how much room its nodes have, so no pod is taken to move there.
    if (resource.action === "create") return;
    const old = existing(draft.groups.get(textOf(at(resource.before, "resources.0.autoscaling_groups.0.name"))));
    concernGroup(step, old);
    if (resource.action === "delete") return destroyGroup(step, old);
    if (resource.action === "replace" || step.changes(...startUpdate)) replaceNodes(step, old);
    if (step.changes("labels")) relabel(step, old);
    const size = (name: string) =>
      step.sets("scaling_config") ? plannedCount(resource, `scaling_config.0.${name}`) : undefined;
    const added = settleGroup(step, old, {
      ...old,
      min: size("min_size") ?? old.min,
      max: size("max_size") ?? old.max,
      desired: size("desired_size") ?? old.desired,
      ...(step.changes("subnet_ids") && plannedSubnets(step, "subnet_ids")),
    });
    if (added.length > 0 && old.machines.length === 0) step.undetermined(unknownRoom, "instance_types");
    // Whatever has registered all of the present nodes registers the new ones too.
    for (const name of new Set(draft.registrations.get(old.machines[0] ?? "")))
      if (old.machines.every((id) => draft.registrations.get(id)?.includes(name))) draft.register(name, added);
  },
};

function replaceNodes(step: Step, { machines }: SeenGroup): void {
  const { resource } = step;
  markReplaced(step, machines);
  if (step.changes("instance_types") || mayResizeNodes(step)) step.undetermined(unknownRoom, "instance_types");
  if (machines.some((id) => !step.draft.nodes.has(id)))
    step.undetermined("its nodes were not read, so it is not known what runs on them");
  if (resource.action === "replace") return step.disrupt(step.destruction, machines);
  const percentage = plannedCount(resource, "update_config.0.max_unavailable_percentage") ?? 0;
  const count =
    plannedCount(resource, "update_config.0.max_unavailable") || Math.ceil((machines.length * percentage) / 100) || 1;
  step.disrupt(`replaces its nodes, ${count} at a time`, machines, count);
}

function relabel(step: Step, { machines }: SeenGroup): void {
  const { nodes, before } = step.draft;
  const old = fieldsOf(step.resource.before.labels);
  const next = fieldsOf(planned(step.resource, "labels"));
  const changed = Object.keys({ ...old, ...next }).filter((key) => old[key] !== next[key]);
  const given = changed
    .filter((key) => key in next)
    .map((key) => [step.disclose(key, "labels"), step.disclose(textOf(next[key]), "labels")] as const);
  for (const id of machines) {
    const node = nodes.get(id);
    const kept = Object.entries(node?.labels ?? {}).filter(([key]) => !changed.includes(key));
    if (node) nodes.set(id, { ...node, labels: Object.fromEntries([...kept, ...given]) });
  }
  const selected = before.needs.flatMap(({ selector, nodeTerms = [] }) => [
    ...Object.keys(selector),
    ...nodeTerms.flatMap(({ labels }) => labels.map(({ key }) => key)),
  ]);
  if (changed.some((key) => selected.includes(key) || (key in old && nodes.size === 0)))
    step.undetermined("pods that select a changed label may find no node when they next start", "labels");
}
