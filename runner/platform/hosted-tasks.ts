/** The ECS tasks on EC2 instances, which go down with those. */
import { managedTarget, type Instance, type Inventory } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { isDenied, isNotServed } from "./aws/index.ts";
import type { World } from "./world.ts";

/**
 * Whether ECS has to be asked before this machine may be hit: it looks like a container instance, or the environment
 * has a rule that a task could break. Other platforms need neither the permission nor a route to ECS.
 */
function mayHostTasks({ tags, profile = "", name, group = "" }: Instance, { deny, limits }: Environment): boolean {
  const hasRule = (deny?.names ?? deny?.tags ?? limits.tasks ?? limits.tasksOfService) !== undefined;
  return hasRule || [...Object.keys(tags), profile, name, group].some((text) => /(^|[^a-z])[Ee]cs|ECS/.test(text));
}

/** @throws what ECS answers, unless it denies the calls or an emulator lacks it */
export async function readHostedTasks(
  world: World,
  instances: readonly Instance[],
  signal: AbortSignal | undefined,
): Promise<Pick<Inventory, "hostedTasks" | "tasksHiddenOn">> {
  const hosts = instances.filter((instance) => mayHostTasks(instance, world.environment));
  if (hosts.length === 0) return {};
  try {
    const tasks = await (await world.ecs()).list(signal);
    return {
      hostedTasks: tasks.flatMap((one) => (one.host === undefined ? [] : { host: one.host, task: managedTarget(one) })),
    };
  } catch (error) {
    if (isDenied(error)) return { tasksHiddenOn: hosts.map(({ id }) => id) };
    if (isNotServed(error)) return {};
    throw error;
  }
}
