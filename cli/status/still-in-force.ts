import { lockWords } from "../../reports/words/status.ts";
import { sweepNoteInWords } from "../../reports/words/cleanup.ts";
import { realClock, Refused } from "../../runner/core/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { untaggedBy, untaggedInForce, type LockRecord } from "../../runner/recovery/index.ts";
import { withWorld } from "../platform/connect.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import type { NamedPlatform } from "../terminal/arguments.ts";
import { warn } from "../terminal/output.ts";

/**
 * A command leaves no mark on the platform, so once its lock is broken, nothing keeps other machines' runs away from it.
 * A lock that needs no environment file is this machine's own, and so is the command's marker.
 *
 * @throws Refused if the check of such a fault shows that it is still in force
 */
export async function requireNoneInForce(held: LockRecord, named: NamedPlatform): Promise<void> {
  const untagged = untaggedBy(held);
  const chosen = untagged.length > 0 ? await chooseEnvironment(named, "named undo") : undefined;
  if (!chosen) return;
  const kinds = await loadKinds();
  const inForce = await withWorld(chosen.environment, (world) =>
    untaggedInForce(untagged, { world, kinds, clock: realClock, note: (fact) => warn(sweepNoteInWords(fact)) }),
  );
  if (inForce.length > 0) throw new Refused(inForce.map(lockWords.stillInForce));
}
