// How a watchdog in the cluster follows its harness.
import { messageOf, type Clock } from "../../core/index.ts";
import type { World } from "../../platform/index.ts";
import { lockStore } from "../lock/lock-store.ts";
import { placesOf } from "../lock/places.ts";
import { openFaults } from "../recover.ts";
import { untilGone } from "./job.ts";
import type { SharedSecret } from "./secret.ts";

/** How often the harness gets a heartbeat, and how long one that lost its lock may take to undo. */
const signEveryMs = 5_000;
const undoesWithinMs = 90_000;

interface FollowInput {
  readonly run: string;
  readonly secret: SharedSecret;
  readonly world: World;
  readonly clock: Clock;
  onReady(): void;
  say(line: string): void;
}

/** Waits for the end of a harness, by the renewals of its lock. @returns whether it has undone everything itself */
export async function followHarness({ run, secret, world, clock, onReady, say }: FollowInput): Promise<boolean> {
  const sign = (): Promise<void> => secret.markReady(new Date(clock.wall()).toISOString());
  await sign();
  const beat = (): void => {
    sign().catch((error: unknown) => say(`the heartbeat could not be sent: ${messageOf(error)}`));
    cancel = clock.schedule(clock.now() + signEveryMs, beat);
  };
  let cancel = clock.schedule(clock.now() + signEveryMs, beat);
  onReady();
  try {
    const [lease] = placesOf(lockStore(world.environment, world, clock));
    const how = await untilGone(lease!, run, clock, say);
    // A broken or expired lock says nothing about what the run has broken.
    return how === "ended" && (await isUndone(secret, clock));
  } finally {
    cancel();
  }
}

/** A harness that lost its lock stops and undoes everything itself, so give it some time. */
async function isUndone(secret: SharedSecret, clock: Clock): Promise<boolean> {
  const untilMs = clock.now() + undoesWithinMs;
  for (;;) {
    const shared = await secret.read();
    const started = shared?.entries.find((entry) => entry.type === "run.started");
    if (!shared || !started || openFaults(shared.entries, started).length === 0) return true;
    if (clock.now() > untilMs) return false;
    await clock.sleep(signEveryMs);
  }
}
