/** How a partition, an isolation or a reboot is verified. EC2 reports the machines as running throughout. */
import { z } from "zod";
import type { FaultPlan, Inventory, Target } from "../../../core/index.ts";
import type { EffectCheck, ObserveContext, PlanContext } from "../../../kinds/index.ts";
import { MachineUnreachable, type MachineRef, type World } from "../../../platform/index.ts";
import { machineRef, refOfMachine } from "../../undo-records.ts";
import { chooseEvidence, evidenceSchema, type Expected, type Verification } from "./choose.ts";
import * as etcd from "./etcd-members.ts";
import { observeEvidence } from "./read.ts";

export { stillSilent } from "./read.ts";

export const portSchema = z
  .int()
  .min(1)
  .max(65_535)
  .optional()
  .describe(
    "A TCP port that the machines listen on, to verify that they stop answering and recover. It is not checked if etcd members or, for a reboot, boot ids can show the effect",
  );

/** Without these, the health checks of load balancers are no evidence. */
export const evidenceActions = [
  "elasticloadbalancing:DescribeTargetGroups",
  "elasticloadbalancing:DescribeTargetHealth",
];

/** etcd members and boot ids come first, as they show more than silence does. */
export async function planVerification(
  targets: readonly Target[],
  expected: Expected,
  context: PlanContext,
): Promise<Verification> {
  const { inventory, world } = context;
  const own = await (expected.effect === "rebooted" ? planRestarts : etcd.planByMembers)(targets, inventory, world);
  return own?.before ? own : chooseEvidence(targets, expected, context);
}

/** Whether a machine is checked itself, and not just judged by the others. */
export function isChecked(id: string, { before = {} }: FaultPlan): boolean {
  return evidenceSchema.safeParse(before).data?.covered.includes(id) ?? id in before;
}

const orByEvidence =
  (byMembers: typeof observeEvidence): typeof observeEvidence =>
  (plan, context) =>
    (evidenceSchema.safeParse(plan.before).success ? observeEvidence : byMembers)(plan, context);

export const seenIsolated = orByEvidence(etcd.seenIsolated);
export const seenPartitioned = orByEvidence(etcd.seenPartitioned);

/** By instance: its machine and its boot id before the fault. */
const bootsSchema = z.object({ boots: z.record(z.string(), z.object({ machine: machineRef, boot: z.string() })) });

/** Plans to verify a reboot through the machines' etcd members, or by their boot ids if all of them can be reached. */
export async function planRestarts(
  targets: readonly Target[],
  inventory: Inventory,
  world: World,
): Promise<Verification> {
  const byMembers = await etcd.planByMembers(targets, inventory, world);
  if (byMembers) return byMembers;
  const unseen = "nothing can show that the machines restart";
  if (!world.environment.reach) return { unobservable: `${unseen}; add reach to the environment file` };
  const boots = await Promise.all(
    targets.map(async ({ id }) => {
      const machine = refOfMachine(inventory.instances.find((one) => one.id === id) ?? { id, name: id });
      return [id, { machine, boot: await bootOf(machine, world) }] as const;
    }),
  );
  return boots.every(([, { boot }]) => boot !== undefined)
    ? { before: { boots: Object.fromEntries(boots) }, verifiedBy: "reading their boot ids" }
    : { unobservable: `${unseen}; firedrill cannot read the boot id of all of them` };
}

export async function seenToRestart(plan: FaultPlan, context: ObserveContext): Promise<readonly EffectCheck[]> {
  const known = bootsSchema.safeParse(plan.before);
  if (!known.success) return orByEvidence(etcd.seenRestarting)(plan, context);
  return Promise.all(
    plan.targets.map(async ({ id, name }) => {
      const { machine, boot } = known.data.boots[id]!;
      const now = await bootOf(machine, context.world, context.signal);
      if (now === undefined) return { id, took: false, says: `could not check whether ${name} has restarted` };
      return { id, took: now !== boot, says: now === boot ? `${name} has not restarted` : `${name} has restarted` };
    }),
  );
}

/** Undefined while the machine can't be reached. */
async function bootOf(machine: MachineRef, world: World, signal?: AbortSignal): Promise<string | undefined> {
  try {
    const { exitCode, output } = await (
      await world.machines()
    ).run(machine, "cat /proc/sys/kernel/random/boot_id", { signal });
    return exitCode === 0 ? output.trim() || undefined : undefined;
  } catch (error) {
    if (!(error instanceof MachineUnreachable)) throw error;
    return undefined;
  }
}
