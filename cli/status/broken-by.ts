import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import type { Breaking } from "../../runner/campaigns/index.ts";
import { journalFileName, readJournal } from "../../runner/journal/index.ts";
import type { LockRecord } from "../../runner/recovery/index.ts";
import { follow, newProgress } from "../live/progress.ts";

/** What a run that is under way has broken, and what of that is not back yet, by its journal. */
export function brokenBy({ run, folder, host }: LockRecord): Breaking[] {
  if (host !== hostname() || !existsSync(join(folder, journalFileName))) return [];
  const progress = newProgress();
  for (const entry of readJournal(folder).entries) follow(progress, entry);
  return [...progress.faults].flatMap(([fault, { says, stays, state, targets }]) => {
    const isBroken = stays ? state !== "undone" : targets.some((name) => progress.missing.has(name));
    return isBroken ? [{ run, fault, says }] : [];
  });
}
