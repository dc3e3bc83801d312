// Gives a zone its power back: machines, groups and node pools.
import type { z } from "zod";
import { messageOf } from "../../../core/index.ts";
import type { ByHandContext } from "../../../kinds/index.ts";
import { NeedsHuman, notBegun, undoAttempts, undoWithinMs, type UndoContext } from "../../../undoing/index.ts";
import { nodePoolsRecord, restoreNodePools, restoreNodePoolsByHand } from "./node-pools.ts";
import { startAgain, startByHand, stoppedRecord } from "../instances/stopped-instances.ts";
import { protectedGroups, resumeWithinMs } from "../groups/suspension.ts";
import { exclusionRecord, restoreZone, restoreZoneByHand } from "../groups/zone-exclusion.ts";

/** `marks` has the tags of both groups and instances. */
export const powerRecord = exclusionRecord.extend({
  instances: stoppedRecord.shape.instances.optional(),
  nodePools: nodePoolsRecord.optional(),
});
type PowerRecord = z.output<typeof powerRecord>;

const retryMs = 2_000;

export function restorePowerByHand(record: PowerRecord, context: ByHandContext): string[] {
  const { instances = [], nodePools } = record;
  return [
    ...startByHand(instances, context),
    ...restoreZoneByHand(record, context),
    ...(nodePools ? restoreNodePoolsByHand(nodePools, context) : []),
  ];
}

/** Each part is restored even if another fails. Karpenter goes last, as it may need the machines to run on. */
export async function restorePower(record: PowerRecord, context: UndoContext): Promise<string> {
  const { groups, marks, nodePools } = record;
  // A machine is marked before it is stopped, so nobody must be told to start one that has no mark.
  const { instances = [], untouched = [] } = Object.groupBy(record.instances ?? [], ({ id }) =>
    !marks || id in marks ? "instances" : "untouched",
  );
  context.progress?.done(...untouched.map(({ id }) => id));
  const protecting = protectedGroups(record).map(({ name }) => name);
  const { keeping, others } = Object.groupBy(groups, ({ name }) => (protecting.includes(name) ? "keeping" : "others"));
  const notStarted = new Set(instances.map(({ id }) => id));
  const start = async (own: UndoContext): Promise<string> => {
    const markRestarted = (ids: readonly string[]): void => {
      for (const id of ids) notStarted.delete(id);
      own.aws?.markRestarted?.(ids);
    };
    const said = await startAgain({ ...record, instances }, { ...own, aws: { ...own.aws, markRestarted } });
    notStarted.clear();
    return said.join("; ");
  };
  const steps: Step[] = [];
  if (others)
    steps.push({ run: (own) => restoreZone({ ...record, groups: others }, own), inBackground: instances.length > 0 });
  if (keeping)
    steps.push({ run: (own) => restoreZone({ ...record, groups: keeping }, own, notStarted), inBackground: true });
  if (instances.length > 0) steps.push({ run: start });
  if (nodePools) steps.push({ run: (own) => restoreNodePools(nodePools, own) });
  const { clock, deadlineMs = clock.now() + resumeWithinMs(record) } = context;
  // While a group waits for its machines, this attempt doesn't end, so no other would follow it.
  const said = await attemptAll(steps, { ...context, deadlineMs }, keeping ? deadlineMs : 0);
  return said.filter((one) => one !== notBegun).join("; ") || (said[0] ?? "nothing to undo");
}

interface Step {
  run(context: UndoContext): Promise<string>;
  /** The next step starts at once. */
  readonly inBackground?: boolean;
}

/**
 * Runs the steps in order. One that fails, or takes too long, doesn't hold up the next.
 *
 * @param retryUntilMs until when a step that fails is tried again
 */
async function attemptAll(
  steps: readonly Step[],
  context: UndoContext & { readonly deadlineMs: number },
  retryUntilMs: number,
): Promise<string[]> {
  const { clock, signal, deadlineMs } = context;
  const started: Promise<string>[] = [];
  const unfinished: (string | undefined)[] = [];
  const failures: unknown[] = [];
  for (const [index, step] of steps.entries()) {
    const next = Promise.withResolvers<void>();
    let failure: string | undefined;
    const awaits = (what: string | undefined): void => {
      unfinished[index] = [...new Set([what, failure])].filter(Boolean).join("; ");
      context.awaits?.(unfinished.filter(Boolean).join("; ") || undefined);
    };
    const run = undoAttempts((own: UndoContext) => step.run(own));
    const attempt = async (own: UndoContext): Promise<string> => {
      try {
        const said = await run(own);
        failure = undefined;
        awaits(undefined);
        return said;
      } catch (error) {
        signal.throwIfAborted();
        failure = messageOf(error);
        awaits(undefined);
        next.resolve();
        if (error instanceof NeedsHuman || clock.now() >= retryUntilMs) throw error;
        await clock.sleep(retryMs, signal);
        return attempt(own);
      }
    };
    const running = attempt({ ...context, awaits }).catch((error: unknown) => (failures.push(error), ""));
    started.push(running);
    if (step.inBackground) continue;
    const cancel = clock.schedule(clock.now() + Math.min(deadlineMs - clock.now(), undoWithinMs) / 2, next.resolve);
    await Promise.race([running, next.promise]).finally(cancel);
  }
  const said = await Promise.all(started);
  if (failures.length === 0) return said;
  if (failures.length === 1) throw failures[0];
  const message = failures.map(messageOf).join("; ");
  throw failures.every((error) => error instanceof NeedsHuman) ? new NeedsHuman(message) : new Error(message);
}
