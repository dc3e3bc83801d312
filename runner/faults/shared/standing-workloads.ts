import { ExpectedError, type Target } from "../../core/index.ts";
import type { World } from "../../platform/index.ts";

/** @throws ExpectedError when a workload was deleted or recreated since the plan */
export async function requireWorkloads(targets: readonly Target[], world: World, signal: AbortSignal): Promise<void> {
  const { workloads } = await (
    await world.kubernetes()
  ).cluster({ signal, namespaces: [...new Set(targets.flatMap(({ namespace }) => namespace ?? []))] });
  const there = new Set(workloads.map(({ uid }) => uid));
  const gone = targets.filter(({ id }) => !there.has(id));
  if (gone.length > 0)
    throw new ExpectedError(`${gone.map(({ name }) => name).join(", ")} is gone, or was recreated under the same name`);
}
