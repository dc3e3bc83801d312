// Starts the pods of `pod-starts`. Each has a Job, so that Kubernetes ends it if firedrill dies, and so that
// `kubectl drain` doesn't stop at a pod without a controller.
import { hash } from "node:crypto";
import { DeadlineExceeded, messageOf, truncated, withDeadline, type Answer } from "../../../core/index.ts";
import type { ProbeContext } from "../../../kinds/index.ts";
import {
  deleteJob,
  healthChecksOf,
  isPassing,
  jobProgress,
  KubernetesFailure,
  meshFacts,
  podMeshOf,
  resources,
  trialPodLabels,
  type KubernetesClient,
  type V1Job,
  type V1Pod,
} from "../../../platform/index.ts";
import { annotationOf, environmentKey, ownershipTagKeys } from "../../../undoing/index.ts";
import type { TrialPlan } from "./trial-plan.ts";

type Context = Pick<ProbeContext, "name" | "world" | "clock" | "run" | "timeoutMs" | "registerCleanup">;

export const trialsLabel = "firedrill.dev/pod-starts";
const pollMs = 500;
const deleteWithinMs = 5_000;
/** Kubernetes must not end a pod that is still being waited for. */
const deadlineSlackMs = 10_000;

export async function openTrials(plan: TrialPlan, context: Context) {
  const { name, run, world, clock, timeoutMs } = context;
  const { namespace } = plan;
  const client = await world.kubernetes();
  const key = hash("sha256", `${run.id}\n${name}`).slice(0, 12);
  const removed = await context.registerCleanup(`its pods in namespace ${namespace}`, { namespace, key });
  const creations = new Map<string, Promise<V1Job>>();
  const deletions: Promise<unknown>[] = [];
  let started = 0;

  const jobOf = (job: string, template: object) => ({
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: {
      name: job,
      labels: { ...trialPodLabels, [trialsLabel]: key },
      annotations: { [annotationOf(ownershipTagKeys.run)]: run.id, [environmentKey]: world.environment.name },
    },
    spec: {
      activeDeadlineSeconds: Math.ceil((timeoutMs + deadlineSlackMs) / 1_000),
      ttlSecondsAfterFinished: 0,
      template,
    },
  });

  /** @param soFar is given the answer that applies if time runs out now */
  async function follow(jobName: string, signal: AbortSignal, soFar: (answer: Answer) => void): Promise<Answer> {
    const { template, mesh } = await plan.next(signal);
    // Not aborted: it could then be created after it was deleted.
    const creating = client.create<V1Job>(resources.jobs, namespace, jobOf(jobName, template));
    creations.set(jobName, creating);
    const job = await creating;
    for (; ; await clock.sleep(pollMs, signal)) {
      const progress = await jobProgress(client, job, { signal }).catch((error: unknown) => soFar(unknown(error)));
      if (!progress) continue;
      const { pod, obstacle } = progress;
      if (obstacle) {
        const answer = failed(obstacle.stage, obstacle.message);
        if (obstacle.hasFailed) return answer;
        soFar(answer);
      } else if (mesh && !podMeshOf(pod!)) {
        return failed("meshed", `it started without its ${meshFacts[mesh.kind].title} proxy`);
      } else {
        const answer = await reach(pod!);
        if (answer.value === "good") return answer;
        soFar(answer);
      }
    }
  }

  async function reach({ metadata, spec, status }: V1Pod): Promise<Answer> {
    const healthChecks = healthChecksOf(spec);
    if (plan.unreached !== undefined || !healthChecks) return { value: "good" };
    const pod = { namespace, name: metadata!.name!, address: status?.podIP ?? "", healthChecks };
    const says = await (await world.pods()).ask(pod, "proxy");
    if (says === "unsure") return { value: "unknown", why: "the API server did not pass a request on to the pod" };
    return says === "answers"
      ? { value: "good" }
      : failed("reached", `it is ready on ${spec?.nodeName}, but the API server gets no answer from it`);
  }

  async function attempt(job: string, stop: AbortSignal): Promise<Answer> {
    let last: Answer = { value: "unknown", why: "the Kubernetes API did not answer" };
    // Just before the runner's own deadline, which would give no stage.
    const withinMs = timeoutMs - Math.min(pollMs, timeoutMs / 10);
    try {
      return await withDeadline(clock, withinMs, name, (signal) => follow(job, signal, (one) => (last = one)), stop);
    } catch (error) {
      if (error instanceof DeadlineExceeded) return last;
      const isRejected =
        error instanceof KubernetesFailure && (isPassing(error) ? error.status > 0 : error.status !== 401);
      return isRejected && creations.has(job) ? failed("admitted", error.said) : unknown(error);
    }
  }

  return {
    /** Starts one pod, waits for it, and removes it. Never throws. */
    start(stop: AbortSignal): Promise<Answer> {
      const job = `firedrill-start-${key}-${++started}`;
      const answer = attempt(job, stop);
      const remove = async (): Promise<void> => {
        await Promise.allSettled([creations.get(job)]);
        if (creations.delete(job)) await deleteJob(client, { namespace, name: job }, { deadlineMs: deleteWithinMs });
      };
      // If that fails, `close` tries again and reports it.
      deletions.push(Promise.allSettled([answer.then(remove)]));
      return answer;
    },
    async close(): Promise<void> {
      await Promise.all(deletions);
      try {
        removed(true, await removeTrials(client, namespace, key));
      } catch (error) {
        removed(false, messageOf(error));
      }
    },
  };
}

export async function removeTrials(client: KubernetesClient, namespace: string, key: string): Promise<string> {
  const options = { deadlineMs: deleteWithinMs };
  const scope = { namespace, labelSelector: `${trialsLabel}=${key}` };
  for (const name of await client.all(resources.jobs, scope, ({ metadata }) => metadata?.name, options))
    await deleteJob(client, { namespace, name }, options);
  return `deleted its pods in namespace ${namespace}`;
}

function unknown(error: unknown): Answer {
  return { value: "unknown", why: withoutNames(messageOf(error)) };
}

function failed(stage: string, message: string | undefined): Answer {
  return { value: "bad", why: `not ${stage}${message ? `: ${withoutNames(message)}` : " in time"}` };
}

/** Reasons are counted, so what differs from pod to pod is left out. */
function withoutNames(message: string): string {
  const text = message
    .replace(/^pods "[^"]+" is forbidden: /, "")
    .replaceAll(/ ?"?(firedrill-start-[\w-]+|(?<!:)[0-9a-f]{64})"?/g, "");
  return truncated(text.replaceAll(/\s+/g, " "), 300);
}
