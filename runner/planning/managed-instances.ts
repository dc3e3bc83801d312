// EC2 lets nobody but their operator change managed instances, such as the nodes of EKS Auto Mode, and may hide them.
import type { FaultSpec } from "../../scenarios/schema.ts";
import { NothingSelected, Refused, type FaultPlan } from "../core/index.ts";
import {
  prepareFault,
  managedObjections,
  matchesInstance,
  type Fault,
  type Kinds,
  type PlanContext,
} from "../kinds/index.ts";
import { listWithManaged, type World } from "../platform/index.ts";
import { actions } from "./iam/actions.ts";

function changesInstances({ permissions }: Fault): boolean {
  return permissions.iam.some((action) => /^ec2:(?!Describe|\w+Tags$)/.test(action) && actions[action]?.instance);
}

/** A kind's plan, with an objection to the managed instances that it would change. `select.optedIn` leaves them out. */
export async function planUnlessManaged(kind: Fault, spec: FaultSpec, context: PlanContext): Promise<FaultPlan> {
  const { inventory } = context;
  const managed = inventory.instances.filter(({ managedBy }) => managedBy !== undefined);
  if (managed.length === 0 || !changesInstances(kind)) return prepareFault(kind, spec, context);
  if (spec.select?.optedIn) {
    const instances = inventory.instances.filter(({ managedBy }) => managedBy === undefined);
    return prepareFault(kind, spec, { ...context, inventory: { ...inventory, instances } });
  }
  const plan = await prepareFault(kind, spec, context);
  const objections = managedObjections(managed.filter(({ id }) => plan.targets.some((target) => target.id === id)));
  // Other objections would suggest remedies that don't help.
  return objections.length === 0 ? plan : { ...plan, objections };
}

/** Rethrows an error of planning, as a refusal if a selection was empty because it only matches managed instances. */
export async function explainHidden(
  error: unknown,
  faults: readonly FaultSpec[],
  kinds: Kinds,
  world: World,
): Promise<never> {
  const specs = faults.filter(({ kind, optional }) => {
    const fault = kinds.faults[kind];
    return !optional && fault?.selects.includes("tags") && (fault.hitsZone || changesInstances(fault));
  });
  if (!(error instanceof NothingSelected) || specs.length === 0 || !world.environment.aws) throw error;
  const [listing] = await Promise.allSettled([listWithManaged(world)]);
  if (listing.status === "rejected") throw error;
  const running = listing.value.filter(({ state }) => state === "running");
  const reasons = specs.flatMap(({ id, select: { zone, ...select } = {} }) => {
    const matching = running.filter((one) =>
      matchesInstance(one, { ...select, ...(typeof zone === "string" && { zone }) }),
    );
    const meant = matching.length > 0 ? matching : running;
    return meant.every(({ managedBy }) => managedBy !== undefined)
      ? managedObjections(meant).map((why) => `fault ${id}: ${why}`)
      : [];
  });
  throw reasons.length > 0 ? new Refused(reasons) : error;
}
