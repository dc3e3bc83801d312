import { DeadlineExceeded, messageOf, withDeadline, type Clock, type UndoRecord } from "../core/index.ts";
import { undoMs, type Fault, type FaultContext } from "../kinds/index.ts";
import { actFor, isConflict, type World } from "../platform/index.ts";

/** The pause between two attempts at one undo. */
const retryAfterMs = 500;
/** How many conflicts in a row are tolerated: kubelets and controllers write to the objects that an undo changes. */
const mostConflicts = 10;
/** A source that reports late is trusted once the fault has lasted this long: longer than AWS is usually stale. */
const toldWithinMs = 30_000;
/** How much later a request may still take effect after its injection was abandoned or its process killed. */
export const arrivesWithinMs = 10_000;

export interface UndoInput {
  /** The fault's id in the drill. */
  readonly id: string;
  /** Of a fault, or of a probe that leaves something. */
  readonly fault: Pick<Fault, "undo" | "undoWithinMs" | "byHand">;
  readonly record: UndoRecord;
  readonly world: World;
  readonly clock: Clock;
  readonly run: FaultContext["run"];
  /** How long all attempts may take together, in milliseconds: the drill's `recovery.undoTimeout`. */
  readonly timeoutMs: number | undefined;
  /**
   * If the run undoes the injection itself: when it began, and whether it was seen to take effect (undefined if that
   * can't be observed).
   */
  readonly injection?: { readonly beganMs: number; readonly isSeen: boolean | undefined };
  /** When the injection stopped making requests, if it was cut short: its last call may still be in flight. */
  readonly cutShortMs: number | undefined;
  note(text: string): void;
  /** As {@link FaultContext.lives}; left out where nothing counts targets any more. */
  lives?(ids: readonly string[]): void;
}

export interface Undone {
  /** Whether it was verified as restored. */
  readonly verified: boolean;
  /** What was done, or what a human must do. */
  readonly said: string;
  /** What others deleted or changed in the meantime, so that it differs from the original; omitted if nothing. */
  readonly notAsBefore?: readonly string[];
  /** What others had already ended; omitted if nothing. */
  readonly hadEnded?: readonly string[];
}

/**
 * Restores what a fault broke, retrying until its own deadline. If the injection was cut short, first waits for its
 * requests to take effect. Doesn't wait for probes or other undos. Never throws: a failed undo is a result.
 */
export async function undoFault({
  id,
  fault,
  record,
  world,
  clock,
  run,
  timeoutMs = undoMs(fault, record),
  note,
  lives = () => {},
  injection,
  cutShortMs,
}: UndoInput): Promise<Undone> {
  if (!fault.undo) return { verified: false, said: `fault ${id} left an undo record, but its kind has no undo` };
  // An earlier undo would miss that call, and remove the ownership tags needed to find its effect.
  if (cutShortMs !== undefined) await clock.sleep(cutShortMs + arrivesWithinMs - clock.now());
  const startMs = clock.now();
  const untilMs = startMs + timeoutMs;
  let failure = "";
  let awaited: string | undefined;
  let conflicts = 0;
  const ended = new Set<string>();
  // What a later attempt finds already ended may be the work of the previous attempt.
  let isFirst = true;
  const hadEnded: FaultContext["hadEnded"] = (what, { endsItselfAfterMs = Infinity, isToldLate } = {}) => {
    // Nobody can have ended a fault that never took effect.
    if (!isFirst || !injection || injection.isSeen === false) return;
    const lastedMs = startMs - injection.beganMs;
    if (lastedMs < endsItselfAfterMs && (!isToldLate || (injection.isSeen && lastedMs >= toldWithinMs)))
      ended.add(what);
  };
  const awaits = (what: string | undefined): void => void (awaited = what);
  while (clock.now() < untilMs) {
    awaited = undefined;
    const changed = new Set<string>();
    const notAsBefore = (what: string): void => void changed.add(what);
    try {
      const said = await withDeadline(clock, untilMs - clock.now(), `undo of ${id}`, (signal) =>
        actFor({ fault: id, during: "undo" }, () =>
          fault.undo!(record, {
            world,
            clock,
            run,
            signal,
            note,
            awaits,
            notAsBefore,
            hadEnded,
            lives,
            spare: () => {},
          }),
        ),
      );
      return {
        verified: true,
        said,
        ...(changed.size > 0 ? { notAsBefore: [...changed] } : {}),
        ...(ended.size > 0 ? { hadEnded: [...ended] } : {}),
      };
    } catch (error) {
      isFirst = false;
      conflicts = isConflict(error) ? conflicts + 1 : 0;
      // It changed after it was read: reading it again is enough.
      if (conflicts > 0 && conflicts <= mostConflicts) continue;
      const isOver = error instanceof DeadlineExceeded;
      // A timeout says less than what was being waited for, or how the previous attempt failed.
      const said = (isOver ? awaited : undefined) ?? messageOf(error);
      if (isOver && awaited === undefined && failure !== "") continue;
      if (said !== failure) note(`undo of ${id} failed${isOver ? "" : ", trying again"}: ${said}`);
      failure = said;
    }
    await clock.sleep(retryAfterMs);
  }
  const commands = fault.byHand?.(record, world.environment, run) ?? [];
  return { verified: false, said: commands.length === 0 ? failure : `${failure}; by hand: ${commands.join("; ")}` };
}
