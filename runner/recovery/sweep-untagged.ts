import { messageOf, singleLine, type UndoRecord } from "../core/index.ts";
import { reachedBy, checkRecordedFault, undoFromRecord, type Fault } from "../kinds/index.ts";
import { expiryGraceMs, whyNotToReach } from "../undoing/index.ts";
import type { untaggedBy } from "./lock/record.ts";
import { undoFound, upgradedRecord, type FoundFault, type SweepInput, type Swept } from "./sweep.ts";

type Untagged = ReturnType<typeof untaggedBy>[number];

/**
 * Adds to a sweep the faults that only a dead run's lock knows of. One is undone if its own check shows from here that
 * it is in force. The opposite answer proves nothing: the check may only work on the machine that injected it.
 */
export async function sweepUntagged(untagged: readonly Untagged[], swept: Swept, input: SweepInput): Promise<Swept> {
  const { world, clock, expiredOnly } = input;
  const undone = [...swept.undone];
  const forHuman = [...swept.forHuman];
  const notDue = [...(swept.notDue ?? [])];
  for (const one of untagged.toReversed()) {
    const { run, fault: id, renewed, planned } = one;
    if ([...undone, ...notDue].some((known) => known.run === run && known.fault === id)) continue;
    // A run's faults expire together, since a later sweep couldn't tell which of them this one has undone.
    const durationsMs = untagged.map((other) => (other.run === run ? (other.planned?.maxMs ?? 0) : 0));
    const expiresMs = Date.parse(renewed) + Math.max(...durationsMs) + expiryGraceMs;
    if (expiredOnly && clock.wall() < expiresMs) {
      notDue.push({ run, fault: id, expiresMs });
      continue;
    }
    const { fault, record } = await asPlanned(one, input);
    if (!planned || !fault || !(await isSeenInForce(fault, record, { id: run, drill: planned.drill }, input))) {
      // The lock's own text has the lost machine's paths.
      const undo = planned && fault && undoFromRecord(fault, record);
      const steps =
        planned &&
        undo?.byHand({ environment: world.environment, run: { id: run, drill: planned.drill }, isPending: () => true });
      const byHand = steps?.length ? { steps: steps.map(singleLine), isInWords: !!undo?.isInWords } : one.byHand;
      forHuman.push({ code: "untagged", untagged: { ...one, byHand } });
      continue;
    }
    const { drill, kind } = planned;
    const found: FoundFault = { run, drill, fault: id, kind, since: renewed, things: [] };
    if (await undoFound({ found, fault, record }, input)) undone.push(found);
    else forHuman.push({ code: "not-undone", found });
  }
  return { ...swept, undone, forHuman, ...(expiredOnly && { notDue }) };
}

type CheckInput = Pick<SweepInput, "world" | "kinds" | "clock" | "environmentOfRun" | "note">;

/** Those whose own check shows from here that they are in force. It changes nothing. */
export async function untaggedInForce(untagged: readonly Untagged[], input: CheckInput): Promise<Untagged[]> {
  const seen = untagged.map(async (one) => {
    const { run, planned } = one;
    const { fault, record } = await asPlanned(one, input);
    return planned && fault && (await isSeenInForce(fault, record, { id: run, drill: planned.drill }, input))
      ? [one]
      : [];
  });
  return (await Promise.all(seen)).flat();
}

async function asPlanned({ run, planned }: Untagged, { kinds, environmentOfRun }: CheckInput) {
  const fault = planned && Object.hasOwn(kinds.faults, planned.kind) ? kinds.faults[planned.kind] : undefined;
  // The record is from before the injection, when no mark had been set.
  const { marks: _marks, ...unmarked } = planned?.undo ?? {};
  return { fault, record: fault ? await upgradedRecord(fault, unmarked, run, environmentOfRun) : unmarked };
}

async function isSeenInForce(
  fault: Fault,
  undo: UndoRecord,
  run: { readonly id: string; readonly drill: string },
  { world, clock, note }: CheckInput,
): Promise<boolean> {
  if (!fault.isUntagged || !fault.isActive) return false;
  try {
    // Whoever can write to the store could name any machine.
    const why = await whyNotToReach(reachedBy(fault, undo, world.environment), world, false);
    if (why !== undefined) throw new Error(`its lock names ${why}`);
    const context = { world, clock, run, signal: new AbortController().signal };
    return (await checkRecordedFault(fault, undo, context)).some(({ took }) => took);
  } catch (error) {
    note({ code: "recorded", text: `${run.id}: ${messageOf(error)}` });
    return false;
  }
}
