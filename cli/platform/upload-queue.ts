// Runs are uploaded when their command is done: by then no undo, lock or time limit can be waiting for the store.
import type { Environment } from "../../runner/environment/index.ts";

export const queued = new Map<string, { readonly environment: Environment; readonly out: string }>();
export const recovered = new Set<string>();

/**
 * Has the environment's runs in `out` uploaded, including any that an earlier command left behind.
 *
 * @param deadRun one that is known to be over, although its journal has no end
 */
export function queueUpload(environment: Environment, out: string, deadRun?: string): void {
  if (environment.store !== undefined) queued.set(`${environment.name} ${out}`, { environment, out });
  if (deadRun !== undefined) recovered.add(deadRun);
}
