import type { Scenario } from "../../scenarios/schema.ts";
import { breaksNothing, workOfCommand, type Clock, type Inventory, type Target } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import type { Journal, Milestone } from "../journal/index.ts";
import { workOfOthers } from "../judging/index.ts";
import { podTarget, targetOf } from "../kinds/index.ts";
import type { TargetRecords } from "../targets/index.ts";
import { type Recording } from "./record.ts";

/** More would make the journal large, and no report shows them. */
const mostFollowed = 300;

const leaving: Readonly<Partial<Record<Milestone["facet"], readonly string[]>>> = {
  instance: ["stopping", "stopped", "shutting-down", "terminated"],
  pod: ["terminating", "gone"],
};

/** What others may remove during a measurement; followed like a fault's targets, to report its recovery. */
export interface TakenByOthers {
  readonly followed: readonly Target[];
  /** Takes each state change, in run time. */
  saw(milestone: Milestone): void;
}

/** @returns undefined for a drill that breaks something itself */
export function takenByOthers({
  scenario,
  inventory,
  environment,
  journal,
  records,
}: {
  readonly records: Pick<TargetRecords, "openRemoved">;
  readonly scenario: Scenario;
  readonly inventory: Inventory;
  readonly environment: Environment;
  readonly journal: Pick<Journal, "append">;
}): TakenByOthers | undefined {
  if (!breaksNothing(scenario)) return undefined;
  const work = scenario.faults.length === 0 ? workOfOthers : workOfCommand;
  const namespaces = environment.kubernetes?.namespaces;
  const machines = inventory.instances
    .filter(({ roles, state }) => roles.length > 0 && state === "running")
    .map((instance) => targetOf(instance, inventory));
  const pods = (inventory.kubernetes?.pods ?? [])
    .filter(({ namespace }) => namespaces?.includes(namespace) ?? true)
    .map(podTarget);
  const followed = [...machines, ...pods].slice(0, mostFollowed);
  const left = new Map(followed.map((target) => [target.id, target]));
  return {
    followed,
    saw({ facet, state, detail, notYet, seen }) {
      const id = String(detail?.[facet === "pod" ? "uid" : "id"]);
      const target = left.get(id);
      // A change from before the first poll has no known time.
      if (!target || notYet === null || !leaving[facet]?.includes(state)) return;
      left.delete(id);
      const record = records.openRemoved(work.id, target);
      journal.append("others.took", { fault: work.id, target, record, notYet, seen });
    },
  };
}

/**
 * The journal records this as a fault without targets, from which all times count.
 *
 * @throws the reason of `stopping`
 */
export async function observeOthers(
  {
    journal,
    words,
    scenario,
    clock,
  }: Recording & { readonly scenario: Pick<Scenario, "observe">; readonly clock: Clock },
  stopping: AbortSignal,
): Promise<void> {
  const { id, kind } = workOfOthers;
  const forMs = scenario.observe ?? 0;
  journal.append("fault.intent", { fault: id, kind, says: words.measuring(forMs), sum: "", targets: [], undo: null });
  try {
    await clock.sleep(forMs, stopping);
  } finally {
    journal.append("fault.injected", { fault: id });
  }
}
