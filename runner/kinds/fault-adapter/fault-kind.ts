/** Makes a kind of a fault that is written against the public contract. The engine then treats it like any other. */
import type { z } from "zod";
import type { UndoRecord } from "../../core/index.ts";
import type { Fault } from "../fault.ts";
import type { FaultPlugin } from "../plugin.ts";
import { type IsPending } from "../fault-context.ts";
import type { Adapted, Binding, Clients } from "./binding.ts";
import { check, on } from "./check.ts";
import { inject } from "./inject.ts";
import { plan } from "./plan.ts";
import { readPlan, readRecord } from "./steps.ts";
import { undo } from "./undo.ts";

export function faultKind<Schema extends z.ZodObject, State, Together extends boolean>(
  typedDefinition: FaultPlugin<Schema, State, Together, Clients>,
  typedBinding: NoInfer<Binding<z.output<Schema>, State>>,
): Fault {
  const adapted = { definition: typedDefinition, binding: typedBinding } as unknown as Adapted;
  const { definition, binding } = adapted;
  const { name, schema, summary = "is a fault from a plugin", description, notes, example = {}, timeouts } = definition;
  const { wording = binding.released ? undefined : { clause: `${name} was injected into {targets}` } } = definition;
  const {
    source: { pick: _pick, ...selecting },
    released: _released,
    isKnownInactive: _isKnownInactive,
    earlyEnd,
    configured: _configured,
    beforeInject: _beforeInject,
    afterUndo: _afterUndo,
    ...declared
  } = binding;
  return {
    summary,
    ...(description !== undefined && { description }),
    ...(notes && { notes }),
    ...(earlyEnd === "watched" && { isOnlyWatched: true }),
    example,
    schema,
    permissions: { iam: [] },
    ...(timeouts?.checkMs !== undefined && { observeTimeoutMs: timeouts.checkMs }),
    ...(timeouts?.undoMs !== undefined && { undoWithinMs: timeouts.undoMs }),
    ...selecting,
    ...declared,
    ...(wording && { traits: { wording, ...binding.traits } }),

    plan: (spec, context) => plan(adapted, spec, context),
    inject: (planned, context) => inject(adapted, planned, context),
    async observe(planned, context) {
      const work = readPlan(adapted, planned);
      return (await Promise.all(work.steps.map((step) => check(adapted, work, step, context)))).flat();
    },
    ...(definition.undo && {
      undo: (record, context) => undo(adapted, record, context),
      undoneBy: definition.undoneBy ?? "its plugin",
      byHand: binding.byHand ?? ((record, _environment, _run, isPending) => byHand(adapted, record, isPending)),
      ...(!binding.fromTags && { isUntagged: true }),
    }),
  };
}

function byHand(adapted: Adapted, record: UndoRecord, isPending: IsPending): string[] {
  const { name, undoneBy } = adapted.definition;
  // The record in a lock is from before the injection.
  const { steps } = readRecord(adapted, { begun: [{ ids: [], targets: record["targets"] }], ...record });
  // A plugin has no commands to offer, so each step is described in words, which `stepLines` knows by "undo".
  return steps
    .filter((_step, index) => isPending(`step ${index}`))
    .map(
      ({ targets, state }) =>
        `undo ${name}${on(targets)}${undoneBy === undefined ? "" : ` by ${undoneBy}`}${state === undefined ? "" : ` (recorded state: ${JSON.stringify(state)})`}`,
    );
}
