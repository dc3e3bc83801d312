/** What faults do in addition when they stop or restart a part of a mesh's control plane. */
import { z } from "zod";
import {
  advice,
  formatRef,
  listed,
  matchesPatterns,
  time,
  type Labels,
  type MeshKind,
  type Pod,
  type Remedy,
} from "../../../core/index.ts";
import {
  ownersOf,
  workloadKey,
  type ControlPlane,
  type FaultContext,
  type InjectContext,
  type ObserveContext,
  type PlanContext,
} from "../../../kinds/index.ts";
import { isHealthyPod, isTerminalPhase, readyConditionOf } from "../../../kubernetes-model/index.ts";
import {
  ownerOf,
  resources,
  type AdmissionWebhook,
  type KubernetesObject,
  type V1Deployment,
  type V1Pod,
  type V1ReplicaSet,
} from "../../../platform/index.ts";
import { retry, waitUntil } from "../../../undoing/index.ts";
import { webhooksServedBy } from "../../kubernetes/workloads/own-webhooks.ts";
import { goneWithinMs } from "../../kubernetes/objects/pods.ts";
import type { DraftPlan } from "./blast-radius.ts";
import { failingOpen, findUnproxied, replaceUnproxied } from "./unproxied-pods.ts";

/** An outage as the undo record and the ownership annotations have it. */
export const outageRecord = z.strictObject({
  kind: z.enum(["linkerd", "istio", "istio-ambient"]),
  /** If pods can start without a proxy: when the newest pod that already had none was created, or 0. */
  unproxiedAfterMs: z.number().optional(),
});

/** The selected workloads, and the attempts to start their pods that were made before the outage. */
export interface PodStarts {
  /** Their names, for messages. */
  readonly owners: string;
  readonly workloads: readonly Pick<Pod, "namespace" | "workload">[];
  readonly attempts: readonly string[];
}

interface Named {
  readonly namespace?: string | undefined;
  readonly name: string;
}

interface CreationEvent extends KubernetesObject {
  readonly involvedObject: { readonly kind: string; readonly name: string };
  readonly message?: string;
  readonly count?: number;
}

/** The time for the control plane to start, and for pods to be replaced. */
export const outageUndoMs = 5 * 60_000;
/** How long the API server may still miss a webhook whose pod is ready. */
const routedWithinMs = 3_000;

/** Adds the outage of a part to a plan. @param webhooks the webhooks that the part serves */
export async function planOutage(
  plan: DraftPlan,
  { mesh, parts: [part], selected }: ControlPlane,
  webhooks: readonly AdmissionWebhook[],
  context: PlanContext,
): Promise<{ plan: DraftPlan; mesh: z.output<typeof outageRecord>; podStarts: PodStarts }> {
  const injector = { kind: mesh.kind, webhooks: failingOpen(webhooks) };
  const unproxied = injector.webhooks.length > 0 ? await findUnproxied(injector, context) : undefined;
  const unproxiedAfterMs = unproxied?.reduce((max, { createdMs }) => Math.max(max, createdMs), 0);
  const workloads = [
    ...new Map(
      selected.map(({ namespace, workload }) => [workloadKey({ namespace, workload }), { namespace, workload }]),
    ).values(),
  ];
  const own = context.inventory.kubernetes!.pods.filter(
    ({ namespace, workload }) => namespace === part!.namespace && workload === part!.ref,
  );
  const meanwhile = unproxied
    ? "; pods that are created meanwhile get no proxy (failurePolicy: Ignore), so the undo evicts them one at a time where the environment allows it, and names the rest"
    : part === mesh.injector
      ? "; no pod that needs the injector can be created meanwhile, and controllers may take minutes to try again"
      : "";
  const extended = {
    ...plan,
    says: `${plan.says}${meanwhile}`,
    participle: "stopped",
    ...(unproxied && { remedies: [failClosed(mesh.kind)] }),
    waitsMs: goneWithinMs(own),
    effectWithinMs: context.lastsMs,
    objections: [
      ...(plan.objections ?? []),
      ...(part === mesh.injector && webhooks.length === 0
        ? [
            `no webhook names a Service of ${part!.ref}, so firedrill can't tell what happens to new pods without it, including its own`,
          ]
        : []),
    ],
  };
  return {
    plan: extended,
    mesh: { kind: mesh.kind, ...(unproxied && { unproxiedAfterMs }) },
    podStarts: { owners: ownersOf(selected), workloads, attempts: await attemptsOf(workloads, context) },
  };
}

function failClosed(kind: MeshKind): Remedy {
  const setting = kind === "linkerd" ? "webhookFailurePolicy: Fail in Linkerd's values" : "failurePolicy: Fail";
  return {
    symptom: "no-proxy",
    cause: "Kubernetes may skip the injector's webhook",
    change: `${setting}, with several replicas of the injector, as no pod can then be created without it`,
  };
}

/** A pod that got ready later than this has probably been ready before: only the last change is recorded. */
const maxStartMs = 10 * 60_000;

/** Stale addresses only hurt once an old pod has gone, and a rollout waits with that until a new one is ready. */
export async function whyTooShort({ selected }: ControlPlane, forMs: number, context: PlanContext): Promise<string[]> {
  const client = await context.world.kubernetes();
  const starts = selected.slice(0, 10).map(async ({ namespace, name }) => {
    const pod = await client.find<V1Pod>({ resource: resources.pods, namespace, name }, { signal: context.signal });
    return pod ? readySinceMs(pod) - Date.parse(String(pod.metadata?.creationTimestamp)) : Infinity;
  });
  const startMs = Math.min(...(await Promise.all(starts)));
  return startMs >= forMs && startMs < maxStartMs
    ? [
        `the pods of ${ownersOf(selected)} took ${time(startMs)} to get ready, so none would be replaced within ${time(forMs)}; keep discovery down for at least ${time(2 * startMs)}`,
      ]
    : [];
}

