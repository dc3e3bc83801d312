import { messageOf, pauseMs, withDeadline, type UndoRecord } from "../../core/index.ts";
import type { FaultContext } from "../fault-context.ts";
import type { Adapted } from "./binding.ts";
import { check, defaultCheckMs, on, where } from "./check.ts";
import { configuredFor, contextFor, readRecord, type Step, type Work } from "./steps.ts";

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

/** Undoes all steps that have begun at the same time, so that one which fails or hangs keeps no other broken. */
export async function undo(adapted: Adapted, record: UndoRecord, context: FaultContext): Promise<string> {
  const work = readRecord(adapted, record);
  if (work.steps.length === 0) return notBegun;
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
        progress[index]!.said ??= await undoStep(adapted, work, step, progress[index]!, { ...context, awaits });
        context.progress?.done(`step ${index}`);
        awaits(undefined);
      } catch (error) {
        failures.push(error);
        awaits(adapted.definition.together ? messageOf(error) : `${step.targets[0]!.name}: ${messageOf(error)}`);
      }
    }),
  );
  if (failures.length > 0)
    throw adapted.definition.together ? failures[0] : new Error(describePending(), { cause: failures[0] });
  attempts.delete(record);
  return [...new Set(progress.map(({ said }) => said))].join("; ");
}

async function undoStep(
  adapted: Adapted,
  work: Work,
  step: Step,
  progress: Progress,
  context: FaultContext,
): Promise<string> {
  const { definition, binding } = adapted;
  const { clock, signal, note, awaits } = context;
  const { name, hasUndo, endsWithinMs } = configuredFor(adapted, work, step, context);
  const own = contextFor(adapted, work, step, context);
  const subject = `${name}${on(step.targets)}`;
  // On a later attempt, how the last one failed says more.
  const isFirst = progress.wasInactive === undefined;
  progress.wasInactive ??= await checkEarlyEnd(adapted, work, step, context);

  // It is called even if the fault seems inactive: half an injection may not show.
  if (isFirst && !definition.together) awaits?.(`the undo of ${subject} has not returned`);
  let said: string;
  try {
    const result = await definition.undo!(work.settings, { ...own, note });
    said = typeof result === "string" && result !== "" ? result : `undid ${subject}`;
  } catch (error) {
    if (!progress.wasInactive || signal.aborted) throw error;
    said = `${subject} was not in effect, and its undo failed: ${messageOf(error)}`;
  }

  if (hasUndo) {
    if (isFirst) awaits?.(`${said}, but the check that it has ended has not answered`);
    for (const sinceMs = clock.now(); ;) {
      const checks = await check(adapted, work, step, context, true);
      const place = where(
        adapted,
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
  await binding.afterUndo?.(own);
  return said;
}

/** Reports the targets on which the fault didn't provably last until now. @returns whether it is surely on none */
async function checkEarlyEnd(adapted: Adapted, work: Work, step: Step, context: FaultContext): Promise<boolean> {
  const { definition, binding } = adapted;
  const { clock, hadEnded, deadlineMs = Infinity } = context;
  if (binding.earlyEnd === "watched") return false;
  const ask = (signal: AbortSignal) => check(adapted, work, step, { ...context, signal }, true);
  if (binding.earlyEnd === "reported-late") {
    for (const { inForce, says } of await ask(context.signal)) if (!inForce) hadEnded?.(says, { reportedLate: true });
    return false;
  }
  // A check that hangs must leave time for the undo.
  const timeoutMs = Math.min(definition.timeouts?.checkMs ?? defaultCheckMs, (deadlineMs - clock.now()) / 4);
  try {
    const checks = await withDeadline(clock, timeoutMs, "isActive", ask, context.signal);
    for (const { took, says } of checks) if (!took) hadEnded?.(says);
    return checks.every(({ inForce }) => !inForce);
  } catch (error) {
    hadEnded?.(`${definition.name} could not be confirmed${on(step.targets)} before its undo: ${messageOf(error)}`, {
      isUnconfirmed: true,
    });
    return false;
  }
}
