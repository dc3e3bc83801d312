import { runsOnce } from "../../scenarios/once.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { messageOf, type Clock } from "../core/index.ts";
import type { Journal } from "../journal/index.ts";
import type { CheckResult, Kinds } from "../kinds/index.ts";
import type { World } from "../platform/index.ts";
import { noteFact, type Recording } from "./record.ts";
import { traces } from "./run-probes.ts";

interface CheckOnceInput extends Recording {
  readonly id: string;
  readonly scenario: Scenario;
  readonly kinds: Kinds;
  readonly world: World;
  readonly journal: Journal;
  readonly clock: Clock;
}

/**
 * Runs the probes that check once, in the drill's order. Everything is undone and measured by now, so they delay no
 * undo, and their load shows in no other probe.
 *
 * @throws the signal's reason
 */
export async function checkAfterRecovery(input: CheckOnceInput, signal: AbortSignal): Promise<void> {
  const { scenario, kinds, world, journal, clock } = input;
  const run = { id: input.id, drill: scenario.name };
  for (const [name, spec] of Object.entries(scenario.probes)) {
    if (!runsOnce(spec)) continue;
    signal.throwIfAborted();
    noteFact(input, { code: "checking-once", probe: name });
    const from = journal.runTime(clock.now());
    const result = await kinds.probes[spec.kind]
      ?.checkOnce?.(spec, { name, world, clock, run, ...traces(journal, name, spec.kind) }, signal)
      .catch((error: unknown): CheckResult => ({ value: "unknown", why: messageOf(error) }));
    if (result) journal.append("probe.output", { probe: name, from, ...result, output: [] });
    signal.throwIfAborted();
  }
}
