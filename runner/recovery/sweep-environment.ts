// A whole sweep: under the lock, undo what is marked on the platform, and what only the lock knows of.
import type { SweepFindings } from "./lost-runs.ts";
import { lockForSweep } from "./sweep-lock.ts";
import { sweepUntagged } from "./sweep-untagged.ts";
import { sweep, type SweepInput, type Swept } from "./sweep.ts";

type Input = Parameters<typeof lockForSweep>[0] &
  Pick<SweepInput, "environmentOfRun" | "onUndone"> & {
    /** Called with the lock still held, unless there was nothing to do. @returns whether nothing needs a human */
    conclude(swept: Swept, isIdle: boolean): Promise<boolean>;
  };

/** @throws Refused while a run is alive */
export async function sweepEnvironment(input: Input): Promise<SweepFindings & { readonly isClean: boolean }> {
  const undone: SweepFindings["undone"][number][] = [];
  const findings = ({ forHuman, notDue = [], forbidden }: Swept, isClean: boolean) => ({
    isClean,
    undone,
    rulesOut: (run: string, kind: string): boolean =>
      input.kinds.faults[kind]?.raisesLoad === true ||
      (forHuman.length === 0 &&
        forbidden === undefined &&
        !notDue.some((one) => one.run === run) &&
        input.kinds.faults[kind]?.fromTags !== undefined &&
        !input.kinds.faults[kind].isUntagged),
  });
  const lock = await lockForSweep(input);
  if ("idle" in lock) return findings(lock.idle, await input.conclude(lock.idle, true));
  let isAllUndone = false;
  try {
    const sweeping: SweepInput = {
      ...input,
      died: lock.died,
      onUndone(found, result) {
        if (result.verified) undone.push({ ...found, said: result.said });
        input.onUndone(found, result);
      },
    };
    const swept = await sweepUntagged(lock.untagged, await sweep(sweeping), sweeping);
    const isClean = await input.conclude(swept, false);
    isAllUndone = isClean && !swept.notDue?.length;
    return findings(swept, isClean);
  } finally {
    await lock.release(isAllUndone);
  }
}
