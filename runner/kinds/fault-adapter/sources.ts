import type { FaultSpec } from "../../../scenarios/schema.ts";
import { byName, ExpectedError, matchesPatterns, type Target } from "../../core/index.ts";
import type { PlanContext } from "../fault-context.ts";
import type { FaultTarget, OwnTarget } from "../plugin.ts";
import { pickPods, podTarget, selectsPods } from "../pod-selection.ts";
import { machineSelects, machinesIn, matchMachines, pickFrom, requireTargets, targetOf } from "../select.ts";
import type { Selection, TargetSource } from "./binding.ts";

/** Selects pods if the selection uses pod keys, otherwise machines. */
export const machinesOrPods = {
  selects: [...machineSelects, "namespace", "labels", "owner", "node"],
  pick({ id, select }: Pick<FaultSpec, "id" | "select">, context: PlanContext): Selection {
    if (!select) throw new ExpectedError(`fault ${id} needs targets; choose machines or pods with select`);
    if (selectsPods(select) || select.node !== undefined) {
      const pods = pickPods({ id, select }, context);
      return { targets: pods.map(podTarget), details: detailsOf(pods.map((pod) => ({ ...pod, id: pod.uid }))) };
    }
    const { inventory, rng } = context;
    const machines = machinesIn(inventory);
    const picked = pickFrom(matchMachines(machines, select), select.pick ?? "all", rng);
    requireTargets(picked, select, id, "machine", inventory);
    return {
      targets: picked.map((machine) => targetOf(machine, machines)),
      details: detailsOf(picked.map((machine) => ({ ...machine, labels: machine.tags }))),
    };
  },
} satisfies TargetSource;

type ListContext = Pick<PlanContext, "world" | "inventory" | "signal">;

/** Selects among the targets that a fault lists itself. */
export function ownTargets(
  list: (spec: FaultSpec, context: ListContext) => Promise<readonly OwnTarget[]>,
  asTarget: (own: FaultTarget) => Target,
): TargetSource {
  async function find(spec: FaultSpec, context: ListContext) {
    const all = (await list(spec, context))
      .map(({ name, id = name, labels = {}, zone = "", address }) => ({ name, id, labels, zone, address }))
      .sort((a, b) => byName(a, b) || (a.id < b.id ? -1 : 1));
    for (const [id, same] of Map.groupBy(all, (one) => one.id))
      if (same.length > 1)
        throw new ExpectedError(`fault ${spec.id}: ${spec.kind} lists ${id} twice; give each target its own id`);
    const { names, labels = {} } = spec.select ?? {};
    const isNamed = ({ name, id }: FaultTarget): boolean => names?.some((one) => one === name || one === id) ?? true;
    return { all, matching: all.filter((one) => isNamed(one) && matchesPatterns(one.labels, labels)) };
  }
  return {
    selects: ["names", "labels", "zone", "notZone", "pick"],
    candidateZones: async (spec, context) => (await find(spec, context)).matching.flatMap(({ zone }) => zone || []),
    async pick(spec, context) {
      const { zone, notZone, pick = "all" } = spec.select ?? {};
      const { all, matching } = await find(spec, context);
      const inZone = matching.filter((one) => (zone === undefined || one.zone === zone) && one.zone !== notZone);
      const picked = pickFrom(inZone, pick, context.rng);
      requireTargets(picked, spec.select, spec.id, `target of ${spec.kind}`, all);
      const targets = picked.map(asTarget);
      const details = picked.map((own, index) => [targets[index]!.id, own] as const);
      return { targets, details: Object.fromEntries(details) };
    },
  };
}

function detailsOf(all: readonly FaultTarget[]): NonNullable<Selection["details"]> {
  return Object.fromEntries(all.map(({ id, labels, address }) => [id, { labels, address }]));
}
