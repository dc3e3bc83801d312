import type { Clock } from "../core/index.ts";
import type { UndoProgress } from "../kinds/index.ts";

/**
 * Follows the steps of one undo across its attempts. A step counts as pending unless it is known to be done: a command
 * too many does less harm than a missing one.
 *
 * @param staleForMs how long a step that was never requested must look done, since the platform may report old states
 */
export function trackProgress(clock: Clock, staleForMs: number): UndoProgress & { isPending(step: string): boolean } {
  const requested = new Set<string>();
  const restoredSinceMs = new Map<string, number>();
  const done = new Set<string>();
  return {
    done: (...steps) => steps.forEach((step) => done.add(step)),
    requested: (step) => void requested.add(step),
    seen(step, isRestored) {
      const sinceMs = restoredSinceMs.get(step) ?? clock.now();
      if (isRestored) restoredSinceMs.set(step, sinceMs);
      else restoredSinceMs.delete(step);
      if (isRestored && (requested.has(step) || clock.now() - sinceMs >= staleForMs)) done.add(step);
      else done.delete(step);
    },
    isPending: (step) => !done.has(step),
  };
}
