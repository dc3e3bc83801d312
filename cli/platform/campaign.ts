import { dirname } from "node:path";
import { recoveryWords } from "../../reports/words/endings.ts";
import { exitCodes, realClock } from "../../runner/core/index.ts";
import { platformKey, storeBucket, type Environment } from "../../runner/environment/index.ts";
import { requireVerifiedTls } from "../../runner/planning/index.ts";
import { lockStore, takeCampaignLock, type CampaignKind } from "../../runner/recovery/index.ts";
import { steppedInto } from "../inside.ts";
import { queueUpload } from "./upload-queue.ts";
import { warn } from "../terminal/output.ts";
import { withWorld } from "./connect.ts";
import { removePool } from "./observer-pool.ts";
import { warnOfLocalLock } from "./shared-lock.ts";

/** Tells a campaign's child processes its id, followed by the platforms whose locks it holds. */
const marker = "FIREDRILL_CAMPAIGN";

/** The campaign that holds this environment's lock on behalf of this process, if any. */
export function campaignIn(environment: Environment): string | undefined {
  const [id, ...platforms] = process.env[marker]?.split(" ") ?? [];
  return platforms.includes(platformKey(environment)) ? id : undefined;
}

interface Campaign {
  readonly kind: CampaignKind;
  readonly id: string;
  readonly folder: string;
  /** Where its runs are; by default beside its folder. */
  readonly out?: string;
  readonly environments: readonly Environment[];
  readonly interrupt: AbortSignal;
  /** For all of its locks together. */
  readonly lockTimeoutMs?: number | undefined;
}

/** A forecast's gate is part of the forecast's campaign. */
let enclosing: AbortSignal | undefined;

/**
 * Holds the environments' locks for as long as `work` takes, and then removes the observer pods that its runs shared.
 *
 * @param work gets a signal that aborts on `interrupt`, `firedrill stop` or a hold; with several
 *   environments, it returns its exit code
 * @throws as `takeCampaignLock` does; `work` was not called then
 */
export async function withCampaign<End>(
  { kind, id, folder, out = dirname(folder), environments, interrupt, lockTimeoutMs = 0 }: Campaign,
  work: (stop: AbortSignal) => Promise<End>,
): Promise<End> {
  if (enclosing) return work(enclosing);
  // Always in the same order, or two gates could wait for each other.
  const locked = environments.filter(isLockInReach).sort((a, b) => (platformKey(a) < platformKey(b) ? -1 : 1));
  for (const { name } of environments.filter((one) => !locked.includes(one)))
    warn(`warning: the lock of ${name} is inside its lab, so firedrill stop can't end this ${kind} between two runs`);
  for (const environment of environments) warnOfLocalLock(environment);
  const deadlineMs = realClock.now() + lockTimeoutMs;

  const hold = async ([environment, ...rest]: readonly Environment[], stop: AbortSignal): Promise<End> => {
    if (!environment) return work((enclosing = stop));
    const withLock: Parameters<typeof withWorld<End>>[1] = async (world) => {
      if (isLockOnNetwork(environment)) await requireVerifiedTls(world, process.env);
      const lock = await takeCampaignLock({
        kind,
        run: id,
        folder,
        environment,
        store: lockStore(environment, world, realClock),
        clock: realClock,
        words: recoveryWords,
        timeoutMs: environment === locked[0] ? lockTimeoutMs : Math.max(0, deadlineMs - realClock.now()),
        interrupt: stop,
        onWait: warn,
        note: (fact) => warn(recoveryWords.remark(fact)),
      });
      queueUpload(environment, out);
      let isUndone = true;
      try {
        const end = await hold(rest, AbortSignal.any([stop, lock.ended]));
        // Each lock knows how its own runs ended, but not those in other environments.
        isUndone = locked.length === 1 || end !== exitCodes.notUndone;
        return end;
      } finally {
        // First, as `firedrill stop` returns once the lock is free.
        await removePool(id, world);
        await lock.release(isUndone);
      }
    };
    return withWorld(environment, withLock, id);
  };

  process.env[marker] = [id, ...locked.map(platformKey)].join(" ");
  try {
    return await hold(locked, interrupt);
  } finally {
    enclosing = undefined;
    delete process.env[marker];
  }
}

function isLockOnNetwork(environment: Environment): boolean {
  const { lock } = environment;
  return lock ? lock.file === undefined : storeBucket(environment) !== undefined;
}

/** A campaign stays outside a lab's network, which only its runs enter. */
function isLockInReach(environment: Environment): boolean {
  return !environment.enter || steppedInto() !== undefined || !isLockOnNetwork(environment);
}
