import { recoveryWords } from "../../reports/words/left-runs.ts";
import { realClock } from "../../runner/core/index.ts";
import { hasSharedLock, platformKey, storeBucket, type Environment } from "../../runner/environment/index.ts";
import { requireVerifiedTls } from "../../runner/planning/index.ts";
import { lockStore, takeCampaignLock, type CampaignKind, type CampaignLock } from "../../runner/recovery/index.ts";
import { steppedInto } from "../inside.ts";
import { queueUpload } from "./upload-queue.ts";
import { warn } from "../terminal/output.ts";
import { openWorld } from "./connect.ts";
import { advising } from "./environment-file.ts";
import { removePool } from "./observer-pool.ts";
import { warnOfLocalLock } from "./shared-lock.ts";

/** Tells a campaign's child processes its id, followed by the platforms whose locks it holds. */
const marker = "FIREDRILL_CAMPAIGN";

/** The campaign that holds this environment's lock on behalf of this process, if any. */
export function campaignIn(environment: Environment): string | undefined {
  const [id, ...platforms] = process.env[marker]?.split(" ") ?? [];
  return platforms.includes(platformKey(environment)) ? id : undefined;
}

export interface CampaignName {
  readonly kind: CampaignKind;
  readonly id: string;
  readonly folder: string;
  /** Where its runs are. */
  readonly out: string;
}

/** The locks that this process holds, by platform. */
const held = new Map<string, AbortSignal>();

/**
 * Takes an environment's lock for a campaign. Releasing it also removes the observer pods that the runs shared.
 * @throws as `takeCampaignLock` does
 */
export async function lockForCampaign(
  { kind, id, folder, out }: CampaignName,
  environment: Environment,
  wait: { readonly timeoutMs: number; readonly interrupt: AbortSignal },
): Promise<CampaignLock> {
  const key = platformKey(environment);
  // A forecast's gate is part of the forecast's campaign.
  if (held.has(key)) return { ended: held.get(key)!, async release() {} };
  if (!isLockInReach(environment)) {
    const { name } = environment;
    warn(`warning: the lock of ${name} is inside its lab, so firedrill stop can't end this ${kind} between two runs`);
    return { ended: new AbortController().signal, async release() {} };
  }
  warnOfLocalLock(environment);
  const world = openWorld(environment, id);
  try {
    if (isLockOnNetwork(environment)) await requireVerifiedTls(world, process.env);
    const lock = await advising(environment, () =>
      takeCampaignLock({
        kind,
        run: id,
        folder,
        job: process.env["FIREDRILL_JOB"],
        environment,
        store: lockStore(environment, world, realClock),
        clock: realClock,
        words: recoveryWords,
        ...wait,
        onWait: warn,
        note: (fact) => warn(recoveryWords.remark(fact)),
      }),
    );
    queueUpload(environment, out);
    process.env[marker] = [id, ...held.set(key, lock.ended).keys()].join(" ");
    return {
      ended: lock.ended,
      async release(isUndone) {
        held.delete(key);
        delete process.env[marker];
        // First, as `firedrill stop` returns once the lock is free.
        await removePool(id, world);
        await lock.release(isUndone);
        await world.close();
      },
    };
  } catch (error) {
    await world.close();
    throw error;
  }
}

function isLockOnNetwork(environment: Environment): boolean {
  const { lock, store } = environment;
  return hasSharedLock(environment) && (lock !== undefined || !store || storeBucket(environment) !== undefined);
}

/** A campaign stays outside a lab's network, which only its runs enter. */
function isLockInReach(environment: Environment): boolean {
  return !environment.enter || steppedInto() !== undefined || !isLockOnNetwork(environment);
}
