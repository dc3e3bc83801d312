import { hash } from "node:crypto";
import {
  commandLines,
  exitCodes,
  ExpectedError,
  messageOf,
  realClock,
  time,
  type Clock,
  type Inventory,
  type Labels,
  type Plan,
} from "../../core/index.ts";
import { inCluster, lockLeases, undoSettings, type Environment } from "../../environment/index.ts";
import { isNodeOf, staysAnnotations, watchdogLabels as labels } from "../../kinds/index.ts";
import {
  deleteJob,
  kubectl,
  meshOptOut,
  requestFor,
  resources,
  withMarks,
  type KubernetesConnection,
  type World,
} from "../../platform/index.ts";
import type { Remark } from "../recover.ts";
import type { LockStore } from "../lock/record.ts";
import { annotationOf, ownershipTagKeys } from "../../undoing/index.ts";
import { secretPrefix, sharedSecret, type SecretName, type SharedSecret, type UndoRecords } from "./secret.ts";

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
  readonly hit: readonly string[];
  /** Called when it is gone or can't be removed. */
  say(remark: Remark): void;
  readonly clock?: Clock;
}

export const watchdogNeedsLease =
  // Not about a run: bad input.
  "watchdog.job needs kubernetes, and a Lease as the lock, which tells the Job that the run is alive; add this to the environment file: lock: { lease: { namespace: default } }";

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
  if (!environment.kubernetes || lockLeases(environment).length === 0) {
    throw new ExpectedError(watchdogNeedsLease);
  }
  const { connection } = await world.kubernetes();
  const secret = {
    namespace: settings.namespace,
    name: `${secretPrefix}${hash("sha256", run.id).slice(0, 12)}`,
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
      for (const job of jobs) await deleteJob({ connection }, job, { deadlineMs });
      await shared.remove();
    } catch (error) {
      const objects = [`secret/${secret.name}`, ...jobs.map(({ name }) => `job/${name}`)];
      const command = kubectl(environment, "-n", secret.namespace, "delete", "--ignore-not-found", ...objects);
      say({ code: "watchdog-stays", why: messageOf(error), command });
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
          `the watchdog did not come up within ${time(comesUpWithinMs)}; ${isFirst ? "no fault was injected; " : ""}look at:${commandLines(kubectl(environment, "-n", secret.namespace, "describe", "pods", "-l", `job-name=${job.name}`))}`,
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
    say({ code: "watchdog-silent", forMs: silentMs });
    await deleteJob({ connection }, jobs.at(-1)!, { deadlineMs });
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

/** What undoing needs, for a pod that reaches the cluster with its own service account. */
export function environmentInside(environment: Environment): object {
  const { kubernetes, ...rest } = undoSettings(environment);
  return { ...rest, kubernetes: { ...(kubernetes as object), kubeconfig: inCluster, context: inCluster } };
}

export type JobSettings = NonNullable<NonNullable<Environment["watchdog"]>["job"]>;

const deadlineMs = 10_000;
/** How long a finished Job is kept for inspection, in seconds. */
const keptSeconds = 3_600;

/** How the pod identifies its Job: the cluster writes both values into the pod's labels. */
const jobVariables = [
  { name: "WATCHDOG_JOB", valueFrom: { fieldRef: { fieldPath: "metadata.labels['job-name']" } } },
  { name: "WATCHDOG_JOB_UID", valueFrom: { fieldRef: { fieldPath: "metadata.labels['controller-uid']" } } },
] as const;

/** The Job that this pod belongs to; undefined if an older version created it. */
export function ownJob(
  variables: Readonly<Record<string, string | undefined>>,
): { readonly name: string; readonly uid: string } | undefined {
  const [name, uid] = jobVariables.map((one) => variables[one.name]);
  return name && uid ? { name, uid } : undefined;
}

/**
 * The Job that runs `firedrill watchdog`. Its pod meets the `restricted` Pod Security Standard.
 *
 * @param hit nodes that the drill will hit, which the pod avoids if it can
 * @param called the Job's name; defaults to the Secret's
 */
export function watchdogJob(
  { image, serviceAccount }: JobSettings,
  { namespace, name }: SecretName,
  annotations: Labels,
  hit: readonly string[] = [],
  called = name,
): object {
  const elsewhere = hit.map((node) => ({ key: "metadata.name", operator: "NotIn", values: [node] }));
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name: called, namespace, annotations, labels },
    spec: {
      backoffLimit: 20,
      ttlSecondsAfterFinished: keptSeconds,
      template: {
        metadata: withMarks({ annotations: { ...annotations, ...staysAnnotations }, labels }, meshOptOut),
        spec: {
          serviceAccountName: serviceAccount,
          restartPolicy: "OnFailure",
          ...(hit.length === 0
            ? {}
            : {
                affinity: {
                  nodeAffinity: {
                    preferredDuringSchedulingIgnoredDuringExecution: [
                      { weight: 100, preference: { matchFields: elsewhere } },
                    ],
                  },
                },
              }),
          // The image decides which user.
          securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
          containers: [
            {
              name: "watchdog",
              image,
              args: ["watchdog", "--secret", `${namespace}/${name}`],
              env: jobVariables,
              securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
            },
          ],
        },
      },
    },
  };
}

