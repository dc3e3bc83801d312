import {
  commandLines,
  forEachConcurrently,
  listed,
  messageOf,
  poolOf,
  shortName,
  type Instance,
  type Inventory,
  type Target,
} from "../../../core/index.ts";
import { isOutOfService, type ActiveCheck, type InjectContext, type ObserveContext } from "../../../kinds/index.ts";
import { codeOf, isDenied, type Protection, type World } from "../../../platform/index.ts";
import { modifyCommand, volumesLostToo } from "./data-volumes.ts";

/** What a group must be able to do to replace a terminated machine. */
const replacing = ["Launch", "Terminate", "HealthCheck", "ReplaceUnhealthy"];

/** Shared by the faults that call TerminateInstances. There is nothing to undo. */
export const termination = {
  permissions: { iam: ["ec2:DescribeInstances", "ec2:DescribeInstanceAttribute", "ec2:TerminateInstances"] },

  says(
    instances: readonly Instance[],
    inventory: Pick<Inventory, "groups" | "instances"> & Partial<Pick<Inventory, "etcd">>,
    call = "TerminateInstances without an OS shutdown",
  ): string {
    const { groups, instances: all } = inventory;
    // The machines of a group often share its name.
    const isShared = ({ id, name }: Instance): boolean =>
      all.some((other) => other.id !== id && other.name === name && other.state === "running");
    const names = (some: readonly Instance[]): string =>
      some.map((one) => `${shortName(one.name)}${isShared(one) ? ` ${one.id}` : ""}`).join(", ");
    const orphans = instances.filter((instance) => (instance.group ?? poolOf(instance)) === undefined);
    const idle = instances.filter((instance) => isOutOfService(instance, inventory));
    const pools = [...Map.groupBy(instances, poolOf)].filter(([pool]) => pool !== undefined);
    const paused = instances.flatMap((instance) => {
      const processes =
        groups
          .find(({ name }) => name === instance.group)
          ?.suspended.filter((process) => replacing.includes(process)) ?? [];
      return processes.length > 0 ? [{ instance, processes: processes.join(", ") }] : [];
    });
    const healing = [
      ...(orphans.length > 0 ? [`nothing replaces ${names(orphans)}: no Auto Scaling Group`] : []),
      ...(idle.length > 0 ? [`nothing has to replace ${names(idle)}: not in service`] : []),
      ...pools.map(([pool, some]) => `pool ${pool!} has to replace ${names(some)}`),
      ...[...Map.groupBy(paused, ({ processes }) => processes)].map(
        ([processes, some]) =>
          `nothing replaces ${names(some.map(({ instance }) => instance))} while ${processes} of ${some.length === 1 ? "its Auto Scaling Group" : "their Auto Scaling Groups"} is suspended`,
      ),
    ];
    const heals =
      instances.length === 1 ? "its Auto Scaling Group replaces it" : "their Auto Scaling Groups replace them";
    return `kill ${names(instances)} (${call}, not undone: ${healing.join("; ") || heals})`;
  },

  /** Why these instances can't be terminated, or would take data with them that no consent covers. */
  async objections(instances: readonly Instance[], world: World): Promise<string[]> {
    return [
      ...(await protectedOnes(instances, ["disableApiTermination", "disableApiStop"], world)),
      ...volumesLostToo(instances, world.environment),
    ];
  },

  /** All in one call. Instances that can't be terminated are spared; the others are still killed. */
  async inject(
    targets: readonly Target[],
    { world, signal, strike, spareTargets }: InjectContext,
    { shutdown = false } = {},
  ): Promise<void> {
    const ec2 = await world.ec2();
    const kill = (ids: readonly string[]): Promise<readonly string[]> =>
      strike(ids, () => ec2.terminate(ids, { shutdown, signal }));
    const ids = targets.map(({ id }) => id);
    try {
      const before = await kill(ids);
      if (before.length > 0) spareTargets(before, "it was already terminated");
    } catch (error) {
      if (!spares(error)) throw error;
      // If one machine can't be terminated, the call fails for its whole zone but still succeeds for other zones.
      await Promise.all(
        ids.map(async (id) => {
          try {
            await kill([id]);
          } catch (reason) {
            if (!spares(reason)) throw reason;
            spareTargets([id], messageOf(reason));
          }
        }),
      );
    }
  },

  /**
   * Terminates each through its group. The group would ignore termination protection, so protected machines are spared
   * here.
   */
  async injectInOrder(
    targets: readonly Target[],
    { world, signal, strike, spareTargets }: InjectContext,
  ): Promise<void> {
    const autoScaling = await world.autoScaling();
    const kept = await protectionsOf(targets, ["disableApiTermination", "disableApiStop"], world);
    for (const { instance, protection } of kept)
      spareTargets([instance.id], `it is protected from ${protections[protection].from}`);
    await Promise.all(
      targets.map(async ({ id }) => {
        if (kept.some(({ instance }) => instance.id === id)) return;
        try {
          await strike([id], () => autoScaling.terminate(id, signal));
        } catch (error) {
          // It has left its group, or the group is already terminating it.
          if (codeOf(error) !== "ValidationError") throw error;
          spareTargets([id], messageOf(error));
        }
      }),
    );
  },
} as const;

