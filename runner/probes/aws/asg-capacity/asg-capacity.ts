import type { Select } from "../../../../scenarios/select.ts";
import { messageOf, shortName, type Answer, type Group, type GroupMember } from "../../../core/index.ts";
import { defineProbe, describeSelect, matchGroups } from "../../../kinds/index.ts";
import { membersThere, unitsOf, type PlatformView } from "../../../platform/index.ts";
import { worstOf } from "../../counts.ts";
import { hitGroupsSchema, resolveHitGroups, type HitGroups } from "../fleet/hit-groups.ts";
import { GroupSizes, requireGroups, requirePlatform, withoutKilled } from "../fleet/instances.ts";
import { MemberHealth } from "../fleet/member-health.ts";
import { servesInLostZone } from "../../lost-zones.ts";
import { eachPrediction } from "../../predictions.ts";
import { selectedGroups } from "../../affected-by.ts";

export default defineProbe<HitGroups>({
  summary: "checks that Auto Scaling Groups are at full capacity",
  description:
    "The result is good while each group has enough healthy, running instances for the desired capacity that it had before the loss. If someone else lowers the desired capacity, the probe accepts the lower value, except while the group's launches are failing. A new or restarted instance must also be healthy in its target groups. The probe skips that requirement if it lacks the permission elasticloadbalancing:DescribeTargetHealth, or if a target group had no healthy member at the start. A target group may have as many unhealthy members as it had at the start. The probe ignores target groups that are no longer in use. It also ignores those whose health check uses a separate node port (30000 to 32767), as with `externalTrafficPolicy: Local`. A new instance doesn't count if it is in a zone whose outage the drill simulates. `select.zone` makes the probe count only the instances in that zone. `select.notZone` makes it watch only the groups that don't use that zone at all.",
  notes: [
    "`only: hit-multi-zone` also makes the probe stricter, to test whether the other zones take over. A machine that is running then counts as missing if a fault has cut off its network. In this mode, a group that was scaled in and has launched no replacement proves nothing, so its result is unknown. Groups rebalance when the lost zone returns, which can lower their capacity for a while. So if they refilled during the outage, the probe ignores any dip after the zone has returned.",
  ],
  example: { select: { role: "etcd" } },
  schema: hitGroupsSchema,
  traits: {
    wording: { failed: "groups were below capacity", still: "groups were still below capacity" },
    layer: "machines",
    recoverySteps: ["new instance running"],
  },
  countsOtherZones: true,
  affectedBy: selectedGroups,
  needsTargets: ({ only }, { affecting }) => affecting.some(({ isCutOff }) => !(isCutOff && only === "hit-multi-zone")),
  polls: ({ select = {} }) => ({ groups: [select] }),
  selects: ["role", "zone", "notZone", "tags", "names"],
  permissions: { iam: ["autoscaling:DescribeAutoScalingGroups", "ec2:DescribeInstances"] },
  defaults: { everyMs: 500, timeoutMs: 5000 },

  resolve: resolveHitGroups,

  preflight({ select = {} }, { name, inventory }) {
    requireGroups(inventory.groups, select, name);
  },

  predict: ({ select = {} }, input) =>
    eachPrediction(
      new Set(
        matchGroups(input.inventory.groups, select).flatMap(({ members }) =>
          members.map(({ instanceId }) => instanceId),
        ),
      ),
      input,
      () => false,
    ),

  async open(spec, context) {
    const { name, hit } = context;
    const select: Select = spec.select ?? {};
    const platform = requirePlatform(context);
    const first = platform.latest();
    if (first) requireGroups(first.groups, select, name);
    const sizes = new GroupSizes(context);
    if (first) sizes.saw(first.groups, []);
    const initialGroups = matchGroups(first?.groups ?? [], select);
    const health = await MemberHealth.of(initialGroups, platform, context);
    const isRefill = spec.only === "hit-multi-zone";
    const inZone = ({ zone }: GroupMember): boolean => select.zone === undefined || zone === select.zone;
    const unitsIn = (group: Group, view: PlatformView, gone?: ReadonlySet<string>): number =>
      unitsOf(membersThere(group, view, gone).filter(inZone));
    /** For groups that span several zones: their initial capacity in the selected one. */
    const before = new Map(
      first && select.zone !== undefined
        ? first.groups.flatMap((group) => (group.zones.length > 1 ? [[group.name, unitsIn(group, first)]] : []))
        : [],
    );
    const wantedOf = (group: Group): number => {
      const there = before.get(group.name);
      return there === undefined ? sizes.required(group) : Math.max(0, there - sizes.fewer(group.name));
    };
    // A fault may take a zone out of a group, which must not change the selection.
    const initialZones = new Map(first?.groups.map((group) => [group.name, group.zones]));
    const withInitialZones = (group: Group): Group => ({
      ...group,
      zones: initialZones.get(group.name) ?? group.zones,
    });
    const known = new Set(first?.groups.flatMap(({ members }) => members.map(({ instanceId }) => instanceId)));
    const lastWanted = new Map(initialGroups.map((group) => [group.name, wantedOf(group)]));
    let noted: string | undefined;
    const refilled = new Set<string>();
    /** A group that is whole only because it was scaled in has not shown that it can refill. */
    const unproven = (groups: readonly Group[], view: PlatformView): Answer | undefined => {
      for (const group of groups)
        if (membersThere(group, view).some(({ instanceId }) => !known.has(instanceId))) refilled.add(group.name);
      const idle = groups.find((one) => sizes.fewer(one.name) > 0 && !refilled.has(one.name) && hit().length > 0);
      if (!idle) return undefined;
      const why = `${shortName(idle.name)} was scaled in and has launched nothing, so it hasn't shown that it can refill`;
      if (why !== noted) context.note((noted = why));
      return { value: "unknown", why };
    };
    const judge = (groups: readonly Group[], view: PlatformView, gone: readonly string[]): Answer => {
      const lost = context.lostZones?.() ?? [];
      const answers = groups.map((group): Answer => {
        const [subject, wanted] = [shortName(group.name), wantedOf(group)];
        const without = (ids: readonly string[]): number => unitsIn(group, view, new Set([...gone, ...ids]));
        const unhealthy = health.unhealthy(group, view);
        const sure = unhealthy.filter(({ isStale }) => !isStale);
        const there = without(sure.map(({ id }) => id));
        const where = before.has(group.name) ? ` in ${String(select.zone)}` : "";
        const how = sure[0] ? ` healthy in target group ${sure[0].targetGroup}` : "";
        if (there < wanted) return { value: "bad", why: `${subject}: ${there} of ${wanted}${where}${how}` };
        const doubtful = unhealthy.map(({ id }) => id);
        if (without(doubtful) < wanted)
          return { value: "unknown", why: `${subject}: its target groups are yet to be read` };
        const misplaced = group.members.filter(({ instanceId, zone }) => lost.includes(zone) && !known.has(instanceId));
        return without([...doubtful, ...misplaced.map(({ instanceId }) => instanceId)]) < wanted
          ? { value: "unknown", why: `${subject}: ${servesInLostZone("new machines", lost)}` }
          : { value: "good" };
      });
      return worstOf(answers);
    };
    /** They did while the zone was lost. A dip after its return, as in rebalancing, says nothing about that. */
    let hasRefilled = false;
    const check = async (signal: AbortSignal): Promise<Answer> => {
      let view: PlatformView;
      try {
        view = await platform.next(signal);
        await health.update(view);
      } catch (error) {
        return { value: "unknown", why: `AWS: ${messageOf(error)}` };
      }
      const groups = matchGroups(view.groups.map(withInitialZones), select);
      sizes.saw(groups, platform.activities());
      if (groups.length === 0) return { value: "bad", why: `no group matches ${describeSelect(select)} any more` };
      for (const group of groups) lastWanted.set(group.name, wantedOf(group));
      // A deployment may empty a group and delete it, or replace it with another.
      const deleted = initialGroups.find(
        (group) => lastWanted.get(group.name)! > 0 && !view.groups.some((one) => one.name === group.name),
      );
      if (deleted && groups.length < initialGroups.length)
        return { value: "bad", why: `${shortName(deleted.name)} is gone` };
      const isLost = (context.lostZones?.().length ?? 0) > 0;
      if (hasRefilled && !isLost) return { value: "good" };
      const doubt = isRefill ? unproven(groups, view) : undefined;
      const cutOff = hit().filter((one) => isRefill && one.isCutOff && !one.isUnsure && one.restoredMs === undefined);
      const found = withoutKilled(hit(), (killed) =>
        judge(
          groups,
          view,
          [...killed, ...cutOff].map(({ id }) => id),
        ),
      );
      const answer = found.value === "good" ? (doubt ?? found) : found;
      if (isRefill && isLost) hasRefilled = answer.value === "good" && groups.every((one) => refilled.has(one.name));
      return answer;
    };
    return { streams: [{ name, indirect: true, check }], close: () => sizes.close() };
  },
});
