import { createHash } from "node:crypto";
import { quoted } from "../../../scenarios/shell.ts";
import { exitCodes, ExpectedError, messageOf, realClock, time, type Clock } from "../../core/index.ts";
import { inCluster, occasions, type Environment, type NotifySettings } from "../../environment/index.ts";
import type { World } from "../../platform/index.ts";
import { annotationOf } from "../ownership-annotations.ts";
import { ownershipTagKeys } from "../ownership-tags.ts";
import { createJob, removeJob, watchdogJob, type JobSettings } from "./job.ts";
import type { UndoRecords } from "./record.ts";
import { secretPrefix, sharedSecret, type SecretName, type SharedSecret } from "./secret.ts";

/** A watchdog in the cluster that watches this run. */
export interface WatchedJob {
  /** Where the undo records have to be before anything is broken. */
  readonly records: UndoRecords;
  /** Aborted when the watchdog is gone and a new one does not come up. */
  readonly lost: AbortSignal;
  /** Removes the watchdog: nothing is left to do. */
  end(): Promise<void>;
  /** Leaves it running, and stops monitoring it. */
  leave(): void;
}

export interface WatchdogJobOptions {
  readonly world: World;
  /** The names of the nodes that the drill will hit. */
  readonly hit: readonly string[];
  /** A line for people, when it is gone or can't be removed. */
  say(line: string): void;
  readonly clock?: Clock;
}

export const watchdogNeedsLease =
  "watchdog.job needs kubernetes and lock.lease in the environment file: the Lease tells the Job that the run is alive";

const comesUpWithinMs = 90_000;
const lookEveryMs = 500;
/**
 * How often its heartbeat is checked, and how long without one until it counts as gone. Kubernetes restarts its pod
 * sooner if it can.
 */
const hearEveryMs = 5_000;
const silentMs = 45_000;

/**
 * Starts the watchdog of a run as a Job, and waits until it is ready: nothing may be broken before that.
 *
 * @throws ExpectedError when it does not come up
 */
export async function startWatchdogJob(
  settings: JobSettings,
  run: { readonly id: string; readonly drill: string },
  { world, hit, say, clock = realClock }: WatchdogJobOptions,
): Promise<WatchedJob> {
  const { environment } = world;
  if (!environment.lock?.lease || !environment.kubernetes) {
    throw new ExpectedError(watchdogNeedsLease);
  }
  const { connection } = await world.kubernetes();
  const secret = {
    namespace: settings.namespace,
    name: `${secretPrefix}${createHash("sha256").update(run.id).digest("hex").slice(0, 12)}`,
  };
  const annotations = {
    [annotationOf(ownershipTagKeys.run)]: run.id,
    [annotationOf(ownershipTagKeys.drill)]: run.drill,
  };
  const shared = sharedSecret(secret, connection, annotations);
  const jobs: SecretName[] = [];
  const over = new AbortController();
  const lost = new AbortController();
  const end = async (): Promise<void> => {
    over.abort();
    try {
      for (const job of jobs) await removeJob(job, connection);
      await shared.remove();
    } catch (error) {
      say(
        `the watchdog could not be removed (${messageOf(error)}): kubectl -n ${quoted(secret.namespace)} delete secret/${secret.name} ${jobs.map(({ name }) => `job/${name}`).join(" ")}`,
      );
    }
  };
  const comeUp = async (): Promise<void> => {
    const before = (await shared.read())?.sign;
    const isFirst = jobs.length === 0;
    const job = { ...secret, name: isFirst ? secret.name : `${secret.name}-${jobs.length + 1}` };
    jobs.push(job);
    await createJob(watchdogJob(settings, secret, annotations, hit, job.name), job, connection);
    const untilMs = clock.now() + comesUpWithinMs;
    for (;;) {
      const now = await shared.read();
      if (now?.ready && now.sign !== before) return;
      if (clock.now() > untilMs) {
        throw new ExpectedError(
          `the watchdog did not come up within ${time(comesUpWithinMs)}; ${isFirst ? "nothing was broken; " : ""}look at: kubectl -n ${quoted(secret.namespace)} describe pods -l job-name=${job.name}`,
          exitCodes.inconclusive,
        );
      }
      await clock.sleep(lookEveryMs);
    }
  };
  try {
    await shared.create(run.id, environmentInside(environment));
    await comeUp();
  } catch (error) {
    await end();
    throw error;
  }
  const replace = async (): Promise<void> => {
    say(`the watchdog has sent no heartbeat for ${time(silentMs)}; starting a new one`);
    await removeJob(jobs.at(-1)!, connection);
    await comeUp();
  };
  lookAfter(shared, { clock, over: over.signal, replace }).catch((error: unknown) => {
    if (!over.signal.aborted) lost.abort(new Error(`the watchdog is gone: ${messageOf(error)}`, { cause: error }));
  });
  return { records: shared, lost: lost.signal, end, leave: () => over.abort() };
}

/**
 * Replaces a watchdog whose heartbeat has stopped. Concludes nothing while the Secret is unreadable.
 *
 * @throws when it can't be replaced, and the reason of `over`
 */
async function lookAfter(
  shared: Pick<SharedSecret, "read" | "where">,
  { clock, over, replace }: { readonly clock: Clock; readonly over: AbortSignal; replace(): Promise<void> },
): Promise<void> {
  let heard = { sign: "", atMs: clock.now() };
  for (;;) {
    await clock.sleep(hearEveryMs, over);
    let sign: string | undefined;
    try {
      sign = (await shared.read())?.sign;
    } catch (error) {
      if (over.aborted) throw error;
      heard = { ...heard, atMs: clock.now() };
      continue;
    }
    if (sign === undefined) throw new Error(`${shared.where}, which held its undo records, was deleted`);
    // Older images only ever send this one value.
    if (sign !== heard.sign || sign === "yes") heard = { sign, atMs: clock.now() };
    if (clock.now() - heard.atMs < silentMs) continue;
    await replace();
    heard = { sign: "", atMs: clock.now() };
  }
}

/**
 * The environment as a pod sees it: its own service account, and none of this machine's files, programs or profile. No
 * undo queries monitoring or a service, and faults whose undo needs etcd are refused there.
 */
function environmentInside({
  aws,
  kubernetes,
  etcd: _etcd,
  prometheus: _prometheus,
  datadog: _datadog,
  enter: _enter,
  dns: _dns,
  traffic: _traffic,
  commands: _commands,
  notify,
  ...rest
}: Environment): object {
  const { profile: _profile, ...ownAws } = aws ?? {};
  return {
    ...rest,
    ...(notify && {
      notify: { ...notify, webhooks: withoutDefaults(notify.webhooks), slack: withoutDefaults(notify.slack) },
    }),
    ...(aws && { aws: ownAws }),
    kubernetes: { ...kubernetes, kubeconfig: inCluster, context: inCluster },
  };
}

/**
 * An image of another version may know other occasions: a receiver subscribed to all of them here gets all of them
 * there.
 */
function withoutDefaults(receivers: NotifySettings["webhooks"] | NotifySettings["slack"]): object {
  return Object.fromEntries(
    Object.entries(receivers).map(([name, { on, ...rest }]) => [
      name,
      on.length === occasions.length ? rest : { ...rest, on },
    ]),
  );
}
