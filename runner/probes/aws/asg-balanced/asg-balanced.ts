import type { Select } from "../../../../scenarios/select.ts";
import {
  isBalanced,
  maxWeightOf,
  messageOf,
  shortName,
  totalCapacity,
  zoneSpread,
  type Answer,
  type Group,
  type ZoneSpread,
} from "../../../core/index.ts";
import { defineProbe, matchGroups } from "../../../kinds/index.ts";
import { membersThere, type PlatformView } from "../../../platform/index.ts";
import { hitGroupsSchema, resolveHitGroups, type HitGroups } from "../fleet/hit-groups.ts";
import { GroupSizes, requireGroups, requirePlatform, withoutKilled } from "../fleet/instances.ts";
import { namesOf } from "../../counts.ts";
import { needsEach, selectedGroups } from "../../affected-by.ts";

export default defineProbe<HitGroups>({
  summary: "checks that Auto Scaling Groups are spread over their zones",
  description:
    "The result is good while each group is at its desired capacity and is evenly spread. A group is evenly spread if its zones differ by at most one instance. If the instances have weights, the allowed difference is the largest weight. A group that was less even before the faults may stay as uneven as it was. A group with the distribution `reservations-then-balanced` only has to be at its desired capacity. The result can stay bad while a zone is lost, so use it with `recoversWithin`.",
  example: { select: { role: "etcd" } },
  schema: hitGroupsSchema,
  traits: {
    wording: { failed: "groups were unbalanced", still: "groups were still unbalanced" },
    layer: "machines",
    recoverySteps: ["new instance running"],
  },
  affectedBy: selectedGroups,
  needsTargets: needsEach,
  polls: ({ select = {} }) => ({ groups: [select] }),
  selects: ["role", "tags", "names"],
  permissions: { iam: ["autoscaling:DescribeAutoScalingGroups", "ec2:DescribeInstances"] },
  defaults: { everyMs: 1000, timeoutMs: 5000 },

  resolve: resolveHitGroups,

  preflight({ select = {} }, { name, inventory }) {
    requireGroups(inventory.groups, select, name);
  },

  async open(spec, context) {
    const { name, hit } = context;
    const select: Select = spec.select ?? {};
    const platform = requirePlatform(context);
    const sizes = new GroupSizes(context);
    const baselines = new Map<string, ZoneSpread>();
    const saw = (view: PlatformView): void => {
      const groups = matchGroups(view.groups, select);
      sizes.saw(groups, platform.activities());
      for (const group of groups) {
        if (baselines.has(group.name)) continue;
        // Pending members count: a group that is still filling up must not lower the bar.
        const members = group.members.filter(({ lifecycle }) => /^(InService|Pending)/.test(lifecycle));
        baselines.set(group.name, zoneSpread(members, group.zones));
      }
    };
    const first = platform.latest();
    if (first) requireGroups(first.groups, select, name);
    if (first) saw(first);

    const imbalanceOf = (group: Group, view: PlatformView, killed: ReadonlySet<string>): string[] => {
      const before = baselines.get(group.name)!;
      const members = membersThere(group, view, killed);
      const now = zoneSpread(members, Object.keys(before));
      // Rebalancing launches first, so it isn't over while a whole member is surplus and can be removed.
      const surplus = totalCapacity(now) - sizes.wanted(group);
      const maxWeight = maxWeightOf(members);
      const fullest = members.filter(({ zone }) => now[zone] === Math.max(...Object.values(now)));
      const isProtected = fullest.length > 0 && fullest.every((one) => one.isProtected);
      const isSettled = totalCapacity(now) >= sizes.required(group) && (surplus < maxWeight || isProtected);
      if (isSettled && (group.prefersReservations || isBalanced(now, before, maxWeight))) return [];
      const byZone = Object.entries(now).map(([zone, units]) => `${units} in ${zone}`);
      return [`${shortName(group.name)}: ${byZone.join(", ")}${isProtected ? " (protected from scale-in)" : ""}`];
    };
    const check = async (signal: AbortSignal): Promise<Answer> => {
      let view: PlatformView;
      try {
        view = await platform.next(signal);
      } catch (error) {
        return { value: "unknown", why: `AWS: ${messageOf(error)}` };
      }
      saw(view);
      return withoutKilled(hit(), (targets) => {
        const killed = new Set(targets.map(({ id }) => id));
        const uneven = [...baselines.keys()].flatMap((known) => {
          const group = view.groups.find((one) => one.name === known);
          return group ? imbalanceOf(group, view, killed) : [`${shortName(known)} is gone`];
        });
        return uneven.length === 0 ? { value: "good" } : { value: "bad", why: namesOf(uneven) };
      });
    };
    return { streams: [{ name, indirect: true, check }], close: () => sizes.close() };
  },
});
