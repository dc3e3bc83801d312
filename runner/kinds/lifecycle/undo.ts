import { messageOf, pauseMs, withDeadline, type UndoRecord } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import type { IdentifiedPart, ProgramDestination } from "../../platform/index.ts";
import type { ByHandContext, FaultContext } from "../fault-context.ts";
import { defaultUndoneBy, type Fault } from "../fault.ts";
import { checkStep, defaultCheckMs, on, where } from "./check.ts";
import { destinationIn, platformsOf } from "./record.ts";
import { configuredFor, faultState, readRecord, storedState, undoMs, type Step, type Work } from "./steps.ts";

/** The message for an injection that never got as far as its first change. */
export const notBegun = "nothing to undo: nothing had been changed yet";

/** What the attempts of one undo have found out about a step. */
interface Progress {
  /** Before the first attempt. */
  wasInactive?: boolean;
  /** Set once it is proven undone. */
  said?: string;
}

/** The engine passes the same record to each attempt. */
const attempts = new WeakMap<UndoRecord, Progress[]>();

/** The way back from one undo record, of a fault or of a probe that leaves something. */
export interface Undo {
  /** How long all attempts may take if the drill doesn't say. */
  timeoutMs(): number;
  /**
   * Restores what the record says, and checks that it is restored. It is idempotent.
   *
   * @returns what was done, in a sentence
   * @throws when it could not be restored: the message says what a human must do
   */
  attempt(context: FaultContext): Promise<string>;
  byHand(context: Omit<ByHandContext, "fault">): readonly string[];
  /** Whether `byHand` returns sentences instead of commands. */
  readonly isInWords?: boolean;
  /** The platforms whose identity is checked before each attempt. */
  readonly platforms?: (environment: Environment) => readonly IdentifiedPart[];
  /** Where the fault's commands or plugin went. Records of earlier versions don't say. */
  readonly destination?: ProgramDestination | undefined;
}

/** Undefined for a kind that has no undo. */
export function undoFromRecord(kind: Fault, record: UndoRecord): Undo | undefined {
  if (!kind.undo) return undefined;
  return {
    timeoutMs: () => undoMs(kind, record),
    attempt(context) {
      const next = (): Promise<string> => undoSteps(kind, record, context);
      return kind.host?.undo?.(record, context, next) ?? next();
    },
    byHand: (context) =>
      kind.byHand?.(storedState(kind, record), { ...context, fault: String(record["fault"]) }) ??
      (kind.record ? [] : describeSteps(kind, record, context)),
    isInWords: !kind.byHand,
    platforms: (environment) => platformsOf(kind, environment),
    destination: destinationIn(record),
  };
}

/** A plugin has no commands to offer, so each step is described in words. Locks mark such a step by its "undo". */
function describeSteps(kind: Fault, record: UndoRecord, { isPending }: Pick<ByHandContext, "isPending">): string[] {
  const by = kind.undoneBy === defaultUndoneBy ? "" : ` by ${kind.undoneBy}`;
  // The record in a lock is from before the injection.
  const { steps } = readRecord(kind, { begun: [{ ids: [], targets: record["targets"] }], ...record });
  return steps
    .filter((_step, index) => isPending(`step ${index}`))
    .map(
      ({ targets, state }) =>
        `undo ${kind.name}${on(targets)}${by}${state === undefined ? "" : ` (recorded state: ${JSON.stringify(state)})`}`,
    );
}