/** Whether EC2 refused because the machine is protected, or already gone. */
function spares(error: unknown): boolean {
  return ["OperationNotPermitted", "InvalidInstanceID.NotFound"].includes(codeOf(error));
}

/** One check for each machine among the targets, which counts as hit once it is neither starting nor running. */
export async function checkStates(
  targets: readonly Target[],
  { world, signal }: ObserveContext,
): Promise<ActiveCheck[]> {
  const machines = targets.filter(({ kind }) => kind === "instance");
  const now = await (await world.ec2()).instances({ ids: machines.map(({ id }) => id), signal });
  return machines.map(({ id, name }) => {
    const state = now.find((instance) => instance.id === id)?.state ?? "gone";
    return { id, active: !["pending", "running"].includes(state), says: `${name} is ${state}` };
  });
}

/** Like {@link checkStates}, but a machine is waited for while its group drains it or runs its lifecycle hooks. */
export async function checkOrderly(targets: readonly Target[], context: ObserveContext): Promise<ActiveCheck[]> {
  const checks = await checkStates(targets, context);
  if (checks.every(({ active }) => active)) return checks;
  const names = [...new Set(targets.flatMap(({ group }) => group ?? []))];
  const groups = await (await context.world.autoScaling()).groups({ names, signal: context.signal });
  const members = groups.flatMap((group) => group.members);
  return checks.map((check) => {
    const lifecycle = members.find(({ instanceId }) => instanceId === check.id)?.lifecycle;
    if (check.active || !lifecycle?.startsWith("Terminating")) return check;
    const says = `${check.says}, in state ${lifecycle} of its group`;
    // A retained machine stays until somebody terminates it.
    if (lifecycle === "Terminating:Retained") return { ...check, says };
    return { ...check, says: `${says}; give recovery.timeout time for its lifecycle hooks`, isUnderway: true };
  });
}

const atOnce = 5;

const protections: Readonly<Record<Protection, { readonly from: string; readonly lift: string }>> = {
  disableApiTermination: { from: "termination", lift: "--no-disable-api-termination" },
  disableApiStop: { from: "being stopped, and so from termination", lift: "--no-disable-api-stop" },
};

async function protectionsOf<T extends { readonly id: string }>(
  instances: readonly T[],
  by: readonly Protection[],
  world: World,
): Promise<{ readonly instance: T; readonly protection: Protection }[]> {
  const ec2 = await world.ec2();
  const found: { readonly instance: T; readonly protection: Protection }[] = [];
  const questions = instances.flatMap((instance) => by.map((protection) => ({ instance, protection })));
  const failures = await forEachConcurrently(questions, atOnce, async (question) => {
    try {
      if (await ec2.isProtected(question.instance.id, question.protection)) found.push(question);
    } catch (error) {
      // The machine is gone, or the service doesn't support this protection; the real call will show.
      if (!codeOf(error).startsWith("Invalid")) throw error;
    }
  });
  // The same goes if we are not allowed to ask.
  const others = failures.filter((error) => !isDenied(error));
  if (others.length > 0) throw others[0];
  return found;
}

export async function protectedOnes(
  instances: readonly Instance[],
  by: readonly Protection[],
  world: World,
): Promise<string[]> {
  return (await protectionsOf(instances, by, world)).map(({ instance: { id, name }, protection }) => {
    const { from, lift } = protections[protection];
    return `${shortName(name)} is protected from ${from}; select other instances, or remove the protection with:${commandLines(modifyCommand(world.environment, id, lift))}`;
  });
}

/** Lists the short names of machines or other resources, and only counts those after the first few. */
export function fewNames(resources: readonly { readonly name: string }[]): string {
  const names = resources.map(({ name }) => shortName(name));
  return listed(names, 3);
}
