import { z } from "zod";
import {
  clusterNameOf,
  messageOf,
  NothingSelected,
  poolOf,
  shortName,
  type Answer,
  type Instance,
  type Target,
} from "../../../core/index.ts";
import { defineProbe, describeSelect, matchesZone, matchInstances } from "../../../kinds/index.ts";
import type { PlatformView } from "../../../platform/index.ts";
import { ShrunkPools } from "./shrunk-pools.ts";
import { namesOf } from "../../counts.ts";
import { GroupSizes, requirePlatform, withoutKilled } from "../fleet/instances.ts";
import { eachPrediction } from "../../predictions.ts";
import { needsEach, selectedInstances } from "../../affected-by.ts";

export default defineProbe({
  summary: "checks that as many EC2 instances are up as at the start",
  description:
    "A replacement counts if it has the same Auto Scaling Group, Karpenter node pool or name. With `zone`, it also has to be in the same zone. If someone else scales a group in, the probe accepts the smaller size, except while the group's launches are failing. Unless you select by `zone` or `notZone`, the probe also accepts a smaller Karpenter node pool, as long as every pod has a node.",
  example: { select: { role: "etcd" } },
  schema: z.strictObject({}),
  traits: {
    wording: { failed: "machines were missing", still: "machines were still missing" },
    layer: "machines",
    recoverySteps: ["new instance running", "machine running again"],
  },
  countsOtherZones: true,
  affectedBy: selectedInstances,
  needsTargets: needsEach,
  polls: ({ select = {} }) => ({ instances: [select] }),
  selects: ["role", "zone", "notZone", "tags", "names"],
  permissions: { iam: ["ec2:DescribeInstances"] },
  defaults: { everyMs: 500, timeoutMs: 5000 },

  preflight({ select = {} }, { name, inventory }) {
    if (matchInstances(inventory, select).length === 0)
      throw NothingSelected.ofProbe(name, `select ${describeSelect(select)} matches no running instance`);
  },

  predict: ({ select = {} }, input) =>
    eachPrediction(new Set(matchInstances(input.inventory, select).map(({ id }) => id)), input, () => false),

  async open(spec, context) {
    const { name, hit } = context;
    const select = spec.select ?? {};
    const platform = requirePlatform(context);
    const first = platform.latest() ?? { instances: [], groups: [] };
    const inPlace = ({ zone }: Instance): boolean => matchesZone(zone, select);
    const before = first.instances.filter(
      (instance) => ["pending", "running"].includes(instance.state) && inPlace(instance),
    );
    const selected = new Set(matchInstances(first, select).map(({ id }) => id));
    if (selected.size === 0)
      throw NothingSelected.ofProbe(name, `select ${describeSelect(select)} matches no running instance`);
    const sizes = new GroupSizes(context);
    sizes.saw(first.groups, []);
    const pools = new ShrunkPools(context);

    const check = async (signal: AbortSignal): Promise<Answer> => {
      let view: PlatformView;
      try {
        view = await platform.next(signal);
      } catch (error) {
        return { value: "unknown", why: `AWS: ${messageOf(error)}` };
      }
      sizes.saw(view.groups, platform.activities());
      const runningWithout = (killed: readonly Target[]): Instance[] => {
        const terminated = new Set(killed.map(({ id }) => id));
        return view.instances.filter(({ id, state }) => state === "running" && !terminated.has(id));
      };
      const missingFrom = (running: readonly Instance[]): Instance[] =>
        notReplaced(before, running.filter(inPlace), { selected, fewer: (group) => sizes.fewer(group) });
      const targets = hit();
      let shrunk: ReadonlySet<string | undefined> = new Set();
      try {
        const running = runningWithout(targets.filter(({ survives }) => !survives));
        // That a pool is complete says nothing about one zone.
        if ((select.zone ?? select.notZone) === undefined)
          shrunk = await pools.among(missingFrom(running), running, signal);
      } catch (error) {
        return { value: "unknown", why: `Kubernetes: ${messageOf(error)}` };
      }
      return withoutKilled(targets, (killed) => {
        const missing = missingFrom(runningWithout(killed)).filter((one) => !shrunk.has(poolOf(one)));
        if (missing.length === 0) return { value: "good" };
        return {
          value: "bad",
          why: `not running${typeof select.zone === "string" ? ` in ${select.zone}` : ""}: ${namesOf([...new Set(missing.map((one) => shortName(one.name)))])}`,
        };
      });
    };
    return { streams: [{ name, indirect: true, check }], close: () => sizes.close() };
  },
});

/**
 * The selected machines that are no longer running and have no replacement: a new machine of the same group or pool or, since
 * groups may be replaced too, of the same name.
 *
 * @param fewer by how many instances someone has scaled a group down
 */
function notReplaced(
  before: readonly Instance[],
  running: readonly Instance[],
  { selected, fewer }: { readonly selected: ReadonlySet<string>; fewer(group: string): number },
): Instance[] {
  const [there, known] = [running, before].map((some) => new Set(some.map(({ id }) => id))) as [
    Set<string>,
    Set<string>,
  ];
  const fresh = running.filter(({ id }) => !known.has(id));
  const take = (isIt: (one: Instance) => boolean): boolean => {
    const index = fresh.findIndex(isIt);
    return index >= 0 && fresh.splice(index, 1).length > 0;
  };
  // Replacements can't be attributed among identical machines, so the unselected ones get theirs first.
  const gone = before
    .filter(({ id }) => !there.has(id))
    .sort((a, b) => Number(selected.has(a.id)) - Number(selected.has(b.id)));
  const left = gone
    .filter((lost) => ownerOf(lost) === undefined || !take((one) => ownerOf(one) === ownerOf(lost)))
    .filter((lost) => !take((one) => one.name === lost.name && clusterNameOf(one) === clusterNameOf(lost)));
  const spared = new Map<string, number>();
  return left.filter(({ id, group = "" }) => {
    const count = spared.get(group) ?? 0;
    spared.set(group, count + 1);
    return count >= fewer(group) && selected.has(id);
  });
}

function ownerOf(instance: Instance): string | undefined {
  return instance.group ?? poolOf(instance);
}