/** Undoes all steps that have begun at the same time, so that one which fails or hangs keeps no other broken. */
async function undoSteps(kind: Fault, record: UndoRecord, context: FaultContext): Promise<string> {
  const work = readRecord(kind, record);
  if (work.steps.length === 0) return notBegun;
  if (kind.isSelfVerifying)
    return String(await kind.undo!(work.settings, { ...faultState(kind, work, work.steps[0]!), ...context }));
  const progress = attempts.get(record) ?? work.steps.map((): Progress => ({}));
  attempts.set(record, progress);
  const pending = work.steps.map((): string | undefined => undefined);
  const describePending = (): string | undefined => pending.filter(Boolean).join("; ") || undefined;
  const failures: unknown[] = [];
  await Promise.all(
    work.steps.map(async (step, index) => {
      const awaits = (what: string | undefined): void => {
        pending[index] = what;
        context.awaits?.(describePending());
      };
      try {
        progress[index]!.said ??= await undoStep(kind, work, step, progress[index]!, { ...context, awaits });
        context.progress?.done(`step ${index}`);
        awaits(undefined);
      } catch (error) {
        failures.push(error);
        awaits(kind.together ? messageOf(error) : `${step.targets[0]!.name}: ${messageOf(error)}`);
      }
    }),
  );
  if (failures.length > 0) throw kind.together ? failures[0] : new Error(describePending(), { cause: failures[0] });
  attempts.delete(record);
  return [...new Set(progress.map(({ said }) => said))].join("; ");
}

async function undoStep(
  kind: Fault,
  work: Work,
  step: Step,
  progress: Progress,
  context: FaultContext,
): Promise<string> {
  const { clock, signal, awaits } = context;
  const { name, hasUndo, endsWithinMs } = configuredFor(kind, work, step, context);
  const own = { ...faultState(kind, work, step), ...context };
  const subject = `${name}${on(step.targets)}`;
  // On a later attempt, how the last one failed says more.
  const isFirst = progress.wasInactive === undefined;
  progress.wasInactive ??= await checkEarlyEnd(kind, work, step, context);

  // It is called even if the fault seems inactive: half an injection may not show.
  if (isFirst && !kind.together) awaits?.(`the undo of ${subject} has not returned`);
  let said: string;
  try {
    const result = await kind.undo!(work.settings, own);
    said = typeof result === "string" && result !== "" ? result : `undid ${subject}`;
  } catch (error) {
    if (!progress.wasInactive || signal.aborted) throw error;
    said = `${subject} was not in effect, and its undo failed: ${messageOf(error)}`;
  }

  if (hasUndo) {
    if (isFirst) awaits?.(`${said}, but the check that it has ended has not answered`);
    for (const sinceMs = clock.now(); ;) {
      const checks = await checkStep(kind, work, step, context, true);
      const place = where(
        kind,
        step,
        checks.map(({ inForce }) => inForce!),
      );
      if (place === undefined) break;
      progress.wasInactive = false;
      const still = `${said}, but ${name} is still in effect${place}`;
      if (clock.now() - sinceMs >= endsWithinMs) throw new Error(still);
      awaits?.(still);
      await clock.sleep(pauseMs(sinceMs, clock), signal);
    }
  }
  awaits?.(undefined);
  await kind.afterUndo?.(own);
  return said;
}

/** Reports the targets on which the fault didn't provably last until now. @returns whether it is surely on none */
async function checkEarlyEnd(kind: Fault, work: Work, step: Step, context: FaultContext): Promise<boolean> {
  const { clock, hadEnded, deadlineMs = Infinity } = context;
  if (kind.earlyEnd === "watched") return false;
  const ask = (signal: AbortSignal) => checkStep(kind, work, step, { ...context, signal }, true);
  if (kind.earlyEnd === "reported-late") {
    for (const { inForce, says } of await ask(context.signal)) if (!inForce) hadEnded?.(says, { reportedLate: true });
    return false;
  }
  // A check that hangs must leave time for the undo.
  const timeoutMs = Math.min(kind.timeouts?.checkMs ?? defaultCheckMs, (deadlineMs - clock.now()) / 4);
  try {
    const checks = await withDeadline(clock, timeoutMs, "isActive", ask, context.signal);
    for (const { took, says } of checks) if (!took) hadEnded?.(says);
    return checks.every(({ inForce }) => !inForce);
  } catch (error) {
    hadEnded?.(`${kind.name} could not be confirmed${on(step.targets)} before its undo: ${messageOf(error)}`, {
      isUnconfirmed: true,
    });
    return false;
  }
}