/** A terminating pod goes on serving its open streams, so the next fault must not begin before it is gone. */
export async function waitUntilDown(deployment: Named, timeoutMs: number, context: InjectContext): Promise<void> {
  context.allMarked?.();
  const client = await context.world.kubernetes();
  await waitUntil(context, timeoutMs, `deployment/${deployment.name} still has pods`, () =>
    retry(context, async () => {
      const live = await client.find<V1Deployment>(
        { ...deployment, resource: resources.deployments },
        { signal: context.signal },
      );
      // If something has scaled it up again, the effect check says so.
      return live?.spec?.replicas !== 0 || (await podsOf(deployment, context)).length === 0;
    }),
  );
}

/**
 * Until the old pods are gone, proxies get their updates from those, and needn't have reconnected.
 *
 * @param annotations those of the new pods
 */
export async function waitUntilRestarted(
  deployments: readonly Named[],
  annotations: Labels,
  timeoutMs: number,
  context: InjectContext,
): Promise<void> {
  context.allMarked?.();
  await waitUntil(context, timeoutMs, "the control plane still has pods from before its restart", async () => {
    const pods = await retry(context, () => Promise.all(deployments.map((one) => podsOf(one, context))));
    return pods.flat().every(({ metadata }) => matchesPatterns(metadata?.annotations ?? {}, annotations));
  });
}

/** Proxies keep what they know, so the outage has no effect until a pod is replaced. Undefined once that was tried. */
export async function whyUntested(
  { owners, workloads, attempts }: PodStarts,
  context: ObserveContext,
): Promise<string | undefined> {
  const known = new Set(attempts);
  return (await attemptsOf(workloads, context)).every((one) => known.has(one))
    ? `nothing tried to start a new pod of ${owners} meanwhile`
    : undefined;
}

/**
 * Waits for a part that was scaled up again, and replaces the pods that got no proxy without it.
 *
 * @returns what was done, if anything
 */
export async function endOutage(
  deployment: V1Deployment,
  { kind, unproxiedAfterMs }: z.output<typeof outageRecord>,
  context: FaultContext,
): Promise<string[]> {
  const { world, clock, signal } = context;
  const { namespace, name = "" } = deployment.metadata!;
  const risk =
    unproxiedAfterMs === undefined ? "" : `, so new pods still get no proxy; once it has, run ${advice("recover")}`;
  let readyMs = Infinity;
  await waitUntil(context, outageUndoMs, `deployment/${name} in ${namespace} has no ready pod${risk}`, async () => {
    readyMs = Math.min(...(await podsOf({ namespace, name }, context)).map(readySinceMs));
    return readyMs < Infinity;
  });
  if (unproxiedAfterMs === undefined) return [];
  // Timestamps have whole seconds.
  await clock.sleep(routedWithinMs + 1_000, signal);
  const webhooks = failingOpen(await webhooksServedBy(deployment, await world.kubernetes(), signal));
  const outage = { afterMs: unproxiedAfterMs, untilMs: readyMs + routedWithinMs };
  const evicted = await replaceUnproxied({ kind, webhooks }, outage, context);
  return evicted.length === 0 ? [] : [`evicted ${listed(evicted, 7)}, which had no proxy`];
}

function readySinceMs(pod: V1Pod): number {
  return isHealthyPod(pod) ? Date.parse(String(readyConditionOf(pod)!.lastTransitionTime)) : Infinity;
}

async function podsOf({ namespace, name }: Named, { world, signal }: ObserveContext): Promise<readonly V1Pod[]> {
  const ifRunning = (pod: V1Pod) =>
    ownerOf(pod.metadata) === `deployment/${name}` && !isTerminalPhase(pod.status?.phase) ? pod : undefined;
  return (await world.kubernetes()).all(resources.pods, { namespace }, ifRunning, { signal });
}

/** An id for each pod of these workloads, and for each sign that a webhook kept one from being created. */
async function attemptsOf(
  workloads: PodStarts["workloads"],
  { world, signal }: Pick<PlanContext, "world" | "signal">,
): Promise<string[]> {
  const client = await world.kubernetes();
  const byWebhook = ({ message = "" }): boolean => message.includes("failed calling webhook");
  const lists = [...Map.groupBy(workloads, ({ namespace }) => namespace)].flatMap(([namespace, own]) => {
    const isOwn = (ref: string | undefined): boolean => own.some(({ workload }) => workload === ref);
    const ofPod = ({ metadata }: V1Pod) => (isOwn(ownerOf(metadata)) ? metadata?.uid : undefined);
    // Events are rate-limited, but only ReplicaSets have a condition for this.
    const ofSet = ({ metadata, status }: V1ReplicaSet) =>
      isOwn(ownerOf(metadata) ?? `replicaset/${metadata?.name}`) && status?.conditions?.some(byWebhook)
        ? metadata?.uid
        : undefined;
    const ofEvent = ({ involvedObject: { kind, name }, metadata, count, ...event }: CreationEvent) =>
      isOwn(formatRef({ kind, name })) && byWebhook(event) ? `${metadata?.uid} ${count}` : undefined;
    return [
      client.all(resources.pods, { namespace }, ofPod, { signal }),
      client.all(resources.replicasets, { namespace }, ofSet, { signal }),
      client.all(resources.events, { namespace, fieldSelector: "type=Warning" }, ofEvent, {
        signal,
      }),
    ];
  });
  return (await Promise.all(lists)).flat();
}
