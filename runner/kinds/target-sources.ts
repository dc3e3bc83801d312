/** The two ways in which a fault that has no `pick` of its own finds its targets. */
import type { FaultSpec } from "../../scenarios/schema.ts";
import { byName, ExpectedError, matchesPatterns, type Target } from "../core/index.ts";
import type { PlanContext, Selection } from "./fault-context.ts";
import type { FaultPlugin, FaultTarget, z } from "./plugin.ts";
import { pickPods, podTarget, selectsPods } from "./pod-selection.ts";
import { machineSelects, machinesIn, matchMachines, pickFrom, requireTargets, targetOf } from "./select.ts";
import { inventoryRules } from "./rbac.ts";

/** Selects pods if the selection uses pod keys, otherwise machines. */
export const machinesOrPods = {
  selects: [...machineSelects, "namespace", "labels", "owner", "node"],
  requirements: (select: NonNullable<FaultSpec["select"]>) =>
    selectsPods(select) || select.node !== undefined
      ? { needs: ["kubernetes"] as const, permissions: { iam: [], rbac: inventoryRules } }
      : { permissions: { iam: [] } },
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
};

type ListContext = Pick<PlanContext, "world" | "signal">;

/** Selects among the targets that a fault lists itself. */
export function ownTargets({
  targets: list,
  noun,
}: Pick<FaultPlugin<z.ZodObject, unknown, boolean, ListContext>, "targets" | "noun">) {
  // Faults with the same noun mean the same things, and no id is mistaken for a machine's.
  const idOf = ({ kind }: FaultSpec, id: string): string => `${noun ?? kind}/${id}`;
  const hasName = (spec: FaultSpec, { name, id }: FaultTarget, wanted: string): boolean =>
    [name, id, idOf(spec, id)].includes(wanted);
  async function find(spec: FaultSpec, { world, signal = new AbortController().signal }: ListContext) {
    const all = (await list!(spec, { fault: spec.id, world, signal }))
      .map(({ name, id = name, labels = {}, zone = "", address }) => ({ name, id, labels, zone, address }))
      .sort((a, b) => byName(a, b) || (a.id < b.id ? -1 : 1));
    for (const [id, same] of Map.groupBy(all, (one) => one.id))
      if (same.length > 1)
        throw ExpectedError.ofFault(spec.id, `${spec.kind} lists ${id} twice; give each target its own id`);
    const zones = Map.groupBy(all, ({ zone }) => zone);
    const asTarget = ({ name, id, labels, zone }: FaultTarget): Target => ({
      kind: "external",
      id: idOf(spec, id),
      name,
      zone,
      roles: [],
      external: { noun: noun ?? "target", id, labels, inZone: zones.get(zone)!.length },
    });
    const { names, labels = {} } = spec.select ?? {};
    const isNamed = (target: FaultTarget): boolean => names?.some((one) => hasName(spec, target, one)) ?? true;
    return { all, asTarget, matching: all.filter((one) => isNamed(one) && matchesPatterns(one.labels, labels)) };
  }
  return {
    selects: ["names", "labels", "zone", "notZone", "optedIn", "pick"],
    candidateZones: async (spec: FaultSpec, context: ListContext) =>
      (await find(spec, context)).matching.flatMap(({ zone }) => zone || []),
    async pick(spec: FaultSpec, context: PlanContext): Promise<Selection> {
      const { names = [], zone, notZone, optedIn, pick = "all" } = spec.select ?? {};
      const { all, asTarget, matching } = await find(spec, context);
      const inZone = matching.filter((one) => (zone === undefined || one.zone === zone) && one.zone !== notZone);
      const left = inZone.filter(({ id }) => !context.inventory.managedHit?.includes(idOf(spec, id)));
      const allowed = left.filter((one) => context.isAllowed?.(asTarget(one)) ?? true);
      // With too few to draw from, the guard says why the others can't be hit.
      const isAmongAllowed = optedIn ?? (typeof pick === "number" && allowed.length >= pick);
      const picked = pickFrom(isAmongAllowed ? allowed : left, pick, context.rng);
      const what = `${noun ?? "target"} of ${spec.kind}`;
      requireTargets(picked, spec.select, spec.id, what, all);
      // With a misspelt name, the drill would hold against less than it says.
      const unknown = names.filter((name) => !all.some((one) => hasName(spec, one, name)));
      if (pick === "all" && unknown.length > 0) requireTargets([], { names: unknown }, spec.id, what, all);
      const targets = picked.map(asTarget);
      const details = picked.map((own, index) => [targets[index]!.id, own] as const);
      return { targets, details: Object.fromEntries(details) };
    },
  };
}

function detailsOf(all: readonly FaultTarget[]): NonNullable<Selection["details"]> {
  return Object.fromEntries(all.map(({ id, labels, address }) => [id, { labels, address }]));
}
