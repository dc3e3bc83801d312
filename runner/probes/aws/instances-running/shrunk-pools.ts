import { count, poolOf, type Instance } from "../../../core/index.ts";
import type { ProbeContext } from "../../../kinds/index.ts";
import { needsNoMoreMachines } from "../../../targets/index.ts";

/** Finds the node pools that do without some of their machines. The proof reads all pods, so it is kept. */
export class ShrunkPools {
  readonly #context: Pick<ProbeContext, "world" | "note">;
  /** By pool: the ids of the machines that were proven to be enough. */
  readonly #enough = new Map<string, string>();

  constructor(context: Pick<ProbeContext, "world" | "note">) {
    this.#context = context;
  }

  /**
   * The pools of the missing machines that need no more than those that run.
   *
   * @throws if Kubernetes doesn't answer
   */
  async among(missing: readonly Instance[], running: readonly Instance[], signal: AbortSignal): Promise<Set<string>> {
    const { world, note } = this.#context;
    const shrunk = new Set<string>();
    for (const [pool, [member]] of Map.groupBy(missing, poolOf)) {
      if (pool === undefined) continue;
      const ids = running.flatMap((one) => (poolOf(one) === pool ? [one.id] : [])).sort();
      const isProven = (): boolean => this.#enough.get(pool) === ids.join();
      if (!isProven() && !(await needsNoMoreMachines(member!, running, world, signal))) continue;
      if (!isProven())
        note(`pool ${pool} counts as complete with ${count(ids.length, "machine")}: every pod has a node`);
      this.#enough.set(pool, ids.join());
      shrunk.add(pool);
    }
    // A pool that has grown back has to prove it again.
    for (const pool of this.#enough.keys()) if (!shrunk.has(pool)) this.#enough.delete(pool);
    return shrunk;
  }
}
