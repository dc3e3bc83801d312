import assert from "node:assert/strict";
import { realClock, seeded, type FaultPlan } from "../../../runner/core/index.ts";
import {
  argumentsFor,
  injectFault,
  prepareFault,
  undoFromRecord,
  type Fault,
  type JournalingContext,
} from "../../../runner/kinds/index.ts";
import { takeInventory, type World } from "../../../runner/platform/index.ts";
import type { FaultSpec } from "../../../scenarios/schema.ts";

/** Plans a fault with the real AWS clients. */
export async function planOn(
  world: World,
  fault: Fault,
  { select, ...own }: Record<string, unknown>,
): Promise<FaultPlan> {
  return prepareFault(fault, { id: "f", kind: "k", select, ...fault.schema.parse(own) } as FaultSpec, {
    inventory: await takeInventory(world, { kubernetes: false }),
    lastsMs: 60_000,
    rng: seeded(1),
    world,
  });
}

/** Plans and injects it, sparing no target. @returns its undo */
export async function injectOn(
  world: World,
  fault: Fault,
  spec: Record<string, unknown>,
): Promise<() => Promise<string>> {
  const plan = await planOn(world, fault, spec);
  assert.deepEqual(plan.objections, []);
  let record = plan.undo!;
  const context: JournalingContext = {
    kind: "k",
    world,
    clock: realClock,
    run: { id: "run-1", drill: "d" },
    signal: new AbortController().signal,
    note: () => {},
    spareTargets: (ids, why) => assert.fail(`${ids.join()}: ${why}`),
    strike: (_ids, call) => call(),
    amend: async (amended) => void (record = amended),
  };
  await fault.preflight?.(...argumentsFor(fault, plan, { ...context, aws: { hitMachines: [] } }));
  await injectFault(fault, plan, context);
  return () => undoFromRecord(fault, record)!.attempt(context);
}
