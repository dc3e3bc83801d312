import { messageOf, type Clock, type UndoRecord } from "../core/index.ts";
import type { Fault } from "../kinds/index.ts";
import type { World } from "../platform/index.ts";

export interface FollowInput {
  readonly fault: Pick<Fault, "follow">;
  readonly record: UndoRecord;
  readonly world: World;
  readonly clock: Clock;
  note(text: string): void;
  /** Called if it can't be followed any further. */
  lost(why: string): void;
}

/**
 * Records the progress of a fault that an external tool carries out.
 *
 * @returns a function that stops this; nothing more is recorded once it resolves
 */
export function followFault({ fault, record, world, clock, note, lost }: FollowInput): () => Promise<void> {
  const over = new AbortController();
  const { signal } = over;
  const following = fault
    .follow?.(record, { world, clock, signal, note: (text) => void (signal.aborted || note(text)) })
    .catch((error: unknown) => {
      if (!signal.aborted) lost(messageOf(error));
    });
  return async () => {
    over.abort(new Error("the fault is undone"));
    await following;
  };
}
