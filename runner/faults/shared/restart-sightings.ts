import { z } from "zod";
import type { FaultPlan, Inventory, Target } from "../../core/index.ts";
import type { ObserveContext, Sighting } from "../../kinds/index.ts";
import { MachineUnreachable, type MachineRef, type World } from "../../platform/index.ts";
import { planDoors, seenRestarting } from "./etcd-sightings.ts";
import { machineRef } from "./machine-change.ts";

/** By instance: its machine and its boot id before the fault. */
const bootsSchema = z.object({ boots: z.record(z.string(), z.object({ machine: machineRef, boot: z.string() })) });

/**
 * Plans how to verify a reboot, during which EC2 keeps reporting "running": through the machines' etcd members, or by
 * their boot ids if all of them can be reached.
 */
export async function planRestarts(
  targets: readonly Target[],
  inventory: Inventory,
  world: World,
): Promise<Pick<FaultPlan, "before" | "unobservable">> {
  const doors = await planDoors(targets, inventory, world, "restart");
  if (doors.unobservable === undefined || !world.environment.reach) return doors;
  const boots = await Promise.all(
    targets.map(async ({ id }) => {
      const { name = id, address } = inventory.instances.find((one) => one.id === id) ?? {};
      const machine = { id, name, ...(address === undefined ? {} : { address }) };
      return [id, { machine, boot: await bootOf(machine, world) }] as const;
    }),
  );
  return boots.every(([, { boot }]) => boot !== undefined)
    ? { before: { boots: Object.fromEntries(boots) } }
    : { unobservable: `${doors.unobservable}, and cannot read the boot id of all of them` };
}

export async function seenToRestart(plan: FaultPlan, context: ObserveContext): Promise<readonly Sighting[]> {
  const known = bootsSchema.safeParse(plan.before);
  if (!known.success) return seenRestarting(plan, context);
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
