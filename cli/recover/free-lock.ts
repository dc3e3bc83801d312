import { messageOf, realClock } from "../../runner/core/index.ts";
import { connect } from "../../runner/platform/index.ts";
import { freeDeadLock, lockStore, type LeftRun } from "../../runner/recovery/index.ts";
import { mask } from "../terminal/secrets.ts";
import { version } from "../version.js";

/** Releases the lock that a run died holding, if it can be reached from here; otherwise it expires. Never throws. */
export async function freeLockOf({ started }: Pick<LeftRun, "started">, note: (text: string) => void): Promise<void> {
  const world = connect(started.environment, {
    run: started.run,
    version: version(),
    clock: realClock,
    mask,
    variables: process.env,
  });
  try {
    await freeDeadLock(lockStore(started.environment, world, realClock), started.run, realClock);
  } catch (error) {
    note(`the lock of environment ${started.environment.name} could not be read: ${messageOf(error)}`);
  } finally {
    await world.close();
  }
}