async function createJob(
  job: object,
  { namespace }: SecretName,
  connection: Pick<KubernetesConnection, "request">,
): Promise<void> {
  await connection.request(
    { ...requestFor("create", { resource: resources.jobs, namespace }), body: job },
    { deadlineMs },
  );
}

/**
 * The nodes on which a watchdog would go down along with what it has to restore: those that a plan hits or drains, or
 * whose machine it hits. Hitting a pod leaves its node up. Lists the nodes if the drill hasn't.
 *
 * @param tell warns if they can't be read: the watchdog may then be scheduled anywhere
 */
export async function nodesHitBy(
  { plan, inventory }: { readonly plan: Pick<Plan, "faults">; readonly inventory: Inventory },
  world: World,
  tell: (remark: Remark) => void,
): Promise<string[]> {
  const targets = plan.faults.flatMap((fault) =>
    (fault.repeat?.candidates ?? fault.targets).filter(({ kind }) => kind === "node" || kind === "instance"),
  );
  if (targets.length === 0) return [];
  try {
    const nodes = inventory.kubernetes?.nodes ?? (await (await world.kubernetes()).nodes());
    return nodes.filter((node) => targets.some((target) => isNodeOf(target, node))).map(({ name }) => name);
  } catch (error) {
    tell({ code: "watchdog-anywhere", why: messageOf(error) });
    return [];
  }
}

/**
 * How often a watched harness renews its lock, and how long without a renewal until it counts as gone. Milliseconds.
 */
export const heartbeatMs = 1_000;
const goneAfterMs = 5_000;
const readLeaseEveryMs = 500;

/**
 * Waits until a remote harness stops renewing its lock, measured on this machine's clock from the last change seen.
 * Concludes nothing while the lock is unreadable, since the harness can't renew it then either.
 *
 * @returns `gone`, or `ended` if the lock was released or has another holder
 */
export async function untilGone(
  store: LockStore,
  run: string,
  clock: Clock,
  say: (line: string) => void,
): Promise<"gone" | "ended"> {
  let renewed = "";
  let heardMs = clock.now();
  let failure = "";
  for (;;) {
    await clock.sleep(readLeaseEveryMs);
    try {
      const held = await store.read();
      if (held?.run !== run) return "ended";
      if (failure !== "") heardMs = clock.now();
      failure = "";
      if (held.renewed !== renewed) heardMs = clock.now();
      renewed = held.renewed;
      if (clock.now() - heardMs > goneAfterMs) return "gone";
    } catch (error) {
      if (failure !== messageOf(error)) say(`${store.where} can't be read: ${messageOf(error)}`);
      failure = messageOf(error);
    }
  }
}
